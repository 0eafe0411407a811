// A program's actors and their node among others, over TCP, in one object: threads, network, secret
// and what remote/node.h needs.
//
//   const auto node = net::TcpNode::start({.name = "one",
//                                              .address = "10.0.0.1:7000",
//                                              .secret = "read from a file",
//                                              .peers = {"10.0.0.2:7000"}}).value();
//   node->expose("counter", node->system().spawn<Counter>().value());
//
// The secret is proved and not shown, but nothing is encrypted: take a network that you trust, or a
// remote::Node over the TLS transport.
//
// A stream that the program has open already, such as a pipe to a child process, links two nodes as
// well: one connects it, the other accepts it. A node that is reached like that alone needs no
// address, and listens nowhere.
//
// Owner: the program. Its end stops the actors. Threads: any; not from an actor's.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "node/actor/thread_system.h"
#include "node/net/tcp/descriptor_stream.h"
#include "node/net/tcp/tcp_transport.h"
#include "node/net/tls/hmac_authenticator.h"
#include "node/platform/posix/entropy.h"
#include "node/port/log.h"
#include "node/port/telemetry.h"
#include "node/remote/node.h"

namespace aspen::net {

struct TcpNodeOptions {
  std::string name;          // for people
  std::string address = {};  // host:port, at which other nodes reach this one; empty: they do not
  std::string secret;        // the same on all nodes; 16 bytes or more
  std::vector<std::string> peers = {};
  remote::NodeOptions others = {};  // but for those above
  actor::SystemOptions system = {};
};

// Warnings and errors, on stderr.
class StderrLog final : public LogSink {
 public:
  void write(LogLevel level, std::string_view component, std::string_view message,
             std::initializer_list<LogField> fields) override;
};

struct TcpNodeParts {
  std::unique_ptr<tcp::TcpTransport> transport;
  tls::HmacAuthenticator authenticator;
  platform::posix::PosixEntropy entropy;
  StderrLog log;
  NullTelemetry telemetry;
};

class TcpNode final : private TcpNodeParts, public remote::Node {
 public:
  // Possible errors: invalid_argument (an option), unavailable (nobody can listen at the address;
  // detail: errno), overloaded (no more files).
  [[nodiscard]] static Result<std::unique_ptr<TcpNode>> start(TcpNodeOptions options);

  TcpNode(std::unique_ptr<tcp::TcpTransport> transport, TcpNodeOptions&& options);
  ~TcpNode() { stop_hosting(); }

  [[nodiscard]] actor::ThreadSystem& system() noexcept { return system_; }

  // Takes the descriptors: one for both directions, or {reads, writes}. Possible errors:
  // invalid_argument (not open, or a file on a disk), those of remote::Node.
  using Node::accept;
  using Node::connect;
  Result<void> connect(tcp::Descriptors stream);
  Result<void> accept(tcp::Descriptors stream);

 private:
  [[nodiscard]] Result<MakeStream> made_of(tcp::Descriptors stream);

  actor::ThreadSystem system_;  // the first to go
};

}  // namespace aspen::net
