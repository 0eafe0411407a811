// A program's actors and their node among others, over TCP, in one object: threads, network, secret
// and what remote/node.h needs.
//
//   const auto node = net::TcpNode::start({.name = "one",
//                                              .address = "10.0.0.1:7000",
//                                              .secret = "read from a file",
//                                              .peers = {"10.0.0.2:7000"}}).value();
//   node->expose("counter", node->system().spawn<Counter>().value());
//
// The secret is proved and not shown, but nothing is encrypted unless `transport` is mutual_tls()
// (actors/tls_node) or quic_transport() (actors/quic_node).
//
// A stream that the program has open already, such as a pipe to a child process, links two nodes as
// well: one connects it, the other accepts it. A node that is reached like that alone needs no
// address, and listens nowhere. Both need the secret: `transport` does not cover such a stream.
//
// Owner: the program. Its end stops the actors, and waits for what they have sent (linger).
// Threads: any; not from an actor's.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/remote/node.h"
#include "node/actors/runtime/thread_system.h"
#include "node/net/tcp/descriptor_stream.h"
#include "node/net/tcp/tcp_transport.h"
#include "node/net/tls/hmac_authenticator.h"
#include "node/platform/posix/entropy.h"
#include "node/port/log.h"
#include "node/port/telemetry.h"

namespace aspen::net {

struct TcpNodeOptions;

// The optional components are libraries of their own, so they plug in through these two.
struct TransportOption {
  // Makes the transport for links, served by the poller of `tcp`. It may rewrite the peers.
  std::function<Result<std::unique_ptr<Transport>>(tcp::TcpTransport& tcp, TcpNodeOptions& options)>
      open = {};
  bool authenticates = false;  // it admits only nodes of the cluster, so the secret is optional
  bool encrypts = false;       // every connection: it has no plaintext fallback
};
struct RactorOption {
  // Spawns the actor that speaks the protocol; the node's threads do not run yet.
  std::function<Result<void>(actor::System& system, const remote::NodeDeps& deps)> start = {};
  std::string listen_address = {};
};

// A transport whose first listener is opened in advance, so that the caller learns of an address in
// use, and no other process takes the address in between.
class PreboundTransport final : public Transport {
 public:
  explicit PreboundTransport(Transport& below) noexcept : below_(below) {}
  // Does nothing for an empty address. Possible errors: those of listen(), also told on stderr.
  [[nodiscard]] Result<void> bind(const std::string& address);

  [[nodiscard]] Result<std::unique_ptr<Listener>> listen(const std::string& address,
                                                         ListenerSink& sink) override;
  [[nodiscard]] Result<std::unique_ptr<Stream>> connect(const std::string& address) override {
    return below_.connect(address);
  }

 private:
  struct Bound final : Listener, ListenerSink {
    [[nodiscard]] std::string address() const override { return listener->address(); }
    void on_accept(std::unique_ptr<Stream> stream) override {
      if (sink != nullptr) sink->on_accept(std::move(stream));
    }
    ListenerSink* sink = nullptr;
    std::unique_ptr<Listener> listener;
  };

  Transport& below_;
  std::unique_ptr<Bound> bound_;
};

struct TcpNodeOptions {
  std::string name;          // for people
  std::string address = {};  // host:port, at which other nodes reach this one; empty: they do not
  std::string secret = {};   // the same on all nodes; 16 bytes or more
  std::vector<std::string> peers = {};
  actor::SystemOptions system = {};
  TransportOption transport = {};  // mutual_tls(...) or quic_transport(...); by default plain TCP
  RactorOption ractor = {};        // ractor_protocol(...): the node also joins a ractor cluster
  remote::NodeOptions node = {};   // its name, address and peers are those above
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
  Duration linger = {};
  std::unique_ptr<Transport> secure = {};  // null: plain TCP
  PreboundTransport links{secure != nullptr ? *secure : *transport};
  PreboundTransport ractor_links{*transport};
};

class TcpNode final : private TcpNodeParts, public remote::Node {
 public:
  // Possible errors: invalid_argument (an option), unavailable (nobody can listen at the address;
  // detail: errno), overloaded (no more files).
  [[nodiscard]] static Result<std::unique_ptr<TcpNode>> start(TcpNodeOptions options);

  TcpNode(std::unique_ptr<tcp::TcpTransport> transport, TcpNodeOptions&& options,
          std::unique_ptr<Transport> secure = {});
  ~TcpNode();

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
