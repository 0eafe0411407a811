// Leases in the state machine: what the lease clock decides, and what becomes of the keys.
#include <gtest/gtest.h>

#include "node/base/limits.h"
#include "node/kv/errors.h"
#include "node/kv/layout.h"
#include "tests/kv/machine.h"

namespace aspen::kv {
namespace {

constexpr std::uint64_t second = 1000;

class LeaseTest : public MachineTest {
 protected:
  std::uint64_t now_ms = 0;  // the lease clock of the next command

  Result<Response> run(const Request& request) {
    machine.append(entry(request));
    auto results = machine.apply_all();
    EXPECT_EQ(results.size(), 1U);
    return std::move(results.back().response);
  }
  Entry entry(const Request& request) const {
    const CommandHeader header{{7, machine.log().size() + 1}, now_ms};
    return {{}, EntryKind::command, encode_command(header, encode_request(request))};
  }
  void must_grant(LeaseId id, std::int64_t ttl_s) {
    const auto granted = run(LeaseGrantRequest{id, ttl_s});
    ASSERT_TRUE(granted.has_value()) << granted.error().what;
    EXPECT_EQ(std::get<LeaseGrantResponse>(*granted).ttl_s, ttl_s);
  }
  Result<Response> put_with(const std::string& key, LeaseId lease) {
    PutRequest request = put(key, "v");
    request.lease = lease;
    return run(request);
  }
  std::int64_t end_leases() {
    const auto ended = run(LeaseClockRequest{});
    EXPECT_TRUE(ended.has_value());
    return std::get<LeaseClockResponse>(*ended).ended;
  }
  std::string keys() {
    std::string all;
    const auto found = machine.range(get("a", std::string(1, '\0')));
    for (const KeyValue& one : found.value().kvs) all += one.key;
    return all;
  }
  LeaseView view(LeaseId id) { return machine.snapshot().lease(id, now_ms, true).value(); }
};

TEST_F(LeaseTest, ALeaseEndsWithItsKeysInOneRevisionAndNotBeforeItsTime) {
  must_grant(7, 10);
  for (const char* key : {"c", "a", "b"}) ASSERT_TRUE(put_with(key, 7).has_value());
  ASSERT_TRUE(run(put("d", "v")).has_value());
  now_ms = 10 * second - 1;
  EXPECT_EQ(end_leases(), 0);
  EXPECT_EQ(keys(), "abcd");
  now_ms = 10 * second + 1;
  const Revision before = machine.store().revision();
  EXPECT_EQ(end_leases(), 1);
  EXPECT_EQ(keys(), "d");
  EXPECT_EQ(machine.store().revision(), before + 1);
  EXPECT_EQ(machine.store().leases(), 0U);
  EXPECT_EQ(view(7).left_s, -1);
}

TEST_F(LeaseTest, ARenewedLeaseLivesForItsWholeTimeAgain) {
  must_grant(7, 10);
  now_ms = 9 * second;
  const auto renewed = run(LeaseRenewRequest{{7, 8}});
  ASSERT_TRUE(renewed.has_value());
  EXPECT_EQ(std::get<LeaseRenewResponse>(*renewed).ttls_s, (std::vector<std::int64_t>{10, 0}));
  now_ms = 18 * second;
  EXPECT_EQ(end_leases(), 0);
  EXPECT_EQ(view(7).left_s, 1);
  EXPECT_EQ(view(7).granted_s, 10);
}

TEST_F(LeaseTest, WhatHasEndedTakesNoKeyAndNoRenewalBeforeItIsRemoved) {
  must_grant(7, 10);
  must_grant(8, 100);
  now_ms = 11 * second;
  const auto renewed = run(LeaseRenewRequest{{7}});
  EXPECT_EQ(std::get<LeaseRenewResponse>(*renewed).ttls_s, std::vector<std::int64_t>{0});
  EXPECT_EQ(put_with("a", 7).error(), errors::lease_not_found);
  EXPECT_EQ(machine.snapshot().leases()->ids, std::vector<LeaseId>{8});
}

TEST_F(LeaseTest, ALeaseIsGrantedOnceAndRevokedOnce) {
  must_grant(7, 10);
  EXPECT_EQ(run(LeaseGrantRequest{7, 10}).error(), errors::lease_exists);
  ASSERT_TRUE(put_with("a", 7).has_value());
  ASSERT_TRUE(run(LeaseRevokeRequest{7}).has_value());
  EXPECT_EQ(keys(), "");
  EXPECT_EQ(run(LeaseRevokeRequest{7}).error(), errors::lease_not_found);
}

TEST_F(LeaseTest, AKeyBelongsToTheLeaseOfItsLastPut) {
  must_grant(7, 10);
  must_grant(8, 100);
  for (const char* key : {"a", "b", "c"}) ASSERT_TRUE(put_with(key, 7).has_value());
  ASSERT_TRUE(put_with("a", 8).has_value());
  ASSERT_TRUE(put_with("b", 0).has_value());
  PutRequest keeps = put("c", "w");
  keeps.ignore_lease = true;
  ASSERT_TRUE(run(keeps).has_value());
  EXPECT_EQ(view(7).keys, std::vector<std::string>{"c"});
  EXPECT_EQ(view(8).keys, std::vector<std::string>{"a"});
  ASSERT_TRUE(run(LeaseRevokeRequest{7}).has_value());
  EXPECT_EQ(keys(), "ab");
}

TEST_F(LeaseTest, ADeletedKeyLeavesItsLease) {
  must_grant(7, 10);
  ASSERT_TRUE(put_with("a", 7).has_value());
  ASSERT_TRUE(run(del("a")).has_value());
  ASSERT_TRUE(run(put("a", "new")).has_value());
  ASSERT_TRUE(run(LeaseRevokeRequest{7}).has_value());
  EXPECT_EQ(keys(), "a");
}

TEST_F(LeaseTest, CommandsOfOneBatchSeeEachOthersLeases) {
  PutRequest request = put("a", "v");
  request.lease = 7;
  machine.append(entry(LeaseGrantRequest{7, 10}));
  machine.append(entry(request));
  machine.append(entry(LeaseRevokeRequest{7}));
  machine.append(entry(request));
  machine.append(entry(LeaseGrantRequest{7, 20}));
  const auto results = machine.apply_all();
  ASSERT_EQ(results.size(), 5U);
  EXPECT_TRUE(results[1].response.has_value());
  EXPECT_TRUE(results[2].response.has_value());
  EXPECT_EQ(results[3].response.error(), errors::lease_not_found);
  EXPECT_TRUE(results[4].response.has_value());
  EXPECT_EQ(keys(), "");
  EXPECT_EQ(machine.store().leases(), 1U);
}

TEST_F(LeaseTest, ATransactionWithAnUnknownLeaseChangesNothing) {
  TxnRequest txn;
  PutRequest second_put = put("b", "v");
  second_put.lease = 7;
  txn.success = {{put("a", "v")}, {second_put}};
  EXPECT_EQ(run(txn).error(), errors::lease_not_found);
  EXPECT_EQ(keys(), "");
  must_grant(7, 10);
  ASSERT_TRUE(run(txn).has_value());
  EXPECT_EQ(view(7).keys, std::vector<std::string>{"b"});
}

TEST_F(LeaseTest, TheClockNeverGoesBack) {
  now_ms = 5 * second;
  must_grant(7, 10);
  now_ms = second;  // a new leader that lags
  must_grant(8, 10);
  EXPECT_EQ(machine.store().state().lease_clock_ms, 5 * second);
  now_ms = 15 * second;
  EXPECT_EQ(end_leases(), 2);
}

TEST_F(LeaseTest, AllIsThereAfterARestart) {
  must_grant(7, 10);
  must_grant(8, 5);
  ASSERT_TRUE(put_with("a", 7).has_value());
  machine.open();
  EXPECT_EQ(machine.store().leases(), 2U);
  EXPECT_EQ(machine.store().lease_end_ms(), 5 * second + 1);
  EXPECT_EQ(machine.snapshot().leases()->ids, (std::vector<LeaseId>{8, 7}));
  now_ms = 20 * second;
  EXPECT_EQ(end_leases(), 2);
  EXPECT_EQ(keys(), "");
}

TEST_F(LeaseTest, ALeaseWithVeryManyKeysEndsInSeveralSteps) {
  must_grant(7, 10);
  constexpr int count = 60'000;
  for (int i = 0; i < count; ++i) {
    PutRequest request = put("key" + std::to_string(i), "");
    request.lease = 7;
    machine.append(entry(request));
  }
  machine.apply_all();
  now_ms = 11 * second;
  int steps = 0;
  while (machine.store().leases() > 0 && steps < 10) {
    end_leases();
    ++steps;
  }
  EXPECT_GT(steps, 1);
  EXPECT_EQ(machine.range(get("a", std::string(1, '\0')))->count, 0);
}

TEST_F(LeaseTest, AStateWithoutLeasesIsReadByReleasesThatKnowNone) {
  ASSERT_TRUE(run(put("a", "v")).has_value());
  EXPECT_EQ(state.get(layout::state_row).value()->front(), 1);
  must_grant(7, 10);
  EXPECT_EQ(state.get(layout::state_row).value()->front(), 2);
}

}  // namespace
}  // namespace aspen::kv
