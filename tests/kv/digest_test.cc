// Digests of parts of the keys: equal data gives equal ones, whatever else a member has done.
#include <gtest/gtest.h>

#include <map>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/errors.h"
#include "node/kv/layout.h"
#include "tests/contract/memory_state_store.h"
#include "tests/kv/machine.h"
#include "tests/kv/random_requests.h"

namespace aspen::kv {
namespace {

using contract::MemoryStateStore;

DigestRequest all_at(Revision revision) {
  return {"", revision, limits::digest_keys_max, limits::digest_bytes_max};
}

Digest digest_of(Machine& machine, const DigestRequest& request) {
  const auto digest = machine.snapshot().digest(request);
  EXPECT_TRUE(digest.has_value()) << digest.error().what;
  return digest.value_or(Digest{});
}

// The parts of all keys, one after the other.
std::vector<Digest> parts_of(Machine& machine, DigestRequest request) {
  std::vector<Digest> parts;
  do {
    parts.push_back(digest_of(machine, request));
    request.from = parts.back().next;
  } while (!request.from.empty());
  return parts;
}

TEST(Digest, ACompactedRevisionStaysTheSameUntilItsVersionsAreDeleted) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    MemoryStateStore state;
    Machine machine(state);
    Prng prng(seed);
    RandomRequests requests{prng.split("requests")};
    std::map<Revision, Digest> digests;
    int compacted_reads = 0;
    for (int i = 0; i < 200; ++i) {
      machine.append(requests.any());
      ASPEN_MAYBE(machine.apply_all().size());
      Store& store = machine.store();
      requests.around(store.compact_revision(), store.revision());
      digests.emplace(store.revision(), digest_of(machine, all_at(store.revision())));
      if (prng.chance(1, 4)) {
        ASSERT_TRUE(store.clean(prng.between(1, 8)).has_value());
      }
      digests.erase(digests.begin(), digests.lower_bound(oldest_digest_revision(store.state())));
      for (const auto& [revision, digest] : digests) {
        ASSERT_EQ(digest_of(machine, all_at(revision)), digest) << revision;
        compacted_reads += revision < store.compact_revision() ? 1 : 0;
      }
    }
    EXPECT_GT(compacted_reads, 0);
  }
}

TEST(Digest, LaterWritesCompactionsAndDeletionMakeNoDifference) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    MemoryStateStore states[2];
    Machine one(states[0]);
    Machine other(states[1]);
    RandomRequests requests{Prng(seed)};
    const auto write = [&requests](Machine& machine, const Request& request) {
      machine.append(request);
      ASPEN_MAYBE(machine.apply_all().size());
      requests.around(machine.store().compact_revision(), machine.store().revision());
    };
    for (int i = 0; i < 100; ++i) {
      const Request request = requests.any();
      write(one, request);
      write(other, request);
    }
    const Revision revision = one.store().revision();
    for (int i = 0; i < 50; ++i) write(other, requests.put());
    if (revision > other.store().compact_revision()) write(other, compact(revision));
    other.clean_all();
    for (const std::uint64_t keys : {std::uint64_t{1}, std::uint64_t{7}, limits::digest_keys_max}) {
      DigestRequest request = all_at(revision);
      request.keys_max = keys;
      EXPECT_EQ(parts_of(one, request), parts_of(other, request));
    }
  }
}

TEST(Digest, EachFieldOfAPairCounts) {
  std::vector<Digest> digests;
  const auto note = [&digests](const std::vector<Request>& requests) {
    MemoryStateStore state;
    Machine machine(state);
    for (const Request& request : requests) ASSERT_TRUE(machine.run(request).has_value());
    digests.push_back(digest_of(machine, all_at(machine.store().revision())));
  };
  PutRequest leased = put("a", "1");
  leased.lease = 7;
  note({put("a", "1")});
  note({put("a", "2")});
  note({put("b", "1")});
  note({put("a1", "")});
  note({put("a", "1"), put("a", "1")});
  note({put("z", "1"), del("z"), put("a", "1")});
  note({LeaseGrantRequest{7, 10}, leased});
  for (std::size_t i = 0; i < digests.size(); ++i) {
    EXPECT_EQ(digests[i].keys, 1U);
    for (std::size_t j = 0; j < i; ++j) EXPECT_NE(digests[i].sum, digests[j].sum) << i << " " << j;
  }
}

// Members of all releases have to agree on these.
TEST(Digest, TheSumIsPartOfTheProtocol) {
  MemoryStateStore state;
  Machine machine(state);
  for (const char* key : {"a", "b", "c"}) ASSERT_TRUE(machine.run(put(key, "1")).has_value());
  const DigestRequest two{"", 4, 2, 100};
  EXPECT_EQ(digest_of(machine, two), (Digest{0xd2b321299f02ff98, 2, std::string("b\0", 2)}));
  const DigestRequest by_bytes{"b", 4, 100, 1};
  EXPECT_EQ(digest_of(machine, by_bytes).keys, 1U);
}

TEST(Digest, ARevisionThatIsNotThereIsRefused) {
  MemoryStateStore state;
  Machine machine(state);
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(machine.run(put("a", "1")).has_value());
  ASSERT_TRUE(machine.run(compact(3)).has_value());
  machine.clean_all();
  EXPECT_EQ(machine.snapshot().digest(all_at(6)).error(), errors::future_revision);
  EXPECT_EQ(machine.snapshot().digest(all_at(2)).error(), errors::compacted);
  EXPECT_EQ(digest_of(machine, all_at(3)).keys, 1U);
}

}  // namespace
}  // namespace aspen::kv
