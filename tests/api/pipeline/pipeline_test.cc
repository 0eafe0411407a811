// The chain of stages, and what the table of operations says about requests.
#include "node/api/pipeline/pipeline.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/api/pipeline/footprint.h"
#include "node/api/pipeline/operations.h"
#include "node/kv/errors.h"
#include "tests/contract/clocks.h"

namespace aspen::pipeline {
namespace {

class Chain : public ::testing::Test, protected Backend {
 protected:
  void execute(PendingRequest&&, const RequestContext& context) override { dispatched = context; }
  [[nodiscard]] Instant latest_deadline() const override { return Instant::never(); }
  [[nodiscard]] Health health() const override { return {}; }

  // The error of a stage; Code::ok if the request was dispatched.
  template <class R>
  Error outcome(R request, const RequestContext& context = {}) {
    Error error{Code::ok};
    dispatched.reset();
    chain.submit(std::move(request), context, [&error](auto&& reply) { error = reply.error(); });
    EXPECT_EQ(dispatched.has_value(), error.code == Code::ok);
    return error;
  }
  static RequestContext from(const ClientInfo& client, const Operation* operation = nullptr) {
    return {.client = std::make_shared<ClientInfo>(client), .operation = operation};
  }

  Pipeline chain{*this};
  std::optional<RequestContext> dispatched;
  const kv::PutRequest put{"k", "v"};
};

TEST_F(Chain, TheBackendGetsThePrincipalAndTheDeadline) {
  RequestContext context = from({"a:1", false, CertificateNames{"alice", {}}});
  context.deadline = Instant{7};
  ASSERT_EQ(outcome(put, context).code, Code::ok);
  EXPECT_EQ(dispatched->principal.kind, Principal::Kind::client);
  EXPECT_EQ(dispatched->principal.name(), "alice");
  EXPECT_EQ(dispatched->deadline, Instant{7});
  ASSERT_EQ(outcome(put, from({"control socket", true})).code, Code::ok);
  EXPECT_EQ(dispatched->principal.kind, Principal::Kind::owner);
  ASSERT_EQ(outcome(put).code, Code::ok);
  EXPECT_EQ(dispatched->principal.kind, Principal::Kind::node);
}

TEST_F(Chain, AnInvalidRequestIsNotDispatched) {
  EXPECT_EQ(outcome(kv::PutRequest{}), kv::errors::empty_key);
  EXPECT_EQ(outcome(RangePart{}), kv::errors::empty_key);
  EXPECT_EQ(outcome(ChangeMembers{{membership::BindMember{}, std::nullopt}}).code,
            Code::invalid_argument);
}

TEST_F(Chain, OnlyWritesHaveASizeLimit) {
  const std::string large(2'000'000, 'k');
  EXPECT_EQ(outcome(kv::PutRequest{large, "v"}), kv::errors::request_too_large);
  kv::RangeRequest range;
  range.key = large;
  EXPECT_EQ(outcome(range).code, Code::ok);
  EXPECT_EQ(outcome(kv::TxnRequest{{}, {{range}}, {}}).code, Code::ok);
}

// The position of the first stage that refuses the request.
std::size_t refusing_stage(const std::vector<Stage>& stages, const kv::Request& request) {
  RequestContext context;
  std::size_t at = 0;
  while (at < stages.size() && stages[at](&request, context)) ++at;
  return at;
}

// Otherwise a check that is added to the list would be missing from every real server.
TEST(StandardStages, TheCheckOfFencesReplacesNoOtherStageThanAdmit) {
  const auth::Fence hidden{"shop/", auth::Fence::State::restoring, auth::hiding_token_bits};
  auth::PolicyBoard board;
  board.publish(auth::Fencing{.fences = std::make_shared<auth::Fences>(auth::Fences{{hidden}})});
  const ManualClock clock;
  const std::vector<Stage> plain = standard_stages();
  const std::vector<Stage> fenced = standard_stages({.policy = &board, .clock = &clock});
  ASSERT_EQ(fenced.size(), plain.size());
  const std::size_t admit_at = refusing_stage(plain, kv::LeaseClockRequest{});
  ASSERT_LT(admit_at, plain.size());
  EXPECT_EQ(refusing_stage(fenced, kv::LeaseClockRequest{}), admit_at);
  kv::RangeRequest range;
  range.key = "shop/k";
  const kv::TxnRequest read{{}, {{range}}, {}};
  EXPECT_EQ(refusing_stage(plain, read), plain.size());
  EXPECT_EQ(refusing_stage(fenced, read), admit_at);
}

// The replica's own commands have no row, so no client can get one proposed.
TEST_F(Chain, ARequestWithoutARowIsRejected) {
  EXPECT_EQ(outcome(kv::LeaseClockRequest{}).code, Code::unsupported);
  EXPECT_EQ(outcome(kv::EraseRequest{"a", "b"}).code, Code::unsupported);
  RequestContext no_operation;
  EXPECT_FALSE(chain.start_call(no_operation));
}

TEST_F(Chain, AnOperationSubmitsOnlyWhatItsRowLists) {
  EXPECT_EQ(outcome(put, from({}, find_operation(kv_service, "Put"))).code, Code::ok);
  EXPECT_EQ(outcome(put, from({}, find_operation(kv_service, "Range"))).code, Code::unsupported);
}

TEST_F(Chain, OnlyTheOwnerMayKillAnActor) {
  const Operation* kill = find_operation(actors_service, "Kill");
  RequestContext remote = from({"a:1"}, kill);
  RequestContext local = from({"control socket", true}, kill);
  EXPECT_EQ(chain.start_call(remote).error().code, Code::permission_denied);
  EXPECT_TRUE(chain.start_call(local));
}

TEST_F(Chain, WithoutAuthenticationOnlyOpenOperationsAreAdmitted) {
  const Pipeline unauthenticated(*this, {admit});
  std::set<std::string_view> open;
  for (const Operation& row : operations()) {
    RequestContext context{.operation = &row};
    if (unauthenticated.start_call(context)) open.insert(row.method);
  }
  EXPECT_EQ(open, (std::set<std::string_view>{"AuthStatus", "Authenticate", "Check", "Watch",
                                              "ServerReflectionInfo"}));
}

using KeyRanges = std::vector<KeyRange>;
using Leases = std::vector<kv::LeaseId>;

TEST(Footprints, CoverBothBranchesNestedTransactionsPreviousValuesAndLeases) {
  kv::Compare compare;
  compare.key = "c";
  compare.range_end = "d";
  kv::RangeRequest range;
  range.key = "r";
  const kv::TxnRequest nested{{}, {}, {{kv::DeleteRangeRequest{"x", "z", true}}}};
  const kv::Request txn = kv::TxnRequest{{compare},
                                         {{kv::PutRequest{"p", "v", 7, true}}, {nested}},
                                         {{range}, {kv::PutRequest{"q", "v"}}}};
  const Footprint footprint = footprint_of(&txn);
  EXPECT_EQ(footprint.reads, (KeyRanges{{"c", "d"}, {"p", ""}, {"x", "z"}, {"r", ""}}));
  EXPECT_EQ(footprint.writes, (KeyRanges{{"p", ""}, {"x", "z"}, {"q", ""}}));
  EXPECT_EQ(footprint.lease_writes, Leases{7});
  EXPECT_FALSE(footprint.frees_space);
}

TEST(Footprints, OfWatchesLeasesDeletesAndSnapshots) {
  CreateWatch watch;
  watch.spec.key = "a";
  watch.spec.range_end = std::string(1, '\0');
  EXPECT_EQ(footprint_of(&watch).reads, (KeyRanges{{"a", watch.spec.range_end}}));
  const RenewLease renew{3};
  EXPECT_EQ(footprint_of(&renew).lease_writes, Leases{3});
  const GetLease with_keys{4, true};
  const GetLease without_keys{4, false};
  EXPECT_EQ(footprint_of(&with_keys).lease_reads, Leases{4});
  EXPECT_EQ(footprint_of(&without_keys).lease_reads, Leases{});
  const kv::Request remove = kv::DeleteRangeRequest{"a", "b", false};
  EXPECT_TRUE(footprint_of(&remove).frees_space);
  EXPECT_EQ(footprint_of(&remove).reads, KeyRanges{});
  const TakeSnapshot snapshot;
  const std::string_view all = watch.spec.range_end;
  EXPECT_EQ(footprint_of(&snapshot).reads, (KeyRanges{{all, all}}));
}

TEST(Operations, NeedTheFormatOfTheirNewestCommand) {
  EXPECT_EQ(find_operation(kv_service, "Range")->format(), 0);
  EXPECT_EQ(find_operation(kv_service, "Put")->format(), 1);
  EXPECT_EQ(find_operation(lease_service, "LeaseKeepAlive")->format(), 2);
  EXPECT_EQ(find_operation(maintenance_service, "Alarm")->format(), 2);
  EXPECT_EQ(find_operation(lock_service, "Lock")->format(), 2);
  EXPECT_EQ(find_operation(kv_service, "Nothing"), nullptr);
}

}  // namespace
}  // namespace aspen::pipeline
