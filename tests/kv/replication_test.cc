// A primary and its standby as two state machines.
#include "node/kv/replication.h"

#include <gtest/gtest.h>

#include "node/auth/codec.h"
#include "node/base/assert.h"
#include "node/kv/audit.h"
#include "node/kv/errors.h"
#include "node/kv/layout.h"
#include "node/kv/pull.h"
#include "tests/kv/machine.h"
#include "tests/kv/random_requests.h"

namespace aspen::kv {
namespace {

using RoleAction = RoleRequest::Action;
using BatchKind = ReplicationBatch::Kind;

struct Site {
  explicit Site(std::uint64_t cluster) : id(cluster) {}

  Error run(const Request& request) {
    const Result<Response> response = machine.run(request);
    return response ? Error{} : response.error();
  }
  ReplicationStatus status() {
    return status_of(machine.store().state(), *machine.store().auth().policy,
                     machine.store().auth().fencing.replication.get(), id);
  }
  Error change(RoleRequest request) {
    request.self = id;
    request.timeline = status().record.timelines.size();
    return run(request);
  }
  Error follow() {
    step = {step.session + 1, 0};
    return change({.nonce = step.session});
  }
  DemotionToken demote() {
    EXPECT_EQ(change({.action = RoleAction::demote, .nonce = 9}), Error{});
    return token_of(status()).value_or(DemotionToken());
  }
  Error promote(const DemotionToken& token) {
    return change({.action = RoleAction::promote, .token = token});
  }
  // In two parts, each sent twice.
  Error replay(const ReplicationBatch& batch) {
    const std::string text = encode(batch);
    Error error;
    for (const std::uint32_t part : {0U, 1U}) {
      ++step.sequence;
      const ReplayRequest request{step, part, part == 0, false,
                                  part == 0 ? text.substr(0, 5) : text.substr(5)};
      error = run(request);
      if (error.code == Code::ok) error = run(request);
    }
    return error;
  }

  ClusterId id;
  contract::MemoryStateStore state;
  Machine machine{state};
  ReplayStep step;
};

ReplicationBatch pull_for(Site& standby, Site& source, std::uint64_t bytes_max = 300) {
  return pull(source.state, {standby.machine.store().revision(), bytes_max, true, 0, source.id})
      .value();
}

void copy_base(Site& standby, Site& source) {
  ASSERT_EQ(standby.follow(), Error{});
  ReplicationBatch last = pull_for(standby, source, 0);
  ReplicationBatch batch{BatchKind::begin_copy, last.source, 0, last.after, last.after};
  batch.policy = auth::encode(source.machine.store().auth().policy->dump());
  batch.token_key.assign(auth::token_key_bytes, 'k');
  ASSERT_EQ(standby.replay(batch), Error{});
  batch.kind = BatchKind::copy_rows;
  for (const auto& [key, value] : source.state.rows()) {
    if (copied_tables.find(key.front()) != std::string_view::npos)
      batch.rows.push_back({key, value});
  }
  ASSERT_EQ(standby.replay(batch), Error{});
  standby.machine.open();
  ASSERT_TRUE(audit(standby.state));
  last.kind = BatchKind::end_copy;
  last.through = last.source.revision;
  last.state_row = *source.state.get(layout::state_row).value();
  ASSERT_EQ(standby.replay(last), Error{});
}

void catch_up(Site& standby, Site& source) {
  for (bool behind = true; behind && !testing::Test::HasFailure();) {
    ReplicationBatch batch = pull_for(standby, source);
    if (batch.after < batch.source.history_after) return copy_base(standby, source);
    behind = batch.through > batch.after;
    if (behind) batch.sync = {};
    const EraseRequest erase = std::exchange(batch.erase, {});
    if (!erase.key.empty()) --batch.through;
    ASSERT_EQ(standby.replay(batch), Error{});
    if (erase.key.empty()) continue;
    ++standby.step.sequence;
    for (int i = 0; i < 2; ++i)
      ASSERT_EQ(standby.run(ReplayEraseRequest{standby.step, erase}), Error{});
  }
}

void write_randomly(Site& primary, RandomRequests& requests, Prng& dice) {
  for (std::uint64_t left = dice.below(30); left > 0; --left) {
    const Store& store = primary.machine.store();
    requests.around(store.compact_revision(), store.revision());
    const auto lease = static_cast<LeaseId>(1 + dice.below(3));
    PutRequest leased = requests.put();
    leased.lease = lease;
    const DeleteRangeRequest range = requests.delete_range();
    const std::vector<Request> others{leased, LeaseGrantRequest{lease, 10 + lease},
                                      LeaseRevokeRequest{lease},
                                      EraseRequest{range.key + "a", range.range_end}};
    ASPEN_MAYBE(primary.run(dice.chance(1, 2) ? requests.any()
                                              : others[dice.below(others.size())]) == Error{});
    if (store.clean_pending() && dice.chance(1, 3)) {
      ASSERT_TRUE(primary.machine.store().clean(1 + dice.below(5)));
    }
  }
}

void expect_same(Site& standby, Site& primary) {
  const Snapshot ours = standby.machine.snapshot();
  const Snapshot theirs = primary.machine.snapshot();
  ASSERT_EQ(ours.revision(), theirs.revision());
  for (Revision at = std::max({ours.compact_revision(), theirs.compact_revision(), Revision{1}});
       at <= ours.revision(); ++at)
    ASSERT_EQ(ours.hash_kv(at)->hash, theirs.hash_kv(at)->hash) << at;
  EXPECT_GE(ours.compact_revision(), theirs.compact_revision());
  EXPECT_EQ(pull_for(standby, standby).sync.leases, pull_for(standby, primary).sync.leases);
  EXPECT_TRUE(audit(standby.state));
}

TEST(ReplicationTest, RandomHistoriesAreEqualAfterEachSwitchover) {
  for (std::uint64_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Prng dice(seed);
    RandomRequests requests{Prng(seed)};
    Site one(1);
    Site two(2);
    Site* primary = &one;
    Site* standby = &two;
    ASSERT_EQ(one.run(put("first", "v")), Error{});
    write_randomly(one, requests, dice);
    copy_base(two, one);
    for (int round = 0; round < 6; ++round) {
      write_randomly(*primary, requests, dice);
      const bool switches = dice.chance(1, 2);
      const DemotionToken token = switches ? primary->demote() : DemotionToken();
      catch_up(*standby, *primary);
      if (dice.chance(1, 2)) standby->machine.clean_all();
      expect_same(*standby, *primary);
      if (!switches) continue;
      ASSERT_EQ(standby->promote(token), Error{});
      std::swap(primary, standby);
      ASSERT_EQ(standby->follow(), Error{});
    }
  }
}

class TwoSitesTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(one.run(put("k", "v")), Error{});
    copy_base(two, one);
  }

  Site one{1};
  Site two{2};
};

TEST_F(TwoSitesTest, OnlyAPrimaryWritesAlsoAfterARestart) {
  one.demote();
  for (Site* site : {&one, &two}) {
    site->machine.open();
    for (const Request& write : std::vector<Request>{
             put("k", "w"), EraseRequest{"k", "l"}, compact(2), LeaseGrantRequest{1, 5},
             LeaseClockRequest{}, AuthRequest{{auth::Change::Kind::add_role, "", "r"}}})
      EXPECT_EQ(site->run(write), site == &one ? errors::is_demoted : errors::is_standby);
    EXPECT_EQ(site->run(AlarmRequest{true, {NodeId(1)}}), Error{});
  }
}

TEST_F(TwoSitesTest, ATokenIsReachedOnlyWithTheLastLeasesAndUsers) {
  ASSERT_EQ(one.run(AuthRequest{{auth::Change::Kind::add_role, "", "r"}}), Error{});
  const DemotionToken token = one.demote();
  EXPECT_EQ(one.promote(token), errors::own_token);
  ReplicationBatch batch = pull_for(two, one);
  ASSERT_EQ(two.replay(batch), Error{});
  EXPECT_EQ(two.promote(token), errors::token_not_reached);
  batch.policy = auth::encode(one.machine.store().auth().policy->dump());
  batch.token_key.assign(auth::token_key_bytes, 'k');
  const SyncState sync = std::exchange(batch.sync, {});
  ASSERT_EQ(two.replay(batch), Error{});
  EXPECT_EQ(two.promote(token), errors::token_not_reached);
  batch.sync = sync;
  ASSERT_EQ(two.replay(batch), Error{});
  EXPECT_EQ(two.promote({token.cluster, 1, token.revision, 8}), errors::wrong_token);
  EXPECT_EQ(two.promote(token), Error{});
  EXPECT_EQ(two.promote(token), Error{}) << "again";
  two.demote();
  EXPECT_EQ(two.promote(token), errors::wrong_token) << "after the next demotion";
}

TEST_F(TwoSitesTest, DelayedCommandsChangeNothing) {
  ASSERT_EQ(one.run(put("k", "w")), Error{});
  const ReplayRequest late{
      {two.step.session, two.step.sequence + 1}, 0, false, false, encode(pull_for(two, one))};
  ASSERT_EQ(two.follow(), Error{});
  EXPECT_EQ(two.run(late), errors::session_lost);
  ASSERT_EQ(two.change({.action = RoleAction::fail_over, .revision_bump = 100}), Error{});
  EXPECT_EQ(two.replay(pull_for(one, one)), errors::session_lost);
  EXPECT_EQ(two.run(RoleRequest{RoleAction::demote, two.id, 1, 9}), errors::other_timeline);
  EXPECT_EQ(two.status().revision, 102);
  EXPECT_EQ(two.status().compact_revision, 102);
}

TEST_F(TwoSitesTest, AChangeThatDoesNotContinueTheHistoryIsNotApplied) {
  for (const char* key : {"a", "k"}) ASSERT_EQ(one.run(put(key, "w")), Error{});
  ReplicationBatch batch = pull_for(two, one);
  batch.sync = {};
  batch.changes.back().version = 7;
  EXPECT_EQ(two.replay(batch), errors::diverged);
  EXPECT_EQ(two.machine.hash(), (HashKvResponse{3, one.machine.hash(3).hash, -1, 3}));
  EXPECT_TRUE(audit(two.state));
}

TEST_F(TwoSitesTest, AFailoverIsNotReplayed) {
  Site three(3);
  copy_base(three, one);
  ASSERT_EQ(two.change({.action = RoleAction::fail_over, .revision_bump = 100}), Error{});
  ASSERT_EQ(two.run(put("k", "w")), Error{});
  ReplicationBatch batch = pull_for(three, two);
  batch.sync = {};
  EXPECT_EQ(three.replay(batch), errors::diverged);
}

TEST_F(TwoSitesTest, ARestoredStateHasTheOlderFormatAgain) {
  EXPECT_EQ(two.state.get(layout::state_row).value()->front(), 5);
  EXPECT_EQ(one.state.get(layout::state_row).value()->front(), 1);
  ASSERT_TRUE(end_replication(two.state));
  two.machine.open();
  EXPECT_EQ(two.state.get(layout::state_row).value()->front(), 2);
  EXPECT_EQ(two.run(put("k", "w")), Error{});
}

}  // namespace
}  // namespace aspen::kv
