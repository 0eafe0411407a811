#include "node/kv/batch_builder.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/errors.h"
#include "node/kv/floor.h"
#include "node/kv/layout.h"
#include "node/kv/validate.h"

namespace aspen::kv {
namespace {

// What a change takes beside its texts: heads of rows, the overlay's node, the way back.
constexpr std::size_t change_overhead_bytes = 384;
// The batch's text, which grows by doubling, and the state store's copy of it.
constexpr std::size_t text_copies = 3;
// Of a command's superseded puts. The values that a request carries always fit; only copies of
// stored values (ignore_value) can be larger.
constexpr std::size_t superseded_bytes_max = 2 * limits::request_bytes_max;

template <class T>
Result<Response> as_response(Result<T>&& result) {
  if (!result) return tl::unexpected(result.error());
  return Response(std::move(*result));
}

bool reads_history(const TxnRequest& request);

bool reads_history(const std::vector<RequestOp>& operations) {
  return std::any_of(operations.begin(), operations.end(), [](const RequestOp& operation) {
    if (const auto* range = std::get_if<RangeRequest>(&operation.request)) {
      return range->revision > 0;
    }
    const auto* nested = std::get_if<TxnRequest>(&operation.request);
    return nested != nullptr && reads_history(*nested);
  });
}

// Depth: limits::txn_depth_max, by the decoder.
bool reads_history(const TxnRequest& request) {
  return reads_history(request.success) || reads_history(request.failure);
}

}  // namespace

Reading BatchBuilder::reading() const noexcept {
  return Reading(view_, {revision_seen(), state_.compact_revision}, {&overlay_, &batch_});
}

bool BatchBuilder::must_start_a_batch(const Request& request) const {
  const bool ends_leases = std::holds_alternative<LeaseRevokeRequest>(request) ||
                           std::holds_alternative<LeaseClockRequest>(request);
  if (ends_leases) return !overlay_.empty() || !leases_.empty();
  if (overlay_.empty()) return false;
  if (const auto* range = std::get_if<RangeRequest>(&request)) return range->revision > 0;
  const auto* txn = std::get_if<TxnRequest>(&request);
  return txn != nullptr && reads_history(*txn);
}

Result<Response> BatchBuilder::execute(const Command& command) {
  ASPEN_ASSERT(!must_start_a_batch(command.request));
  if (concerns_leases(command.request)) {
    // Never 0: that says that there never was a lease.
    state_.lease_clock_ms =
        std::max({state_.lease_clock_ms, command.header.time_ms, std::uint64_t{1}});
  }
  if (std::holds_alternative<LeaseClockRequest>(command.request)) return as_response(end_leases());
  if (const auto* alarm = std::get_if<AlarmRequest>(&command.request)) {
    return as_response(set_alarm(*alarm));
  }
  const auto no_space = [](const Alarm& each) { return each.kind == AlarmKind::no_space; };
  const bool refused = std::ranges::any_of(state_.alarms, no_space) &&
                       !std::holds_alternative<RangeRequest>(command.request) &&
                       !frees_space(command.request);
  if (refused) return tl::unexpected(errors::no_space);
  return execute_one(command.request);
}

Result<Response> BatchBuilder::execute_one(const Request& request) {
  const std::size_t operations = batch_.size();
  const State state_before = state_;
  overlay_.begin();
  sub_ = 0;
  changes_ = ByteBudget(limits::change_bytes_max);
  superseded_ = ByteBudget(superseded_bytes_max);
  charged_text_bytes_ = batch_.size_bytes();
  responses_ = ByteBudget(limits::command_response_bytes_max);
  auto response = dispatch(request);
  if (!response) {
    overlay_.roll_back();
    batch_.truncate(operations);
    ASPEN_ASSERT(state_ == state_before);
    sub_ = 0;
    return response;
  }
  memory_bytes_ += changes_.taken() + text_copies * superseded_.taken();
  response_bytes_ += responses_.taken();
  if (changed()) ++state_.revision;
  ASPEN_ASSERT(state_.revision >= state_before.revision);
  ASPEN_ASSERT(batch_.size() == operations || state_.revision == state_before.revision + 1);
  sub_ = 0;
  return response;
}

Result<Response> BatchBuilder::dispatch(const Request& request) {
  ASPEN_ASSERT(!changed());
  if (const auto* one = std::get_if<PutRequest>(&request)) return as_response(put_alone(*one));
  if (const auto* one = std::get_if<TxnRequest>(&request)) return as_response(txn(*one));
  if (const auto* one = std::get_if<DeleteRangeRequest>(&request)) {
    return as_response(delete_range(*one));
  }
  if (const auto* one = std::get_if<CompactRequest>(&request)) return as_response(compact(*one));
  if (const auto* range = std::get_if<RangeRequest>(&request)) {
    return as_response(reading().range(*range, responses_));
  }
  return dispatch_lease(request);
}

Result<Response> BatchBuilder::dispatch_lease(const Request& request) {
  if (const auto* one = std::get_if<LeaseRenewRequest>(&request)) return as_response(renew(*one));
  if (const auto* one = std::get_if<LeaseGrantRequest>(&request)) return as_response(grant(*one));
  const auto* one = std::get_if<LeaseRevokeRequest>(&request);
  ASPEN_ASSERT(one != nullptr);
  return as_response(revoke(*one));
}

// ---- put

Result<PutResponse> BatchBuilder::put_alone(const PutRequest& request) {
  ASPEN_ASSERT(!changed());
  // As in a transaction, the lease is looked at before the key.
  if (const auto lives = check_lease(request.lease); !lives) return tl::unexpected(lives.error());
  return put(request);
}

Result<PutResponse> BatchBuilder::put(const PutRequest& request) {
  if (request.key.empty()) return tl::unexpected(errors::empty_key);
  const auto known = before(request.key);
  if (!known) return tl::unexpected(known.error());
  const bool keeps = request.ignore_value || request.ignore_lease;
  if (keeps && !known->live) return tl::unexpected(errors::key_not_found);

  PutResponse response;
  std::optional<KeyValue> old;
  if (known->live && (request.prev_kv || request.ignore_value)) {
    auto pair = reading().get(request.key, responses_);
    if (!pair) return tl::unexpected(pair.error());
    if (!*pair) return fail(Code::corrupt, "state store: the row of a live key is missing");
    old = std::move(*pair);
  }
  layout::Meta meta;
  meta.mod = next_revision();
  meta.create = known->live ? known->meta.create : meta.mod;
  meta.version = known->live ? known->meta.version + 1 : 1;
  meta.lease = request.ignore_lease ? known->meta.lease : request.lease;
  const auto written =
      write_version(request.key, *known, meta, request.ignore_value ? old->value : request.value);
  if (!written) return tl::unexpected(written.error());
  ASPEN_ASSERT(changed());
  if (request.prev_kv) response.prev_kv = std::move(old);
  response.revision = next_revision();
  return response;
}

Result<BatchBuilder::Before> BatchBuilder::before(std::string_view key) const {
  if (const Pending* pending = overlay_.find(key)) {
    ASPEN_ASSERT(pending->meta.mod <= next_revision());
    return Before{pending->live, pending->meta};
  }
  if (const RecentKeys::Slot* slot = known_.find(key)) {
    ASPEN_ASSERT(slot->meta.mod <= state_.revision);
    return Before{slot->live, slot->meta};
  }
  const auto found = reading().find(key);
  if (!found) return tl::unexpected(found.error());
  if (!*found) return Before{};
  if ((*found)->meta.mod > state_.revision) return tl::unexpected(errors::row_from_future);
  return Before{true, (*found)->meta};
}

Result<void> BatchBuilder::write_version(std::string_view key, const Before& before,
                                         const layout::Meta& meta, std::string_view value) {
  ASPEN_ASSERT(meta.mod == next_revision());
  ASPEN_ASSERT(meta.create <= meta.mod);
  mark_superseded(key);
  attach(key, before.live ? before.meta.lease : 0, meta.lease);
  const Pending pending{true, meta, sub_, batch_.size()};
  batch_.put(layout::version_row(key, meta.mod), layout::encode_version(meta, value));
  const bool replaces = before.live && before.meta.mod < meta.mod;
  return write_change(key, {false, false, replaces ? before.meta.mod : 0, key}, pending);
}

void BatchBuilder::mark_superseded(std::string_view key) {
  const Pending* earlier = overlay_.find(key);
  if (earlier == nullptr || earlier->meta.mod != next_revision()) return;
  const std::string text(batch_[earlier->operation + 1].value);
  auto change = layout::decode_change(text);
  ASPEN_ASSERT(change.has_value());
  ASPEN_ASSERT(change->key == key);
  change->superseded = true;
  batch_.put(layout::change_row({earlier->meta.mod, earlier->sub}), layout::encode(*change));
  if (!earlier->live) return;
  // Safety: this row is not charged. Older releases do not write it, and all members must refuse
  // the same commands. It has a budget of its own; the history omits a put beyond that.
  if (!superseded_.take(batch_[earlier->operation].value.size())) return;
  const std::size_t bytes_before = batch_.size_bytes();
  const std::string version(batch_[earlier->operation].value);
  batch_.put(layout::superseded_row({earlier->meta.mod, earlier->sub}), version);
  charged_text_bytes_ += batch_.size_bytes() - bytes_before;
}

Result<void> BatchBuilder::write_change(std::string_view key, const layout::Change& change,
                                        const Pending& pending) {
  ASPEN_ASSERT(pending.operation + 1 == batch_.size());
  batch_.put(layout::change_row({pending.meta.mod, pending.sub}), layout::encode(change));
  overlay_.set(key, pending);
  ++sub_;
  ASPEN_ASSERT(sub_ > 0);
  const std::size_t text_bytes = batch_.size_bytes() - charged_text_bytes_;
  charged_text_bytes_ = batch_.size_bytes();
  // finish() adds the key's row.
  const std::size_t bytes = change_overhead_bytes + text_copies * (text_bytes + key.size());
  if (!changes_.take(bytes)) return tl::unexpected(errors::change_too_large);
  return {};
}

// ---- delete

Result<DeleteRangeResponse> BatchBuilder::delete_range(const DeleteRangeRequest& request) {
  if (request.key.empty()) return tl::unexpected(errors::empty_key);
  // A tombstone and its change name the key, and so does write_change().
  constexpr KeyCost tombstone{change_overhead_bytes, 3 * text_copies};
  auto found = reading().keys(request.key, request.range_end, changes_, tombstone);
  if (!found) return tl::unexpected(found.error());
  DeleteRangeResponse response;
  response.deleted = static_cast<std::int64_t>(found->size());
  for (const FoundKey& one : *found) {
    const auto written = write_tombstone(one.key, one.found.meta);
    if (!written) return tl::unexpected(written.error());
  }
  // The old values are where they were: below the tombstones, or in the batch.
  if (request.prev_kv) {
    auto old = reading().pairs(std::move(*found), responses_);
    if (!old) return tl::unexpected(old.error());
    response.prev_kvs = std::move(*old);
    ASPEN_ASSERT(static_cast<std::int64_t>(response.prev_kvs.size()) == response.deleted);
  }
  response.revision = revision_seen();
  ASPEN_ASSERT(response.deleted == 0 || changed());
  return response;
}

Result<void> BatchBuilder::write_tombstone(std::string_view key, const layout::Meta& meta) {
  const Revision mod = next_revision();
  ASPEN_ASSERT(meta.mod <= mod);
  mark_superseded(key);
  attach(key, meta.lease, 0);
  Pending pending;
  pending.meta.mod = mod;
  pending.sub = sub_;
  pending.operation = batch_.size();
  batch_.put(layout::version_row(key, mod), layout::encode_tombstone());
  ASPEN_ASSERT(!pending.live);
  return write_change(key, {true, false, meta.mod < mod ? meta.mod : 0, key}, pending);
}

// ---- compact

Result<CompactResponse> BatchBuilder::compact(const CompactRequest& request) {
  ASPEN_ASSERT(state_.compact_revision <= state_.revision);
  if (request.revision <= state_.compact_revision) return tl::unexpected(errors::compacted);
  if (request.revision > state_.revision) return tl::unexpected(errors::future_revision);
  raise_floor(state_, request.revision);
  return CompactResponse{state_.revision};
}

// ---- alarms

Result<AlarmsResponse> BatchBuilder::set_alarm(const AlarmRequest& request) {
  const Alarm& alarm = request.alarm;
  ASPEN_ASSERT(is_known(alarm.kind));  // the decoder saw to it
  std::vector<Alarm>& alarms = state_.alarms;
  const auto there = std::ranges::find_if(alarms, [&alarm](const Alarm& each) {
    return each.member == alarm.member && each.kind == alarm.kind;
  });
  AlarmsResponse response{state_.revision, {}};
  if (request.raise) {
    response.alarms.push_back(alarm);
    if (there != alarms.end()) {
      there->found = there->found && alarm.found;
    } else if (alarms.size() < limits::alarms_max) {
      alarms.push_back(alarm);
    } else {
      return tl::unexpected(errors::too_many_alarms);
    }
  } else if (there != alarms.end() && (there->found || !alarm.found)) {
    response.alarms.push_back(*there);
    alarms.erase(there);
  }
  ASPEN_ASSERT(response.alarms.size() <= 1);
  return response;
}

// ---- the end of the batch

void BatchBuilder::finish() {
  ASPEN_ASSERT(sub_ == 0);
  for (const auto& [key, pending] : overlay_.entries()) {
    ASPEN_ASSERT(pending.meta.mod <= state_.revision);
    if (pending.live) {
      batch_.put(layout::key_row(key), layout::encode(pending.meta));
    } else {
      batch_.erase(layout::key_row(key));
    }
  }
  for (const auto& [id, change] : leases_) {
    if (change.now) {
      batch_.put(layout::lease_row(id), layout::encode(*change.now));
    } else {
      batch_.erase(layout::lease_row(id));
    }
  }
  batch_.put(layout::state_row, layout::encode(state_));
}

}  // namespace aspen::kv
