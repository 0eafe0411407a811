// An entity whose handler each test supplies, and a fixture that hosts it under the simulator.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "node/actors/durable/durable.h"
#include "node/actors/durable/layout.h"
#include "node/actors/runtime/actor.h"
#include "tests/actors/durable/must.h"
#include "tests/actors/durable/sim_tools.h"

namespace aspen::durable::test {

// Runs the script of that name; without one, appends the name to the entity's text.
struct Do {
  std::string name;
};
struct Relay {
  std::string to;
  Do message;
  int times = 1;
};
struct Text {};
struct Charge {
  using Reply = Do;
  int cents = 0;
};

struct Scripted : Durable<Scripted, Do, Relay, Text, EffectFailed<Charge>> {
  using Script = std::function<Result<std::string>(std::string& text, actor::Context<Scripted>&)>;
  explicit Scripted(const std::map<std::string, Script>* all) : scripts(all) {}
  struct State {
    std::string text;
  } state;
  const std::map<std::string, Script>* scripts;

  Result<std::string> on(const Do& message, actor::Context<Scripted>& context) {
    if (scripts->contains(message.name)) return scripts->at(message.name)(state.text, context);
    return std::to_string(state.text.append(message.name).size());
  }
  // Const, but its context is not: it is no query.
  void on(const Relay& relay, auto& context) const {
    for (int i = 0; i < relay.times; ++i)
      context.template entity<Scripted>(relay.to).post(relay.message);
  }
  [[nodiscard]] std::string on(Text) const { return state.text.substr(0, 60'000); }
  void on(const EffectFailed<Charge>& failed) {
    state.text += std::to_string(failed.request.cents) + ": " + failed.reason;
  }
};

class ScriptedTest : public testing::Test {
 protected:
  using Ctx = actor::Context<Scripted>;

  // A proxy "client" and a host "a". Tests call it after they have set the options.
  void start() {
    for (const char* name : {"client", "a"}) add(name);
    nodes.run_for(std::chrono::seconds(1));
  }
  remote::SimNode& add(const std::string& name, const std::string& secret = "secret") {
    const auto program = [this, name](remote::SimNode& node) {
      must(use_store(node, store, options));
      if (name.starts_with("client")) return must(node.node().proxy<Scripted>("things"));
      if (before_host) before_host(node);
      must(node.node().host<Scripted>("things", &scripts));
    };
    return nodes.add(name, {.program = program, .secret = secret});
  }
  void script(const std::string& name, const std::function<void(std::string&, Ctx&)>& run) {
    scripts[name] = [run](std::string& text, Ctx& context) {
      return run(text, context), std::string();
    };
  }

  template <class M>
  auto ask(const std::string& key, const M& message, const std::string& id = {}) {
    remote::SimNode& node = nodes[asker];
    return node.system().ask(node.node().entity<Scripted>(key).with_request_id(id), message,
                             std::chrono::seconds(20));
  }
  std::string run(const std::string& key, const std::string& name) {
    return ask(key, Do{name}).value();
  }
  void post(const std::string& to, const std::string& name, int times = 1) {
    for (; times > 0; times -= 32) must(ask("sender", Relay{to, {name}, std::min(times, 32)}));
  }
  std::string text(const std::string& key) { return ask(key, Text{}).value(); }

  template <class M>
  Result<typename M::Reply> manage(const M& request) {
    return nodes[asker].system().ask(admin<Scripted>(nodes[asker].node()), request);
  }
  Metrics metrics() {
    return nodes["a"].system().ask(admin<Scripted>(nodes["a"].node()), GetMetrics{}).value();
  }
  std::vector<DeadLetter> dead_letters() { return manage(ListDeadLetters{}).value().items; }
  long logged(const std::string& part) {
    return std::ranges::count_if(
        nodes.log(), [&](const std::string& line) { return line.find(part) != std::string::npos; });
  }
  long stored(const std::string& folder) {
    return std::ranges::count_if(store.contents().items(), [&](const auto& item) {
      return item.first.starts_with(layout.root() + folder);
    });
  }
  void put(const store::Put& item) {
    store.contents().apply(store::Txn{.then = {item}}, {}).value();
  }
  // Another key in the same shard.
  static std::string neighbour_of(const std::string& key) {
    int number = 0;
    while (shard_of(std::to_string(number)) != shard_of(key)) ++number;
    return std::to_string(number);
  }

  const Layout layout{"/durable/", "things"};
  DurableOptions options{.lease = std::chrono::seconds(3)};
  std::map<std::string, Scripted::Script> scripts;
  std::function<void(remote::SimNode&)> before_host;
  std::string asker = "client";
  remote::SimNodes nodes;
  store::SimStore store{nodes.world()};
};

}  // namespace aspen::durable::test
