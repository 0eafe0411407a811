#include "node/backup/location.h"

#include <algorithm>

#include "node/backup/ancestry.h"
#include "node/backup/keys.h"
#include "node/backup/log_chain.h"
#include "node/backup/unpacked_snapshot.h"
#include "node/base/assert.h"
#include "node/platform/posix/clock.h"
#include "node/port/files.h"
#include "node/storage/snapshot/changes_file.h"
#include "node/storage/snapshot/container.h"

namespace aspen::backup {
namespace {

// Without the right to list, nothing tells which entries have lost their files.
constexpr std::size_t catalog_backups_max = 100'000;
constexpr std::size_t catalog_bytes_max = 16 * 1024 * 1024;

bool overlap(const std::set<ClusterId>& some, const std::set<ClusterId>& others) {
  return std::ranges::any_of(some, [&others](ClusterId id) { return others.contains(id); });
}

}  // namespace

Outcome<Location> Location::at(const std::string& where, const std::stop_token& stop) {
  auto store = open_store(where);
  if (!store) return tl::unexpected(store.error());
  return Location(std::move(*store), stop);
}

Outcome<void> Location::read() {
  // The catalog comes first: every backup that it names is then in the list, or was deleted.
  auto catalog = read_catalog();
  auto stored = store_->list();
  listed_ = stored ? Outcome<void>() : tl::unexpected(stored.error());
  if (!stored && stored.error().code != Code::permission_denied) return listed_;
  if (!catalog) return tl::unexpected(catalog.error());
  const auto record = read_text(primary_name);
  if (!record) return tl::unexpected(record.error());
  primary_ = parse_primary(*record).value_or(Primary());
  catalog_ = std::move(*catalog);
  has_catalog_ = !catalog_.owners.empty();
  stored_ = std::move(stored).value_or(Listing());
  if (!listed_) return {};
  for (const auto& [name, origin] : catalog_.backups) {
    const bool there = std::ranges::binary_search(stored_.backups, name, {}, &StoredBackup::name);
    if (!there) removed_.insert(name);
  }
  // A location that was emptied is free.
  if (stored_.backups.empty() && stored_.changes.empty()) catalog_.owners.clear();
  return {};
}

Outcome<std::string> Location::read_text(const char* name) {
  const std::string path = store_->path_of(name);
  auto text = read_content(store_->files(), path, catalog_bytes_max);
  if (text) return *std::move(text);
  // Without the right to list, S3 answers 403 for a missing object.
  const Code code = text.error().code;
  if (code == Code::not_found || code == Code::permission_denied) return std::string();
  return tl::unexpected(store_->read_failure(path, text.error()));
}

// A damaged catalog counts as none: the manifests then decide.
Outcome<Catalog> Location::read_catalog() {
  return read_text(catalog_name).map([](const std::string& text) {
    return parse_catalog(text).value_or(Catalog());
  });
}

Result<BackupOrigin> Location::origin_of(const std::string& name) {
  if (const auto found = catalog_.backups.find(name); found != catalog_.backups.end()) {
    return found->second;
  }
  if (const auto found = manifests_.find(name); found != manifests_.end()) return found->second;
  const auto manifest = snapshot::read_container_manifest(store_->files(), store_->path_of(name));
  const Result<BackupOrigin> origin = manifest.map([](const snapshot::Manifest& read) {
    return BackupOrigin{read.cluster, read.revision};
  });
  manifests_.emplace(name, origin);
  return origin;
}

Outcome<bool> Location::is_sound(const std::string& name) {
  const std::string path = store_->path_of(name);
  if (origin_of(name).value_or(BackupOrigin()).checked) {
    const auto read = snapshot::verify_container(store_->files(), path);
    if (read || read.error().code == Code::unauthenticated) return true;
    if (read.error().code == Code::corrupt) return false;
    return tl::unexpected(store_->read_failure(path, read.error()));
  }
  const auto verified = verify_snapshot(path, stop_);
  if (verified) return true;
  const Code code = verified.error().code;
  if (code == Code::corrupt || code == Code::unauthenticated) return false;
  return tl::unexpected(verified.error());
}

Outcome<Location::Writers> Location::writers() {
  Writers found;
  const auto note = [&found](const Result<ClusterId>& cluster) {
    if (cluster) found.clusters.insert(*cluster);
    found.unreadable = found.unreadable || (!cluster && cluster.error().code != Code::corrupt);
    return cluster || cluster.error().code != Code::unavailable;
  };
  for (const StoredBackup& backup : stored_.backups) {
    const auto cluster = origin_of(backup.name).map([](const auto& read) { return read.cluster; });
    if (note(cluster)) continue;
    return tl::unexpected(store_->read_failure(store_->path_of(backup.name), cluster.error()));
  }
  if (!found.clusters.empty() || stored_.changes.empty()) return found;
  const std::string path = store_->path_of(newest(stored_.changes).name);
  const auto cluster = snapshot::ChangesFile::read(store_->files(), path).map([](const auto& read) {
    return read.head().cluster;
  });
  if (!note(cluster)) return tl::unexpected(store_->read_failure(path, cluster.error()));
  return found;
}

Outcome<void> Location::admit(const SourceCluster& source) {
  return must_not_be_fenced(source)
      .and_then([&] { return admit_owner(source); })
      .and_then([&] { return must_not_be_guest(source); })
      .map([&] { take_over_if_promoted(source); });
}

Outcome<bool> Location::admit_again(const SourceCluster& source) {
  const auto record = read_text(primary_name);
  if (!record) return tl::unexpected(record.error());
  const Primary stored = parse_primary(*record).value_or(Primary());
  if (stored.timelines.size() > primary_.timelines.size() ||
      (!primary_changed_ && stored.cluster)) {
    primary_ = stored;
    primary_changed_ = false;
  }
  const auto allowed =
      must_not_be_fenced(source).and_then([&] { return must_not_be_guest(source); });
  if (!allowed) return tl::unexpected(allowed.error());
  const bool unwritten = primary_changed_ && !primary_.timelines.empty();
  if (!take_over_if_promoted(source) && !unwritten) return false;
  return write_catalog().map([] { return true; });
}

Outcome<void> Location::must_not_be_fenced(const SourceCluster& source) const {
  const Timelines& newest = primary_.timelines;
  const Timelines own =
      source.history.timelines.empty() ? Timelines{{source.cluster}} : source.history.timelines;
  if (newest.empty() || newest.front() != own.front() || starts_with(own, newest)) return {};
  return tl::unexpected(refuse_role(
      source, "cluster " + to_hex(newest.back().cluster.value) + " was promoted after revision " +
                  std::to_string(newest.back().after) + ", and is the primary"));
}

// Its backups would be newer than the primary's by name, and older by content.
Outcome<void> Location::must_not_be_guest(const SourceCluster& source) const {
  const bool others = is_shared() || (primary_.cluster && primary_.cluster != source.cluster);
  if (!is_standby(source.history.role) || !others) return {};
  return tl::unexpected(refuse_role(source, "a standby can only write to a location of its own"));
}

bool Location::take_over_if_promoted(const SourceCluster& source) {
  const Timelines& own = source.history.timelines;
  // A copy of the primary, such as a drill's, may have had a standby too.
  const bool succeeds =
      !primary_.cluster || std::ranges::count(own, primary_.cluster, &Timeline::cluster) > 0;
  if (own.size() < 2 || is_standby(source.history.role) || own == primary_.timelines || !succeeds)
    return false;
  std::set<ClusterId> ancestors = primary_.ancestors;
  for (const Timeline& each : own) ancestors.insert(each.cluster);
  ancestors.erase(source.cluster);
  primary_ = {source.cluster, backup_name(platform::posix::PosixClock().wall()),
              std::move(ancestors), own};
  primary_changed_ = true;
  return true;
}

Outcome<void> Location::admit_owner(const SourceCluster& source) {
  if (auto ahead = must_not_be_behind(source); !ahead) return ahead;
  if (is_owner(source.cluster)) return {};
  const auto found = writers();
  if (!found) return tl::unexpected(found.error());
  const bool others = found->clusters.size() > found->clusters.count(source.cluster);
  if (others || !catalog_.owners.empty()) return admit_successor(source, *found);
  if (found->clusters.empty() && found->unreadable) {
    if (auto plausible = must_be_plausible(source); !plausible) return plausible;
  }
  catalog_.owners = {source.cluster};
  return {};
}

// `cluster init --cluster-id` can give a new cluster the id of a lost one, but not its revision.
Outcome<void> Location::must_not_be_behind(const SourceCluster& source) {
  for (const StoredBackup& backup : newest_first()) {
    const auto origin = origin_of(backup.name);
    if (!origin || origin->cluster != source.cluster) continue;
    if (origin->revision <= source.revision) return {};
    return tl::unexpected(
        refuse(source, backup.name + " has the same cluster id but is at revision " +
                           std::to_string(origin->revision) + ", and this cluster is at revision " +
                           std::to_string(source.revision)));
  }
  return {};
}

// No file is readable and there is no catalog, as when an older release wrote encrypted backups and
// this machine has the public key only. Names and sizes can still expose a re-created cluster. A
// cluster that passes may write, but retention leaves the unreadable backups alone.
Outcome<void> Location::must_be_plausible(const SourceCluster& source) {
  constexpr std::int64_t young_revisions = 1000;
  constexpr std::uint64_t slack_bytes = 16 * 1024;
  bool behind = source.revision <= 1 ||
                (!stored_.changes.empty() && newest(stored_.changes).last > source.revision);
  if (!behind && source.revision < young_revisions && !stored_.backups.empty()) {
    const auto ours = fetch_snapshot(source, *store_, stop_);
    if (!ours) return tl::unexpected(ours.error());
    const std::uint64_t size_bytes = (*ours)->manifest().size_bytes();
    behind = 2 * size_bytes + slack_bytes < stored_.backups.back().size_bytes;
  }
  if (!behind) return {};
  return tl::unexpected(refuse(
      source, std::string("this cluster has less data than the existing backups, which cannot be "
                          "read (if this cluster wrote them, run once with the secret key in ") +
                  backup_key_variable + ")"));
}

Outcome<void> Location::admit_successor(const SourceCluster& source, const Writers& writers) {
  const auto ours = fetch_snapshot(source, *store_, stop_);
  if (!ours) return tl::unexpected(ours.error());
  const std::vector<ClusterId>& lineage = (*ours)->state().lineage();
  std::set<ClusterId> known = writers.clusters;
  known.insert(catalog_.owners.begin(), catalog_.owners.end());
  std::set<ClusterId> family;
  for (const ClusterId id : known) {
    if (id == source.cluster || std::ranges::count(lineage, id) > 0) family.insert(id);
  }
  // An older release records no lineage when it restores.
  bool tolerated = false;
  if (lineage.empty() || !family.empty()) {
    for (const ClusterId id : writers.clusters) {
      if (family.contains(id) || (is_owner(id) && overlap(family, catalog_.owners))) continue;
      const auto descends = ancestry_by_content(**ours, id, *this);
      if (!descends) return tl::unexpected(descends.error());
      if (*descends == Ancestry::proven) family.insert(id);
      tolerated = tolerated || *descends == Ancestry::possible;
    }
  }
  if (family.empty() && !tolerated) {
    const auto& named = catalog_.owners.empty() ? known : catalog_.owners;
    std::string why = "this cluster was not restored from cluster " + to_hex(named.begin()->value);
    if (store_->keys() && store_->keys()->secret.empty() && lineage.empty()) {
      why += " (if an older release restored it, run once with the secret key)";
    }
    return tl::unexpected(refuse(source, why));
  }
  // Older releases let unrelated clusters share a location. Each may go on, but owns only the
  // backups of its own family.
  if (!overlap(family, catalog_.owners)) catalog_.owners.clear();
  catalog_.owners.merge(family);
  catalog_.owners.insert(source.cluster);
  if (writers.clusters.size() == 1 && !writers.clusters.contains(primary_.cluster)) {
    primary_ = {*writers.clusters.begin()};
    primary_changed_ = true;
  }
  return {};
}

Outcome<void> Location::take_over(const SourceCluster& source, const std::string& name) {
  ASPEN_ASSERT(is_owner(source.cluster));
  const bool done = primary_.cluster == source.cluster && !primary_.since.empty();
  if (done || primary_.ancestors.contains(source.cluster)) return {};
  const auto found = writers();
  if (!found) return tl::unexpected(found.error());
  const auto ours = fetch_snapshot(source, *store_, stop_);
  if (!ours) return tl::unexpected(ours.error());
  const std::vector<ClusterId>& lineage = (*ours)->state().lineage();
  std::set<ClusterId> ancestors(lineage.begin(), lineage.end());
  for (const ClusterId id : found->clusters) {
    if (!lineage.empty() || id == source.cluster) continue;
    const auto descends = ancestry_by_content(**ours, id, *this);
    if (!descends) return tl::unexpected(descends.error());
    if (*descends == Ancestry::proven) ancestors.insert(id);
  }
  ancestors.erase(source.cluster);
  primary_ = {source.cluster, name, std::move(ancestors)};
  primary_changed_ = true;
  return {};
}

bool Location::belongs_to(ClusterId cluster, const std::string& name) {
  const auto origin = origin_of(name);
  if (!origin) return false;
  return cluster == primary_.cluster ? primary_.has(name, origin->cluster)
                                     : origin->cluster == cluster;
}

Failure Location::refuse(const SourceCluster& source, const std::string& why) const {
  std::string where = store_->path_of("");
  if (where.size() > 1) where.pop_back();
  Failure failure = refusal(
      where + " belongs to another cluster: " + why + ". Cluster " + to_hex(source.cluster.value) +
      " did not write or delete anything there. To restore the existing backups, run "
      "`aspenctl backup "
      "restore " +
      where +
      "` (on Kubernetes: spec.bootstrap.backup). To back up this cluster, choose another "
      "path");
  failure.code = Code::wrong_cluster;
  failure.reason = Reason::foreign_location;
  return failure;
}

Failure Location::refuse_role(const SourceCluster& source, const std::string& why) const {
  Failure failure =
      refusal(directory_of(store_->path_of(primary_name)) + " belongs to another cluster: " + why +
                  ". Cluster " + to_hex(source.cluster.value) +
                  " writes nothing there. To back it up, choose another path",
              Code::wrong_cluster);
  failure.reason = Reason::foreign_location;
  return failure;
}

void Location::add(const std::string& name, const BackupOrigin& origin) {
  ASPEN_ASSERT(is_owner(origin.cluster));
  catalog_.backups[name] = origin;
  removed_.erase(name);
  const auto at = std::ranges::lower_bound(stored_.backups, name, {}, &StoredBackup::name);
  if (at == stored_.backups.end() || at->name != name) stored_.backups.insert(at, {name});
}

Outcome<void> Location::remove(const std::string& name) {
  if (auto gone = store_->remove(name); !gone) return gone;
  removed_.insert(name);
  std::erase_if(stored_.backups, [&name](const auto& each) { return each.name == name; });
  return {};
}

bool Location::needs_no_catalog() const {
  const bool plain_folder = store_->is_local() && !store_->keys();
  const bool one_cluster = std::ranges::all_of(manifests_, [this](const auto& entry) {
    return !entry.second || is_owner(entry.second->cluster);
  });
  return plain_folder && listed_ && !has_catalog_ && !primary_changed_ && one_cluster &&
         catalog_.owners.size() == 1;
}

Outcome<void> Location::write_catalog() {
  ASPEN_ASSERT(!catalog_.owners.empty());
  if (primary_changed_) {
    auto written = store_->write_unencrypted(primary_name, primary_text(primary_));
    if (!written) return written;
    primary_changed_ = false;
  }
  // Keep what another command has recorded meanwhile. If two still collide, a backup loses its
  // entry, and its manifest stands in.
  const auto current = read_catalog();
  if (!current) return tl::unexpected(current.error());
  Catalog next = catalog_;
  if (overlap(current->owners, next.owners)) {
    next.owners.insert(current->owners.begin(), current->owners.end());
  }
  next.backups.insert(current->backups.begin(), current->backups.end());
  for (const auto& [name, origin] : manifests_) {
    if (origin) next.backups.emplace(name, *origin);
  }
  for (const std::string& name : removed_) next.backups.erase(name);
  while (next.backups.size() > catalog_backups_max) next.backups.erase(next.backups.begin());
  if (next == *current) return {};
  return store_->write_unencrypted(catalog_name, catalog_text(next));
}

}  // namespace aspen::backup
