// A counter on one node, used from another node. Run each command in its own terminal:
//
//   two-nodes serve 127.0.0.1:7001
//   two-nodes count 127.0.0.1:7002 127.0.0.1:7001
#include <aspen/remote.h>

#include <cstdio>
#include <string>
#include <vector>

using aspen::TcpNode;

struct Add { int by; };
struct Sum { using Reply = int; };

struct Counter : aspen::Actor<Counter, Add, Sum> {
  int sum = 0;
  void on(Add add) { sum += add.by; }
  int on(Sum) { return sum; }
};

void serve(TcpNode& node) {
  node.expose("counter", node.system().spawn<Counter>().value());
  std::getchar();  // serve until Enter or end of input
}

void count(TcpNode& node) {
  const auto counter = node.find<aspen::ProtocolOf<Counter>>("counter").value();
  counter.tell(Add{42});
  std::printf("%d\n", node.system().ask(counter, Sum{}).value());
}

int main(int argc, char** argv) {
  const std::vector<std::string> args(argv + 1, argv + argc);
  if (args.size() < 2) return 2;
  const auto node = TcpNode::start({.name = args[0],
                                    .address = args[1],
                                    .secret = "the shared secret of all nodes",
                                    .peers = {args.begin() + 2, args.end()}});
  if (!node) {
    std::fprintf(stderr, "%s: %s\n", args[1].c_str(), node.error().what);
    return 1;
  }
  args[0] == "serve" ? serve(**node) : count(**node);
}
