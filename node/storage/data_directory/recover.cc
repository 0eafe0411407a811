#include "node/storage/data_directory/recover.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/history/revision_bump.h"
#include "node/kv/audit.h"
#include "node/kv/auth_state.h"
#include "node/kv/floor.h"
#include "node/kv/lineage.h"
#include "node/kv/replication.h"
#include "node/kv/store.h"
#include "node/storage/data_directory/aside.h"
#include "node/storage/data_directory/file_identity_store.h"
#include "node/storage/data_directory/first_entry.h"
#include "node/storage/data_directory/founding.h"
#include "node/storage/data_directory/layout.h"
#include "node/storage/data_directory/log_location.h"
#include "node/storage/data_directory/log_move.h"
#include "node/storage/data_directory/small_file.h"
#include "node/storage/wal/segment_log.h"
#include "node/storage/wal/torn_files.h"

namespace aspen::data_directory {

namespace {

using storage::wal::SegmentLog;

constexpr Error error_state_lost{
    Code::corrupt, "state/ is missing, empty or outdated, and the log cannot rebuild it"};

// A directory that no node uses meanwhile.
struct Held {
  std::unique_ptr<FileLock> lock;
  Identity identity;   // of the lost cluster, or of one that was recovered already
  bool begun = false;  // a recovery was cut short
  std::optional<std::string> separate_log;  // in a --wal-dir
  bool has_log = false;
  bool had_log = false;
  bool live_copy = false;
  bool log_abandoned = false;  // in part, perhaps: the state has all of it
  bool without_log = false;  // it is missing, and not because a restore or recovery has just ended
};

Result<Held> hold(FileSystem& files, const std::string& directory) {
  const auto names = files.list(directory);
  if (!names) return tl::unexpected<Error>(names.error());
  const bool sealed = std::ranges::contains(*names, recovering_file);
  const bool named = std::ranges::contains(*names, identity_file);
  if (!sealed && !named)
    return fail(Code::not_found,
                "the directory holds no member data, or its identity file is missing");
  Held held;
  Result<std::unique_ptr<FileLock>> locked = files.lock(directory + "/" + lock_file);
  if (!locked) return tl::unexpected<Error>(locked.error());
  held.lock = std::move(*locked);
  // With both, all was done but to remove the old one.
  held.begun = !named;
  const std::string path = directory + "/" + (named ? identity_file : recovering_file);
  Result<Identity> identity = read_small_file(files, path).and_then(decode_identity);
  if (!identity) return tl::unexpected<Error>(identity.error());
  held.identity = std::move(*identity);
  if (!held.identity.initialised())
    return fail(Code::not_found, "the directory belongs to no cluster yet");
  if (Result<void> settled = settle_log_move(files, directory); !settled) {
    return tl::unexpected(settled.error());
  }
  const auto folders = files.list_directories(directory);
  if (!folders) return tl::unexpected<Error>(folders.error());
  held.separate_log = separate_log(files, directory, held.identity.self.incarnation);
  held.has_log = held.separate_log ? has_segments(files, *held.separate_log)
                                   : std::ranges::contains(*folders, log_folder);
  // A copy of only the identity and a state asks for a recovery without the log. Unlike the
  // directory of a member that has run, it has no folder for snapshots.
  held.had_log = held.identity.started && std::ranges::contains(*folders, snapshots_folder);
  held.without_log = held.identity.started && !held.has_log &&
                     !std::ranges::contains(*folders, abandoned_log_folder);
  // One on a volume of its own stays, and was abandoned by a recovery that was cut short.
  const auto in_log = files.list_directories(directory + "/" + log_folder);
  held.log_abandoned = held.begun && in_log && std::ranges::contains(*in_log, abandoned_log_folder);
  return held;
}

Result<std::unique_ptr<SegmentLog>> open_log(FileSystem& files, const std::string& directory,
                                             const Held& of, LogDamage* damage = nullptr) {
  storage::wal::SegmentLogOptions options;
  options.directory = of.separate_log.value_or(directory + "/" + log_folder);
  options.cluster = of.identity.cluster;
  options.self = of.identity.self;
  options.live_copy = of.live_copy;
  options.overflow_directory = directory;
  options.creation = storage::wal::Creation::never;
  options.preparation = storage::wal::Preparation::in_line;
  return SegmentLog::open(files, options, damage);
}

// The log may be gone only after an interrupted recovery has applied all of it. The state then has
// this member alone, under a new id.
Result<void> check_log_present(const Held& held, const kv::Store& store) {
  if (held.has_log || !held.had_log) return {};
  const Config config =
      store.config() ? decode_config(store.config()->payload.view()).value_or(Config{}) : Config{};
  const bool taken_over = held.begun && config.members.size() == 1 &&
                          config.find(held.identity.self.id) == nullptr &&
                          config.members.front().name == held.identity.name;
  if (taken_over) return {};
  if (held.separate_log) {
    return fail(Code::corrupt,
                "the log is missing from its --wal-dir, and the state may lack its newest writes");
  }
  return fail(Code::corrupt, "log/ is missing, and the state may lack its newest writes");
}

// Opens the log, which must leave no gap after the state.
Result<std::unique_ptr<SegmentLog>> open_log_after(const kv::Store& store, FileSystem& files,
                                                   const std::string& directory, const Held& of) {
  auto log = open_log(files, directory, of);
  if (!log) return log;
  FileIdentityStore identities(files, directory);
  const Index restored(may_have_restored(of.identity, identities) ? 1 : 0);
  if (store.applied().index >= std::max((*log)->recovered().purged.index, restored)) return log;
  return tl::unexpected(error_state_lost);
}

// Entries behind the state that follow from it. There are none where the state became that of a
// snapshot and the log did not follow yet.
Result<void> replay(const SegmentLog& log, kv::Store& store) {
  if (!log.recovered().leads_to(store.applied())) return {};
  const Index last = log.last();
  while (store.applied().index < last) {
    const auto entries = log.read(store.applied().index + 1, last, limits::log_read_bytes);
    if (!entries) return tl::unexpected<Error>(entries.error());
    ASPEN_ASSERT(!entries->empty());
    std::span<const Entry> rest(*entries);
    while (!rest.empty()) {
      const Result<kv::Applied> applied = store.apply(rest);
      if (!applied) return tl::unexpected<Error>(applied.error());
      rest = rest.subspan(applied->entries);
    }
  }
  return {};
}

// The member of this directory. Two may have its name, of which one took the other's place. The id
// is another one where a recovery was cut short: then it is the only member.
Result<Member> own_member(const Identity& identity, const Config& members) {
  const Member* own = members.find(identity.self.id);
  const auto named = std::ranges::find(members.members, identity.name, &Member::name);
  if (own == nullptr && named != members.members.end()) own = &*named;
  if (identity.removed || own == nullptr) {
    return fail(Code::failed_precondition, "this member was removed from the cluster");
  }
  Member member = *own;
  if (!identity.name.empty()) member.name = identity.name;  // a new name may be unpublished
  member.role = Role::voter;
  member.outgoing = false;
  return member;
}

// Precondition: all of the log was applied.
Result<Member> own_member(const Identity& identity, const kv::Store& store) {
  if (!store.config()) return fail(Code::corrupt, "the state has no membership configuration");
  const Result<Config> members = decode_config(store.config()->payload.view());
  if (!members) return tl::unexpected<Error>(members.error());
  return own_member(identity, *members);
}

// The identity goes first: no node starts without one. It stays readable under the other name.
Result<void> seal(FileSystem& files, const std::string& directory) {
  const Result<void> renamed =
      files.rename(directory + "/" + identity_file, directory + "/" + recovering_file);
  return renamed ? files.sync_directory(directory) : renamed;
}

// What is left of the old cluster. Nothing reads it any more, so it does not matter what stays.
void clear_remains(FileSystem& files, const std::string& directory) {
  for (const std::string& log : {directory + "/" + abandoned_log_folder,
                                 directory + "/" + log_folder + "/" + abandoned_log_folder}) {
    clear_folder(files, log);
    ASPEN_MAYBE(files.remove_directory(log).has_value());
  }
  ASPEN_MAYBE(files.remove(directory + "/" + recovering_file).has_value());
  ASPEN_MAYBE(files.sync_directory(directory).has_value());
}

Result<Recovered> describe(const Identity& identity, const std::string& directory) {
  const auto state = open_state(directory);
  if (!state) return tl::unexpected<Error>(state.error());
  const Result<kv::Store> store = kv::Store::open(**state);
  if (!store) return tl::unexpected<Error>(store.error());
  return Recovered{identity.cluster, identity.self, identity.name, store->applied(),
                   store->revision()};
}

// No token of the old cluster works on the new one, and the new one cannot sign for the old one.
// The key's generation stays, by which a standby follows its primary's changes of the key.
Result<void> renew_token_key(FileSystem& files, Entropy& entropy, const std::string& directory,
                             StateStore& state) {
  const Result<void> removed = files.remove(directory + "/" + token_secrets_file);
  if (!removed && removed.error().code != Code::not_found) return removed;
  const Result<kv::AuthState> users = kv::read_auth(state);
  if (!users) return tl::unexpected(users.error());
  auth::Update update{users->policy->settings()};
  if (!update.settings.enabled) return {};
  const std::size_t kept = update.settings.key_generation().size();
  entropy.fill(std::as_writable_bytes(std::span(update.settings.token_key).subspan(kept)));
  StateBatch batch;
  kv::write_rows(update, batch);
  return state.write(batch);
}

// The state with all of the log in it, of a cluster whose only member is `identity`. Repeated from
// its start, it gives the same but for another identity and a higher revision.
struct Founded {
  Identity identity;
  kv::AppliedConfig config;
  kv::Revision old_revision = 0;
};
Result<Founded> take_over(FileSystem& files, Entropy& entropy, const RecoverRequest& request,
                          const Held& held) {
  const std::string& directory = request.data_directory;
  const auto state = open_state(directory);
  if (!state) return tl::unexpected<Error>(state.error());
  Result<kv::Store> store = kv::Store::open(**state);
  if (!store) return tl::unexpected<Error>(store.error());
  if (auto present = check_log_present(held, *store); !present) {
    return tl::unexpected(present.error());
  }
  if (held.has_log && !held.log_abandoned) {
    const auto log = open_log_after(*store, files, directory, held);
    if (!log) return tl::unexpected<Error>(log.error());
    if (Result<void> done = replay(**log, *store); !done)
      return tl::unexpected<Error>(done.error());
  }
  const Result<Member> member = own_member(held.identity, *store);
  if (!member) return tl::unexpected<Error>(member.error());
  if (Result<void> renewed = renew_token_key(files, entropy, directory, **state); !renewed) {
    return tl::unexpected<Error>(renewed.error());
  }
  Identity identity = found_cluster(entropy, *member, request.cluster);
  kv::AppliedConfig config{store->applied(), Bytes(encode(identity.bootstrap))};
  if (Result<void> replaced = kv::replace_config(**state, config); !replaced) {
    return tl::unexpected<Error>(replaced.error());
  }
  const Result<void> noted = kv::extend_lineage(**state, {held.identity.cluster, identity.cluster});
  if (!noted) return tl::unexpected<Error>(noted.error());
  const kv::Revision bump =
      history::bumped_revision(store->revision(), request.now) - store->revision();
  // A recovery is no promotion: a standby replays again what it has lost.
  const auto raised = store->state().role() != ClusterRole::primary
                          ? kv::clear_alarms(**state)
                          : kv::end_replication(**state).and_then([&] {
                              return kv::raise_revision(**state, bump).map([](kv::Revision) {});
                            });
  if (!raised) return tl::unexpected<Error>(raised.error());
  return Founded{std::move(identity), std::move(config), store->revision()};
}

// What a former recovery may have left would say that this one's log is abandoned already.
Result<void> forget_former_log(FileSystem& files, const std::string& directory) {
  const std::string former = directory + "/" + log_folder + "/" + abandoned_log_folder;
  clear_folder(files, former);
  const Result<void> removed = files.remove_directory(former);
  const bool absent = !removed && removed.error().code == Code::not_found;
  return absent ? Result<void>() : removed;
}

// The log's folder is deleted, but the bytes that it has dropped are to outlive it.
Result<void> keep_torn_files(FileSystem& files, const std::string& from, const std::string& to) {
  const std::string folder = from + "/";
  for (const std::string& name : files.list(from).value_or(std::vector<std::string>())) {
    if (!name.starts_with(storage::wal::torn_prefix)) continue;
    const auto file = files.open(folder + name, OpenMode::existing);
    if (!file) return tl::unexpected(file.error());
    const auto kept = (*file)->size_bytes().and_then([&](std::uint64_t size_bytes) {
      const bool doubtful = name.starts_with(storage::wal::doubtful_prefix);
      return storage::wal::keep_torn_bytes(files, to, {**file, 0, size_bytes, doubtful});
    });
    if (!kept) return tl::unexpected(kept.error());
  }
  return {};
}

Result<void> abandon_log(FileSystem& files, const std::string& directory, const Held& held) {
  const std::string log = held.separate_log.value_or(directory + "/" + log_folder);
  if (Result<void> kept = keep_torn_files(files, log, directory); !kept) return kept;
  // A separate log is one incarnation's, and stops counting with the new identity.
  if (held.separate_log) return unlink_log(files, directory);
  const Result<void> moved = move_aside(files, directory, log_folder, abandoned_log_folder);
  return moved ? files.sync_directory(directory) : moved;
}

Result<Remains> look_at(FileSystem& files, const std::string& directory, const Held& held) {
  const auto state = open_state(directory);
  if (!state) return tl::unexpected<Error>(state.error());
  const Result<kv::Store> store = kv::Store::open(**state);
  if (!store) return tl::unexpected<Error>(store.error());
  if (auto present = check_log_present(held, *store); !present) {
    return tl::unexpected(present.error());
  }
  if (Result<void> sound = kv::audit(**state); !sound) return tl::unexpected<Error>(sound.error());
  Remains remains{
      held.identity.cluster, held.identity.name, store->applied(), {}, held.without_log};
  Bytes config =
      store->config() ? store->config()->payload : Bytes(encode(held.identity.bootstrap));
  if (held.has_log) {
    const auto log = open_log_after(*store, files, directory, held);
    if (!log) return tl::unexpected<Error>(log.error());
    const LogRecovered& found = (*log)->recovered();
    if (found.leads_to(remains.last) && found.last > remains.last.index) {
      ASPEN_ASSERT(!found.runs.empty());
      remains.last = {found.runs.back().term, found.last};
      if (!found.config_entries.empty()) config = found.config_entries.back().payload;
    }
  }
  Result<Config> members = decode_config(config.view());
  if (!members) return tl::unexpected<Error>(members.error());
  remains.members = std::move(*members);
  return remains;
}

}  // namespace

bool is_sole_voter(NodeId self, const Config& config) {
  return std::ranges::all_of(config.members, [self](const Member& each) {
    return (each.role == Role::voter || each.outgoing) == (each.peer.id == self);
  });
}

Result<Remains> look_at_remains(FileSystem& files, const std::string& directory) {
  const Result<Held> held = hold(files, directory);
  if (!held) return tl::unexpected<Error>(held.error());
  return look_at(files, directory, *held);
}

std::string explain_damage(FileSystem& files, const std::string& directory) {
  const std::string advice =
      ". If a file is missing, put it back; otherwise use another member, or restore a backup "
      "(docs/data-protection/disaster-recovery.md)";
  const Result<Held> held = hold(files, directory);
  std::string finding;
  if (held) finding = state_damage(directory).value_or("");
  LogDamage damage;
  if (held && finding.empty() && held->has_log && !open_log(files, directory, *held, &damage)) {
    finding = damage.file;
  }
  if (held && finding.empty() && !held->has_log) finding = held->separate_log.value_or("");
  const char* const last_resort =
      damage.offset == 0 ? ""
                         : ". To give up the writes behind damage in the newest log segment, run "
                           "`aspenctl recover` with --give-up and --drop-damaged-tail";
  return (finding.empty() ? "" : " (" + finding + ")") + advice + last_resort;
}

Result<Recovered> recover(FileSystem& files, Entropy& entropy, const RecoverRequest& request) {
  const std::string& directory = request.data_directory;
  ASPEN_ASSERT(request.given_up.value != 0 && request.cluster != request.given_up);
  Result<Held> held = hold(files, directory);
  if (!held) return tl::unexpected<Error>(held.error());
  held->live_copy = request.live_copy;
  const Identity& lost = held->identity;
  if (request.cluster.value != 0 && lost.cluster == request.cluster) {
    clear_remains(files, directory);
    return describe(lost, directory);
  }
  if (lost.cluster != request.given_up) {
    return fail(Code::failed_precondition, "the data is from another cluster");
  }
  if (!held->begun) {
    const Result<Remains> remains = look_at(files, directory, *held);
    if (!remains) return tl::unexpected<Error>(remains.error());
    if (remains->last.index == Index()) return tl::unexpected(error_state_lost);
    const Result<Member> member = own_member(lost, remains->members);
    if (!member) return tl::unexpected<Error>(member.error());
    if (request.only_sole_voter && !is_sole_voter(member->peer.id, remains->members)) {
      return fail(Code::failed_precondition, "the cluster has other voters");
    }
    if (Result<void> none = forget_former_log(files, directory); !none) {
      return tl::unexpected<Error>(none.error());
    }
    if (Result<void> sealed = seal(files, directory); !sealed) {
      return tl::unexpected<Error>(sealed.error());
    }
  }
  const Result<Founded> founded = take_over(files, entropy, request, *held);
  if (!founded) return tl::unexpected<Error>(founded.error());
  // The log goes only when the state has all of it.
  const Result<kv::Revision> revision = read_back(directory, founded->config);
  if (!revision) return tl::unexpected<Error>(revision.error());
  snapshot::Manifest manifest;
  manifest.id = founded->config.id;
  if (Result<void> kept = begin_log_behind(files, directory, manifest); !kept) {
    return tl::unexpected<Error>(kept.error());
  }
  if (held->has_log) {
    if (Result<void> gone = abandon_log(files, directory, *held); !gone) {
      return tl::unexpected<Error>(gone.error());
    }
  }
  FileIdentityStore identities(files, directory);
  if (Result<void> saved = identities.save(founded->identity); !saved) {
    return tl::unexpected<Error>(saved.error());
  }
  if (held->separate_log) drop_separate_log(files, directory, *held->separate_log);
  clear_remains(files, directory);
  const Identity& identity = founded->identity;
  return Recovered{identity.cluster, identity.self,     identity.name,        founded->config.id,
                   *revision,        held->without_log, founded->old_revision};
}

}  // namespace aspen::data_directory
