#include "node/kv/batch/key_part.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/errors.h"

namespace aspen::kv {
namespace {

// What a change takes beside its texts: heads of rows, the overlay's node, the way back.
constexpr std::size_t change_overhead_bytes = 384;
// The batch's text, which grows by doubling, and the state store's copy of it.
constexpr std::size_t text_copies = 3;
// Of a command's superseded puts. The values of a request within the default limit always fit;
// copies of stored values (ignore_value) can be larger.
constexpr std::size_t superseded_bytes_max = 2 * limits::request_bytes_max;
// One revision of a lease's end. A lease with more keys loses them in several: whoever attaches so
// many to one lease wants them gone rather than kept until all fit.
constexpr std::size_t end_bytes_max = limits::change_bytes_max / 2;

}  // namespace

void KeyPart::begin_revision(std::size_t change_bytes_max) {
  ASPEN_ASSERT(!changed());
  overlay_.begin();
  changes_ = ByteBudget(change_bytes_max);
  superseded_ = ByteBudget(superseded_bytes_max);
  charged_text_bytes_ = batch_.size_bytes();
  responses_ = ByteBudget(limits::command_response_bytes_max);
  first_operation_ = batch_.size();
  quotas_.begin_command();
}

void KeyPart::end_revision() {
  memory_bytes_ += changes_.taken() + text_copies * superseded_.taken();
  response_bytes_ += responses_.taken();
  if (changed()) ++state_.revision;
  sub_ = 0;
}

void KeyPart::roll_back() {
  overlay_.roll_back();
  batch_.truncate(first_operation_);
  sub_ = 0;
}

Result<RangeResponse> KeyPart::range(const RangeRequest& request) {
  return reading().range(request, responses_);
}

Result<PutResponse> KeyPart::put(const PutRequest& request) {
  // As in a transaction, the lease is looked at before the key.
  if (const auto lives = leases_.check_lease(request.lease); !lives)
    return tl::unexpected(lives.error());
  return write_put(request);
}

Result<DeleteRangeResponse> KeyPart::delete_range(const DeleteRangeRequest& request) {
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

// Its keys are those of the state store: the command began the batch (must_start_a_batch).
Result<LeaseRevokeResponse> KeyPart::revoke(const LeaseRevokeRequest& request) {
  const auto known = leases_.lease(request.id);
  if (!known) return tl::unexpected(known.error());
  if (!*known) return tl::unexpected(errors::lease_not_found);
  ASPEN_ASSERT(overlay_.empty() || changes_.taken() == 0);
  const layout::RowRange range = layout::attached_rows(request.id);
  const auto rows = view_.iterator(range.lower, range.upper);
  rows->seek(range.lower);
  for (; rows->valid() && changes_.taken() < end_bytes_max; rows->next()) {
    const std::string key(layout::key_of_attached_row(rows->key()));
    const auto found = before(key);
    if (!found) return tl::unexpected(found.error());
    if (!found->live || found->meta.lease != request.id) {
      return fail(Code::corrupt, "state store: a lease lists a key that has a different lease ID");
    }
    const auto erased = write_tombstone(key, found->meta);
    if (!erased) return tl::unexpected(erased.error());
  }
  if (const auto sound = rows->status(); !sound) return tl::unexpected(sound.error());
  const bool all = !rows->valid();
  const std::optional<layout::Lease> rest =
      all ? std::nullopt : std::optional(layout::Lease{(*known)->ttl_s, 0});
  ASPEN_ASSERT(all || changed());
  if (const auto refunded = all ? quotas_.refund_lease(request.id) : Result<void>(); !refunded) {
    return tl::unexpected(refunded.error());
  }
  leases_.set_lease(request.id, **known, rest);
  return LeaseRevokeResponse{revision_seen()};
}

// The source has checked quotas and limits. A large delete that comes key by key takes a little
// more memory here than a command may.
Result<void> KeyPart::replay_revision(std::span<KeyValue> changes) {
  const Revision before = std::exchange(state_.revision, changes.front().mod_revision - 1);
  ASPEN_ASSERT(before <= state_.revision);
  begin_revision(2 * limits::change_bytes_max);
  Result<void> done;
  for (KeyValue& change : changes) {
    if (done) done = replay_change(change);
  }
  ASPEN_ASSERT(changed() || !done);
  sub_ = 0;
  state_.revision = done ? next_revision() : before;
  if (!done) {
    roll_back();
    return done;
  }
  quotas_.book_charges();
  memory_bytes_ += changes_.taken();
  return {};
}

void KeyPart::write_key_rows() {
  ASPEN_ASSERT(sub_ == 0);
  for (const auto& [key, pending] : overlay_.entries()) {
    ASPEN_ASSERT(pending.meta.mod <= state_.revision);
    if (pending.live) {
      batch_.put(layout::key_row(key), layout::encode(pending.meta));
    } else {
      batch_.erase(layout::key_row(key));
    }
  }
}

Reading KeyPart::reading() const noexcept {
  return Reading(view_, {revision_seen(), state_.compact_revision}, {&overlay_, &batch_, &known_});
}

Result<PutResponse> KeyPart::write_put(const PutRequest& request) {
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

Result<KeyPart::Before> KeyPart::before(std::string_view key) const {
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

Result<void> KeyPart::write_version(std::string_view key, const Before& before,
                                    const layout::Meta& meta, Bytes value) {
  ASPEN_ASSERT(meta.mod == next_revision());
  ASPEN_ASSERT(meta.create <= meta.mod);
  if (auto charged = quotas_.charge(reading(), key, value.size()); !charged) return charged;
  mark_superseded(key);
  leases_.attach(key, before.live ? before.meta.lease : 0, meta.lease);
  const Pending pending{true, meta, sub_, batch_.size()};
  batch_.put(layout::version_row(key, meta.mod), layout::encode_version(meta, {}),
             std::move(value));
  const bool replaces = before.live && before.meta.mod < meta.mod;
  return write_change(key, {false, false, replaces ? before.meta.mod : 0, key}, pending);
}

void KeyPart::mark_superseded(std::string_view key) {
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

Result<void> KeyPart::write_change(std::string_view key, const layout::Change& change,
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

Result<void> KeyPart::write_tombstone(std::string_view key, const layout::Meta& meta) {
  const Revision mod = next_revision();
  ASPEN_ASSERT(meta.mod <= mod);
  if (auto charged = quotas_.charge(reading(), key, std::nullopt); !charged) return charged;
  mark_superseded(key);
  leases_.attach(key, meta.lease, 0);
  const Pending pending{false, {.mod = mod}, sub_, batch_.size()};
  batch_.put(layout::version_row(key, mod), layout::encode_tombstone());
  ASPEN_ASSERT(!pending.live);
  return write_change(key, {true, false, meta.mod < mod ? meta.mod : 0, key}, pending);
}

Result<void> KeyPart::replay_change(KeyValue& change) {
  ASPEN_ASSERT(change.mod_revision == next_revision());
  const auto known = before(change.key);
  if (!known) return tl::unexpected(known.error());
  // The key need not exist: the history may omit a put that the same revision deletes.
  if (change.version == 0)
    return write_tombstone(change.key, known->live ? known->meta : layout::Meta());
  const layout::Meta meta{known->live ? known->meta.create : change.mod_revision,
                          change.mod_revision, known->live ? known->meta.version + 1 : 1,
                          change.lease};
  if (meta.create != change.create_revision || meta.version != change.version)
    return tl::unexpected(errors::diverged);
  if (const auto kept = change.lease == 0 ? Result<void>() : leases_.keep_lease(change.lease, 0);
      !kept)
    return kept;
  ASPEN_ASSERT(meta.version > 0);
  return write_version(change.key, *known, meta, Bytes::adopt(std::move(change.value)));
}

}  // namespace aspen::kv
