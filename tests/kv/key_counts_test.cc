// Goal: a count is exact, and costs what it returns, not what it counts. Method: answers are
// compared with those of a walk, and cost is measured in rows read.
#include "node/kv/key_counts.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "node/base/prng.h"
#include "tests/contract/memory_state_store.h"
#include "tests/kv/machine.h"

namespace aspen::kv {
namespace {

// Counts the rows that iterators step on, and fails once `fail_at` is reached.
struct RowMeter {
  std::size_t rows = 0;
  std::size_t versions = 0;  // read by key or by an iterator; each holds a value
  std::size_t fail_at = SIZE_MAX;
};

class MeteredIterator final : public StateIterator {
 public:
  MeteredIterator(std::unique_ptr<StateIterator> rows, RowMeter& meter)
      : rows_(std::move(rows)), meter_(meter) {}
  void seek(std::string_view key) override {
    of_versions_ = key.starts_with('v');
    moved().seek(key);
  }
  void seek_for_prev(std::string_view key) override { moved().seek_for_prev(key); }
  void next() override { moved().next(); }
  void prev() override { moved().prev(); }
  [[nodiscard]] bool valid() const override { return !failed_ && rows_->valid(); }
  [[nodiscard]] std::string_view key() const override { return rows_->key(); }
  [[nodiscard]] std::string_view value() const override { return rows_->value(); }
  [[nodiscard]] Result<void> status() const override {
    return failed_ ? fail(Code::timed_out, "the test's deadline") : rows_->status();
  }

 private:
  StateIterator& moved() {
    if (of_versions_) ++meter_.versions;
    failed_ = ++meter_.rows >= meter_.fail_at;
    return *rows_;
  }
  std::unique_ptr<StateIterator> rows_;
  RowMeter& meter_;
  bool failed_ = false;
  bool of_versions_ = false;
};

// Of a state that does not change while it is read.
class MeteredView final : public StateView {
 public:
  MeteredView(const StateView& view, RowMeter& meter) : view_(view), meter_(meter) {}
  [[nodiscard]] Result<std::optional<std::string>> get(std::string_view key) const override {
    if (key.starts_with('v')) ++meter_.versions;
    return view_.get(key);
  }
  [[nodiscard]] std::unique_ptr<StateIterator> iterator(std::string_view lower,
                                                        std::string_view upper) const override {
    return std::make_unique<MeteredIterator>(view_.iterator(lower, upper), meter_);
  }

 private:
  const StateView& view_;
  RowMeter& meter_;
};

std::string numbered(std::uint64_t number) {
  return "k" + std::to_string(1'000'000 + number);
}

struct CountedStore {
  explicit CountedStore(const KeyCounts::Tuning& tuning = {}) : counts(tuning) {}

  Result<RangeResponse> read(const RangeRequest& request, KeyCounts* with) {
    meter.rows = meter.versions = 0;
    return Snapshot::open(std::make_unique<MeteredView>(state, meter), with).value().range(request);
  }
  Result<RangeResponse> read(const RangeRequest& request) { return read(request, &counts); }
  std::int64_t count(Revision revision = 0) {
    RangeRequest request = get("k", "l");
    request.count_only = true;
    request.revision = revision;
    return read(request).value().count;
  }
  void create(std::uint64_t first, std::uint64_t end) {
    for (std::uint64_t i = first; i < end; ++i) machine.append(Request(put(numbered(i), "v")));
    machine.apply_all();
  }

  contract::MemoryStateStore state;
  Machine machine{state};
  KeyCounts counts;
  RowMeter meter;
};

Request random_write(Prng& random, std::uint64_t keys, const State& state) {
  const std::uint64_t at = random.below(keys);
  const std::string key = numbered(at);
  const std::string end = numbered(at + random.below(keys / 8));
  const std::string to_the_end(1, '\0');
  switch (random.below(40)) {
    case 0:
      return del(key, end);
    case 1:
      return EraseRequest{key, end};
    case 2:  // changes of one key within one revision
      return TxnRequest{{}, {{put(key, "a")}, {del(key)}}, {}};
    case 3:
      return TxnRequest{{}, {{del(key)}, {put(key, "a")}, {del(key)}, {put(key, "b")}}, {}};
    case 4:
      return TxnRequest{{}, {{put(key, "a")}, {put(key, "b")}, {put(end, "c")}}, {}};
    case 5:
      return compact(state.revision - static_cast<Revision>(random.below(200)));
    case 6:
      return random.chance(1, 20) ? Request(del(key, to_the_end)) : Request(del(key));
    default:
      return put(key, "v");
  }
}

RangeRequest random_read(Prng& random, std::uint64_t keys, const State& state) {
  const std::uint64_t at = random.below(keys);
  RangeRequest request =
      get(random.chance(1, 4) ? "k" : numbered(at),
          random.chance(1, 3) ? std::string(1, '\0') : numbered(random.below(keys)));
  request.count_only = random.chance(1, 2);
  request.keys_only = random.chance(1, 4);
  request.limit = random.chance(1, 4) ? 0 : static_cast<std::int64_t>(random.below(20));
  if (random.chance(1, 8)) request.sort_order = SortOrder::descend;
  if (random.chance(1, 8)) request.sort_target = SortTarget::value;
  if (random.chance(1, 5)) request.min_mod_revision = state.revision - 50;
  if (random.chance(1, 2))
    request.revision = state.revision - static_cast<Revision>(random.below(150));
  return request;
}

// The bounds are tiny, so that spans are split and merged, and the journal overflows, all the time.
TEST(KeyCountsTest, AnswersAreThoseOfAWalk) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    Prng random(seed);
    const KeyCounts::Tuning tuning{static_cast<std::int64_t>(1 + random.below(6)),
                                   random.below(4000), random.below(6000)};
    CountedStore store(tuning);
    const std::uint64_t keys = 40 + random.below(200);
    for (int round = 0; round < 200; ++round) {
      for (std::uint64_t i = random.below(random.chance(1, 20) ? 100 : 6); i > 0; --i) {
        store.machine.append(random_write(random, keys, store.machine.store().state()));
      }
      store.machine.apply_all();
      if (random.chance(1, 5)) store.machine.clean_all();
      RangeRequest request = random_read(random, keys, store.machine.store().state());
      if (random.chance(1, 5)) {  // a read that its deadline cuts short
        store.meter.fail_at = 1 + random.below(40);
        static_cast<void>(store.read(request));
        store.meter.fail_at = SIZE_MAX;
      }
      for (int page = 0; page < 3; ++page) {
        const Result<RangeResponse> response = store.read(request);
        ASSERT_EQ(response, store.read(request, nullptr)) << seed << " " << round;
        if (!response || response->kvs.empty()) break;
        request.key = response->kvs.back().key + '\0';
      }
      ASSERT_LE(store.counts.memory_bytes(), tuning.spans_bytes_max + tuning.journal_bytes_max);
    }
  }
}

TEST(KeyCountsTest, ACountReadsOnlyWhatHasChangedSinceTheLastOne) {
  CountedStore store;
  store.create(0, 20'000);
  EXPECT_EQ(store.count(), 20'000);
  EXPECT_EQ(store.count(), 20'000);
  EXPECT_EQ(store.meter.rows, 0U);
  const Revision before = store.machine.store().revision();
  store.create(19'950, 20'050);
  EXPECT_EQ(store.count(), 20'050);
  EXPECT_LT(store.meter.rows, 400U);
  EXPECT_EQ(store.count(before), 20'000);
  EXPECT_EQ(store.count(before - 500), 19'500);
  EXPECT_LT(store.meter.rows, 800U);
}

TEST(KeyCountsTest, APageOfAListCostsWhatItReturnsWhileKeysChange) {
  CountedStore store;
  constexpr std::uint64_t keys = 20'000;
  store.create(0, keys);
  RangeRequest page = get("k", "l");
  page.limit = 500;
  page.revision = store.machine.store().revision();
  for (std::uint64_t listed = 0; listed < keys; listed += 500) {
    const RangeResponse response = store.read(page).value();
    ASSERT_EQ(response.count, static_cast<std::int64_t>(keys - listed));
    if (listed > 0) {
      EXPECT_LT(store.meter.rows, 2'000U) << listed;
    }
    page.key = response.kvs.back().key + '\0';
    store.create(keys + listed, keys + listed + 20);
    store.machine.run(del(numbered(keys - 1 - listed)));
  }
}

TEST(KeyCountsTest, APageAtAPastRevisionReadsNoVersionThatItDoesNotReturn) {
  CountedStore store;
  store.create(0, 2'000);
  RangeRequest page = get("k", "l");
  page.limit = 500;
  page.revision = store.machine.store().revision();
  for (int i = 0; i < 5; ++i) store.create(0, 10);
  EXPECT_EQ(store.read(page).value().kvs.size(), 500U);
  EXPECT_EQ(store.meter.versions, 500U);
  page.keys_only = true;
  EXPECT_EQ(store.read(page).value().kvs.size(), 500U);
  EXPECT_EQ(store.meter.versions, 10U) << "only of the keys that have changed";
}

TEST(KeyCountsTest, AListThatOutlivesTheJournalCountsOnce) {
  CountedStore store({.journal_bytes_max = 1'000});
  store.create(0, 5'000);
  RangeRequest page = get("k", "l");
  page.limit = 100;
  page.revision = store.machine.store().revision();
  store.create(5'000, 10'000);
  for (std::int64_t left = 5'000; left > 100; left -= 100) {
    const RangeResponse response = store.read(page).value();
    ASSERT_EQ(response.count, left);
    if (left < 5'000) {
      ASSERT_LT(store.meter.rows, 200U) << left;
    }
    page.key = response.kvs.back().key + '\0';
  }
}

TEST(KeyCountsTest, APartWalksOverLittleMoreThanItHolds) {
  CountedStore store;
  for (std::uint64_t i = 0; i < 3'000; ++i) {
    store.machine.append(Request(put(numbered(i), std::string(4096, 'v'))));
  }
  store.machine.apply_all();
  const RangeResponse part = store.read(get("k", "l")).value();
  ASSERT_TRUE(part.more);
  EXPECT_LT(store.meter.rows, part.kvs.size() + 300);
}

TEST(KeyCountsTest, MemoryDoesNotGrowWithTheKeysAndCountsStayCheap) {
  const KeyCounts::Tuning tuning{.span_keys = 4, .spans_bytes_max = 20'000};
  CountedStore store(tuning);
  store.create(0, 20'000);
  RangeRequest request = get("k", "l");
  request.count_only = true;
  for (std::uint64_t from = 0; from < 20'000; from += 100) {
    request.key = numbered(from);
    ASSERT_EQ(store.read(request).value().count, static_cast<std::int64_t>(20'000 - from));
    ASSERT_LE(store.counts.memory_bytes(), tuning.spans_bytes_max);
  }
  request.key = numbered(12'345);
  EXPECT_EQ(store.read(request).value().count, 20'000 - 12'345);
  EXPECT_LT(store.meter.rows, 2'000U);
}

}  // namespace
}  // namespace aspen::kv
