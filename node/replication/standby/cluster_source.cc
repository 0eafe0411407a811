// Pulls from a running cluster: a primary, or another standby.
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>
#include <utility>

#include "node/backup/pull.h"
#include "node/backup/snapshot.h"
#include "node/base/assert.h"
#include "node/port/sleep.h"
#include "node/port/thread_name.h"
#include "node/replication/prefix/prefix_fence.h"
#include "node/replication/standby/pruned_floors.h"
#include "node/replication/standby/source.h"

namespace aspen::replication {
namespace {

class ClusterSource final : public StandbySource {
 public:
  ClusterSource(client::Options options, std::unique_ptr<client::Client> client,
                std::unique_ptr<backup::BackupStore> scratch, std::stop_token stop)
      : options_(std::move(options)),
        client_(std::move(client)),
        scratch_(std::move(scratch)),
        stop_(std::move(stop)) {}

  Outcome<Next> next(const Position& position) override {
    const auto now = std::chrono::steady_clock::now();
    auto batch = backup::pull_from(*client_, {position.revision, pull_bytes, now >= sync_at_, id_});
    // A new fence must reach the standby before the changes behind it.
    const bool pruned =
        batch && may_lack_floors(*batch) && batch->source.compact_revision != compacted_;
    if (batch && !batch->sync.present &&
        (pruned || (!batch->sync.fences.empty() && batch->sync.fences != fences_checksum_)))
      batch = backup::pull_from(*client_, {position.revision, pull_bytes, true, id_});
    if (!batch) return tl::unexpected(of_source(batch.error()));
    const kv::SourceState& source = batch->source;
    if (source.role == ClusterRole::copying)
      return client::refused("the source is a standby whose base copy is incomplete",
                             Code::unavailable);
    if (source.policy_version > position.policy_version) {
      auto exported = client_->export_auth(0);
      if (!exported) return tl::unexpected(of_source(exported.error()));
      batch->policy = std::move(*exported->mutable_policy());
    }
    // The standby must have the last sync of a demoted primary, and all changes before it.
    if (batch->sync.present) {
      fences_checksum_ = kv::fences_checksum(batch->sync.fences);
      if (batch->through == source.revision) synced_nonce_ = source.nonce;
      sync_at_ =
          now + std::max<Duration>(sync_interval, lease_cost * std::ssize(batch->sync.leases));
    }
    if (source.nonce != synced_nonce_) sync_at_ = now;
    if (batch->sync.present && may_lack_floors(*batch) && !batch->changes.empty()) {
      v1::PullRequest request;
      request.set_after_revision(position.revision);
      request.set_journal_revision(position.revision);
      const auto earlier = client_->pull(request);
      if (!earlier) return tl::unexpected(of_source(earlier.error()));
      keep_floors(*batch, earlier->journal());
      compacted_ = source.compact_revision;
    }
    const bool changed = batch->through > batch->after;
    const bool more = changed && batch->through < source.revision;
    pause_ = changed ? pause_min : std::min(2 * pause_, pause_max);
    last_ = {source.cluster, {batch->synced_ms, source.revision}};
    std::string gap;
    if (position.revision < source.history_after) {
      gap = "the source has compacted the revisions from " + std::to_string(position.revision + 1) +
            " to " + std::to_string(source.history_after);
    }
    return Next{*std::move(batch), last_.seen, std::move(gap), more ? Duration() : pause_};
  }

  Outcome<Base> base(kv::Revision revision_min) override {
    const auto hold = std::make_shared<std::jthread>(
        [this, after = last_.seen.revision](const std::stop_token& done) {
          name_this_thread("history-hold");
          do {
            ASPEN_MAYBE(backup::pull_from(*client_, {.after = after, .follower = id_}).has_value());
          } while (sleep_unless_stopped(done, std::chrono::seconds(1)));
        });
    auto snapshot = backup::download_snapshot(
        {options_, last_.cluster}, std::max(revision_min, last_.seen.revision), *scratch_, stop_);
    if (!snapshot) return tl::unexpected(of_source(snapshot.error()));
    sync_at_ = {};
    return Base{std::move(*snapshot), last_.seen.unix_ms, hold};
  }

 private:
  static constexpr std::uint64_t pull_bytes = std::uint64_t{4} * 1024 * 1024;
  // The first lets changes gather into batches; the second bounds the lag after a quiet time.
  static constexpr Duration pause_min = std::chrono::milliseconds(10);
  static constexpr Duration pause_max = std::chrono::milliseconds(100);
  static constexpr Duration sync_interval = std::chrono::seconds(1);
  static constexpr Duration lease_cost = std::chrono::microseconds(100);

  static Failure of_source(Failure failure) {
    failure.message.insert(0, "cannot read from the source: ");
    return failure;
  }

  const client::Options options_;
  const std::unique_ptr<client::Client> client_;
  const std::unique_ptr<backup::BackupStore> scratch_;  // the temporary folder
  const std::stop_token stop_;
  const std::uint64_t id_ = new_fencing_token();
  struct {
    ClusterId cluster;
    snapshot::Sighting seen;
  } last_;
  std::chrono::steady_clock::time_point sync_at_{};
  std::string fences_checksum_;
  kv::Revision compacted_ = 0;  // as of the last look at the journal
  std::uint64_t synced_nonce_ = 0;
  Duration pause_ = pause_min;
};

}  // namespace

Outcome<std::unique_ptr<StandbySource>> open_cluster_source(const client::Options& cluster,
                                                            const std::stop_token& stop) {
  auto client = client::Client::create(cluster);
  if (!client) return tl::unexpected(client.error());
  std::error_code unusable;
  const std::string folder = std::filesystem::temp_directory_path(unusable);
  auto scratch = backup::open_store(folder.empty() ? "/tmp" : folder);
  if (!scratch) return tl::unexpected(scratch.error());
  return std::make_unique<ClusterSource>(cluster, std::move(*client), std::move(*scratch), stop);
}

}  // namespace aspen::replication
