#include "node/kv/batch_builder.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/command_table.h"
#include "node/kv/errors.h"
#include "node/kv/layout.h"
#include "node/kv/replication.h"

namespace aspen::kv {
namespace {

// What a change takes beside its texts: heads of rows, the overlay's node, the way back.
constexpr std::size_t change_overhead_bytes = 384;
// The batch's text, which grows by doubling, and the state store's copy of it.
constexpr std::size_t text_copies = 3;
// Of a command's superseded puts. The values of a request within the default limit always fit;
// copies of stored values (ignore_value) can be larger.
constexpr std::size_t superseded_bytes_max = 2 * limits::request_bytes_max;

}  // namespace

Reading BatchBuilder::reading() const noexcept {
  return Reading(view_, {revision_seen(), state_.compact_revision}, {&overlay_, &batch_, &known_});
}

bool BatchBuilder::must_start_a_batch(const Request& request) const {
  if (batch_.size() == 0 && leases_.empty()) return false;
  return reads_stored_rows(request) ||
         (policy_->fences() != nullptr && std::holds_alternative<LeaseRenewRequest>(request));
}

Result<Response> BatchBuilder::execute(const Command& command) {
  const Request& request = command.request;
  ASPEN_ASSERT(!must_start_a_batch(request));
  ASPEN_ASSERT(!changed());
  if (const auto allowed = authorize(command); !allowed) return tl::unexpected(allowed.error());
  if (const auto open = check_role(state_.role(), request); !open)
    return tl::unexpected(open.error());
  if (const auto open = check_fences(*policy_, request, rights_); !open)
    return tl::unexpected(open.error());
  if (const auto* revoke = std::get_if<LeaseRevokeRequest>(&request)) {
    if (const auto open = check_revoke(revoke->id); !open) return tl::unexpected(open.error());
  }
  const CommandTraits traits = traits_of(request);
  // The lease clock stands still in other roles, so that no lease ends.
  if (traits.uses_lease_clock && state_.role() == ClusterRole::primary) {
    // Never 0: that says that there never was a lease.
    state_.lease_clock_ms =
        std::max({state_.lease_clock_ms, command.header.time_ms, std::uint64_t{1}});
  }
  const auto no_space = [](const Alarm& each) { return each.kind == AlarmKind::no_space; };
  const bool refused = std::ranges::any_of(state_.alarms, no_space) &&
                       !std::holds_alternative<RangeRequest>(request) && !traits.frees_space;
  if (refused) return tl::unexpected(errors::no_space);
  // These take several revisions, or skip some, and see to that themselves.
  const bool own_revisions = std::holds_alternative<LeaseClockRequest>(request) ||
                             std::holds_alternative<ReplayRequest>(request);
  return own_revisions ? apply_request(*this, request) : execute_one(request);
}

void BatchBuilder::begin_revision(std::size_t change_bytes_max) {
  ASPEN_ASSERT(!changed());
  overlay_.begin();
  changes_ = ByteBudget(change_bytes_max);
  superseded_ = ByteBudget(superseded_bytes_max);
  charged_text_bytes_ = batch_.size_bytes();
  responses_ = ByteBudget(limits::command_response_bytes_max);
  charges_.clear();
}

Result<Response> BatchBuilder::execute_one(const Request& request) {
  const std::size_t operations = batch_.size();
  const State state_before = state_;
  begin_revision(limits::change_bytes_max);
  auto response = apply_request(*this, request);
  if (response && !charges_.empty()) {
    // A restore may exceed a quota on its way to a state that fits.
    const auto fits =
        std::holds_alternative<FencedTxnRequest>(request) ? Result<void>() : check_charges();
    if (fits) book_charges();
    if (!fits) response = tl::unexpected(fits.error());
  }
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
  ASPEN_ASSERT(batch_.size() > operations || state_.revision == state_before.revision);
  sub_ = 0;
  return response;
}

Result<RangeResponse> BatchBuilder::range(const RangeRequest& request) {
  return reading().range(request, responses_);
}

// ---- put

Result<PutResponse> BatchBuilder::put(const PutRequest& request) {
  // As in a transaction, the lease is looked at before the key.
  if (const auto lives = check_lease(request.lease); !lives) return tl::unexpected(lives.error());
  return write_put(request);
}

Result<PutResponse> BatchBuilder::write_put(const PutRequest& request) {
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
  // The batch, the recent keys and the watches' history all keep this one buffer.
  Bytes value = request.shared_value.compact();
  if (request.ignore_value || value.empty())
    value = Bytes(request.ignore_value ? old->value : request.value);
  const auto written = write_version(request.key, *known, meta, std::move(value));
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
  const auto found = reading().find(key);
  if (!found) return tl::unexpected(found.error());
  if (!*found) return Before{};
  if ((*found)->meta.mod > state_.revision) return tl::unexpected(errors::row_from_future);
  return Before{true, (*found)->meta};
}

Result<void> BatchBuilder::write_version(std::string_view key, const Before& before,
                                         const layout::Meta& meta, Bytes value) {
  ASPEN_ASSERT(meta.mod == next_revision());
  ASPEN_ASSERT(meta.create <= meta.mod);
  if (auto charged = charge(key, value.size()); !charged) return charged;
  mark_superseded(key);
  attach(key, before.live ? before.meta.lease : 0, meta.lease);
  const Pending pending{true, meta, sub_, batch_.size()};
  batch_.put(layout::version_row(key, meta.mod), layout::encode_version(meta, {}),
             std::move(value));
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
  const std::string version(batch_[earlier->operation].value);
  Bytes value = batch_.tail(earlier->operation);
  if (!superseded_.take(version.size() + value.size())) return;
  const std::size_t bytes_before = batch_.size_bytes();
  batch_.put(layout::superseded_row({earlier->meta.mod, earlier->sub}), version, std::move(value));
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
  if (auto charged = charge(key, std::nullopt); !charged) return charged;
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
  write_rows(usage_, batch_);
  batch_.put(layout::state_row, layout::encode(state_));
}

}  // namespace aspen::kv
