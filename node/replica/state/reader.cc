#include "node/replica/state/reader.h"

#include <algorithm>
#include <span>
#include <utility>

#include "node/base/assert.h"
#include "node/kv/errors.h"
#include "node/replica/errors.h"
#include "node/replica/mutants.h"
#include "node/replica/repair/damage.h"
#include "node/replica/state/alarms.h"
#include "node/replica/state/bounded_view.h"

namespace aspen::replica {

namespace {

// A response is in memory twice while it is encoded. One of a single large value always fits.
std::size_t response_limit(std::size_t memory_bytes) {
  return std::clamp(memory_bytes / 2, limits::entry_bytes_max, limits::response_bytes_max);
}

template <class T>
Result<ReadResult> widen(Result<T>&& result) {
  if (!result) return tl::unexpected<Error>(result.error());
  return ReadResult(std::move(*result));
}

struct Execute {
  const kv::Snapshot& snapshot;
  kv::HashProgress* hashed;
  Result<ReadResult> operator()(const kv::RangeRequest& request) const {
    return widen(snapshot.range(request));
  }
  Result<ReadResult> operator()(const kv::TxnRequest& request) const {
    return widen(snapshot.txn(request));
  }
  Result<ReadResult> operator()(const HashKvRead& read) const {
    return widen(snapshot.hash_kv(read.revision, kv::HashScope::keys, hashed));
  }
  Result<ReadResult> operator()(const HashRead&) const { return widen(snapshot.hash(hashed)); }
  Result<ReadResult> operator()(const MembersRead&) const { ASPEN_UNREACHABLE(); }
  Result<ReadResult> operator()(const AuthRead&) const { ASPEN_UNREACHABLE(); }
  Result<ReadResult> operator()(const ReplicationRead&) const { ASPEN_UNREACHABLE(); }
  Result<ReadResult> operator()(const kv::PullRequest& request) const {
    return widen(snapshot.pull(request));
  }
  Result<ReadResult> operator()(const LeaseRead& read) const {
    return widen(snapshot.lease(read.id, read.now_ms, read.with_keys));
  }
  Result<ReadResult> operator()(const LeasesRead&) const { return widen(snapshot.leases()); }
  Result<ReadResult> operator()(const AlarmsRead& read) const {
    return kv::AlarmsResponse{snapshot.revision(), with_own(snapshot.state().alarms, read.full)};
  }
  Result<ReadResult> operator()(const DigestRead& read) const {
    kv::DigestRequest part = read.part;
    if (mutant_active(Mutant::digest_of_own_revision)) part.revision = snapshot.revision();
    return widen(snapshot.digest(part));
  }
};

// As in etcd, a caller sees the keys of a lease, or the list of leases, only if it may read all of
// their keys.
Result<void> permit_leases(const ScanRead& scan, const kv::Snapshot& state,
                           const ReadResult& read) {
  std::span<const kv::LeaseId> ids;
  if (const auto* list = std::get_if<kv::LeaseList>(&read)) ids = list->ids;
  const auto* lease = std::get_if<kv::LeaseView>(&read);
  if (lease != nullptr && !lease->keys.empty()) ids = {&lease->id, 1};
  if (scan.policy == nullptr || ids.empty()) return {};
  return auth::Rights::of(*scan.policy, scan.read.caller.get()).and_then([&](const auto& rights) {
    return state.permit_lease_reads(rights, ids);
  });
}

// Whether a range has stopped before its limit, with so many pairs that encoding them takes long.
bool overlaps_next_part(const ReadOperation& operation, const ReadResult& result) {
  constexpr std::size_t many_pairs = 2048;
  const auto* asked = std::get_if<kv::RangeRequest>(&operation);
  const auto* part = std::get_if<kv::RangeResponse>(&result);
  return asked != nullptr && part != nullptr && part->more && part->kvs.size() >= many_pairs &&
         std::ssize(part->kvs) != asked->limit;
}

}  // namespace

Result<ReadResult> execute(const ReadOperation& operation, const kv::Snapshot& snapshot,
                           kv::HashProgress* hashed) {
  return std::visit(Execute{snapshot, hashed}, operation);
}

Result<ReadResult> Reader::read(ScanRead& scan, kv::Snapshot& state) const {
  ASPEN_ASSERT(state.revision() == scan.header.revision);
  MemoryBudget* const memory = parts_.client_memory;
  const std::size_t whole = response_limit(memory != nullptr ? memory->size_bytes() : SIZE_MAX);
  const std::size_t left = response_limit(memory != nullptr ? memory->left_bytes() : SIZE_MAX);
  // A little is always in use. That does not lower the limit, or no error would be final.
  const bool busy = memory != nullptr && left < whole / 8 * 7;
  state.limit_responses(busy ? left : whole);
  Result<ReadResult> result = execute(scan.read.operation, state, &scan.hashed);
  if (result) return permit_leases(scan, state, *result).map([&] { return std::move(*result); });
  if (!busy || result.error() != kv::errors::response_too_large) return result;
  memory->note_refusal();
  return tl::unexpected(error_overloaded);
}

void Reader::on(ScanRead&& message, Context& context) noexcept {
  ASPEN_ASSERT(message.state != nullptr);
  const Instant start = parts_.clock.now();
  if (!message.hashed.under_way() && message.read.deadline <= start) {
    return message.read.responder.fail(error_late);
  }
  enter_stage(message.read.client.stages, RequestStage::read, start);
  const auto halt = [this, &context, &asked = message.read, start]() -> std::optional<Error> {
    if (context.stop_wanted()) return error_stopping;
    const Instant now = parts_.clock.now();
    if (now < asked.deadline) return std::nullopt;
    if (!asked.client.waits_at(now) || now - start > parts_.turn_max) return error_late;
    return std::nullopt;
  };
  // An old snapshot says nothing about the counts, or the health, of the present state.
  const bool present = message.read.snapshot == nullptr || !message.read.snapshot->outdated;
  Result<ReadResult> result =
      kv::Snapshot::open(std::make_unique<BoundedView>(message.state, halt),
                         present ? &counts_ : nullptr)
          .and_then([&](kv::Snapshot&& state) { return read(message, state); });
  if (result && message.hashed.under_way()) {
    ASPEN_ASSERT(!message.hashed.prefix.empty());
    const Result<void> sent = context.self().tell(std::move(message));
    if (!sent) message.read.responder.fail(sent.error());  // NOLINT(bugprone-use-after-move)
    return;
  }
  if (parts_.clock.now() - start > slow_read) slow_reads_.add(1);
  // The reply may bring the next page at once, which this reader's cache serves best. The next part
  // of small pairs is for another reader, while this thread encodes the present one.
  if (!result || !overlaps_next_part(message.read.operation, *result)) message.token.reset();
  if (!result && present) report_if_damage(parts_.state, result.error());
  if (!result) return message.read.responder.fail(result.error());
  message.read.responder.reply(ReadReply{message.header, std::move(*result)});
}

}  // namespace aspen::replica
