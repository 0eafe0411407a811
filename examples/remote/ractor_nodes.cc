// Two nodes that speak ractor's protocol; either could be a Rust program instead:
//
//   ractor-nodes 127.0.0.1:7001
#include <aspen/ractor.h>

#include <cstdio>
#include <string>
#include <thread>
#include <vector>

namespace ractor = aspen::ractor;

struct Greeter : aspen::Actor<Greeter, ractor::Cast, ractor::Call> {
  void on(ractor::Cast) {}
  std::string on(ractor::Call call) { return "hello, " + call.variant; }
};

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const std::string address = argv[1];
  const std::string cookie = "the cookie of the ractor cluster";
  const auto server = aspen::TcpNode::start({
      .name = "server",
      .ractor = aspen::ractor_protocol(
          {.name = "server", .host = "127.0.0.1", .cookie = cookie, .listen_address = address}),
  }).value();
  const auto greeter = server->system().spawn<Greeter>().value();
  const ractor::Expose expose{{"greeter", greeter}};
  if (!server->system().ask(aspen::ractor_node(*server), expose)) return 1;

  const auto client = aspen::TcpNode::start({
      .name = "client",
      .ractor = aspen::ractor_protocol(
          {.name = "client", .host = "127.0.0.1", .cookie = cookie, .peers = {address}}),
  }).value();
  const ractor::NodeRef node = aspen::ractor_node(*client);
  std::vector<ractor::Found> found;
  while (found.empty()) {  // until the nodes have connected
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    found = client->system().ask(node, ractor::Find{.name = "greeter"}).value();
  }
  ractor::RemoteActor remote(node, found.front().id);
  std::puts(client->system().ask(ractor::ActorRef(remote), ractor::Call{"ractor", ""})->c_str());
}

// prints: hello, ractor
