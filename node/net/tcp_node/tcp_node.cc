#include "node/net/tcp_node/tcp_node.h"

#include <cstdio>
#include <utility>

namespace aspen::net {

namespace {

remote::NodeOptions options_of(TcpNodeOptions& options) {
  options.others.name = std::move(options.name);
  options.others.address = std::move(options.address);
  options.others.peers = std::move(options.peers);
  return std::move(options.others);
}

actor::ThreadOptions threads_of(TcpNodeOptions& options, tcp::TcpTransport& transport) {
  actor::ThreadOptions threads;
  threads.system = std::move(options.system);
  threads.pollers = {&transport};
  return threads;
}

// Whether somebody can be listened for there, while nobody does yet.
Result<void> try_address(const TcpNodeOptions& options, Transport& transport) {
  struct Nobody final : ListenerSink {
    void on_accept(std::unique_ptr<Stream>) override {}
  } nobody;
  const std::string& other = options.others.listen_address;
  const std::string& address = other.empty() ? options.address : other;
  if (address.empty()) return {};
  const auto listener = transport.listen(address, nobody);
  if (!listener) return tl::unexpected<Error>(listener.error());
  return {};
}

}  // namespace

void StderrLog::write(LogLevel level, std::string_view component, std::string_view message,
                      std::initializer_list<LogField> fields) {
  // What links do is told by events.
  if (level < LogLevel::warn || (level == LogLevel::warn && component == "cluster")) return;
  std::string line = std::string(component) + ": " + std::string(message);
  for (const LogField& field : fields) {
    line.append(" ").append(field.name).append("=").append(field.value);
  }
  std::fprintf(stderr, "%s\n", line.c_str());
}

TcpNode::TcpNode(std::unique_ptr<tcp::TcpTransport> its_transport, TcpNodeOptions&& options)
    : TcpNodeParts{std::move(its_transport), tls::HmacAuthenticator(options.secret), {}, {}, {}},
      Node({*transport, authenticator, entropy, log, telemetry}, options_of(options)),
      system_(threads_of(options, *transport)) {}

Result<std::unique_ptr<TcpNode>> TcpNode::start(TcpNodeOptions options) {
  if (options.secret.size() < tls::secret_bytes_min) {
    return fail(Code::invalid_argument, "the secret must be at least 16 bytes long");
  }
  Result<std::unique_ptr<tcp::TcpTransport>> transport = tcp::TcpTransport::create();
  if (!transport) return tl::unexpected<Error>(transport.error());
  const Result<void> free = try_address(options, **transport);
  if (!free) return tl::unexpected<Error>(free.error());
  auto node = std::make_unique<TcpNode>(std::move(*transport), std::move(options));
  const Result<void> started = node->Node::start(node->system_);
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
