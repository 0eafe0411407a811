// gofail's environment variables and HTTP interface. The server has a thread of its own and
// writes each response synchronously, so that it works while a failpoint blocks the node.
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <sstream>
#include <thread>

#include "node/base/failpoint.h"
#include "node/net/tcp/bound_socket.h"
#include "node/platform/posix/stop_signals.h"
#include "tests/failpoints/registry.h"

namespace aspen::failpoints {
namespace {

constexpr std::size_t request_bytes_max = std::size_t{64} * 1024;
constexpr int request_timeout_ms = 30'000;

struct Request {
  std::string method;
  std::string path;
  std::string body;
};

struct Response {
  std::string status;
  std::string body{};
};

// Nothing until the request is complete.
std::optional<Request> parse_request(const std::string& text) {
  const std::size_t end = text.find("\r\n\r\n");
  if (end == std::string::npos) return std::nullopt;
  const std::string head = text.substr(0, end);
  Request request{"", "", text.substr(end + 4)};
  std::istringstream(head) >> request.method >> request.path;
  const char* const length = ::strcasestr(head.c_str(), "\ncontent-length:");
  if (length == nullptr) return request;
  if (request.body.size() < std::strtoul(std::strchr(length, ':') + 1, nullptr, 10)) return {};
  return request;
}

Response refusal(const char* status, const Error& error) {
  return {status, std::string("failpoint: ") + error.what + "\n"};
}

Response changed(const Result<void>& result) {
  return result ? Response{"204 No Content"} : refusal("400 Bad Request", result.error());
}

Response answer(Registry& registry, const Request& request) {
  if (!request.path.starts_with('/')) return {"400 Bad Request", "malformed request URI\n"};
  const std::string name = request.path.substr(1);
  if (request.method == "DELETE") return changed(registry.disable(name));
  if (request.method == "PUT") {
    return changed(name == "failpoints" ? registry.enable_all(request.body)
                                        : registry.enable(name, request.body));
  }
  if (request.method != "GET") return {"405 Method Not Allowed", "expected GET, PUT or DELETE\n"};
  if (name.empty()) return {"200 OK", registry.list()};
  const bool count = name.ends_with("/count");
  const Result<Action> action = registry.status(count ? name.substr(0, name.rfind('/')) : name);
  if (action) return {"200 OK", count ? std::to_string(action->count) : action->text + "\n"};
  const bool disabled = action.error().code != Code::not_found;
  return refusal(count && disabled ? "500 Internal Server Error" : "404 Not Found", action.error());
}

void serve_client(Registry& registry, const net::tcp::File& client) {
  std::string text;
  std::optional<Request> request;
  while (!request) {
    pollfd readable{client.get(), POLLIN, 0};
    if (text.size() > request_bytes_max || ::poll(&readable, 1, request_timeout_ms) <= 0) return;
    char buffer[4096];
    const ssize_t bytes = ::read(client.get(), buffer, sizeof buffer);
    if (bytes <= 0) return;
    request = parse_request(text.append(buffer, static_cast<std::size_t>(bytes)));
  }
  const auto deferred = registry.defer_panics();
  const Response response = answer(registry, *request);
  text = "HTTP/1.1 " + response.status +
         "\r\nConnection: close\r\nContent-Length: " + std::to_string(response.body.size()) +
         "\r\n\r\n" + response.body;
  ::send(client.get(), text.data(), text.size(), MSG_NOSIGNAL);
}

// Until the listener is shut down.
void serve(Registry& registry, int listener) {
  for (pollfd ready{listener, POLLIN, 0}; (ready.revents & POLLHUP) == 0; ::poll(&ready, 1, -1)) {
    if ((ready.revents & POLLIN) == 0) continue;
    const net::tcp::File client(::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC));
    if (client.open()) serve_client(registry, client);
  }
}

std::string variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

[[noreturn]] void reject(const char* name, const Error& error) {
  std::fprintf(stderr, "%s '%s': %s\n", name, variable(name).c_str(), error.what);
  ::_exit(1);
}

class Gofail {
 public:
  Gofail() noexcept {
    const Result<void> enabled = registry_.enable_all(variable("GOFAIL_FAILPOINTS"));
    if (!enabled) reject("GOFAIL_FAILPOINTS", enabled.error());
    if (variable("GOFAIL_HTTP").empty()) return;
    const auto address = net::tcp::split_address(variable("GOFAIL_HTTP"));
    if (!address) reject("GOFAIL_HTTP", address.error());
    auto bound = net::tcp::bind_at(*address, net::tcp::SocketKind::stream);
    if (!bound) reject("GOFAIL_HTTP", bound.error());
    listeners_ = std::move(*bound);
    static_cast<void>(platform::posix::block_stop_signals());  // they are for main()
    for (const auto& each : listeners_)
      threads_.emplace_back(serve, std::ref(registry_), each.get());
  }
  ~Gofail() {
    for (const auto& each : listeners_) ::shutdown(each.get(), SHUT_RDWR);
  }

  Registry& registry() noexcept { return registry_; }

 private:
  Registry registry_;
  std::vector<net::tcp::File> listeners_;
  std::vector<std::jthread> threads_;
};

Gofail gofail;  // starts before main(), which is aspen-etcd's own

}  // namespace
}  // namespace aspen::failpoints

std::optional<std::uint64_t> aspen::reach_failpoint(std::string_view name) noexcept {
  return failpoints::gofail.registry().reach(name);
}
