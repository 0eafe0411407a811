// The reads that wait for the applier: their checks, and who executes them.
#include <algorithm>
#include <cstddef>
#include <deque>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "node/base/assert.h"
#include "node/kv/footprint.h"
#include "node/kv/replication.h"
#include "node/replica/mutants.h"
#include "node/replica/repair/damage.h"
#include "node/replica/state/applier.h"

namespace aspen::replica {
namespace {

// A member that catches up learns the read index before it has the entries, so the configuration
// that came with a linearizable read may be older than that index, or empty.
Result<Config> members_for(const ExecuteReads& asked, const kv::Store& store) {
  const std::optional<kv::AppliedConfig>& applied = store.config();
  if (asked.index != Index() && applied) return decode_config(applied->payload.view());
  return asked.config == nullptr ? Config{} : *asked.config;
}

bool reads_all(const ReadOperation& operation) {
  return std::holds_alternative<HashKvRead>(operation) ||
         std::holds_alternative<HashRead>(operation) ||
         std::holds_alternative<DigestRead>(operation);
}

// The Reader checks the keys of leases.
auth::Footprint keys_of(const ReadOperation& operation) {
  if (const auto* range = std::get_if<kv::RangeRequest>(&operation))
    return kv::footprint_of(*range);
  if (const auto* txn = std::get_if<kv::TxnRequest>(&operation)) return kv::footprint_of(*txn);
  return {.admin = reads_all(operation) || std::holds_alternative<kv::PullRequest>(operation)};
}

// Reading the journal needs read permission on all keys. The service removes its users.
auth::Footprint rights_for(const ReadOperation& operation) {
  constexpr std::string_view all("\0", 1);
  const auto* pull = std::get_if<kv::PullRequest>(&operation);
  const bool journal = pull != nullptr && pull->journal_after.revision > 0 &&
                       pull->bytes_max == 0 && pull->follower == 0;
  return journal ? auth::Footprint{.reads = {{all, all}}} : keys_of(operation);
}

// Only a primary knows that its keys are the newest. During a base copy they are incomplete.
bool role_refuses(ClusterRole role, const ReadOperation& operation, const ExecuteReads& asked) {
  if (role == ClusterRole::primary) return false;
  const bool of_keys = std::holds_alternative<kv::RangeRequest>(operation) ||
                       std::holds_alternative<kv::TxnRequest>(operation);
  if (role != ClusterRole::copying) return of_keys && asked.index != Index();
  return of_keys || reads_all(operation) || std::holds_alternative<LeaseRead>(operation) ||
         std::holds_alternative<LeasesRead>(operation);
}

}  // namespace

void Applier::serve_reads(Context& context) noexcept {
  if (reads_.empty()) return;
  const Index applied = store_->applied().index;
  // Indexes nearly ascend; the few that wait for longer keep their place.
  std::deque<ExecuteReads> later;
  while (!reads_.empty()) {
    ExecuteReads asked = std::move(reads_.front());
    reads_.pop_front();
    if (asked.index > applied) {
      later.push_back(std::move(asked));
    } else {
      std::vector<PendingRead> reads = std::move(asked.reads);
      ASPEN_ASSERT(reads.size() <= reads_waiting_);
      reads_waiting_ -= reads.size();
      if (asked.index.value != 0) report_before_first_answer(context);
      for (PendingRead& read : reads) serve_one(std::move(read), asked);
    }
  }
  reads_ = std::move(later);
}

// A read of one key is done here; whatever may take longer gets a snapshot of its own.
void Applier::serve_one(PendingRead&& read, const ExecuteReads& asked) noexcept {
  const ClusterRole role = store_->state().role();
  if (role_refuses(role, read.operation, asked)) return read.responder.fail(kv::refusal_of(role));
  const auth::Policy& policy = *store_->auth().policy;
  const auth::Fencing& fencing = store_->auth().fencing;
  if (policy.enabled() && !mutant_active(Mutant::read_not_checked)) {
    const auto allowed = auth::authorize(policy, read.caller.get(), rights_for(read.operation));
    if (!allowed) return read.responder.fail(allowed.error());
  }
  const auto* range = std::get_if<kv::RangeRequest>(&read.operation);
  if (const auth::Fences* fences = fencing.fences.get()) {
    const auth::Footprint keys = keys_of(read.operation);
    Result<void> open = fences->permit(keys);
    if (open) open = fences->permit_reads(keys, range != nullptr ? range->fence_token : 0);
    if (!open) return read.responder.fail(open.error());
  }
  if (auto* pull = std::get_if<kv::PullRequest>(&read.operation)) {
    pull->self = parts_.cluster;
    if (pull->journal_after.revision > 0) {
      pull->journal = store_->journal().read(pull->journal_after, store_->applied().index);
    }
    history_hold_.pulled(*pull, parts_.clock.now());
  }
  if (const auto* digest = std::get_if<DigestRead>(&read.operation))
    history_hold_.compared(digest->part, store_->state(), parts_.clock.now());
  if (std::holds_alternative<ReplicationRead>(read.operation)) {
    return read.responder.reply(ReadReply{
        header(asked.term),
        kv::status_of(store_->state(), policy, fencing.replication.get(), parts_.cluster)});
  }
  if (const auto* users = std::get_if<AuthRead>(&read.operation)) {
    kv::AuthState state{store_->auth().policy, {}, fencing};
    if (users->with_usage) state.usage = store_->auth().usage;
    return read.responder.reply(ReadReply{header(asked.term), std::move(state)});
  }
  if (std::holds_alternative<MembersRead>(read.operation)) {
    Result<Config> config = members_for(asked, *store_);
    if (!config) return read.responder.fail(config.error());
    return read.responder.reply(ReadReply{header(asked.term), std::move(*config)});
  }
  if (range == nullptr || !range->range_end.empty()) return delegate(std::move(read), asked.term);
  enter_stage(read.client.stages, RequestStage::read, parts_.clock.now());
  Result<kv::RangeResponse> response = store_->read_one(*range);
  if (!response) report_if_damage(parts_.state, response.error());
  if (!response) return read.responder.fail(response.error());
  read.responder.reply(ReadReply{header(asked.term), std::move(*response)});
}

void Applier::delegate(PendingRead&& read, Term term) noexcept {
  enter_stage(read.client.stages, RequestStage::queue, parts_.clock.now());
  // The first of the least busy: a client that reads page after page stays with one reader's cache.
  const auto least = std::ranges::min_element(scans_, {}, &ScanToken::use_count);
  const StateStore& state = parts_.state;
  KeptSnapshot own;
  const std::shared_ptr<KeptSnapshot> kept = read.snapshot;
  KeptSnapshot& seen = kept != nullptr ? *kept : own;
  seen.outdated = seen.state != nullptr && std::get<kv::RangeRequest>(read.operation).revision <
                                               store_->state().compact_revision;
  if (!seen.outdated)
    seen = {reads_all(read.operation) ? state.scan_snapshot() : state.snapshot(), header(term)};
  ScanRead scan{seen.state, std::move(read), seen.header, *least};
  if (store_->auth().policy->enabled()) scan.policy = store_->auth().policy;
  const auto reader = static_cast<std::size_t>(least - scans_.begin());
  const Result<void> sent = parts_.readers[reader].tell(std::move(scan));
  if (!sent) scan.read.responder.fail(sent.error());  // NOLINT(bugprone-use-after-move)
}

}  // namespace aspen::replica
