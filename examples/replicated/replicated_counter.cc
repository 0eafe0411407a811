// A replicated counter. Each process is a node of an Aspen cluster and runs one Counter. Every
// counter returns the same sum, and a cluster of three tolerates the loss of one node:
//
//   replicated-counter a 7000
//   replicated-counter b 7010
//   replicated-counter c 7020 7000 7010    # initializes the three-node cluster
//
// The arguments are a data directory and the first of two consecutive local ports. Enter a number
// to add it, or an empty line to print the sum.
//
// The counter has no state machine of its own; it uses Aspen's replicated key-value store. Each
// counter writes its local total to its own key, and the sum is the total of all these keys.
#include <aspen/actor.h>

#include <cstdlib>
#include <iostream>
#include <string>
#include <utility>
#include <vector>

#include "node/platform/log/log_sink.h"
#include "node/server/assembly.h"
#include "node/kv/command.h"

namespace kv = aspen::kv;
namespace replica = aspen::replica;
using aspen::Context;
using aspen::Responder;
using aspen::Result;
using namespace std::chrono_literals;

struct Add { int by; };
struct Sum { using Reply = int; };

struct Counter : aspen::Actor<Counter, Add, Sum> {
  explicit Counter(aspen::Ref<replica::RaftProtocol> used) : raft(used) {}

  void pre_start(Context<Counter>& context) {
    key = "counter/" + std::to_string(context.prng().next());  // a new key for each start
  }
  void on(Add add, Context<Counter>& context) {
    added += add.by;
    write(context);
  }
  void on(Sum, Responder<int> to, Context<Counter>& context) {
    asking.push_back(std::move(to));
    write(context);
  }

  // Writes the local total and reads the totals of all counters, one transaction at a time.
  void write(Context<Counter>& context) {
    if (writing) return;
    const aspen::Bytes request(kv::encode_request(transaction()));
    const auto sent = context.ask(
        raft, replica::Propose{request, context.now() + 5s}, 6s,
        [total = added, to = std::exchange(asking, {})](Counter& self, auto&& reply,
                                                        auto& own) mutable {
          const Result<int> sum = self.sum_of(reply);
          for (Responder<int>& each : to) each.reply(sum);
          self.writing = false;
          if (!sum) self.retry = own.after(100ms, Add{0});
          else if (self.added != total || !self.asking.empty()) self.write(own);
        });
    writing = sent.has_value();
    if (!sent) retry = context.after(100ms, Add{0});
  }

  // Safe to retry when the outcome is unknown: the transaction writes a total, not an increment,
  // and only if the key's version has not changed since the last reply.
  kv::TxnRequest transaction() const {
    const kv::RangeRequest all{.key = "counter/", .range_end = "counter0"};
    return {.compare = {{.target = kv::CompareTarget::version, .key = key, .number = writes}},
            .success = {{kv::PutRequest{.key = key, .value = std::to_string(added)}}, {all}},
            .failure = {{all}}};
  }
  Result<int> sum_of(const Result<replica::CommandReply>& reply) {
    if (!reply) return tl::unexpected(reply.error());
    const auto& done = std::get<kv::TxnResponse>(reply->response);
    int sum = 0;
    for (const auto& each : std::get<kv::RangeResponse>(done.responses.back().response).kvs) {
      sum += std::stoi(each.value);
      if (each.key == key) writes = each.version;
    }
    if (done.succeeded) return sum;
    return aspen::fail(aspen::Code::unavailable, "an earlier write was applied late; retry");
  }

  aspen::Ref<replica::RaftProtocol> raft;
  std::string key;
  std::int64_t writes = 0;  // the key's version
  int added = 0;            // the local total
  bool writing = false;
  std::vector<Responder<int>> asking;
  aspen::TimerHandle retry;
};

// A member with two local ports: one for peers, and the next for clients such as aspenctl.
aspen::membership::Founder member(const std::string& port) {
  const std::string host = "127.0.0.1:";
  return {.name = port,
          .peer_address = host + port,
          .client_addresses = {host + std::to_string(std::atoi(port.c_str()) + 1)}};
}

// Idempotent.
void make_cluster(const aspen::Assembly::Actors& node, const std::vector<std::string>& ports) {
  replica::InitCluster init{.deadline = aspen::machine_clock().now() + 10s};
  for (const std::string& port : ports) init.members.push_back(member(port));
  const auto made = node.system.ask(node.node, init, 11s);
  if (!made) std::cerr << made.error().what << std::endl;
}

void count(aspen::System& system, const aspen::RefTo<Counter>& counter) {
  std::cout << "enter a number to add it, or an empty line to print the sum" << std::endl;
  for (std::string line; std::getline(std::cin, line);) {
    if (!line.empty()) {
      counter.tell(Add{std::atoi(line.c_str())});
      continue;
    }
    const Result<int> sum = system.ask(counter, Sum{}, 10s);
    std::cout << (sum ? std::to_string(*sum) : sum.error().what) << std::endl;
  }
}

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (words.size() < 2) return 2;
  const auto self = member(words[1]);
  const auto log = aspen::platform::make_log_sink({.level = aspen::LogLevel::error});
  aspen::Assembly node({.name = self.name,
                        .data_dir = words[0],
                        .listen_client = self.client_addresses[0],
                        .listen_peer = self.peer_address,
                        .listen_http = "127.0.0.1:0",
                        .segment_bytes = 16 * 1024 * 1024},
                       *log);
  if (const auto failure = node.start()) {
    std::cerr << failure->text << std::endl;
    return failure->exit_status;
  }
  const auto actors = node.actors();
  if (words.size() > 2) make_cluster(actors, {words.begin() + 1, words.end()});
  count(actors.system, actors.system.spawn<Counter>({}, actors.raft).value());
  node.stop();
}
