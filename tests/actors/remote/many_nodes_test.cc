// Many programs find each other, are parted into two halves and meet again, on a simulated
// network under one seed. Nobody is linked with all: what a node costs at rest is printed, and has
// a limit here. ASPEN_NODES and ASPEN_SIM_FIRST choose another number and seed.
#include <gtest/gtest.h>
#include <malloc.h>

#include <chrono>
#include <cstdio>
#include <set>

#include "tests/actors/remote/counter.h"
#include "tests/actors/remote/sim_nodes.h"
#include "tests/support/first_seed.h"

namespace aspen::remote {
namespace {

std::size_t heap_bytes() {
  const struct mallinfo2 now = ::mallinfo2();
  return now.uordblks + now.hblkhd;
}

class Crowd {
 public:
  static constexpr std::size_t counter_every = 50;  // one node of so many has a counter

  Crowd(std::uint64_t seed, std::size_t size) : programs_(seed, 0), before_(heap_bytes()) {
    for (std::size_t i = 0; i < size; ++i) {
      const std::string name = "n" + std::to_string(i);
      nodes_.push_back(std::make_unique<SimProgram>(programs_.world, programs_.network, name));
      nodes_.back()->options.peers = {"n0:7000", "n1:7000", "n2:7000"};
      nodes_.back()->options.failure_timeout = 4s;
      nodes_.back()->options.on_event = [this](const NodeEvent& event) {
        if (event.kind == NodeEvent::Kind::down) ++gone_;
      };
    }
  }
  ~Crowd() {
    for (auto& node : nodes_) node->crash();
  }
  Crowd(const Crowd&) = delete;
  Crowd& operator=(const Crowd&) = delete;

  // A few at a time, as a scheduler starts them.
  void start() {
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      SimProgram& node = *nodes_[i];
      node.start();
      ASSERT_TRUE(node.node().share<CounterProtocol>("counters"));
      if (i % counter_every == 0) {
        counters_.push_back(node.system().spawn<Counter>().value());
        const actor::Groups::Member member{counters_.back().any(),
                                           &actor::protocol_tag<CounterProtocol>};
        ASSERT_TRUE(node.system().join("counters", member));
      }
      if (i % 20 == 19) programs_.world.run_for(50ms);
    }
  }
  void part() {
    std::set<std::string> island;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      if (i / counter_every % 2 == 0) island.insert("n" + std::to_string(i));
    }
    programs_.network.part(std::move(island));
  }
  void heal() { programs_.network.open_all(); }
  void rest(Duration time) { programs_.world.run_for(time); }

  // Until each node sees so many counters; the limit if that does not come.
  [[nodiscard]] double seconds_until_all_see(std::size_t counters, Duration limit) {
    const Instant begin = programs_.world.now();
    const auto see = [counters](const auto& node) {
      return node->system().template members<CounterProtocol>("counters").size() == counters;
    };
    while (!std::ranges::all_of(nodes_, see) && programs_.world.now() < begin + limit) {
      programs_.world.run_for(250ms);
    }
    EXPECT_TRUE(std::ranges::all_of(nodes_, see)) << "not all see " << counters;
    return std::chrono::duration<double>(programs_.world.now() - begin).count();
  }
  [[nodiscard]] std::size_t counters() const { return counters_.size(); }
  [[nodiscard]] std::size_t bytes_each() const { return (heap_bytes() - before_) / nodes_.size(); }
  [[nodiscard]] double bytes_per_second_each(Duration time) {
    const std::uint64_t before = programs_.network.bytes_delivered();
    rest(time);
    const auto sent = static_cast<double>(programs_.network.bytes_delivered() - before);
    return sent / static_cast<double>(nodes_.size()) / std::chrono::duration<double>(time).count();
  }
  [[nodiscard]] double kilobytes_sent_each() const {
    return static_cast<double>(programs_.network.bytes_delivered()) / 1000 /
           static_cast<double>(nodes_.size());
  }
  [[nodiscard]] std::size_t links_max() {
    std::size_t most = 0;
    for (auto& node : nodes_) {
      const auto links = node->system().registry().find<cluster::NodeProtocol>("remote-links");
      const auto status = node->system().ask(*links, cluster::GetStatus{});
      most = std::max(most, status->peers.size());
    }
    return most;
  }
  // From a node without a counter to one that is most likely not near it.
  void check_a_message() {
    SimProgram& node = *nodes_[nodes_.size() / 2 + 1];
    for (const CounterRef& each : node.system().members<CounterProtocol>("counters")) {
      EXPECT_EQ(node.system().ask(each, Sum{}, 2s).value_or(-1), 0);
    }
  }
  [[nodiscard]] std::size_t gone() const { return gone_; }

 private:
  SimPrograms programs_;
  std::size_t before_;
  std::vector<std::unique_ptr<SimProgram>> nodes_;
  std::vector<CounterRef> counters_;
  std::size_t gone_ = 0;
};

TEST(ManyNodes, JoinAndPartAndMeetAgainWithinTheirMeans) {
  const std::size_t size = support::from_environment("ASPEN_NODES", 100);
  Crowd crowd(support::first_seed(), size);
  crowd.start();
  const double joined = crowd.seconds_until_all_see(crowd.counters(), 30s);
  const double join_kilobytes = crowd.kilobytes_sent_each();
  EXPECT_EQ(crowd.gone(), 0U);
  crowd.rest(12s);  // links that were needed to join are closed
  const std::size_t links = crowd.links_max();
  const std::size_t memory = crowd.bytes_each();
  const double traffic = crowd.bytes_per_second_each(3s);
  std::printf("%zu nodes: all known %.1f s after the last start, for %.0f kB each\n", size, joined,
              join_kilobytes);
  std::printf("at rest each has up to %zu links, %zu kB of memory, and receives %.0f bytes/s\n",
              links, memory / 1000, traffic);
  crowd.check_a_message();
  crowd.part();
  const double parted = crowd.seconds_until_all_see(crowd.counters() / 2, 30s);
  crowd.heal();
  const double healed = crowd.seconds_until_all_see(crowd.counters(), 30s);
  std::printf("two halves have given each other up after %.1f s, and met again %.1f s after it\n",
              parted, healed);
  EXPECT_LE(links, 16U);
  EXPECT_LE(memory, 1'500'000U);
  EXPECT_LE(traffic, 6'000);
}

}  // namespace
}  // namespace aspen::remote
