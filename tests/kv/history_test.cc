// What those who watch are told: of the batch that wrote it, and of the store afterwards.
#include "node/kv/history.h"

#include <gtest/gtest.h>

#include "node/kv/validate.h"
#include "tests/contract/memory_state_store.h"
#include "tests/kv/machine.h"
#include "tests/kv/random_requests.h"

namespace aspen::kv {
namespace {

using contract::MemoryStateStore;

// Events outlive the rows that they were read from.
struct Told {
  bool erased = false;
  Revision revision = 0;
  Revision previous = 0;
  std::string key;
  std::string value;
  friend bool operator==(const Told&, const Told&) = default;
};

std::vector<Told> told(const History& history) {
  const auto events = events_of(history);
  EXPECT_TRUE(events.has_value());
  std::vector<Told> out;
  for (const Event& event : *events) {
    out.push_back({event.erased, event.meta.mod, event.previous, std::string(event.key),
                   std::string(event.value)});
  }
  return out;
}

void append(std::vector<Told>& all, std::vector<Told> more) {
  for (Told& one : more) all.push_back(std::move(one));
}

// Every page of the store's history from a revision on.
std::vector<Told> read_all(const Snapshot& snapshot, const StateView& view, Revision from,
                           std::size_t bytes_max) {
  std::vector<Told> all;
  while (from <= snapshot.revision()) {
    const auto page = read_history(view, {from, snapshot.revision()}, bytes_max);
    EXPECT_TRUE(page.has_value());
    EXPECT_EQ(page->first, from);
    EXPECT_GE(page->last, from);
    append(all, told(*page));
    from = page->last + 1;
  }
  return all;
}

struct LookupCounter final : StateView {
  explicit LookupCounter(const StateView& counted) : view(counted) {}
  Result<std::optional<std::string>> get(std::string_view key) const override {
    return view.get(key);
  }
  Result<std::vector<std::optional<std::string>>> multi_get(std::span<const std::string> keys,
                                                            std::size_t bytes_max) const override {
    rows += keys.size();
    return view.multi_get(keys, bytes_max);
  }
  std::unique_ptr<StateIterator> iterator(std::string_view lower,
                                          std::string_view upper) const override {
    return view.iterator(lower, upper);
  }
  const StateView& view;
  mutable std::size_t rows = 0;
};

TEST(History, SmallValuesBetweenLargeOnesCauseLittleReadAhead) {
  constexpr std::size_t page_bytes = 20'000;
  for (const std::size_t period : {2U, 5U, 20U}) {
    MemoryStateStore state;
    Machine machine(state);
    for (std::size_t i = 1; i <= 100; ++i) {
      machine.append(put("key", std::string(i % period == 0 ? page_bytes : 1, 'v')));
      ASSERT_TRUE(machine.apply_some(1).has_value());
    }
    const LookupCounter counter(state);
    EXPECT_EQ(read_all(Snapshot::open(state.snapshot()).value(), counter, 2, page_bytes).size(),
              100U);
    EXPECT_LE(counter.rows, 200U) << period;
  }
}

TEST(History, TheStoreTellsWhatTheBatchesToldInPagesOfAnySize) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    MemoryStateStore state;
    Machine machine(state);
    RandomRequests requests{Prng(seed)};
    std::vector<Told> live;
    for (unsigned i = 0; i < 60; ++i) {
      requests.around(machine.store().compact_revision(), machine.store().revision());
      while (machine.log().size() < 5U * (i + 1U)) {
        const Request request = requests.any();
        if (validate(request)) machine.append(request);
      }
      while (machine.store().applied().index.value < machine.log().size()) {
        const auto applied = machine.apply_some(SIZE_MAX);
        ASSERT_TRUE(applied.has_value());
        append(live, told(applied->history));
      }
      ASSERT_TRUE(machine.store().clean(3).has_value());
    }
    const Snapshot snapshot = machine.snapshot();
    const Revision from = std::max<Revision>(snapshot.compact_revision(), 2);
    std::erase_if(live, [from](const Told& one) { return one.revision < from; });
    EXPECT_EQ(read_all(snapshot, state, from, 1), live) << "seed " << seed;
    EXPECT_EQ(read_all(snapshot, state, from, 1 << 20), live) << "seed " << seed;
  }
}

TEST(History, ADeletionIsToldWithoutItsValueAndThePairBeforeItIsThere) {
  MemoryStateStore state;
  Machine machine(state);
  ASSERT_TRUE(machine.run(put("a", "1")).has_value());
  ASSERT_TRUE(machine.run(del("a")).has_value());
  const auto history = read_history(state, {3, 3}, 1);
  ASSERT_TRUE(history.has_value());
  const auto events = events_of(*history);
  ASSERT_TRUE(events.has_value());
  ASSERT_EQ(events->size(), 1U);
  EXPECT_TRUE(events->front().erased);
  const auto before = pair_before(state, events->front());
  ASSERT_TRUE(before.has_value() && before->has_value());
  EXPECT_EQ((*before)->meta, (layout::Meta{2, 2, 1, 0}));
  EXPECT_EQ((*before)->value.view(), "1");
}

TEST(History, APageReadsFewChangesAhead) {
  MemoryStateStore state;
  Machine machine(state);
  for (int i = 0; i < 2'000; ++i) machine.append(put("a", "1"));
  machine.apply_all();
  const History page = read_history(state, {2, 2'001}, SIZE_MAX).value();
  EXPECT_EQ(page.last, 513);
}

TEST(History, TheWriterPassesOnTheVersionsThatItHadInMemory) {
  MemoryStateStore state;
  Machine machine(state);
  machine.store().keep_replaced();
  ASSERT_TRUE(machine.run(put("a", "1")).has_value());
  for (const Request& request : {Request(put("a", "2")), Request(del("a"))})
    machine.append(request);
  const History history = machine.apply_some(SIZE_MAX).value().history;
  const std::vector<Event> events = events_of(history).value();
  ASSERT_EQ(events.size(), 2U);
  ASSERT_NE(replaced_by(history, events[0]), nullptr);
  EXPECT_EQ(replaced_by(history, events[0])->meta, (layout::Meta{2, 2, 1, 0}));
  EXPECT_EQ(replaced_by(history, events[0])->value.view(), "1");
  EXPECT_EQ(replaced_by(history, events[1]), nullptr) << "that version is of the same batch";
}

TEST(History, AValueIsSharedFromItsLogEntryToThePreviousVersion) {
  MemoryStateStore state;
  Machine machine(state);
  machine.store().keep_replaced();
  const std::string value(1000, 'v');
  const Entry entry = command_entry(1, put("a", value));
  const char* const in_entry = entry.payload.data() + entry.payload.view().find(value);
  machine.append(entry);
  const History first = machine.apply_some(1).value().history;
  EXPECT_EQ(events_of(first).value().front().value.data(), in_entry);
  machine.append(put("a", "2"));
  EXPECT_EQ(machine.apply_some(1).value().history.replaced.at(0).value.data(), in_entry);
}

TEST(History, ASmallValueDoesNotRetainALargeEntry) {
  MemoryStateStore state;
  Machine machine(state);
  machine.append(TxnRequest{{}, {{put("a", "1")}}, {{put("a", std::string(100'000, 'v'))}}});
  EXPECT_EQ(machine.apply_some(1).value().history.rows.tail(0).retained_bytes(), 1U);
}

// etcd lets a delete without an upper bound pass beside a put of the same transaction.
class KeyChangedTwice : public testing::Test {
 protected:
  // Applies the operations as revision 3. The batch and the store give the same events.
  std::vector<Told> events(std::vector<RequestOp> operations) {
    EXPECT_TRUE(machine.run(put("a", "1")).has_value());
    machine.append(TxnRequest{{}, std::move(operations), {}});
    std::vector<Told> live = told(machine.apply_some(1).value().history);
    EXPECT_EQ(stored(), live);
    return live;
  }
  std::vector<Told> stored() { return told(read_history(state, {3, 3}, 1).value()); }
  bool has_superseded_put() { return state.rows().contains(layout::superseded_row({3, 0})); }

  const RequestOp erase{del("a", std::string(1, '\0'))};
  const RequestOp write{put("a", "2")};
  MemoryStateStore state;
  Machine machine{state};
};

TEST_F(KeyChangedTwice, DeleteThenPut) {
  EXPECT_EQ(events({erase, write}),
            (std::vector<Told>{{true, 3, 2, "a", ""}, {false, 3, 0, "a", "2"}}));
}

TEST_F(KeyChangedTwice, PutThenDelete) {
  EXPECT_EQ(events({write, erase}),
            (std::vector<Told>{{false, 3, 2, "a", "2"}, {true, 3, 2, "a", ""}}));
}

TEST_F(KeyChangedTwice, DeletePutDelete) {
  EXPECT_EQ(
      events({erase, write, erase}),
      (std::vector<Told>{{true, 3, 2, "a", ""}, {false, 3, 0, "a", "2"}, {true, 3, 2, "a", ""}}));
}

TEST_F(KeyChangedTwice, APutThatAnOlderReleaseDidNotKeepIsLeftOut) {
  ASSERT_EQ(events({write, erase}).size(), 2U);
  StateBatch batch;
  batch.erase(layout::superseded_row({3, 0}));
  ASSERT_TRUE(state.write(batch).has_value());
  EXPECT_EQ(stored(), (std::vector<Told>{{true, 3, 2, "a", ""}}));
}

TEST_F(KeyChangedTwice, ThePutStaysAtTheFloorAndGoesBelowIt) {
  const std::vector<Told> live = events({write, erase});
  ASSERT_TRUE(machine.run(compact(3)).has_value());
  machine.clean_all();
  EXPECT_EQ(stored(), live);
  EXPECT_TRUE(has_superseded_put());
  ASSERT_TRUE(machine.run(put("b", "1")).has_value());
  ASSERT_TRUE(machine.run(compact(4)).has_value());
  machine.clean_all();
  EXPECT_FALSE(has_superseded_put());
}

TEST(History, ADeletionAtTheFloorIsStillToldWhenTheRestIsCleaned) {
  MemoryStateStore state;
  Machine machine(state);
  ASSERT_TRUE(machine.run(put("a", "1")).has_value());
  ASSERT_TRUE(machine.run(del("a")).has_value());
  ASSERT_TRUE(machine.run(compact(3)).has_value());
  machine.clean_all();
  machine.open();
  const auto history = read_history(state, {3, 3}, 1);
  ASSERT_TRUE(history.has_value());
  const std::vector<Told> events = told(*history);
  ASSERT_EQ(events.size(), 1U);
  EXPECT_EQ(events.front(), (Told{true, 3, 2, "a", ""}));
  EXPECT_FALSE(pair_before(state, events_of(*history)->front())->has_value());
}

}  // namespace
}  // namespace aspen::kv
