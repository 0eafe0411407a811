#include "tests/operator/adapter/kube/loopback_server.h"

#include <arpa/inet.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>

#include "node/base/assert.h"
#include "tests/support/loopback.h"

namespace aspen::adapter::kube {
namespace {

class SocketClient final : public Client {
 public:
  SocketClient(int socket, SSL* tls) : socket_(socket), tls_(tls) {}

  void write(std::string_view bytes) override {
    while (!bytes.empty()) {
      const auto wrote = tls_ != nullptr
                             ? SSL_write(tls_, bytes.data(), static_cast<int>(bytes.size()))
                             : ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (wrote <= 0) return;
      bytes.remove_prefix(static_cast<std::size_t>(wrote));
    }
  }

  bool closes_within(std::chrono::milliseconds time) override {
    pollfd poller{socket_, POLLRDHUP, 0};
    return ::poll(&poller, 1, static_cast<int>(time.count())) > 0;
  }

  // Nothing at the end of the stream.
  std::string read() {
    std::string bytes(16 * 1024, '\0');
    const auto got = tls_ != nullptr ? SSL_read(tls_, bytes.data(), static_cast<int>(bytes.size()))
                                     : ::recv(socket_, bytes.data(), bytes.size(), 0);
    bytes.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
    return bytes;
  }

 private:
  int socket_;
  SSL* tls_;
};

std::string lower(std::string text) {
  std::ranges::transform(text, text.begin(),
                         [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return text;
}

void parse_head(std::string_view head, SeenRequest& request) {
  const std::size_t line_end = head.find("\r\n");
  const std::string_view first = head.substr(0, line_end);
  request.method = first.substr(0, first.find(' '));
  request.target = first.substr(first.find(' ') + 1);
  request.target.erase(request.target.rfind(' '));
  std::string_view rest = head.substr(std::min(head.size(), line_end + 2));
  while (!rest.empty()) {
    const std::string_view line = rest.substr(0, rest.find("\r\n"));
    const std::size_t colon = line.find(':');
    if (colon != std::string_view::npos) {
      std::string value(line.substr(colon + 1));
      value.erase(0, value.find_first_not_of(' '));
      request.headers[lower(std::string(line.substr(0, colon)))] = value;
    }
    rest.remove_prefix(std::min(rest.size(), line.size() + 2));
  }
}

// False at the end of the stream.
bool read_request(SocketClient& client, std::string& buffered, SeenRequest& request) {
  std::size_t head = 0;
  while ((head = buffered.find("\r\n\r\n")) == std::string::npos) {
    const std::string more = client.read();
    if (more.empty()) return false;
    buffered += more;
  }
  parse_head(std::string_view(buffered).substr(0, head), request);
  buffered.erase(0, head + 4);
  const std::string length = request.headers["content-length"];
  const std::size_t size = length.empty() ? 0 : std::stoul(length);
  while (buffered.size() < size) {
    const std::string more = client.read();
    if (more.empty()) return false;
    buffered += more;
  }
  request.body = buffered.substr(0, size);
  buffered.erase(0, size);
  return true;
}

BIO* bio_of(const std::string& text) {
  return BIO_new_mem_buf(text.data(), static_cast<int>(text.size()));
}

struct FreeContext {
  void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
};
struct FreeTls {
  void operator()(SSL* tls) const { SSL_free(tls); }
};

std::unique_ptr<SSL_CTX, FreeContext> make_context(const LoopbackServer::Tls& tls) {
  std::unique_ptr<SSL_CTX, FreeContext> context(SSL_CTX_new(TLS_server_method()));
  BIO* bio = bio_of(tls.certificate);
  X509* certificate = PEM_read_bio_X509(bio, nullptr, nullptr, nullptr);
  SSL_CTX_use_certificate(context.get(), certificate);
  X509_free(certificate);
  BIO_free(bio);
  bio = bio_of(tls.key);
  EVP_PKEY* key = PEM_read_bio_PrivateKey(bio, nullptr, nullptr, nullptr);
  SSL_CTX_use_PrivateKey(context.get(), key);
  EVP_PKEY_free(key);
  BIO_free(bio);
  if (!tls.client_authority.empty()) {
    bio = bio_of(tls.client_authority);
    X509* authority = PEM_read_bio_X509(bio, nullptr, nullptr, nullptr);
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context.get()), authority);
    X509_free(authority);
    BIO_free(bio);
    SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  }
  return context;
}

// OpenSSL writes without MSG_NOSIGNAL. Of this thread alone: the client's have to do without.
void block_broken_pipes() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

void reset(int socket) {
  const linger now{1, 0};
  ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &now, sizeof now);
}

}  // namespace

void Client::reply(int status, std::string_view body, std::string_view more_headers) {
  std::string text = "HTTP/1.1 " + std::to_string(status) +
                     " Status\r\nContent-Length: " + std::to_string(body.size()) +
                     "\r\nContent-Type: application/json\r\n";
  text.append(more_headers).append("\r\n").append(body);
  write(text);
}

void Client::begin_stream() {
  write("HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n");
}

void Client::chunk(std::string_view bytes) {
  constexpr const char* digits = "0123456789abcdef";
  std::string size;
  for (std::size_t left = bytes.size(); left > 0; left /= 16) size.insert(0, 1, digits[left % 16]);
  write(size.append("\r\n").append(bytes).append("\r\n"));
}

LoopbackServer::LoopbackServer(Handler handler, std::optional<Tls> tls)
    : handler_(std::move(handler)), tls_(std::move(tls)) {
  listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address = support::on_loopback(0);
  socklen_t size = sizeof address;
  const bool bound = ::bind(listener_, reinterpret_cast<const sockaddr*>(&address), size) == 0 &&
                     ::listen(listener_, 64) == 0 &&
                     ::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size) == 0;
  ASPEN_ASSERT(bound);
  port_ = ntohs(address.sin_port);
  acceptor_ = std::thread([this] { accept_all(); });
}

LoopbackServer::~LoopbackServer() {
  stopping_ = true;
  ::shutdown(listener_, SHUT_RDWR);
  acceptor_.join();
  ::close(listener_);
  {
    const std::lock_guard lock(mutex_);
    for (const int socket : sockets_) ::shutdown(socket, SHUT_RDWR);
  }
  for (std::thread& thread : threads_) thread.join();
  for (const int socket : sockets_) ::close(socket);
}

std::string LoopbackServer::url() const {
  return (tls_ ? "https://127.0.0.1:" : "http://127.0.0.1:") + std::to_string(port_);
}

std::vector<SeenRequest> LoopbackServer::seen() const {
  const std::lock_guard lock(mutex_);
  return seen_;
}

void LoopbackServer::accept_all() {
  for (int number = 1; !stopping_; ++number) {
    const int socket = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
    if (socket < 0) return;
    const std::lock_guard lock(mutex_);
    sockets_.push_back(socket);
    threads_.emplace_back([this, socket, number] { serve(socket, number); });
  }
}

void LoopbackServer::serve(int socket, int number) {
  block_broken_pipes();
  const auto context = tls_ ? make_context(*tls_) : nullptr;
  std::unique_ptr<SSL, FreeTls> tls;
  if (context) {
    tls.reset(SSL_new(context.get()));
    SSL_set_fd(tls.get(), socket);
    if (SSL_accept(tls.get()) != 1) {
      ::shutdown(socket, SHUT_RDWR);
      return;
    }
  }
  SocketClient client(socket, tls.get());
  std::string buffered;
  for (;;) {
    SeenRequest request;
    request.connection = number;
    if (!read_request(client, buffered, request)) break;
    {
      const std::lock_guard lock(mutex_);
      seen_.push_back(request);
    }
    const Then then = handler_(request, client);
    if (then == Then::next_request) continue;
    if (then == Then::reset) reset(socket);
    break;
  }
  ::shutdown(socket, SHUT_RDWR);
}

}  // namespace aspen::adapter::kube
