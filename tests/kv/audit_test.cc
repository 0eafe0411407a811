// The audit passes every state that the store writes and finds rows that were changed behind its
// back. Whatever the rows say, the store answers or fails; it never asserts.
#include "node/kv/audit.h"

#include <gtest/gtest.h>

#include "node/base/assert.h"
#include "node/kv/layout.h"
#include "tests/contract/memory_state_store.h"
#include "tests/kv/machine.h"
#include "tests/kv/random_requests.h"

namespace aspen::kv {
namespace {

// Random requests, and leases and large deletes among them.
class AuditedStore {
 public:
  explicit AuditedStore(std::uint64_t seed) : requests(Prng(seed)) {}

  Request next_request() {
    Prng& prng = requests.prng();
    requests.around(machine.store().compact_revision(), machine.store().revision());
    const auto id = static_cast<LeaseId>(1 + prng.below(3));
    PutRequest leased = put(requests.key() + "l", "leased");
    leased.lease = id;
    const std::uint64_t choice = prng.below(20);
    if (choice < 2) return LeaseGrantRequest{id, 60};
    if (choice < 3) return LeaseRevokeRequest{id};
    if (choice < 4) return EraseRequest{leased.key, requests.range_end()};
    if (choice == 8) return requests.replacing_txn();
    return choice < 8 ? Request(leased) : requests.any();
  }
  void run(int count) {
    for (int i = 0; i < count; ++i) {
      machine.append(next_request());
      machine.apply_all();
      ASSERT_TRUE(requests.prng().chance(3, 4) || machine.store().clean(3).has_value());
    }
  }
  void set(std::string_view row, std::optional<std::string> text) {
    StateBatch batch;
    text ? batch.put(row, *text) : batch.erase(row);
    ASSERT_TRUE(state.write(batch).has_value());
  }
  // Removes a row, flips a bit of its key or value, or gives it the value of another.
  void damage() {
    Prng& prng = requests.prng();
    const auto any = [&] {
      return *std::next(state.rows().begin(), std::ptrdiff_t(prng.below(state.rows().size())));
    };
    const auto flip = [&](std::string& text) {
      if (text.empty()) return;
      char& byte = text[prng.below(text.size())];
      byte = static_cast<char>(byte ^ (1 << prng.below(8)));
    };
    std::string row = any().first;
    std::string text = state.rows().at(row);
    const std::uint64_t choice = prng.below(4);
    if (choice == 0) return set(row, std::nullopt);
    flip(choice == 1 ? row : text);
    set(row, choice == 2 ? any().second : text);
  }

  contract::MemoryStateStore state;
  Machine machine{state};
  RandomRequests requests;
};

TEST(Audit, PassesEveryStateOfTheStoreAlsoWhileItChanges) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    AuditedStore store(seed);
    Audit paced;
    for (int round = 0; round < 150; ++round) {
      store.run(1);
      const Result<void> whole = audit(store.state);
      ASSERT_TRUE(whole.has_value()) << "seed " << seed << ": " << whole.error().what;
      const Result<bool> done = paced.step(store.state, 1 + store.requests.prng().below(1500));
      ASSERT_TRUE(done.has_value()) << "seed " << seed << ": " << done.error().what;
      if (*done) paced = Audit();
    }
  }
}

// A file appears whenever one is checked.
class GrowingFiles final : public StateView {
 public:
  explicit GrowingFiles(const StateView& rows) : rows_(rows) {}
  Result<std::optional<std::string>> get(std::string_view key) const override {
    return rows_.get(key);
  }
  std::unique_ptr<StateIterator> iterator(std::string_view lower,
                                          std::string_view upper) const override {
    return rows_.iterator(lower, upper);
  }
  std::vector<std::string> files() const override { return files_; }
  Result<void> verify_file(const std::string& /*name*/) const override {
    files_.push_back(files_.back() + "1");
    return {};
  }

 private:
  const StateView& rows_;
  mutable std::vector<std::string> files_{"a", "b"};
};

TEST(Audit, LeavesNewFilesToTheNextPassAndReportsNewRows) {
  AuditedStore store(1);
  store.run(20);
  const GrowingFiles view(store.state);
  Audit paced;
  for (int step = 0; step < 3; ++step) ASSERT_FALSE(paced.step(view, 1).value());
  EXPECT_EQ(paced.newer_bytes(), 0U);
  store.machine.append(put("new", std::string(1000, 'v')));
  store.machine.apply_all();
  EXPECT_TRUE(paced.step(view, SIZE_MAX).value());
  EXPECT_GT(paced.newer_bytes(), 1000U);
  EXPECT_EQ(view.files().size(), 4U);
}

class AuditOfRows : public ::testing::Test {
 protected:
  AuditOfRows() {
    PutRequest leased = put("b", "2");
    leased.lease = 7;
    for (const Request& request :
         std::vector<Request>{LeaseGrantRequest{7, 60}, put("a", "1"), leased, put("a", "3"),
                              put("c", "4"), del("c"), put("x", "5"), EraseRequest{"x", "y"}}) {
      EXPECT_TRUE(store.machine.run(request).has_value());
    }
  }
  AuditedStore store{1};
};

TEST_F(AuditOfRows, FindsAMissingRowOfEveryKind) {
  const contract::MemoryStateStore::Rows rows = store.state.rows();
  for (const auto& [row, text] : rows) {
    // The keys of a large delete have no second record.
    if (row[0] == 'r' && layout::holds_erased_keys(text)) continue;
    store.set(row, std::nullopt);
    const Result<void> audited = audit(store.state);
    ASSERT_FALSE(audited.has_value()) << ::testing::PrintToString(row);
    EXPECT_EQ(audited.error().code, Code::corrupt);
    store.set(row, text);
    ASSERT_TRUE(audit(store.state).has_value());
  }
}

TEST_F(AuditOfRows, FindsARowThatNoOtherAgreesWith) {
  const std::pair<std::string, std::string> strays[] = {
      {layout::key_row("zz"), layout::encode(layout::Meta{2, 2, 1, 0})},
      {layout::key_row("c"), layout::encode(layout::Meta{5, 5, 1, 0})},
      {layout::version_row("d", 2), layout::encode_tombstone()},
      {layout::version_row("a", 99), layout::encode_tombstone()},
      {layout::change_row({2, 1}), layout::encode(layout::Change{false, false, 0, "e"})},
      {layout::superseded_row({2, 0}), layout::encode_version({2, 2, 1, 0}, "1")},
      {layout::attached_row(7, "a"), ""},
      {layout::attached_row(8, "b"), ""},
      {layout::lease_row(9), layout::encode(layout::Lease{1, 1'000'000})},
      {"z", ""}};
  for (const auto& [row, text] : strays) {
    store.set(row, text);
    EXPECT_FALSE(audit(store.state).has_value()) << ::testing::PrintToString(row);
    store.set(row, std::nullopt);
  }
}

void read_everything(const StateStore& state) {
  const auto snapshot = Snapshot::open(state.snapshot());
  if (!snapshot) return;
  RangeRequest all = get(std::string(1, '\0'), std::string(1, '\0'));
  ASPEN_MAYBE(snapshot->range(all).has_value());
  all.revision = std::max<Revision>(snapshot->revision() - 1, 1);
  ASPEN_MAYBE(snapshot->range(all).has_value());
  ASPEN_MAYBE(snapshot->hash().has_value());
  for (LeaseId id = 1; id <= 3; ++id) ASPEN_MAYBE(snapshot->lease(id, 0, true).has_value());
  const auto history = read_history(state, {1, snapshot->revision()}, SIZE_MAX);
  if (history) ASPEN_MAYBE(events_of(*history).has_value());
}

// Applies requests and deletes behind the floor until something fails.
Result<void> write_on(AuditedStore& damaged) {
  auto store = Store::open(damaged.state);
  if (!store) return tl::unexpected(store.error());
  for (int i = 0; i < 30; ++i) {
    Entry entry = command_entry(store->applied().index.value + 1, damaged.next_request());
    entry.id.term = std::max(entry.id.term, store->applied().term);
    if (auto done = store->apply(std::span(&entry, 1)); !done) return tl::unexpected(done.error());
    if (auto cleaned = store->clean(8); !cleaned) return cleaned;
  }
  return {};
}

TEST(Audit, ContradictingRowsGiveErrorsAndNoAssertion) {
  int found = 0;
  for (std::uint64_t seed = 1; seed <= 1500; ++seed) {
    AuditedStore store(seed);
    store.run(30);
    store.damage();
    const bool sound = audit(store.state).has_value();
    found += sound ? 0 : 1;
    read_everything(store.state);
    const Result<void> written = write_on(store);
    EXPECT_TRUE(!sound || written.has_value()) << "seed " << seed << ": " << written.error().what;
  }
  EXPECT_GT(found, 750);
}

}  // namespace
}  // namespace aspen::kv
