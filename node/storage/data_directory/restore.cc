#include "node/storage/data_directory/restore.h"

#include <algorithm>
#include <set>
#include <utility>

#include "node/auth/codec.h"
#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/history/revision_bump.h"
#include "node/kv/auth_state.h"
#include "node/kv/floor.h"
#include "node/kv/lineage.h"
#include "node/kv/read_state.h"
#include "node/kv/replication.h"
#include "node/kv/state_copy.h"
#include "node/kv/store.h"
#include "node/storage/data_directory/checked_state.h"
#include "node/storage/data_directory/file_identity_store.h"
#include "node/storage/data_directory/founding.h"
#include "node/storage/data_directory/journal_replay.h"
#include "node/storage/data_directory/layout.h"
#include "node/storage/data_directory/restored_users.h"
#include "node/storage/etcd_files/aspen_bucket.h"
#include "node/storage/etcd_files/etcd_backup.h"
#include "node/storage/snapshot/changes_file.h"
#include "node/storage/snapshot/container.h"

namespace aspen::data_directory {

namespace {

// The root of a new volume has it.
constexpr std::string_view lost_and_found = "lost+found";

Result<void> must_be_empty(FileSystem& files, const std::string& directory) {
  const auto names = files.list(directory);
  if (!names && names.error().code == Code::not_found) return {};
  if (!names) return tl::unexpected<Error>(names.error());
  const auto folders = files.list_directories(directory);
  if (!folders) return tl::unexpected<Error>(folders.error());
  const bool filled =
      std::ranges::any_of(*folders, [](const std::string& name) { return name != lost_and_found; });
  if (names->empty() && !filled) return {};
  return fail(Code::already_exists, "the data directory is not empty");
}

// A failed attempt leaves the directory as it was, so that the next one may begin. The mark goes
// last: without it, what a kill leaves would not be cleared.
void make_empty(FileSystem& files, const std::string& directory) {
  const auto names = files.list(directory).value_or(std::vector<std::string>());
  for (const std::string& name : names) {
    if (name == restoring_file) continue;
    ASPEN_MAYBE(files.remove(directory + "/" + name).has_value());
  }
  const auto folders = files.list_directories(directory).value_or(std::vector<std::string>());
  for (const std::string& name : folders) {
    if (name == lost_and_found) continue;
    clear_folder(files, directory + "/" + name);
    ASPEN_MAYBE(files.remove_directory(directory + "/" + name).has_value());
  }
  ASPEN_MAYBE(files.remove(directory + "/" + restoring_file).has_value());
}

// What an attempt left that was killed: it has no identity yet, so no node ever ran on it.
Result<void> clear_killed_attempt(FileSystem& files, const std::string& directory) {
  const auto names = files.list(directory).value_or(std::vector<std::string>());
  const bool killed =
      std::ranges::contains(names, restoring_file) && !std::ranges::contains(names, identity_file);
  if (!killed) return {};
  const auto locked = files.lock(directory + "/" + restoring_file);
  if (!locked) return tl::unexpected<Error>(locked.error());
  make_empty(files, directory);
  return {};
}

// Of a lease that was over before anybody could ask how long it lasts: whoever holds it has time to
// come back.
constexpr std::int64_t unknown_ttl_s = 60;

// Each costs a request to a bucket, while the cluster is down.
constexpr std::size_t later_logs_max = 2000;

// Where the data comes from.
struct Source {
  std::string checkpoint;  // a folder; empty: from the backup
  std::optional<etcd_files::EtcdBackup> etcd{};
  ClusterId cluster{};
  ClusterId successor{};    // the new cluster
  std::string token_key{};  // of the new cluster
  // The file of changes that is at fault, if one is, and how far those before it go.
  std::string bad_changes{};
  std::int64_t reached = 0;
  std::optional<JournalReplay> journal{};
  auth::Update later_policy{};             // the newest beyond the target
  std::vector<std::int64_t> new_leases{};  // that only the change logs have
  RestoredAuth report{};
  bool lacks_journal = false;  // a change log that was replayed
};

kv::StateCopy::Change copied(const snapshot::Change& change) {
  const kv::layout::Meta meta{change.create_revision, change.revision, change.version,
                              change.lease};
  return {{change.revision, change.number}, change.deletes, change.key, meta, change.value};
}

Result<void> copy(Source& source, StateStore& store, const kv::AppliedConfig& config) {
  const etcd_files::EtcdBackup& backup = *source.etcd;
  const auto floor = [](std::int64_t revision) {
    return revision == 0 ? kv::compact_revision_initial : revision;
  };
  kv::StateCopy state(store, {floor(backup.compacted()), floor(backup.cleaned())});
  for (const etcd_files::EtcdBackup::Lease& lease : backup.leases()) {
    if (Result<void> added = state.add_lease(lease.id, lease.ttl_s); !added) return added;
  }
  const Result<void> walked = backup.walk([&](const snapshot::Change& change) {
    source.reached = change.revision;
    return state.add(copied(change));
  });
  return walked ? state.finish(config) : walked;
}

// Limits and fences come last, because etcd's WAL was not subject to them.
Result<void> finish_copy(const RestoreRequest& request, Source& source, StateStore& store,
                         const kv::AppliedConfig& config) {
  if (request.catch_up) {
    const Result<kv::State> before = kv::read_state(store);
    if (!before) return tl::unexpected(before.error());
    const Result<kv::State> after =
        request.catch_up(*source.etcd, store)
            .and_then([&store] { return kv::StateCopy::behind(store); })
            .and_then([&config](kv::StateCopy&& copy) { return copy.finish(config); })
            .and_then([&store] { return kv::read_state(store); });
    if (!after) return tl::unexpected(after.error());
    if (after->revision > before->revision) source.reached = after->revision;
  }
  return etcd_files::restore_aspen_bucket(source.etcd->database(), source.reached, store);
}

// Of those behind `source.reached`.
Result<void> add_changes(const snapshot::ChangesFile& file, Source& source,
                         std::int64_t last_revision, kv::StateCopy& state) {
  std::set<std::int64_t> named;
  const Result<void> walked = file.walk([&](const snapshot::Change& change) {
    if (change.revision <= source.reached || change.revision > last_revision) return Result<void>();
    named.insert(change.lease);
    return state.add(copied(change));
  });
  if (!walked) return walked;
  for (const snapshot::Lease& lease : file.head().leases) {
    if (!named.contains(lease.id)) continue;
    const Result<bool> known = state.has_lease(lease.id);
    if (!known) return tl::unexpected<Error>(known.error());
    if (*known && (lease.ttl_s == 0 || file.head().journal.complete)) continue;
    if (!*known) source.new_leases.push_back(lease.id);
    const std::int64_t ttl_s = lease.ttl_s == 0 ? unknown_ttl_s : lease.ttl_s;
    if (Result<void> added = state.add_lease(lease.id, ttl_s); !added) return added;
  }
  return {};
}

// Whole policies stand in where there is no journal.
Result<void> take_policies(const snapshot::ChangesHead& head, const JournalReplay::Target& target,
                           Source& source) {
  for (const snapshot::SeenPolicy& seen : head.policies) {
    Result<auth::Update> next = auth::decode<auth::Update>(seen.encoded);
    if (!next) return tl::unexpected<Error>(next.error());
    const auth::Settings& settings = next->settings;
    const bool in_time = std::pair(settings.changed_at, seen.unix_ms) <=
                         std::pair(target.revision, std::min(target.until_ms, target.demoted_ms));
    // After a base copy, samples are of another timeline, so the journal takes precedence. But it
    // may have been read later than the sample.
    const bool needed = !head.journal.complete || source.lacks_journal ||
                        source.journal->ends_in_gap() || source.report.logs_skipped ||
                        settings.changed_at == target.revision;
    if (in_time && needed) {
      source.journal->take(std::move(*next));
    } else if (settings.version() > source.later_policy.settings.version()) {
      source.later_policy = std::move(*next);
    }
  }
  return {};
}

JournalReplay::Target target_in(const std::string& log, const RestoreRequest& request) {
  const auto lost = request.lost_after.find(log);
  if (lost == request.lost_after.end() || lost->second >= request.last_revision)
    return {request.last_revision, request.until_ms, request.last_timeline, request.demoted_ms};
  return {lost->second, std::numeric_limits<std::int64_t>::max()};
}

Result<void> take_head(const snapshot::ChangesHead& head, const JournalReplay::Target& target,
                       Source& source) {
  source.lacks_journal = source.lacks_journal || !head.journal.complete;
  const JournalReplay::Target end{head.last, std::numeric_limits<std::int64_t>::max()};
  return source.journal->take(head, head.last < target.revision ? end : target).and_then([&] {
    return take_policies(head, target, source);
  });
}

bool continues(const snapshot::ChangesHead& head, const RestoreRequest& request,
               const Source& source) {
  return head.cluster == source.cluster || std::ranges::count(request.successors, head.cluster) > 0;
}

// False if the change log has no policy of this cluster.
Result<bool> take_log(FileSystem& files, const std::string& path, const RestoreRequest& request,
                      Source& source) {
  const auto file = snapshot::ChangesFile::read(files, path);
  if (!file) return tl::unexpected(file.error());
  const snapshot::ChangesHead& head = file->head();
  if (!continues(head, request, source)) return false;
  const JournalReplay::Target target = target_in(path, request);
  return (path == request.last_log ? take_head(head, target, source)
                                   : take_policies(head, target, source))
      .map([&head] { return !head.policies.empty(); });
}

// Each policy is whole, so the newest one is enough.
void find_later_policy(FileSystem& files, const RestoreRequest& request, Source& source) {
  const std::vector<std::string>& logs = request.later_logs;
  for (std::size_t i = 0; i < std::min(logs.size(), later_logs_max); ++i) {
    const std::string& path = logs[logs.size() - 1 - i];
    if (snapshot::ChangesFile::lacks_policies(files, path)) continue;
    const Result<bool> found = take_log(files, path, request, source);
    if (!found) source.report.logs_skipped = true;
    if (found.value_or(false)) return;
  }
  if (logs.size() > later_logs_max) source.report.logs_skipped = true;
}

// The new token key ends all logins of the old cluster.
Result<void> restore_policy(FileSystem& files, const RestoreRequest& request, StateStore& store,
                            Source& source) {
  if (!request.last_log.empty()) {
    const Result<bool> taken = take_log(files, request.last_log, request, source);
    // It has no keys that are needed, so its loss stops only a cluster that has users. A restore to
    // a revision is the way around a damaged change log, and goes on.
    constexpr std::int64_t unset = std::numeric_limits<std::int64_t>::max();
    const bool to_revision = request.last_revision != unset && request.until_ms == unset;
    if (!taken && source.journal->policy().settings().in_use() && !to_revision) {
      source.bad_changes = request.last_log;
      return tl::unexpected(taken.error());
    }
    source.report.logs_skipped = !taken;
    if ((!taken || source.lacks_journal) && !request.spare_log.empty()) {
      if (const auto spare = snapshot::ChangesFile::read(files, request.spare_log);
          spare && continues(spare->head(), request, source)) {
        if (auto kept = take_head(spare->head(), target_in(request.spare_log, request), source);
            !kept)
          return kept;
      }
    }
  }
  find_later_policy(files, request, source);
  if (!source.etcd) {
    if (auto written = source.journal->finish(source.lacks_journal ? request.later_fences : "");
        !written)
      return written;
  }
  Result<auth::Update> restored =
      source.etcd ? source.etcd->policy() : source.journal->policy().dump();
  if (!restored) return tl::unexpected(restored.error());
  auth::Update& policy = *restored;
  std::erase_if(source.new_leases,
                [&source](kv::LeaseId id) { return source.journal->has_roles_of(id); });
  if (source.later_policy.settings.version() > policy.settings.version()) {
    source.report.undone = describe_changes(policy, source.later_policy);
  }
  if (!policy.settings.in_use()) return kv::erase_auth(store);
  if (auto charged = charge_leases(store, policy, source.new_leases); !charged) return charged;
  policy.settings.token_key = policy.settings.enabled ? source.token_key : "";
  return kv::replace_auth(store, policy);
}

// Whether the change log spans the revision bump of a failover, and that skipped the revision.
bool is_in_bump(const snapshot::ChangesHead& head, std::int64_t revision) {
  if (revision <= head.after || revision >= head.last) return false;
  const auto entries = kv::decode_journal(head.journal.entries);
  return entries && std::ranges::any_of(*entries, [&head](const kv::JournalEntry& each) {
           return each.kind == kv::JournalEntry::Kind::promotion && each.gap_from == head.after &&
                  each.revision == head.last;
         });
}

Result<void> take_on(FileSystem& files, const RestoreRequest& request, StateStore& store,
                     Source& source) {
  Result<kv::StateCopy> state = kv::StateCopy::behind(store);
  if (!state) return tl::unexpected<Error>(state.error());
  for (const std::string& path : request.changes) {
    source.bad_changes = path;
    const auto file = snapshot::ChangesFile::read(files, path);
    if (!file) return tl::unexpected<Error>(file.error());
    const snapshot::ChangesHead& head = file->head();
    if (!continues(head, request, source)) {
      return fail(Code::wrong_cluster, "the change log is from another cluster");
    }
    if (head.after > source.reached) {
      return fail(Code::failed_precondition,
                  "the change log has a gap: earlier changes are missing");
    }
    const JournalReplay::Target target = target_in(path, request);
    if (is_in_bump(head, source.reached) || is_in_bump(head, target.revision))
      return fail(Code::failed_precondition,
                  "the change log is of another history: its failover skipped the revision");
    if (Result<void> added = add_changes(*file, source, target.revision, *state); !added) {
      if (added.error().code != Code::corrupt) source.bad_changes.clear();  // it is the disk
      return added;
    }
    if (Result<void> taken = take_head(head, target, source); !taken) return taken;

    if (head.cluster != source.cluster && head.last > source.reached) {
      if (auto noted = kv::extend_lineage(store, {source.cluster, head.cluster}); !noted)
        return noted;
      source.cluster = head.cluster;
    }
    source.reached = std::max(source.reached, std::min(head.last, target.revision));
  }
  source.bad_changes.clear();
  return state->finish();
}

// The state becomes that of the source, with another membership and a higher revision.
Result<void> fill(FileSystem& files, const RestoreRequest& request, Source& source,
                  const kv::AppliedConfig& config) {
  const auto store = open_state(request.data_directory);
  if (!store) return tl::unexpected<Error>(store.error());
  const Result<void> filled =
      source.etcd ? copy(source, **store, config) : (*store)->install(source.checkpoint);
  if (!filled) return tl::unexpected<Error>(filled.error());
  if (Result<void> sound = check_state(**store, config.id); !sound) {
    return fail(sound.error().code, sound.error().what);  // the detail is no offset in the file
  }
  Result<JournalReplay> journal = JournalReplay::open(**store, source.cluster);
  if (!journal) return tl::unexpected<Error>(journal.error());
  source.journal = std::move(*journal);
  if (Result<void> ended = kv::end_replication(**store); !ended) return ended;
  if (!request.changes.empty()) {
    if (Result<void> taken = take_on(files, request, **store, source); !taken) return taken;
  }
  if (Result<void> kept = restore_policy(files, request, **store, source); !kept) return kept;
  if (source.etcd) {
    if (Result<void> done = finish_copy(request, source, **store, config); !done) return done;
  }
  const Result<kv::Store> state = kv::Store::open(**store);
  if (!state) return tl::unexpected<Error>(state.error());
  if (Result<void> replaced = kv::replace_config(**store, config); !replaced) {
    return replaced;
  }
  if (Result<void> noted = kv::extend_lineage(**store, {source.cluster, source.successor});
      !noted) {
    return noted;
  }
  source.reached = state->revision();
  const auth::Settings& settings = state->auth().policy->settings();
  source.report.in_use = settings.in_use() || !source.report.undone.empty();
  source.report.enabled = settings.enabled;
  if (request.revision_bump == 0) return {};
  const kv::Revision by_clock =
      history::bumped_revision(source.reached, request.now) - source.reached;
  const auto raised = kv::raise_revision(**store, request.revision_bump.value_or(by_clock));
  return raised ? Result<void>() : tl::unexpected<Error>(raised.error());
}

// The identity comes last: a directory without one is refused. Precondition: the file was verified.
Result<Restored> restore_to_empty(FileSystem& files, Entropy& entropy,
                                  const RestoreRequest& request, Source& source) {
  const std::string snapshots = request.data_directory + "/" + snapshots_folder;
  if (Result<void> made = files.create_directory(snapshots); !made) {
    return tl::unexpected<Error>(made.error());
  }
  Result<snapshot::Manifest> manifest;
  if (source.etcd) {
    // Safety: every new log has entry 1. With the state at that entry, the log would pass for the
    // whole history, and a member that replays it would lack the restored keys.
    manifest->id = request.in_place ? request.in_place->id : LogId{Term(1), Index(1)};
    manifest->id.index = std::max(manifest->id.index, Index(2));
  } else {
    source.checkpoint = snapshots + "/restored";
    manifest = snapshot::unpack_container(files, request.file, source.checkpoint);
  }
  if (!manifest) return tl::unexpected<Error>(manifest.error());
  source.cluster = manifest->cluster;
  source.reached = manifest->revision;
  Identity identity = found_cluster(entropy, request.member);
  if (request.in_place) {
    identity.cluster = request.in_place->cluster;
    identity.self.id = request.in_place->member;
    std::vector<Member>& members = identity.bootstrap.members;
    members.front().peer = identity.self;
    members.insert(members.end(), request.in_place->others.begin(), request.in_place->others.end());
    std::ranges::sort(members, {}, [](const Member& member) { return member.peer.id; });
  }
  source.successor = identity.cluster;
  source.token_key.resize(auth::token_key_bytes);
  entropy.fill(std::as_writable_bytes(std::span(source.token_key)));
  const kv::AppliedConfig config{manifest->id, Bytes(encode(identity.bootstrap))};
  if (Result<void> filled = fill(files, request, source, config); !filled) {
    return tl::unexpected<Error>(filled.error());
  }
  const Result<kv::Revision> revision = read_back(request.data_directory, config);
  if (!revision) return tl::unexpected<Error>(revision.error());
  if (Result<void> kept = begin_log_behind(files, request.data_directory, *manifest); !kept) {
    return tl::unexpected<Error>(kept.error());
  }
  FileIdentityStore identities(files, request.data_directory);
  if (Result<void> saved = identities.save(identity); !saved) {
    return tl::unexpected<Error>(saved.error());
  }
  const bool sampled = source.lacks_journal && !request.changes.empty();
  // The state file may be older than the target, and a login without the role root writes none.
  const bool unknown = sampled && request.later_fences.empty();
  const bool in_gap = unknown || source.journal->ends_in_gap();
  Restored restored{identity.cluster, identity.self,  manifest->id,
                    *revision,        source.reached, source.report,
                    source.cluster,   in_gap,         in_gap && sampled};
  restored.in_outage = source.journal->ends_in_outage();
  restored.on_standby = source.journal->ends_on_standby();
  return restored;
}

// Possible errors: as restore(), of the file.
Result<Source> verified_source(FileSystem& files, const std::string& file) {
  const Result<bool> of_etcd = etcd_files::EtcdBackup::is_one(files, file);
  if (!of_etcd) return tl::unexpected<Error>(of_etcd.error());
  if (*of_etcd) {
    Result<etcd_files::EtcdBackup> backup = etcd_files::EtcdBackup::open(files, file);
    if (!backup) return tl::unexpected<Error>(backup.error());
    return Source{"", std::move(*backup)};
  }
  const auto sound = snapshot::verify_container(files, file);
  if (!sound) return tl::unexpected<Error>(sound.error());
  return Source{};
}

Result<void> check(const RestoreRequest& request) {
  const Member& member = request.member;
  const auto& clients = member.client_addresses;
  const bool reachable = valid_address(member.peer_address) && !clients.empty() &&
                         clients.size() <= limits::member_addresses_max &&
                         std::ranges::all_of(clients, valid_address);
  if (!valid_name(member.name) || !reachable) {
    return fail(Code::invalid_argument,
                "a member needs a name of up to 255 bytes, a peer address HOST:PORT, and 1 to 16 "
                "client addresses HOST:PORT");
  }
  if (request.in_place && request.in_place->others.size() >= limits::members_max) {
    return fail(Code::invalid_argument, "the cluster has too many members: remove some first");
  }
  if (request.revision_bump.value_or(0) < 0 || request.revision_bump > revision_bump_max) {
    return fail(Code::invalid_argument, "the revision bump must be 0 to 1000000000000000");
  }
  return {};
}

}  // namespace

tl::expected<Restored, RestoreFailure> restore(FileSystem& files, Entropy& entropy,
                                               const RestoreRequest& request) {
  const std::string& directory = request.data_directory;
  const auto failed = [](const std::string& path, const Error& error) {
    return tl::unexpected(RestoreFailure{path, error});
  };
  if (Result<void> right = check(request); !right) return failed("", right.error());
  Result<void> empty = clear_killed_attempt(files, directory);
  if (empty) empty = must_be_empty(files, directory);
  if (!empty) return failed(directory, empty.error());
  Result<Source> source = verified_source(files, request.file);
  if (!source) return failed(request.file, source.error());
  const bool of_etcd = source->etcd.has_value();
  if (Result<void> made = files.create_directory(directory); !made) {
    return failed(directory, made.error());
  }
  const std::string mark = directory + "/" + restoring_file;
  const auto locked = files.lock(mark);
  if (!locked) return failed(directory, locked.error());
  Result<Restored> restored = restore_to_empty(files, entropy, request, *source);
  if (restored) {
    ASPEN_MAYBE(files.remove(mark).has_value());
    return *restored;
  }
  make_empty(files, directory);
  if (!source->bad_changes.empty()) {
    return tl::unexpected(RestoreFailure{source->bad_changes, restored.error(), source->reached});
  }
  // What a backup of etcd holds is seen when it is read.
  const bool file_is_bad = of_etcd && restored.error().code == Code::corrupt;
  return failed(file_is_bad ? request.file : directory, restored.error());
}

}  // namespace aspen::data_directory
