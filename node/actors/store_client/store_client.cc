#include "node/actors/store_client/store_client.h"

#include <algorithm>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

#include "node/actors/runtime/thread_system.h"
#include "node/actors/store_client/call_loop.h"
#include "node/net/tcp/tcp_transport.h"

namespace aspen::net {

namespace {

class StoreClient final : public store::Backend {
 public:
  StoreClient(std::unique_ptr<tcp::TcpTransport> transport, StoreClientOptions options,
              std::vector<StoreEndpoint> endpoints)
      : transport_(std::move(transport)),
        thread_(&StoreClient::run, this, std::move(options), std::move(endpoints)) {}
  StoreClient(const StoreClient&) = delete;
  StoreClient& operator=(const StoreClient&) = delete;
  ~StoreClient() override { close(); }

  void submit(store::Request request, store::Done done) override {
    const std::lock_guard guard(lock_);
    submitted_.emplace_back(std::move(request), std::move(done));
  }
  void flush() override { transport_->wake(); }
  void close() noexcept override {
    if (!thread_.joinable()) return;
    {
      const std::lock_guard guard(lock_);
      closed_ = true;
    }
    transport_->wake();
    thread_.join();
    submitted_.clear();
  }

 private:
  using Submitted = std::vector<std::pair<store::Request, store::Done>>;

  void run(StoreClientOptions options, std::vector<StoreEndpoint> endpoints) {
    CallLoop loop(*transport_, std::move(options), std::move(endpoints));
    for (Submitted taken; take(taken); taken.clear()) {
      const Instant now = actor::machine_clock().now();
      for (auto& [request, done] : taken) loop.add(std::move(request), std::move(done), now);
      transport_->wait(loop.step(now));
    }
  }
  bool take(Submitted& taken) {
    const std::lock_guard guard(lock_);
    taken.swap(submitted_);
    return !closed_;
  }

  std::unique_ptr<tcp::TcpTransport> transport_;
  std::mutex lock_;  // of these two
  Submitted submitted_;
  bool closed_ = false;
  std::thread thread_;
};

Result<StoreEndpoint> parse_endpoint(const std::string& text, bool tls) {
  std::string_view rest = text;
  const bool secure = rest.starts_with("https://");
  const bool plain = rest.starts_with("http://");
  if (secure || plain) rest.remove_prefix(rest.find("//") + 2);
  if (rest.ends_with('/')) rest.remove_suffix(1);
  const Result<tcp::HostPort> address = tcp::split_address(rest);
  if (!address || address->host.empty() || address->port == "0") {
    return fail(Code::invalid_argument, "endpoint '" + text + "' is not [http[s]://]host:port");
  }
  if (plain && tls) {
    return fail(Code::invalid_argument,
                "an http:// endpoint cannot be used with ca or cert, or beside an https:// one");
  }
  return StoreEndpoint{*address, tls};
}

Result<void> check_client_options(const StoreClientOptions& options) {
  if (options.endpoints.empty()) return fail(Code::invalid_argument, "no endpoint of the store");
  if (options.timeout <= Duration(0) || options.timeout > std::chrono::seconds(30)) {
    return fail(Code::invalid_argument, "timeout must be positive and at most 30 s");
  }
  if (options.user.empty() && !options.password.empty()) {
    return fail(Code::invalid_argument, "password needs a user");
  }
  if (options.cert.empty() && !options.key.empty()) {
    return fail(Code::invalid_argument, "key needs a cert");
  }
  if (options.token_file.empty()) return {};
  if (!options.user.empty())
    return fail(Code::invalid_argument, "give user or token_file, not both");
  const Result<std::string> token = read_token(options.token_file);
  return token ? Result<void>() : tl::unexpected(token.error());
}

}  // namespace

Result<store::StoreRef> connect_store(actor::System& system, StoreClientOptions options) {
  if (const auto sound = check_client_options(options); !sound)
    return tl::unexpected(sound.error());
  const bool has_certificates = !options.ca.empty() || !options.cert.empty();
  // For all endpoints, so that a failover never drops the encryption.
  const bool secure =
      has_certificates || std::ranges::any_of(options.endpoints, [](const auto& text) {
        return text.starts_with("https://");
      });
  std::vector<StoreEndpoint> endpoints;
  for (const std::string& text : options.endpoints) {
    Result<StoreEndpoint> endpoint = parse_endpoint(text, secure);
    if (!endpoint) return tl::unexpected(endpoint.error());
    endpoints.push_back(std::move(*endpoint));
  }
  if (has_certificates) {
    const auto tls =
        ClientTls::open({options.ca, options.cert, options.key}, endpoints.front().address.host);
    if (!tls) return tl::unexpected(tls.error());
  }
  Result<std::unique_ptr<tcp::TcpTransport>> transport = tcp::TcpTransport::create();
  if (!transport) return tl::unexpected(transport.error());
  return store::spawn_store(system,
                            std::make_shared<StoreClient>(std::move(*transport), std::move(options),
                                                          std::move(endpoints)));
}

}  // namespace aspen::net
