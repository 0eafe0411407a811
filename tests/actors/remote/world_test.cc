// Some programs whose actors speak while the network, the programs and the actors themselves fail,
// and while names move from an actor that ends to a new one on another node, as a seed decides. In
// the end: each sender's messages came in order and once, and all to the actor that they were sent
// to; none was lost without a report; each request was answered once; every name leads to its
// latest actor from everywhere; groups are equal, and the nodes are linked as they should be: with
// all others, or of every other seed, with two near ones.
//
// ASPEN_SIM_FIRST and ASPEN_SIM_SEEDS choose other seeds, for a campaign.
#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <set>

#include "node/actors/remote/node.h"
#include "tests/actors/remote/sim_nodes.h"
#include "tests/support/first_seed.h"

namespace aspen::remote {
namespace {

using actor::Context;

// One actor's messages to another one, which it has found by a name.
struct Stream {
  std::string from;  // the program, and which start of it
  std::uint64_t name = 0;
  std::uint64_t born = 0;           // listeners that there were when it was found
  std::optional<std::uint64_t> to;  // empty until a message tells which of the name's it is
  std::uint64_t accepted = 0;
  std::uint64_t received = 0;
  std::uint64_t last = 0;
};
struct Place {
  std::uint64_t name = 0;
  std::string program;
  bool alive = true;
};
struct Ledger {
  std::vector<Stream> streams;
  std::vector<Place> listeners;
  std::vector<std::vector<std::uint64_t>> names;  // the listeners that had each, the latest last
  std::map<std::string, std::int64_t> open_asks;  // by program and start
  std::vector<std::string> mistakes;

  std::uint64_t add_stream(const std::string& from, std::uint64_t name) {
    Stream stream{from, name, listeners.size(), {}};
    if (names[name].size() == 1) stream.to = names[name].front();
    streams.push_back(std::move(stream));
    return streams.size() - 1;
  }
  // Something that was sent on the stream has come to the listener.
  Stream& reach(std::uint64_t number, std::uint64_t listener) {
    Stream& stream = streams.at(number);
    if (listener >= stream.born || listeners.at(listener).name != stream.name ||
        stream.to.value_or(listener) != listener) {
      mistakes.emplace_back("a message came to another actor than it was sent to");
    }
    stream.to = listener;
    return stream;
  }
};

struct Note {
  std::uint64_t stream = 0;
  std::uint64_t number = 0;
  std::string padding;
};
struct Echo {
  using Reply = std::uint64_t;
  std::uint64_t stream = 0;
  std::uint64_t number = 0;
};
struct Who {
  using Reply = std::uint64_t;
};
struct End {};

struct Listener : actor::Actor<Listener, Note, Echo, Who, End> {
  Listener(Ledger& its_ledger, std::uint64_t its_number) : ledger(its_ledger), number(its_number) {}
  Ledger& ledger;
  std::uint64_t number;
  void pre_start(Context<Listener>& context) { EXPECT_TRUE(context.join("listeners")); }
  void on(const Note& note) {
    Stream& stream = ledger.reach(note.stream, number);
    if (note.number <= stream.last) ledger.mistakes.emplace_back("a message came late or twice");
    stream.last = note.number;
    ++stream.received;
  }
  std::uint64_t on(Echo echo) {
    ledger.reach(echo.stream, number);
    return echo.number;
  }
  std::uint64_t on(Who) { return number; }
  void on(End, Context<Listener>& context) { context.stop(); }
};
using ListenerRef = actor::RefTo<Listener>;

std::string name_of(std::uint64_t name) {
  return "listener" + std::to_string(name);
}

struct Speak {};
struct Quiet {};
// Speaks to listeners that it has found by name, a message now and a request then.
struct Talker : actor::Actor<Talker, Speak, Quiet> {
  Talker(Ledger& its_ledger, Node& its_node, std::string its_start)
      : ledger(its_ledger), node(its_node), start(std::move(its_start)) {}
  Ledger& ledger;
  Node& node;
  std::string start;
  actor::TimerHandle timer;
  struct Line {
    ListenerRef to;
    std::uint64_t stream = 0;
  };
  std::map<std::uint64_t, Line> lines;

  void pre_start(Context<Talker>& context) { timer = context.every(5ms, Speak{}); }
  void on(Quiet) { timer.cancel(); }
  void on(Speak, Context<Talker>& context) {
    if (ledger.names.empty()) return;
    const std::uint64_t name = context.prng().below(ledger.names.size());
    const auto line = lines.find(name);
    // The name may have moved since it was found.
    if (line == lines.end() || context.prng().chance(1, 20)) return look_for(name, context);
    const ListenerRef& to = line->second.to;
    if (context.prng().chance(1, 4)) return ask(line->second, context);
    Stream& stream = ledger.streams.at(line->second.stream);
    const std::size_t size = context.prng().chance(1, 50) ? 200'000 : 10;
    if (to.tell(Note{line->second.stream, stream.accepted + 1, std::string(size, 'x')})) {
      ++stream.accepted;
    }
  }
  void look_for(std::uint64_t name, Context<Talker>& context) {
    const auto looks = node.find<actor::ProtocolOf<Listener>>(
        context, name_of(name), 1s,
        [name](Talker& self, Result<ListenerRef>&& found, Context<Talker>&) {
          if (!found) return;
          const auto line = self.lines.find(name);
          if (line != self.lines.end() && line->second.to == *found) return;
          self.lines[name] = {*found, self.ledger.add_stream(self.start, name)};
        });
    static_cast<void>(looks);
  }
  void ask(const Line& line, Context<Talker>& context) {
    const std::uint64_t number = context.prng().next();
    ++ledger.open_asks[start];
    // It may be called when this actor has ended.
    const auto note = [&book = ledger, who = start, number](Result<std::uint64_t>&& answer) {
      --book.open_asks[who];
      if (answer && *answer != number) book.mistakes.emplace_back("another one's answer");
    };
    line.to.ask_from_outside(Echo{line.stream, number}, note);
  }
};

class World {
 public:
  explicit World(std::uint64_t seed)
      : crowd_(seed % 2 == 0), programs_(seed, crowd_ ? 6 : 4), dice_(Prng(seed).split("faults")) {
    for (auto& [name, program] : programs_.all()) {
      if (crowd_) program->options.mesh_max = 3;
      program->options.failure_timeout = 3s;
      // Any of two leads to the others, also when one of them has forgotten everybody.
      program->options.peers = {"a:7000", "b:7000"};
    }
  }
  void run() {
    for (auto& [name, program] : programs_.all()) start(name);
    for (int i = 0; i < 60; ++i) {
      programs_.world.run_for(Duration(dice_.between(10'000'000, 300'000'000)));
      do_harm();
    }
    programs_.network.open_all();
    for (auto& [name, program] : programs_.all()) {
      if (!program->running()) start(name);
    }
    programs_.world.run_for(8s);
    for (auto& [name, talker] : talkers_) EXPECT_TRUE(talker.tell(Quiet{}));
    programs_.world.run_for(8s);
    check();
  }

 private:
  std::string any() {
    return std::string(1, static_cast<char>('a' + dice_.below(programs_.all().size())));
  }
  std::string start_of(const std::string& name) { return name + std::to_string(starts_[name]); }

  void start(const std::string& name) {
    SimProgram& program = programs_[name];
    program.start();
    ++starts_[name];
    EXPECT_TRUE(program.node().share<actor::ProtocolOf<Listener>>("listeners"));
    for (int i = 0; i < 2; ++i) add_name(name);
    talkers_[name] =
        program.system()
            .spawn<Talker>({}, std::ref(ledger_), std::ref(program.node()), start_of(name))
            .value();
  }
  void add_name(const std::string& program) {
    ledger_.names.emplace_back();
    add_listener(program, ledger_.names.size() - 1);
  }
  void add_listener(const std::string& on, std::uint64_t name) {
    SimProgram& program = programs_[on];
    const std::uint64_t number = ledger_.listeners.size();
    const auto listener = program.system().spawn<Listener>(
        {.restart = actor::Restart::transient, .mailbox_capacity = 8}, std::ref(ledger_), number);
    EXPECT_TRUE(program.node().expose(name_of(name), *listener));
    ledger_.listeners.push_back({name, on});
    ledger_.names[name].push_back(number);
    refs_.push_back(*listener);
  }
  void crash(const std::string& name) {
    // Its requests end with it: nobody waits for them any more.
    programs_[name].crash();
    dead_.insert(start_of(name));
    for (Place& each : ledger_.listeners) each.alive = each.alive && each.program != name;
  }
  // The node that the name leaves may be cut off, or have crashed.
  void move_a_name(const std::string& to) {
    const std::uint64_t name = dice_.below(ledger_.names.size());
    const std::uint64_t latest = ledger_.names[name].back();
    const Place& old = ledger_.listeners[latest];
    if (old.alive && old.program == to) return;
    end_listener(latest);
    add_listener(to, name);
  }
  void end_listener(std::uint64_t number) {
    if (!ledger_.listeners[number].alive) return;
    EXPECT_TRUE(refs_[number].tell_as(actor::Priority::low, End{}));
    ledger_.listeners[number].alive = false;
  }

  void do_harm() {
    const std::string one = any();
    const std::string other = any();
    switch (dice_.below(11)) {
      case 0:
      case 1:
        if (one != other) programs_.network.cut(one, other);
        return;
      case 2:
        programs_.network.block(one, other);
        return;
      case 3:
        programs_.network.block(one, other);
        programs_.network.block(other, one);
        return;
      case 4:
        programs_.network.open_all();
        return;
      case 5:
        if (programs_[one].running()) return crash(one);
        return start(one);
      case 6:
        return end_listener(dice_.below(ledger_.listeners.size()));
      case 7:
        if (programs_[one].running()) add_name(one);
        return;
      case 8:
      case 9:
        if (programs_[one].running()) move_a_name(one);
        return;
      default:
        return fail_links(one);
    }
  }
  void fail_links(const std::string& name) {
    if (!programs_[name].running()) return;
    actor::SimSystem& system = programs_[name].system();
    for (const actor::ActorStats& line : system.snapshot()) {
      if (line.name != "remote-links") continue;
      EXPECT_TRUE(system.fail_actor(line.id, {Code::corrupt, "a test"}));
    }
  }

  void check() {
    EXPECT_EQ(ledger_.mistakes, std::vector<std::string>());
    for (const auto& [start, open] : ledger_.open_asks) {
      EXPECT_TRUE(open == 0 || dead_.contains(start)) << open << " asks of " << start;
    }
    std::size_t alive = 0;
    for (const Place& each : ledger_.listeners) alive += each.alive ? 1 : 0;
    for (auto& [name, program] : programs_.all()) {
      check_losses(name);
      EXPECT_EQ(program->system().members<actor::ProtocolOf<Listener>>("listeners").size(), alive)
          << "the group on " << name;
      check_links(*program);
      check_names(*program);
    }
  }
  void check_names(SimProgram& program) {
    for (std::uint64_t name = 0; name < ledger_.names.size(); ++name) {
      const std::uint64_t latest = ledger_.names[name].back();
      const auto found = program.node().find<actor::ProtocolOf<Listener>>(name_of(name), 1ms);
      ASSERT_EQ(found.has_value(), ledger_.listeners[latest].alive)
          << name_of(name) << " from " << program.options.name;
      if (!found) continue;
      const auto who = program.system().ask(*found, Who{});
      ASSERT_TRUE(who.has_value()) << name_of(name) << " from " << program.options.name;
      EXPECT_EQ(*who, latest) << name_of(name) << " from " << program.options.name;
    }
  }
  void check_losses(const std::string& name) {
    std::uint64_t missing = 0;
    std::uint64_t reported = 0;
    for (const Stream& stream : ledger_.streams) {
      if (stream.from != start_of(name) || !stream.to) continue;
      if (!ledger_.listeners[*stream.to].alive) continue;
      EXPECT_LE(stream.received, stream.accepted);
      missing += stream.accepted - stream.received;
    }
    for (const UndeliveredEvent& note : programs_[name].undelivered) reported += note.what.count;
    EXPECT_LE(missing, reported) << "lost without a word by " << start_of(name);
  }
  void check_links(SimProgram& program) {
    const auto links = program.system().registry().find<cluster::NodeProtocol>("remote-links");
    ASSERT_TRUE(links.has_value());
    const auto status = program.system().ask(*links, cluster::GetStatus{});
    ASSERT_TRUE(status.has_value());
    const auto ready = std::ranges::count(status->peers, cluster::PeerStatus::State::ready,
                                          &cluster::PeerStatus::state);
    if (crowd_) {
      EXPECT_GE(ready, 2) << program.options.name;
    } else {
      EXPECT_EQ(ready, 3) << program.options.name;
    }
  }

  const bool crowd_;
  Ledger ledger_;
  SimPrograms programs_;
  Prng dice_;
  std::map<std::string, int> starts_;
  std::set<std::string> dead_;
  std::map<std::string, actor::RefTo<Talker>> talkers_;
  std::vector<ListenerRef> refs_;
};

TEST(RemoteWorld, KeepsItsPromisesWhateverFails) {
  const std::uint64_t first = support::first_seed();
  const std::uint64_t seeds = support::from_environment("ASPEN_SIM_SEEDS", 30);
  for (std::uint64_t seed = first; seed < first + seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE("ASPEN_SIM_SEEDS=1 ASPEN_SIM_FIRST=" + std::to_string(seed));
    World(seed).run();
  }
}

TEST(RemoteWorld, ARestartedNodeReturnsAfterLateGossipAboutItsPredecessor) {
  World(595937244).run();
}

TEST(RemoteWorld, ANodeThatRestartsBeforeAnnouncingItsAddressIsGossiped) {
  World(536709872).run();
}

}  // namespace
}  // namespace aspen::remote
