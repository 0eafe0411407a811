// Two nodes over an encrypted transport. Both run in this process, to keep the example short:
//
//   secure-nodes tls 127.0.0.1:7001 127.0.0.1:7002 node.crt node.key ca.crt
//   secure-nodes quic 127.0.0.1:7001 127.0.0.1:7002
#include <aspen/quic.h>
#include <aspen/tls.h>

#include <cstdio>
#include <string>
#include <vector>

using aspen::NodeEvent;
using aspen::TcpNode;

struct Add { int by; };
struct Sum { using Reply = int; };
static_assert(aspen::serializable<Add>);

struct Counter : aspen::Actor<Counter, Add, Sum> {
  int sum = 0;
  void on(Add add) { sum += add.by; }
  int on(Sum) { return sum; }
};

struct Lost { aspen::EndReason reason; };

struct Observer : aspen::Actor<Observer, NodeEvent, Lost> {
  Observer(TcpNode& own, aspen::RefTo<Counter> watched) : node(own), counter(watched) {}
  void pre_start(aspen::Context<Observer>& context) {
    node.subscribe(context.self());
    context.watch(counter, Lost{});
  }
  void on(const NodeEvent& event) {
    if (event.kind == NodeEvent::Kind::down) std::fprintf(stderr, "gone: %s\n", event.node.c_str());
  }
  void on(Lost lost) {
    if (lost.reason == aspen::EndReason::unreachable) std::fputs("it may still run\n", stderr);
  }
  TcpNode& node;
  aspen::RefTo<Counter> counter;
};

int main(int argc, char** argv) {
  const std::vector<std::string> args(argv + 1, argv + argc);
  if (args.empty() || args.size() != (args[0] == "tls" ? 6 : 3)) return 2;
  aspen::TcpNodeOptions options{.name = "server", .address = args[1]};
  if (args[0] == "tls") {
    options.transport = aspen::mutual_tls({.cert = args[3], .key = args[4], .ca = args[5]});
  } else {
    options.secret = "the shared secret of all nodes";
    options.transport = aspen::quic_transport();
  }
  const auto server = TcpNode::start(options).value();
  server->expose("counter", server->system().spawn<Counter>().value());

  options.name = "client";
  options.address = args[2];
  options.peers = {args[1]};
  const auto client = TcpNode::start(options).value();
  const auto counter = client->find<aspen::ProtocolOf<Counter>>("counter").value();
  client->system().spawn<Observer>({}, std::ref(*client), counter).value();
  counter.tell(Add{42});
  std::printf("%d on %s\n", client->system().ask(counter, Sum{}).value(), counter.node().c_str());
  const std::vector<aspen::NodeInfo> nodes = client->nodes().value();
  for (const aspen::NodeInfo& node : nodes) {
    if (node.state == aspen::NodeInfo::State::connected) std::puts(node.name.c_str());
  }
}

// prints: 42 on server
// prints: client
// prints: server
