#include "node/replication/standby/standby_writer.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <vector>

#include "node/auth/codec.h"
#include "node/backup/cluster_calls.h"
#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/errors.h"
#include "node/kv/layout.h"
#include "node/platform/posix/entropy.h"
#include "node/replication/prefix/prefix_fence.h"

namespace aspen::replication {
namespace {

using BatchKind = kv::ReplicationBatch::Kind;

// So that a batch usually fits one command.
constexpr std::size_t piece_bytes_wanted = kv::replay_part_bytes_max / 4 * 3;
constexpr std::size_t item_overhead_bytes = 32;

// Empty without authentication, and from a change log of 0.4.0.
std::string key_generation_of(const std::string& policy) {
  return auth::decode<auth::Update>(policy).value_or(auth::Update()).settings.key_generation();
}

std::size_t encoded_bytes(std::span<const kv::KeyValue> changes) {
  std::size_t bytes = 0;
  for (const kv::KeyValue& each : changes)
    bytes += item_overhead_bytes + each.key.size() + each.value.size();
  return bytes;
}

}  // namespace

// Any other command would have exceeded the limit; the costs are at most those of the store.
bool is_large_delete(std::span<const kv::KeyValue> revision) {
  constexpr std::size_t change_bytes = 384;
  constexpr std::size_t key_copies = 9;
  std::size_t bytes = 0;
  for (const kv::KeyValue& each : revision) {
    if (each.version != 0) return false;
    bytes += change_bytes + key_copies * each.key.size();
  }
  return bytes > limits::change_bytes_max;
}

Outcome<v1::StandbyStatus> StandbyWriter::begin(const std::string& source, std::uint64_t timeline) {
  v1::FollowRequest request;
  request.set_session(new_fencing_token());
  request.set_source(source);
  request.set_timeline(timeline);
  auto status = retry_transient([&] { return standby_.follow(request); }, stop_);
  if (!status) return status;
  session_ = request.session();
  sequence_ = 0;
  return status;
}

Outcome<kv::Revision> StandbyWriter::submit(v1::ReplayRequest& request, bool waits_for_space) {
  ASPEN_ASSERT(session_ != 0);
  request.set_session(session_);
  request.set_sequence(++sequence_);
  const auto again = [&](Failure& failure) {
    const bool passes =
        client::may_pass(failure) || (waits_for_space && failure.code == Code::no_space);
    if (passes) on_retry_(failure);
    return passes;
  };
  return retry(
             std::chrono::milliseconds(100), [&] { return standby_.replay(request); }, again, stop_)
      .map([](const v1::ReplayResponse& response) { return response.header().revision(); });
}

Outcome<bool> StandbyWriter::add_token_key(kv::ReplicationBatch& batch) {
  if (batch.policy.empty()) return false;
  const std::string generation = key_generation_of(batch.policy);
  batch.token_key.resize(auth::token_key_bytes);
  platform::posix::PosixEntropy().fill(std::as_writable_bytes(std::span(batch.token_key)));
  batch.token_key.replace(0, generation.size(), generation);
  if (generation.empty() || batch.kind != BatchKind::changes) return false;
  return retry_transient([this] { return standby_.export_auth(0); }, stop_)
      .map([&generation](const v1::ExportResponse& own) {
        const std::string former = key_generation_of(own.policy());
        return !former.empty() && former != generation;
      });
}

Outcome<void> StandbyWriter::send(kv::ReplicationBatch& batch) {
  if (stop_.stop_requested()) return client::refused("interrupted", Code::cancelled);
  const Outcome<bool> rotates = add_token_key(batch);
  if (!rotates) return tl::unexpected(rotates.error());
  const std::string text = kv::encode(batch);
  v1::ReplayRequest request;
  const auto deletes = [](const kv::KeyValue& change) { return change.version == 0; };
  request.set_frees_space(std::ranges::all_of(batch.changes, deletes) && batch.rows.empty());
  for (std::size_t at = 0; at < text.size(); at += kv::replay_part_bytes_max) {
    request.set_part(static_cast<std::uint32_t>(at / kv::replay_part_bytes_max));
    request.set_more(at + kv::replay_part_bytes_max < text.size());
    request.set_changes_users(!request.more() && !batch.policy.empty());
    request.set_rotates_token_key(!request.more() && *rotates);
    request.mutable_data()->assign(text, at, kv::replay_part_bytes_max);
    if (const auto sent = submit(request, batch.kind != BatchKind::changes); !sent)
      return tl::unexpected(sent.error());
  }
  return {};
}

Outcome<void> StandbyWriter::flush(kv::ReplicationBatch& batch, kv::Revision through) {
  batch.through = through;
  if (auto sent = send(batch); !sent) return sent;
  batch = {.source = std::move(batch.source), .after = through, .through = through};
  return {};
}

Outcome<void> StandbyWriter::erase(kv::ReplicationBatch& before, const kv::EraseRequest& range,
                                   kv::Revision revision) {
  if (auto sent = flush(before, revision - 1); !sent) return sent;
  v1::ReplayRequest request;
  request.mutable_large_delete()->set_key(range.key);
  request.mutable_large_delete()->set_range_end(range.range_end);
  const auto reached = submit(request, false);
  if (!reached) return tl::unexpected(reached.error());
  if (*reached != revision)
    return client::refused(kv::errors::diverged.what, Code::failed_precondition);
  before.after = revision;
  return {};
}

Outcome<void> StandbyWriter::replay(kv::ReplicationBatch batch) {
  const kv::Revision through = batch.through;
  const std::int64_t synced_ms = std::exchange(batch.synced_ms, 0);
  const kv::EraseRequest large = std::exchange(batch.erase, {});
  kv::SyncState sync = std::exchange(batch.sync, {});
  std::vector<kv::KeyValue> changes = std::exchange(batch.changes, {});
  Outcome<void> sent;
  std::size_t bytes = 0;
  for (auto first = changes.begin(); sent && first != changes.end();) {
    const kv::Revision revision = first->mod_revision;
    const auto end =
        std::ranges::upper_bound(first, changes.end(), revision, {}, &kv::KeyValue::mod_revision);
    const std::span<kv::KeyValue> some(std::exchange(first, end), end);
    if (is_large_delete(some)) {
      sent = erase(batch, {some.front().key, some.back().key + '\0'}, revision);
      continue;
    }
    if (!batch.changes.empty() && bytes + encoded_bytes(some) > piece_bytes_wanted)
      sent = flush(batch, revision - 1);
    bytes = (batch.changes.empty() ? 0 : bytes) + encoded_bytes(some);
    std::ranges::move(some, std::back_inserter(batch.changes));
  }
  if (sent && !large.key.empty()) sent = erase(batch, large, through);
  if (sent && sync.present && !batch.changes.empty()) sent = flush(batch, through);
  if (!sent) return sent;
  batch.sync = std::move(sync);
  batch.synced_ms = synced_ms;
  return flush(batch, through);
}

Outcome<void> StandbyWriter::copy(const StateView& view, kv::ReplicationBatch base,
                                  const Meter& meter) {
  const auto unreadable = [](const Error& error) {
    return tl::unexpected(file_failure("the source's snapshot", error));
  };
  const auto state_row = view.get(kv::layout::state_row);
  if (!state_row) return unreadable(state_row.error());
  kv::ReplicationBatch batch{.kind = BatchKind::begin_copy,
                             .source = base.source,
                             .after = base.after,
                             .policy = std::exchange(base.policy, {})};
  if (auto begun = flush(batch, base.after); !begun) return begun;
  std::size_t bytes = 0;
  std::uint64_t total = 0;
  for (const char table : kv::copied_tables) {
    const std::string lower(1, table);
    const std::string upper(1, static_cast<char>(table + 1));
    const auto rows = view.iterator(lower, upper);
    for (rows->seek(lower); rows->valid(); rows->next()) {
      batch.kind = BatchKind::copy_rows;
      batch.rows.push_back({std::string(rows->key()), std::string(rows->value())});
      bytes += item_overhead_bytes + rows->key().size() + rows->value().size();
      if (bytes < piece_bytes_wanted) continue;
      if (auto sent = flush(batch, base.after); !sent) return sent;
      total += std::exchange(bytes, 0);
      if (meter) meter({"copying", total, 0});
    }
    if (const auto sound = rows->status(); !sound) return unreadable(sound.error());
  }
  if (auto sent = batch.rows.empty() ? Outcome<void>() : flush(batch, base.after); !sent)
    return sent;
  base.kind = BatchKind::end_copy;
  base.state_row = state_row->value_or("");
  return flush(base, base.source.revision);
}

}  // namespace aspen::replication
