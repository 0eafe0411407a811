// Reads a backup location: the change logs and the state file of its primary cluster.
#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "node/backup/location.h"
#include "node/backup/log_chain.h"
#include "node/backup/state_file.h"
#include "node/kv/journal.h"
#include "node/replication/standby/pruned_floors.h"
#include "node/replication/standby/source.h"

namespace aspen::replication {
namespace {

// What a store says when it is down or throttles may pass, like a member's refusal.
Failure of_store(Failure failure) {
  if (failure.code == Code::io_error || failure.code == Code::timed_out)
    failure.code = Code::unavailable;
  return failure;
}

Result<void> read_log(const snapshot::ChangesFile& file, StandbySource::Next& next) {
  const snapshot::ChangesHead& head = file.head();
  kv::ReplicationBatch& batch = next.batch;
  batch.through = std::max(batch.after, head.last);
  if (!head.sightings.empty()) next.seen = head.sightings.back();
  if (!head.policies.empty()) batch.policy = head.policies.back().encoded;
  const auto journal = kv::decode_journal(head.journal.entries);
  if (!journal) return tl::unexpected(journal.error());
  for (const kv::JournalEntry& each : *journal) {
    if (each.has_fences && each.revision >= batch.after)
      batch.sync = {.present = true, .fences = each.fences};
  }
  std::set<kv::LeaseId> named;
  const Result<void> walked = file.walk([&](const snapshot::Change& change) {
    if (change.revision <= batch.after) return Result<void>();
    named.insert(change.lease);
    batch.changes.push_back({std::string(change.key), change.create_revision, change.revision,
                             change.deletes ? 0 : change.version, std::string(change.value),
                             change.lease});
    return Result<void>();
  });
  for (const snapshot::Lease& lease : head.leases) {
    if (named.contains(lease.id)) batch.leases.push_back({lease.id, lease.ttl_s});
  }
  return walked;
}

class LocationSource final : public StandbySource {
 public:
  LocationSource(std::string where, backup::Location location, Meter meter)
      : where_(std::move(where)), location_(std::move(location)), meter_(std::move(meter)) {}

  Outcome<Next> next(const Position& position) override {
    if (idle_ || !writer_) {
      if (const auto read = refresh(); !read) return tl::unexpected(of_store(read.error()));
    }
    const kv::Revision after = position.revision;
    Next next{{.source = described(), .after = after, .through = after}};
    const backup::LogChain chain = backup::chain_from(after, logs_);
    std::erase_if(done_, [&chain](const std::string& name) {
      return std::ranges::count(chain.files, name, &backup::ChangeLog::name) == 0;
    });
    idle_ = false;
    for (const backup::ChangeLog& log : chain.files) {
      // Without revisions, a change log may still have users and roles.
      const bool applied = log.last == after && done_.contains(log.name);
      if (applied || log.after > after || unusable_.contains(log.name)) continue;
      const auto taken = take_log(log, next);
      if (!taken) return tl::unexpected(of_store(taken.error()));
      if (!*taken) continue;
      return next;
    }
    idle_ = true;
    next.pause = std::chrono::milliseconds(location_.store().is_local() ? 200 : 2000);
    if (state_) {
      // A demoted cluster's time stands still, so its last change log is replaced under its name.
      if (state_->source.policy_version > position.policy_version && !chain.files.empty())
        done_.erase(chain.files.back().name);
      if (is_current(after)) next.batch.sync = state_->sync;
      next.seen = {state_->synced_ms, state_->source.revision};
      if (state_->after <= after) next.batch.through = std::max(after, state_->through);
    }
    if (next.batch.through == after) next.gap = gap_after(after);
    return next;
  }

  Outcome<Base> base(kv::Revision revision_min) override {
    Failure last = refusal(where_ + " has no backup to continue from");
    // A cluster takes a location over before it has written its first backup there.
    const backup::Primary& primary = location_.primary();
    if (!primary.timelines.empty() && newest_backup().revision <= primary.timelines.back().after)
      last = refusal(where_ + " has no backup of the promoted cluster yet", Code::unavailable);
    idle_ = true;
    for (const backup::StoredBackup& backup : location_.newest_first()) {
      const auto origin = location_.origin_of(backup.name);
      if (!origin || origin->cluster != writer_ || origin->revision < revision_min) continue;
      if (const std::string gap = gap_in(backup::chain_from(origin->revision, usable_logs()));
          !gap.empty())
        return tl::unexpected(refusal(gap + ", and no later backup: run `aspenctl backup create`"));
      const std::string path = location_.store().path_of(backup.name);
      auto unpacked =
          std::make_unique<backup::UnpackedSnapshot>(location_.store(), path, location_.stop());
      const auto read = unpacked->read(location_.store(), path, meter_);
      if (read) return Base{std::move(unpacked), backup::backup_time(backup.name) * 1000};
      last = of_store(read.error());
      if (last.code != Code::corrupt) break;
    }
    return tl::unexpected(last);
  }

 private:
  // The state file is written after its change log, and may be missing for longer.
  [[nodiscard]] bool is_current(kv::Revision revision) const {
    return state_ && state_->source.revision >= revision;
  }

  // A listing costs more than the state file, which changes with every change log.
  Outcome<void> refresh() {
    constexpr auto listing_age_max = std::chrono::seconds(10);
    const auto now = std::chrono::steady_clock::now();
    if (writer_ && now - listed_at_ < listing_age_max) {
      const auto state = backup::read_state_file(location_.store(), writer_);
      if (!state) return tl::unexpected(state.error());
      if (state_ && *state == state_ && !location_.stored().backups.empty()) return {};
    }
    auto writer = read_listing();
    if (!writer) return tl::unexpected(writer.error());
    auto state = backup::read_state_file(location_.store(), *writer);
    if (!state) return tl::unexpected(state.error());
    // Again: the listing must have the change logs that were written before this state file.
    if (*state && *state != state_) {
      if (const auto again = read_listing(); !again) return tl::unexpected(again.error());
    }
    writer_ = *writer;
    state_ = std::move(*state);
    logs_ = backup::logs_of(writer_, location_.stored().changes);
    listed_at_ = now;
    return {};
  }

  // Returns the cluster to follow.
  Outcome<ClusterId> read_listing() {
    if (const auto read = location_.read(); !read) return tl::unexpected(read.error());
    if (!location_.listed()) return tl::unexpected(location_.listed().error());
    if (location_.primary().cluster) return location_.primary().cluster;
    for (const backup::StoredBackup& backup : location_.newest_first()) {
      const auto origin = location_.origin_of(backup.name);
      if (origin) return origin->cluster;
      if (origin.error().code == Code::corrupt) continue;
      backup::BackupStore& store = location_.store();
      return tl::unexpected(store.read_failure(store.path_of(backup.name), origin.error()));
    }
    const bool begun = !location_.stored().changes.empty();
    return client::refused(where_ + ": no backup found",
                           begun ? Code::unavailable : Code::not_found);
  }

  // A location lags behind its cluster, so it speaks as a standby: being behind is no fault.
  [[nodiscard]] kv::SourceState described() const {
    kv::SourceState source = state_ ? state_->source : kv::SourceState{.cluster = writer_};
    const Timelines& recorded = location_.primary().timelines;
    if (recorded.size() > source.timelines.size())
      source = {.cluster = writer_, .timelines = recorded};
    if (source.timelines.empty()) source.timelines = {{writer_}};
    source.role = ClusterRole::standby;
    source.revision = std::max({source.revision, newest_backup().revision,
                                logs_.empty() ? 0 : backup::newest(logs_).last});
    return source;
  }

  // False: it is damaged, gone, or another cluster's.
  Outcome<bool> take_log(const backup::ChangeLog& log, Next& next) {
    backup::BackupStore& store = location_.store();
    const std::string path = store.path_of(log.name);
    const auto file = snapshot::ChangesFile::read(store.files(), path);
    if (!file && file.error().code != Code::corrupt && file.error().code != Code::not_found)
      return tl::unexpected(store.read_failure(path, file.error()));
    Next read = next;
    if (!file || file->head().cluster != writer_ || file->head().after > next.batch.after ||
        file->head().last != log.last || !read_log(*file, read)) {
      unusable_.insert(log.name);
      return false;
    }
    // The times in a standby's change logs say nothing about the primary.
    if (read.batch.source.timelines.back().cluster != writer_) read.seen = {};
    done_.insert(log.name);
    next = std::move(read);
    if (is_current(log.last) && (next.batch.sync.present || !state_->sync.fences.empty()))
      next.batch.sync = state_->sync;
    else if (state_ && next.batch.sync.present)
      next.batch.sync.leases = state_->sync.leases;
    keep_floors(next.batch, file->head().journal.entries);
    return true;
  }

  [[nodiscard]] std::vector<backup::ChangeLog> usable_logs() const {
    std::vector<backup::ChangeLog> logs = logs_;
    std::erase_if(logs,
                  [this](const backup::ChangeLog& log) { return unusable_.contains(log.name); });
    return logs;
  }

  [[nodiscard]] std::string gap_in(const backup::LogChain& chain) const {
    const kv::Revision archived =
        std::max(state_ ? state_->after : 0, chain.next ? chain.next->after : 0);
    if (archived <= chain.reaches) return "";
    return where_ + " has a gap: the change logs of the revisions from " +
           std::to_string(chain.reaches + 1) + " to " +
           std::to_string(chain.next ? chain.next->after : archived) + " are missing or damaged";
  }

  [[nodiscard]] std::string gap_after(kv::Revision revision) const {
    // A backup is usually ahead of the change logs for an interval, which is at most an hour.
    constexpr UnixSeconds interval_max = 3600;
    const std::vector<backup::ChangeLog> logs = usable_logs();
    if (std::string gap = gap_in(backup::chain_from(revision, logs)); !gap.empty()) return gap;
    const snapshot::Sighting backup = newest_backup();
    const bool stopped =
        logs.empty() || backup.unix_ms / 1000 - backup::newest(logs).until > interval_max;
    if (!stopped || backup.revision <= revision) return "";
    return where_ + " has no change logs after revision " + std::to_string(revision);
  }

  [[nodiscard]] snapshot::Sighting newest_backup() const {
    for (const backup::StoredBackup& backup : location_.newest_first()) {
      const auto origin = location_.origin_of(backup.name);
      if (origin && origin->cluster == writer_)
        return {backup::backup_time(backup.name) * 1000, origin->revision};
    }
    return {};
  }

  const std::string where_;
  mutable backup::Location location_;  // it caches the manifests that it reads
  const Meter meter_;
  ClusterId writer_;
  std::optional<kv::ReplicationBatch> state_;
  std::vector<backup::ChangeLog> logs_;  // that may be the writer's
  std::set<std::string> done_;  // that were returned, and end at the standby's revision or later
  std::set<std::string> unusable_;
  std::chrono::steady_clock::time_point listed_at_;
  bool idle_ = true;  // the last call found no change log
};

}  // namespace

Outcome<std::unique_ptr<StandbySource>> open_location_source(const std::string& where,
                                                             const Meter& meter,
                                                             const std::stop_token& stop) {
  auto location = backup::Location::at(where, stop);
  if (!location) return tl::unexpected(location.error());
  return std::make_unique<LocationSource>(where, std::move(*location), meter);
}

}  // namespace aspen::replication
