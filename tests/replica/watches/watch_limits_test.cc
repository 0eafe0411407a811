// Random writes and readers under a small memory limit. Every watch gets exactly its events, in
// whole revisions, up to the end or up to the revision at which it is cancelled.
#include <gtest/gtest.h>

#include <set>

#include "node/base/prng.h"
#include "node/replica/watches/watches.h"
#include "tests/contract/memory_state_store.h"
#include "tests/kv/machine.h"
#include "tests/support/watch_event.h"

namespace aspen::replica {
namespace {

using KeyChanges = std::vector<std::pair<kv::Revision, std::string>>;

struct LimitedClient final : WatchSink {
  void deliver(std::vector<WatchMessage>&& messages) noexcept override {
    for (WatchMessage& message : messages) {
      EXPECT_EQ(fragment_of.value_or(message.id), message.id) << "between two fragments";
      fragment_of = message.fragment ? std::optional(message.id) : std::nullopt;
      if (message.cancelled) ended_at[message.id] = message.compact_revision - 1;
      for (const Bytes& piece : message.events) {
        const auto events = decode_watch_events(piece);
        for (const WatchEvent& event : *events)
          seen[message.id].emplace_back(event.mod_revision, event.key);
      }
      unread.push_back(std::move(message));
    }
  }
  void end(const Error&) noexcept override {
    evicted = true;
    unread.clear();
  }

  Watches::StreamId stream = 0;
  std::vector<WatchSpec> specs;
  std::map<WatchId, KeyChanges> seen;
  std::map<WatchId, kv::Revision> ended_at;
  std::optional<WatchId> fragment_of;
  std::deque<WatchMessage> unread;
  bool evicted = false;
};

class WatchLimits : public testing::TestWithParam<std::uint64_t> {
 protected:
  static constexpr std::size_t limit_bytes = 400'000;

  std::uint64_t below(std::uint64_t end) { return prng.next() % end; }
  std::string some_key() { return "k" + std::to_string(1000 + below(400)); }
  void write(const kv::Request& request) {
    machine.append(request);
    kv::History history = machine.apply_some(1).value().history;
    if (below(8) == 0) history = {};
    ASSERT_TRUE(watches.changed(std::move(history), machine.store().revision(), -1));
  }
  void add_watch(LimitedClient& client) {
    WatchSpec& spec = client.specs.emplace_back();
    spec.id = std::ssize(client.specs);
    spec.key = below(2) == 0 ? "k" : some_key();
    spec.range_end = "l";
    spec.start_revision = std::max<kv::Revision>(2, machine.store().revision() - 10);
    spec.previous = below(4) > 0;
    spec.fragments = below(2) == 0;
    WatchSpec sent = spec;
    watches.create(client.stream, std::move(sent), now);
  }
  void read(LimitedClient& client) {
    for (const WatchMessage& each : std::exchange(client.unread, {}))
      watches.taken(client.stream, each.size_bytes());
  }
  // A page arrives one step after it was asked for.
  void step() {
    if (page) {
      auto history = kv::read_history(state, *page, 1000);
      page = watches.read_ahead(history.value());
      ASSERT_TRUE(watches.read(std::move(history)));
    }
    if (watches.behind()) page = watches.catch_up().value();
    std::set<const char*> pieces;
    std::size_t bytes = 0;
    for (const auto& client : clients) {
      for (const WatchMessage& message : client->unread) {
        for (const Bytes& piece : message.events)
          bytes += pieces.insert(piece.data()).second ? piece.size() : 0;
      }
    }
    ASSERT_LE(bytes, limit_bytes);
  }
  // The first client never reads.
  void run(std::uint64_t steps) {
    for (; steps > 0; --steps) {
      step();
      read(*clients[1 + below(clients.size() - 1)]);
    }
  }
  void fill_and_delete() {
    const std::string value(below(1500), 'v');
    for (int first = 1000; first < 1400; first += 40) {
      kv::TxnRequest txn;
      for (int i = first; i < first + 40; ++i)
        txn.success.push_back({kv::put("k" + std::to_string(i), value)});
      write(txn);
      run(below(12));
    }
    add_watch(*clients[below(clients.size())]);
    below(2) == 0 ? write(kv::EraseRequest{"k", "l"}) : write(kv::del("k", "l"));
    run(below(100));
  }
  KeyChanges all_changes() {
    KeyChanges all;
    for (kv::Revision at = 2; at <= machine.store().revision(); ++at) {
      const kv::History history = kv::read_history(state, {at, at}, SIZE_MAX).value();
      const auto events = kv::events_of(history);
      for (const kv::Event& event : *events) all.emplace_back(at, event.key);
    }
    return all;
  }

  Prng prng{GetParam()};
  contract::MemoryStateStore state;
  kv::Machine machine{state};
  MemoryBudget node{2 * limit_bytes};
  Watches watches{state, {8000, 100'000, 12'000, std::chrono::hours(1), limit_bytes}, &node};
  std::vector<std::shared_ptr<LimitedClient>> clients;
  std::optional<Watches::Page> page;
  Instant now{1};
};

TEST_P(WatchLimits, NoEventIsMissedSilently) {
  ASSERT_TRUE(watches.changed({}, 1, -1));
  for (int i = 0; i < 6; ++i) {
    const auto& client = clients.emplace_back(std::make_shared<LimitedClient>());
    client->stream = watches.open(client);
    add_watch(*client);
    add_watch(*client);
  }
  for (int i = 0; i < 3; ++i) fill_and_delete();
  for (int i = 0; i < 100; ++i) {
    run(100);
    watches.tick(now += std::chrono::seconds(1));
  }
  const KeyChanges all = all_changes();
  for (const auto& client : std::span(clients).subspan(1)) {
    EXPECT_FALSE(client->evicted || client->fragment_of);
    for (const WatchSpec& spec : client->specs) {
      const bool ended = client->ended_at.contains(spec.id);
      EXPECT_FALSE(ended && (spec.fragments || !spec.previous));
      const kv::Revision end = ended ? client->ended_at[spec.id] : INT64_MAX;
      KeyChanges expected = all;
      std::erase_if(expected, [&](const auto& each) {
        return each.first < spec.start_revision || each.first >= end || each.second < spec.key;
      });
      EXPECT_EQ(client->seen[spec.id], expected);
    }
  }
  watches.end_all({Code::shutting_down});
  EXPECT_EQ(node.left_bytes(), node.size_bytes());
}

INSTANTIATE_TEST_SUITE_P(Seeds, WatchLimits, testing::Range<std::uint64_t>(1, 21));

}  // namespace
}  // namespace aspen::replica
