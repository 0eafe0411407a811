#include "node/replication/prefix/prefix_restore.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "node/auth/codec.h"
#include "node/backup/cluster_calls.h"
#include "node/backup/pull.h"
#include "node/backup/scratch.h"
#include "node/base/key_prefix.h"
#include "node/base/printable.h"
#include "node/client/range_walk.h"
#include "node/history/revision_bump.h"
#include "node/kv/auth_state.h"
#include "node/kv/snapshot.h"
#include "node/platform/posix/clock.h"
#include "node/replication/migration/fenced_walk.h"
#include "node/replication/migration/lease_replicator.h"
#include "node/replication/migration/write_batcher.h"
#include "node/storage/data_directory/founding.h"

namespace aspen::replication {
namespace {

Failure unreadable_state(const Error& error) {
  return file_failure("the restored backup", error);
}

// Makes the cluster's prefix equal to the backup's, in one pass over both.
class PrefixWriter {
 public:
  PrefixWriter(const kv::Snapshot& backup, client::Client& to, const auth::Fence& fence)
      : backup_(backup),
        to_(to),
        prefix_(fence.prefix),
        writes_(to, fence),
        present_(walk_prefix(to, fence)),
        page_{.key = fence.prefix, .range_end = prefix_end(fence.prefix), .limit = page_keys} {}

  Outcome<ImportResult> run(const Meter& meter) {
    for (std::uint64_t total = 0;;) {
      const auto page = backup_.range(page_);
      if (!page) return tl::unexpected(unreadable_state(page.error()));
      if (total == 0) total = static_cast<std::uint64_t>(page->count);
      for (const kv::KeyValue& pair : page->kvs) {
        if (const auto done = restore(pair); !done) return tl::unexpected(done.error());
      }
      if (meter) meter({"writing", keys_, total, Measure::Unit::keys});
      if (!page->more) break;
      page_.key = page->kvs.back().key + '\0';
    }
    return delete_until(nullptr)
        .and_then([this](const auto*) { return writes_.flush(); })
        .map([this] {
          return ImportResult{keys_, backup_.revision(), writes_.puts(), writes_.deletes(),
                              leases_.size()};
        });
  }

 private:
  static constexpr std::int64_t page_keys = 1000;
  static constexpr std::chrono::milliseconds flush_interval{500};

  // Deletes the cluster's keys before `key`; null: all that are left. Returns that key's pair, if
  // the cluster has one.
  Outcome<const mvccpb::KeyValue*> delete_until(const std::string* key) {
    for (;; present_.next()) {
      auto pair = retry_transient([this] { return present_.now(); });
      if (!pair || *pair == nullptr) return pair;
      if (key != nullptr && (*pair)->key() >= *key) return (*pair)->key() == *key ? *pair : nullptr;
      if (const auto erased = writes_.erase((*pair)->key()); !erased)
        return tl::unexpected(erased.error());
    }
  }

  Outcome<void> restore(const kv::KeyValue& pair) {
    const auto present = delete_until(&pair.key);
    if (!present) return tl::unexpected(present.error());
    const bool same = *present != nullptr && (*present)->value() == pair.value &&
                      (*present)->lease() == pair.lease;
    if (*present != nullptr) present_.next();
    ++keys_;
    if (pair.lease != 0 && leases_.insert(pair.lease).second) {
      const auto lease = backup_.lease(pair.lease, 0, false);
      if (!lease) return tl::unexpected(unreadable_state(lease.error()));
      if (auto granted = renew_or_grant(to_, pair.lease, lease->granted_s, prefix_); !granted)
        return granted;
    }
    if (same) return {};
    mvccpb::KeyValue put;
    put.set_key(pair.key);
    put.set_value(pair.value);
    put.set_lease(pair.lease);
    // A lease is safe from expiry once its first key is written.
    const bool due = std::chrono::steady_clock::now() - flushed_ > flush_interval;
    if (auto added = writes_.put(put); !added || !due) return added;
    flushed_ = std::chrono::steady_clock::now();
    return writes_.flush();
  }

  const kv::Snapshot& backup_;
  client::Client& to_;
  const std::string prefix_;
  WriteBatcher writes_;
  client::RangeWalk present_;
  kv::RangeRequest page_;  // the backup's next one
  std::set<kv::LeaseId> leases_;
  std::uint64_t keys_ = 0;
  std::chrono::steady_clock::time_point flushed_ = std::chrono::steady_clock::now();
};

Outcome<ImportResult> write_prefix(const kv::Snapshot& backup, client::Client& to,
                                   const auth::Fence& fence, const Meter& meter) {
  // A short lease may expire before its first key is written. Each pass has less to write.
  constexpr int passes_max = 10;
  for (int pass = 1;; ++pass) {
    auto written = PrefixWriter(backup, to, fence).run(meter);
    const bool again = !written && (lacks_lease(written.error()) || was_compacted(written.error()));
    if (!again || pass == passes_max) return written;
  }
}

// `replayed`: whether change logs followed the backup.
Outcome<backup::RestoredBackup> unpack_backup(const PrefixRestoreOptions& options, bool& replayed) {
  const auto restore = [&](const data_directory::RestoreRequest& request) {
    replayed = !request.changes.empty();
    return backup::restore_temporarily(request, options.meter, options.stop);
  };
  const data_directory::RestoreRequest request{options.file, {}, {}, 0};
  backup::RestorePoint point = options.point;
  point.stop = options.stop;
  if (!options.location.empty())
    return backup::restore_backup_by(restore, options.location, request, point);
  return restore(request).map([&options](const backup::RestoredSnapshot& snapshot) {
    return backup::RestoredBackup{snapshot, options.file, {}};
  });
}

Outcome<void> require_keys(const kv::Snapshot& backup, const std::string& prefix) {
  const auto first =
      backup.range({.key = prefix, .range_end = prefix_end(prefix), .limit = 1, .keys_only = true});
  if (!first) return tl::unexpected(unreadable_state(first.error()));
  if (!first->kvs.empty()) return {};
  return client::refused("the backup has no key with the prefix " + printable(prefix) +
                         " at revision " + std::to_string(backup.revision()) +
                         ". Nothing was changed");
}

// Returns a warning, or none. After change logs without a journal, the backup's fences may be
// outdated. A hidden copy is of a release that has one.
Outcome<std::string> check_backup_fences(const StateView& view, const kv::Snapshot& backup,
                                         const PrefixRestoreOptions& options, bool replayed) {
  const std::string& prefix = options.prefix;
  const auto all = backup.state().has_fences ? kv::read_fences(view) : auth::Fences();
  if (!all) return tl::unexpected(unreadable_state(all.error()));
  std::string warning;
  for (const auth::Fence& fence : all->fences) {
    if (!fence.prefix.starts_with(prefix) && !prefix.starts_with(fence.prefix)) continue;
    const std::string when = "when the backup was taken, the prefix " + printable(fence.prefix);
    if (fence.state == auth::Fence::State::moved)
      warning = when + " had moved to another cluster, which may have newer keys";
    if (fence.state != auth::Fence::State::restoring || fence.frozen_at > 0) continue;
    warning = when + " was being restored or moved in, so its keys may be incomplete";
    if (!replayed || auth::is_hidden(fence))
      return client::refused(warning +
                             ": choose another backup or recovery target. Nothing was changed");
    if (!options.forces)
      return client::refused(
          warning +
          ". If that had finished by the recovery target, add --force. Nothing was changed");
  }
  return warning;
}

// Asks the backup's own cluster, which is at revision `now`. A restore or move that was unfinished
// at `revision` still has its fence there, or has left a floor, until that is compacted.
bool was_complete(client::Client& cluster, const std::string& prefix, kv::Revision revision,
                  kv::Revision now) {
  const auto batch = backup::pull_from(cluster, {.after = now, .sync = true});
  if (!batch || !batch->sync.present || batch->source.compact_revision >= revision) return false;
  if (batch->sync.fences.empty()) return true;
  const auto all = auth::decode<auth::Fences>(batch->sync.fences);
  const auto overlaps = [&prefix](const auto& each) {
    return each.prefix.starts_with(prefix) || prefix.starts_with(each.prefix);
  };
  return all && std::ranges::none_of(all->fences, overlaps) &&
         std::ranges::none_of(all->floors, [&](const auth::PrefixFloor& floor) {
           return overlaps(floor) && floor.revision >= revision;
         });
}

Failure needs_force(const std::string& prefix, std::int64_t revision) {
  return refusal("change logs from before 0.5.0 do not record whether a restore or move of " +
                 printable(prefix) + " was unfinished at revision " + std::to_string(revision) +
                 ", so its keys may be incomplete. If none was, add --force. Nothing was changed");
}

}  // namespace

Outcome<RestoredPrefix> restore_prefix(client::Client& to, const PrefixRestoreOptions& options) {
  const auto cluster = list_fences(to);
  if (!cluster) return tl::unexpected(cluster.error());
  if (cluster->of(options.prefix).state == auth::Fence::State::moved) {
    return client::refused("the prefix " + printable(options.prefix) +
                           " has moved from this cluster; if no other cluster serves it, run "
                           "`aspenctl prefix unfence` first");
  }
  bool replayed = false;
  auto unpacked = unpack_backup(options, replayed);
  if (!unpacked) return tl::unexpected(unpacked.error());
  const auto folder = std::exchange(unpacked->snapshot.folder, nullptr);
  const auto store = data_directory::open_state(folder->path() + "/data");
  if (!store) return tl::unexpected(unreadable_state(store.error()));
  const auto backup = kv::Snapshot::open((*store)->snapshot());
  if (!backup) return tl::unexpected(unreadable_state(backup.error()));
  if (const auto some = require_keys(*backup, options.prefix); !some)
    return tl::unexpected(some.error());
  const auto warning = check_backup_fences(**store, *backup, options, replayed);
  if (!warning) return tl::unexpected(warning.error());
  if (!warning->empty()) unpacked->warning += (unpacked->warning.empty() ? "" : "; ") + *warning;
  const bool own = unpacked->snapshot.state.source_cluster.value == cluster->cluster;
  const std::int64_t bumped =
      options.revision_bump
          ? backup->revision() + *options.revision_bump
          : history::bumped_revision(backup->revision(), platform::posix::PosixClock().wall());
  PrefixFence fence(to, options.prefix, new_fencing_token() | auth::hiding_token_bits);
  // Safety: an unfinished copy must not replace live keys.
  const bool unproven =
      unpacked->snapshot.state.lacks_fences && !options.forces &&
      !(own && was_complete(to, options.prefix, backup->revision(), cluster->revision));
  if (unproven && cluster->of(options.prefix).state == auth::Fence::State::restoring)
    return tl::unexpected(needs_force(options.prefix, backup->revision()));
  const auto held =
      fence.begin_restore(unproven ? ExistingKeys::refuse : options.existing, own ? 0 : bumped);
  if (!held && options.existing == ExistingKeys::replace &&
      held.error().reason == Reason::prefix_not_empty)
    return tl::unexpected(needs_force(options.prefix, backup->revision()));
  if (!held) return tl::unexpected(held.error());
  const auto written = write_prefix(*backup, to, *held, options.meter);
  auto opened = written.and_then([&fence](const auto&) { return fence.lift(); });
  if (!opened) {
    opened.error().message +=
        ". The prefix may be incomplete, and stays closed: run the command again, or give up with "
        "`aspenctl prefix unfence`";
    return tl::unexpected(opened.error());
  }
  return RestoredPrefix{*std::move(unpacked), *written, *opened};
}

}  // namespace aspen::replication
