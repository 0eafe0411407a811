#include "node/backup/prefix/prefix_restore.h"

#include <grpcpp/support/status_code_enum.h>

#include <set>
#include <utility>

#include "node/backup/cluster_calls.h"
#include "node/backup/migration/lease_replicator.h"
#include "node/backup/migration/write_batcher.h"
#include "node/backup/scratch.h"
#include "node/base/key_prefix.h"
#include "node/base/printable.h"
#include "node/client/range_walk.h"
#include "node/kv/snapshot.h"
#include "node/storage/data_directory/founding.h"

namespace aspen::backup {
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
        writes_(to, fence),
        present_(to, fence.prefix, prefix_end(fence.prefix)),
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
      if (auto granted = renew_or_grant(to_, pair.lease, lease->granted_s); !granted)
        return granted;
    }
    if (same) return {};
    mvccpb::KeyValue put;
    put.set_key(pair.key);
    put.set_value(pair.value);
    put.set_lease(pair.lease);
    return writes_.put(put);
  }

  const kv::Snapshot& backup_;
  client::Client& to_;
  WriteBatcher writes_;
  client::RangeWalk present_;
  kv::RangeRequest page_;  // the backup's next one
  std::set<kv::LeaseId> leases_;
  std::uint64_t keys_ = 0;
};

Outcome<ImportResult> write_prefix(const kv::Snapshot& backup, client::Client& to,
                                   const auth::Fence& fence, const Meter& meter) {
  // A short lease may expire before its last key is written. The next pass grants it again, and has
  // less to write.
  constexpr int passes_max = 10;
  for (int pass = 1;; ++pass) {
    auto written = PrefixWriter(backup, to, fence).run(meter);
    if (written || written.error().status != ::grpc::StatusCode::NOT_FOUND || pass == passes_max)
      return written;
  }
}

Outcome<RestoredBackup> unpack_backup(const PrefixRestoreOptions& options) {
  const auto restore = [&options](const data_directory::RestoreRequest& request) {
    return restore_temporarily(request, options.meter, options.stop);
  };
  const data_directory::RestoreRequest request{options.file, {}, {}, 0};
  if (!options.location.empty())
    return restore_backup_by(restore, options.location, request, options.point);
  return restore(request).map([&options](const RestoredSnapshot& snapshot) {
    return RestoredBackup{snapshot, options.file, {}};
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

}  // namespace

Outcome<RestoredPrefix> restore_prefix(client::Client& to, const PrefixRestoreOptions& options) {
  const auto cluster = list_fences(to);
  if (!cluster) return tl::unexpected(cluster.error());
  if (cluster->of(options.prefix).state == auth::Fence::State::moved) {
    return client::refused("the prefix " + printable(options.prefix) +
                           " has moved from this cluster; if no other cluster serves it, run "
                           "`aspenctl prefix unfence` first");
  }
  auto unpacked = unpack_backup(options);
  if (!unpacked) return tl::unexpected(unpacked.error());
  const auto folder = std::exchange(unpacked->snapshot.folder, nullptr);
  const auto store = data_directory::open_state(folder->path() + "/data");
  if (!store) return tl::unexpected(unreadable_state(store.error()));
  const auto backup = kv::Snapshot::open((*store)->snapshot());
  if (!backup) return tl::unexpected(unreadable_state(backup.error()));
  if (const auto some = require_keys(*backup, options.prefix); !some)
    return tl::unexpected(some.error());
  const bool own = unpacked->snapshot.state.source_cluster.value == cluster->cluster;
  PrefixFence fence(to, options.prefix, new_fencing_token());
  const auto held =
      fence.begin_restore(options.existing, own ? 0 : backup->revision() + options.revision_bump);
  if (!held) return tl::unexpected(held.error());
  const auto written = write_prefix(*backup, to, *held, options.meter);
  const auto opened =
      written.and_then([&fence](const auto&) { return fence.set(auth::Fence::State::none); });
  if (!opened) return tl::unexpected(fence.unfinished(opened.error()));
  return RestoredPrefix{*std::move(unpacked), *written, *opened};
}

}  // namespace aspen::backup
