// Fenced prefixes in the state machine.
#include <gtest/gtest.h>

#include "node/auth/errors.h"
#include "node/auth/fences.h"
#include "node/kv/audit.h"
#include "node/kv/errors.h"
#include "node/kv/layout.h"
#include "node/kv/validate.h"
#include "tests/kv/machine.h"

namespace aspen::kv {
namespace {

class FenceTest : public MachineTest {
 protected:
  using FenceState = auth::Fence::State;

  Error refusal(const Request& request) {
    const Result<Response> response = machine.run(request);
    return response ? Error{} : response.error();
  }
  void fence(FenceState to, Revision revision_min = 0) {
    const Revision copied = to == FenceState::moved ? machine.store().revision() : 0;
    ASSERT_EQ(refusal(FenceRequest{{"a/", to, 7, 0, copied}, revision_min}), Error{});
  }
  static FencedTxnRequest fenced_put(std::uint64_t token, const std::string& key) {
    return {"a/", token, {{}, {{put(key, "v")}}, {}}};
  }
  static constexpr std::uint64_t import_token = auth::import_token_bits | 7;
  static FenceRequest fence_all(FenceState to, bool require_empty = false) {
    return {{"", to, import_token}, 0, require_empty};
  }
  [[nodiscard]] char state_format() const { return state.get(layout::state_row).value()->front(); }
};

TEST_F(FenceTest, OnlyTheRestoreWritesItsPrefixAlsoAfterARestart) {
  fence(FenceState::restoring);
  machine.open();
  for (const Request& write :
       std::vector<Request>{put("a/1", "v"), del("a", "b"), EraseRequest{"a/", "a0"},
                            TxnRequest{{}, {}, {{put("a/1", "v")}}}})
    EXPECT_EQ(refusal(write), auth::errors::prefix_read_only);
  EXPECT_EQ(refusal(put("b", "v")), Error{});
  EXPECT_EQ(refusal(fenced_put(8, "a/1")), auth::errors::fence_lost);
  EXPECT_EQ(refusal(fenced_put(7, "b")), auth::errors::fence_lost);
  EXPECT_EQ(refusal(fenced_put(7, "a/1")), Error{});
  fence(FenceState::none);
  EXPECT_EQ(refusal(fenced_put(7, "a/2")), auth::errors::fence_lost);
  EXPECT_EQ(refusal(put("a/2", "v")), Error{});
}

TEST_F(FenceTest, OnlyAMigrationWritesWhileItFencesEveryKey) {
  for (const LeaseId id : {1, 2}) ASSERT_TRUE(machine.run(LeaseGrantRequest{id, 5}));
  ASSERT_EQ(refusal(fence_all(FenceState::restoring)), Error{});
  const std::string lowest(1, '\0');
  const FencedTxnRequest copy{
      "", import_token, {{}, {{put(lowest, "v")}, {PutRequest{"\xff", "v", 1}}}, {}}};
  EXPECT_EQ(refusal(copy), Error{});
  machine.open();
  for (const Request& write : std::vector<Request>{
           put(lowest, "w"), put("\xff\xff", "w"), del("a", "b"), EraseRequest{lowest, lowest},
           TxnRequest{{}, {}, {{put("a", "v")}}}, LeaseRevokeRequest{1}})
    EXPECT_EQ(refusal(write), auth::errors::import_read_only);
  EXPECT_EQ(refusal(LeaseRevokeRequest{2}), Error{}) << "it has no keys";
  EXPECT_EQ(refusal(get("\xff")), Error{});
  EXPECT_EQ(refusal(FenceRequest{{"a/", FenceState::restoring, 7}}), auth::errors::fence_overlaps);
  EXPECT_TRUE(audit(state));
  EXPECT_EQ(refusal(fence_all(FenceState::none)), Error{});
  EXPECT_FALSE(machine.store().state().has_fences) << "no floor is left";
  EXPECT_EQ(refusal(copy), auth::errors::fence_lost);
  EXPECT_EQ(refusal(put("a", "v")), Error{});
}

TEST_F(FenceTest, AMigrationClaimsAClusterThatInitLeftReadOnly) {
  ASSERT_EQ(refusal(RoleRequest{.self = ClusterId(1), .timeline = 1, .nonce = 1}), Error{});
  EXPECT_EQ(refusal(fence_all(FenceState::restoring)), errors::is_copying);
  machine.append(put("a", "before"));
  machine.append(fence_all(FenceState::restoring, true));
  machine.append(put("a", "after"));
  const auto results = machine.apply_all();
  EXPECT_EQ(results.front().response.error(), errors::is_copying);
  EXPECT_EQ(results.back().response.error(), auth::errors::import_read_only);
  machine.open();
  EXPECT_EQ(machine.store().state().role(), ClusterRole::primary);
  EXPECT_TRUE(audit(state));
  EXPECT_EQ(refusal(fence_all(FenceState::none)), Error{});
  EXPECT_EQ(refusal(fence_all(FenceState::restoring, true)), errors::not_empty) << "it is late";
  EXPECT_EQ(refusal(put("a", "v")), Error{});
}

TEST_F(FenceTest, AMigrationDoesNotClaimAStandbyThatHasAFollower) {
  ASSERT_EQ(refusal(RoleRequest{.self = ClusterId(1), .timeline = 1, .nonce = 9, .unix_ms = 5}),
            Error{});
  EXPECT_EQ(refusal(fence_all(FenceState::restoring, true)), errors::not_empty);
}

TEST_F(FenceTest, OnlyAFenceOfEveryKeyNeedsFormat10) {
  for (const Request& request :
       std::vector<Request>{fence_all(FenceState::restoring), fence_all(FenceState::none),
                            FencedTxnRequest{"", import_token, {{}, {{put("a", "v")}}, {}}}}) {
    EXPECT_EQ(command_format_of(encode_request(request)), 10);
    EXPECT_EQ(decode_request(encode_request(request)).value(), request);
  }
  const Request of_prefix = FenceRequest{{"a/", FenceState::restoring, import_token}};
  EXPECT_EQ(command_format_of(encode_request(of_prefix)), 7);
}

TEST_F(FenceTest, APrefixThatIsNotEmptyIsRefusedAndNothingChanges) {
  machine.append(put("a/1", "v"));
  machine.append(FenceRequest{{"a/", FenceState::restoring, 7}, 1000, true});
  EXPECT_EQ(machine.apply_all().back().response.error(), auth::errors::prefix_not_empty);
  EXPECT_EQ(machine.store().revision(), 2);
  EXPECT_FALSE(machine.store().state().has_fences);
  fence(FenceState::restoring);
  EXPECT_EQ(refusal(FenceRequest{{"a/", FenceState::restoring, 8}, 0, true}), Error{}) << "resumed";
}

TEST_F(FenceTest, TheRevisionJumpsAndOtherKeysKeepTheirHistory) {
  for (const char* value : {"old", "new"}) ASSERT_TRUE(machine.run(put("b", value)));
  fence(FenceState::restoring, 1'000'000);
  fence(FenceState::none, 10);
  EXPECT_EQ(machine.run_as<PutResponse>(put("a/1", "v"))->revision, 1'000'001);
  EXPECT_EQ(machine.range({.key = "b", .range_end = "", .revision = 2})->kvs.at(0).value, "old");
  EXPECT_EQ(
      refusal(TxnRequest{{}, {{RangeRequest{.key = "a/1", .range_end = "", .revision = 2}}}, {}}),
      errors::compacted);
  EXPECT_TRUE(audit(state));
  EXPECT_EQ(state_format(), 4);
  ASSERT_TRUE(machine.run(compact(1'000'000)));
  machine.clean_all();
  EXPECT_TRUE(audit(state));
  EXPECT_EQ(state_format(), 2);
}

TEST_F(FenceTest, AMovedPrefixCanOnlyBeDeletedAsAWhole) {
  ASSERT_TRUE(machine.run(put("a/1", "v")));
  fence(FenceState::read_only);
  EXPECT_EQ(refusal(del("a/", "a0")), auth::errors::prefix_read_only);
  fence(FenceState::moved);
  EXPECT_EQ(refusal(del("a/1")), auth::errors::prefix_moved);
  EXPECT_EQ(refusal(get("a/1")), auth::errors::prefix_moved);
  EXPECT_EQ(machine.run_as<DeleteRangeResponse>(del("a/", "a0"))->deleted, 1);
}

TEST_F(FenceTest, ALeaseDoesNotEndWhileItsKeysAreRestored) {
  const auto tick = [this](std::uint64_t time_ms) {
    machine.append({{},
                    EntryKind::command,
                    encode_command({{}, time_ms}, encode_request(LeaseClockRequest{}))});
    return std::get<LeaseClockResponse>(machine.apply_all().back().response.value()).ended;
  };
  for (const LeaseId id : {1, 2}) ASSERT_TRUE(machine.run(LeaseGrantRequest{id, 5}));
  ASSERT_TRUE(machine.run(PutRequest{"a/1", "v", 1}));
  ASSERT_TRUE(machine.run(PutRequest{"b", "v", 2}));
  fence(FenceState::restoring);
  EXPECT_EQ(refusal(LeaseRevokeRequest{1}), auth::errors::prefix_read_only);
  EXPECT_EQ(tick(100'000), 1);
  EXPECT_EQ(machine.range(get("a", "c"))->kvs.at(0).key, "a/1");
  EXPECT_TRUE(audit(state));
  EXPECT_EQ(tick(104'000), 0);
  fence(FenceState::none);
  EXPECT_EQ(tick(108'000), 0);
  EXPECT_EQ(tick(109'000), 1);
}

TEST_F(FenceTest, ALeaseThatHasMovedIsNeitherRenewedNorRevoked) {
  for (const LeaseId id : {1, 2}) ASSERT_TRUE(machine.run(LeaseGrantRequest{id, 500}));
  ASSERT_TRUE(machine.run(PutRequest{"a/1", "v", 1}));
  ASSERT_TRUE(machine.run(PutRequest{"a/2", "v", 2}));
  fence(FenceState::read_only);
  EXPECT_EQ(refusal(LeaseRevokeRequest{1}), auth::errors::prefix_read_only);
  fence(FenceState::moved);
  EXPECT_EQ(refusal(LeaseRevokeRequest{1}), auth::errors::prefix_moved);
  machine.append(PutRequest{"b", "v", 2});
  machine.append(LeaseRenewRequest{{1, 2}});
  EXPECT_EQ(std::get<LeaseRenewResponse>(machine.apply_all().back().response.value()).ttls_s,
            (std::vector<std::int64_t>{0, 500}));
}

TEST_F(FenceTest, APrefixThatComesBackIsAboveTheOtherClustersRevisions) {
  fence(FenceState::read_only);
  ASSERT_TRUE(machine.run(FenceRequest{{"a/", FenceState::moved, 7, 5000, 1}}));
  EXPECT_EQ(machine.store().revision(), 1);
  EXPECT_EQ(machine.run_as<FenceResponse>(FenceRequest{{"a/"}})->revision, 5000);
  EXPECT_EQ(refusal(RangeRequest{.key = "a/1", .range_end = "", .revision = 4999}),
            errors::compacted);
}

TEST_F(FenceTest, ARestoreWritesWhatAPutMayAndPassesQuotas) {
  ASSERT_TRUE(machine.run(AuthRequest{{.kind = auth::Change::Kind::add_role, .role = "r"}}));
  ASSERT_TRUE(machine.run(
      AuthRequest{{.kind = auth::Change::Kind::set_limits, .role = "r", .limits = {"a/", 0, 1}}}));
  fence(FenceState::restoring);
  for (const char* key : {"a/1", "a/2"}) EXPECT_EQ(refusal(fenced_put(7, key)), Error{});
  machine.open();
  EXPECT_EQ(machine.store().auth().usage.begin()->second.keys, 2);
  EXPECT_EQ(etcd_size_bytes(Request(fenced_put(7, "a/1"))), etcd_size_bytes(put("a/1", "v")));
}

TEST_F(FenceTest, AMissingRowIsCorruption) {
  fence(FenceState::read_only);
  StateBatch batch;
  batch.erase(layout::fences_row);
  ASSERT_TRUE(state.write(batch));
  EXPECT_EQ(audit(state).error().code, Code::corrupt);
  EXPECT_EQ(Store::open(state).error().code, Code::corrupt);
}

TEST_F(FenceTest, MalformedFencesAreRefusedBeforeTheLogAndInIt) {
  for (const FenceRequest& bad :
       std::vector<FenceRequest>{{{"", FenceState::restoring, 1}},
                                 fence_all(FenceState::read_only),
                                 {{"", FenceState::restoring, import_token, 0, 5}},
                                 {{"a", FenceState::restoring, 0}},
                                 {{"a", FenceState(9), 1}},
                                 {{"a", FenceState::none, 1}, INT64_MAX},
                                 {{std::string(5000, 'a'), FenceState::restoring, 1}}}) {
    EXPECT_FALSE(validate(Request(bad)));
    EXPECT_FALSE(decode_request(encode_request(bad)));
  }
  const Request sound = FenceRequest{{"a", FenceState::moved, UINT64_MAX}, 5, true};
  EXPECT_EQ(decode_request(encode_request(sound)).value(), sound);
  const Request large =
      FencedTxnRequest{"a", 1, {{}, {{put("a", std::string(3'000'000, 'v'))}}, {}}};
  EXPECT_EQ(command_format_of(encode_request(large)), 7);
}

}  // namespace
}  // namespace aspen::kv
