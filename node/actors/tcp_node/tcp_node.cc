#include "node/actors/tcp_node/tcp_node.h"

#include <cstdio>
#include <span>
#include <utility>

#include "node/base/assert.h"

namespace aspen::net {

namespace {

constexpr Duration actors_stop_deadline = std::chrono::seconds(2);

remote::NodeOptions options_of(TcpNodeOptions& options) {
  options.node.name = std::move(options.name);
  options.node.address = std::move(options.address);
  options.node.peers = std::move(options.peers);
  return std::move(options.node);
}

actor::ThreadOptions threads_of(TcpNodeOptions& options, tcp::TcpTransport& transport) {
  actor::ThreadOptions threads;
  threads.system = std::move(options.system);
  threads.pollers = {&transport};
  return threads;
}

bool transport_authenticates(const TcpNodeOptions& options) {
  return options.transport.open && options.transport.authenticates;
}

// A node that speaks only ractor's protocol needs no secret: it gets one that no other node has.
Result<void> check_secret(TcpNodeOptions& options) {
  const bool ractor_only = options.ractor.start && options.address.empty() &&
                           options.peers.empty() && options.node.listen_address.empty();
  if (options.secret.empty() && ractor_only) {
    options.secret.resize(tls::secret_bytes_min);
    platform::posix::PosixEntropy().fill(std::as_writable_bytes(std::span(options.secret)));
  }
  const bool optional = transport_authenticates(options) || options.node.insecure_peers;
  if (optional && options.secret.empty()) return {};
  if (options.secret.size() < tls::secret_bytes_min) {
    return fail(Code::invalid_argument, "the secret must be at least 16 bytes long");
  }
  if (!is_blank_secret(options.secret)) return {};
  return fail(Code::invalid_argument, "the secret has only white space or zero bytes");
}

}  // namespace

Result<void> PreboundTransport::bind(const std::string& address) {
  if (address.empty()) return {};
  auto bound = std::make_unique<Bound>();
  Result<std::unique_ptr<Listener>> listener = below_.listen(address, *bound);
  if (!listener) {
    StderrLog().error("remote", "cannot listen", {{"address", address}, {"why", listener.error()}});
    return tl::unexpected<Error>(listener.error());
  }
  bound->listener = std::move(*listener);
  bound_ = std::move(bound);
  return {};
}

Result<std::unique_ptr<Listener>> PreboundTransport::listen(const std::string& address,
                                                            ListenerSink& sink) {
  if (bound_ == nullptr) return below_.listen(address, sink);
  bound_->sink = &sink;
  return std::unique_ptr<Listener>(std::move(bound_));
}

void StderrLog::write(LogLevel level, std::string_view component, std::string_view message,
                      std::initializer_list<LogField> fields) {
  // What links do is told by events.
  if (level < LogLevel::warn || (level == LogLevel::warn && component == "cluster")) return;
  std::fprintf(stderr, "%s\n", remote::log_line(component, message, fields).c_str());
}

TcpNode::TcpNode(std::unique_ptr<tcp::TcpTransport> its_transport, TcpNodeOptions&& options,
                 std::unique_ptr<Transport> its_secure)
    : TcpNodeParts{std::move(its_transport),
                   tls::HmacAuthenticator(options.secret),
                   {},
                   {},
                   {},
                   SaturatedDuration(options.node.linger),
                   std::move(its_secure)},
      Node({links, authenticator, entropy, log, telemetry, transport_authenticates(options),
            secure != nullptr && options.transport.encrypts},
           options_of(options)),
      system_(threads_of(options, *transport)) {}

TcpNode::~TcpNode() {
  stop_hosting();
  ASPEN_MAYBE(system_.stop(actors_stop_deadline + linger));
}

Result<std::unique_ptr<TcpNode>> TcpNode::start(TcpNodeOptions options) {
  const Result<void> secret = check_secret(options);
  if (!secret) return tl::unexpected<Error>(secret.error());
  Result<std::unique_ptr<tcp::TcpTransport>> transport = tcp::TcpTransport::create();
  if (!transport) return tl::unexpected<Error>(transport.error());
  Result<std::unique_ptr<Transport>> secure = nullptr;
  if (options.transport.open) secure = options.transport.open(**transport, options);
  if (!secure) return tl::unexpected<Error>(secure.error());
  const std::string& other = options.node.listen_address;
  const std::string address = other.empty() ? options.address : other;
  const RactorOption ractor = options.ractor;
  auto node =
      std::make_unique<TcpNode>(std::move(*transport), std::move(options), std::move(*secure));
  Result<void> started = node->Node::start(node->system_);
  if (started) started = node->links.bind(address);
  if (started) started = node->ractor_links.bind(ractor.listen_address);
  if (started && ractor.start) {
    started = ractor.start(node->system_, {node->ractor_links, node->authenticator, node->entropy,
                                           node->log, node->telemetry});
  }
  if (!started) return tl::unexpected<Error>(started.error());
  node->system_.start();
  return node;
}

// They are closed if the node stops before it has come to them.
Result<remote::Node::MakeStream> TcpNode::made_of(tcp::Descriptors stream) {
  Result<tcp::OpenFiles> taken = tcp::OpenFiles::take(stream);
  if (!taken) return tl::unexpected<Error>(taken.error());
  return
      [events = &transport->events(), files = std::make_shared<tcp::OpenFiles>(std::move(*taken))] {
        return tcp::DescriptorStream::open(*events, std::move(*files));
      };
}

Result<void> TcpNode::connect(tcp::Descriptors stream) {
  Result<MakeStream> make = made_of(stream);
  return make ? Node::connect(std::move(*make)) : tl::unexpected<Error>(make.error());
}

Result<void> TcpNode::accept(tcp::Descriptors stream) {
  Result<MakeStream> make = made_of(stream);
  return make ? Node::accept(std::move(*make)) : tl::unexpected<Error>(make.error());
}

}  // namespace aspen::net
