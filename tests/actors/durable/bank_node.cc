// durable-bank: a node of the bank in a real process, for processes_test.py and bench.py.
//
// Arguments are NAME=VALUE: address, peer (repeated), role=proxy, lease, active, history, and for
// the store either directory, or store (repeated) with ca, cert, key, user, password, token. It
// answers each line of its input with one line, and stops in order at the end of the input.
#include <iostream>
#include <sstream>
#include <thread>

#include "node/actors/durable/layout.h"
#include "node/actors/embedded/embedded_store.h"
#include "node/actors/store_client/store_client.h"
#include "node/actors/tcp_node/tcp_node.h"
#include "tests/actors/durable/bank.h"

namespace aspen::durable::test {
namespace {

using namespace std::chrono_literals;

struct Add {};
struct Where {};
struct Work {
  std::chrono::microseconds time;
};
struct Schedule {
  WallTime at;
  Work work;
};
struct Counter : Durable<Counter, Add, Where, Work, Schedule> {
  explicit Counter(std::string its_node) : node(std::move(its_node)) {}
  struct State {
    long count = 0;
  } state;
  std::string node;
  long on(Add) { return ++state.count; }
  void on(Schedule schedule, actor::Context<Counter>& context) {
    context.remind("work", schedule.at - context.now(), schedule.work);
  }
  void on(Work work) {
    std::this_thread::sleep_for(work.time);  // stands for computation
    ++state.count;
  }
  [[nodiscard]] std::string on(Where) const { return node; }
};

// `workers` loops make `total` requests in all, each one at a time.
struct Load {
  using Reply = long;  // how many failed
  std::string kind;    // entities, ids, reminders, or store: conditional puts of the same size
  long workers;
  long total;
  long keys;
  std::string prefix;
  Schedule schedule = {};
};

class Loader final : public actor::Actor<Loader, Load> {
 public:
  using Ctx = actor::Context<Loader>;
  Loader(remote::Node& node, store::StoreRef store) : node_(node), store_(store) {}
  void on(Load load, actor::Responder<long>&& responder, Ctx& context) {
    load_ = std::move(load);
    done_ = std::move(responder);
    for (long worker = 0; worker < load_.workers; ++worker) next(worker, 0, context);
  }

 private:
  void next(long worker, long round, Ctx& context) {
    const long number = round * load_.workers + worker;
    if (number >= load_.total) {
      if (++finished_ == load_.workers) done_.reply(failed_);
      return;
    }
    const std::string key = load_.prefix + std::to_string(number % load_.keys);
    const auto then = [=](Loader& self, auto&& reply, Ctx& own) {
      bool good = reply.has_value();
      if constexpr (requires { reply->succeeded; }) good = good && reply->succeeded;
      self.failed_ += good ? 0 : 1;
      self.next(worker, round + 1, own);
    };
    if (load_.kind != "store") {
      auto counter = node_.entity<Counter>(key);
      if (load_.kind == "reminders") return must(context.ask(counter, load_.schedule, 60s, then));
      // As long as a UUID.
      if (load_.kind == "ids")
        counter = counter.with_request_id(std::string(20, '0') + hex(context.prng().next()));
      return must(context.ask(counter, Add{}, 60s, then));
    }
    store::Txn put{{{key, store::Compare::Target::version, round}},
                   {store::Put{key, std::string(100, 'v')}}};
    must(context.ask(store_, std::move(put), 60s, then));
  }

  remote::Node& node_;
  store::StoreRef store_;
  Load load_;
  actor::Responder<long> done_;
  long finished_ = 0;
  long failed_ = 0;
};

std::string text_of(const Ledger& ledger) {
  std::string text = std::to_string(ledger.cents) + " " + std::to_string(ledger.out_of_order);
  for (const auto& [mark, counts] : {std::pair(" r", &ledger.requests), {" c", &ledger.credits}}) {
    for (const auto& [id, times] : *counts) {
      for (int i = 0; i < times; ++i) text += mark + std::to_string(id);
    }
  }
  return text;
}

template <class T>
std::string line_of(const Result<T>& result) {
  if (!result) return std::string(to_string(result.error().code)) + " " + result.error().what;
  std::ostringstream line;
  line << "ok ";
  if constexpr (std::is_same_v<T, Ledger>) {
    line << text_of(*result);
  } else if constexpr (!std::is_void_v<T>) {
    line << *result;
  }
  return line.str();
}

std::string answer(net::TcpNode& node, store::StoreRef store, std::istringstream in) {
  std::string command;
  std::string key;
  in >> command >> key;
  actor::System& system = node.system();
  if (command == "put") return line_of(system.ask(store, store::Put{key, "v"}, 60s));
  if (command == "add") return line_of(system.ask(node.entity<Counter>(key), Add{}, 60s));
  if (command == "where") return line_of(system.ask(node.entity<Counter>(key), Where{}, 60s));
  if (command == "audit") return line_of(system.ask(node.entity<Account>(key), Audit{}, 60s));
  if (command == "purge") return line_of(system.ask(admin<Counter>(node), Purge{key}, 60s));
  if (command == "exists") return line_of(system.ask(admin<Counter>(node), Exists{key}, 60s));
  if (command == "metric") {
    return line_of(system.ask(admin<Counter>(node), GetMetrics{}, 60s).map([&](const Metrics& all) {
      const std::string text = prometheus_text({all});
      return std::stol(text.substr(text.find(' ', text.find("\naspen_durable_" + key))));
    }));
  }
  if (command.starts_with("load-")) {
    Load load{command.substr(5), 0, 0, 0, key};
    long microseconds = 0;
    in >> load.workers >> load.total >> load.keys >> load.schedule.at.ns >> microseconds;
    load.schedule.work.time = std::chrono::microseconds(microseconds);
    return line_of(system.ask(system.spawn<Loader>({}, std::ref(node), store).value(), load, 1h));
  }
  Transfer transfer;
  in >> transfer.id >> transfer.cents >> transfer.to;
  const auto account = node.entity<Account>(key);
  if (command == "transfer") return line_of(system.ask(account, transfer, 60s));
  return line_of(system.ask(account, Deposit{transfer.id, transfer.cents}, 60s));
}

void run(const std::vector<std::string>& arguments) {
  std::map<std::string, std::vector<std::string>> given;
  for (const std::string& each : arguments) {
    given[each.substr(0, each.find('='))].push_back(each.substr(each.find('=') + 1));
  }
  const auto one = [&](const char* name, const char* otherwise = "") {
    return given[name].empty() ? std::string(otherwise) : given[name].back();
  };
  const auto node = net::TcpNode::start({one("address", "alone"), one("address"),
                                         "the secret of the bank", given["peer"]})
                        .value();
  const store::StoreRef store =
      (given["store"].empty()
           ? storage::open_store(node->system(), {one("directory")})
           : net::connect_store(node->system(), {given["store"], one("ca"), one("cert"), one("key"),
                                                 one("user"), one("password"), one("token"), 15s}))
          .value();
  must(use_store(*node, store,
                 {.lease = std::chrono::seconds(std::stol(one("lease", "10"))),
                  .active_max = std::stoul(one("active", "100000")),
                  .uncompacted_revisions_max = std::stol(one("history", "0"))}));
  if (one("role") == "proxy") {
    must(node->proxy<Account>("accounts"));
    must(node->proxy<Counter>("counters"));
  } else {
    must(node->host<Account>("accounts"));
    must(node->host<Counter>("counters", one("address")));
  }
  for (std::string line; std::getline(std::cin, line);) {
    std::cout << answer(*node, store, std::istringstream(line)) << std::endl;
  }
}

}  // namespace
}  // namespace aspen::durable::test

int main(int argc, char** argv) {
  aspen::durable::test::run({argv + 1, argv + argc});
}
