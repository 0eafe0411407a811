// Makes a data directory of a snapshot file, or of a backup of etcd: a new cluster of one member,
// with a new identity, that has all the keys of the old one. Further members are added to it as
// usual. Files of changes take the state of a snapshot on to a later revision.
//
// The lost cluster went on behind the snapshot, and its clients know revisions from then. The new
// one would give them out a second time, for other changes. So it begins at a revision far above,
// with all below compacted: a client that goes on watching from one of the lost revisions is told
// so.
//
// Thread: any; it blocks. An error leaves the directory empty, and what an attempt left that was
// killed is cleared by the next one.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/base/membership.h"
#include "node/base/time.h"
#include "node/port/entropy.h"
#include "node/port/file_system.h"
#include "node/port/state_store.h"

namespace aspen::etcd_files {
class EtcdBackup;
}

namespace aspen::data_directory {

inline constexpr std::int64_t revision_bump_max = 1'000'000'000'000'000;

// The new cluster takes the place of an etcd. It keeps the ids and the log position, because
// clients take a lower term of the same cluster for a stale member.
struct InPlace {
  ClusterId cluster;
  NodeId member;
  LogId id;
  std::vector<Member> others;  // not bound to a data directory; the leader sends them the state
};

struct RestoreRequest {
  std::string file;
  std::string data_directory;  // must not exist, or hold nothing; a volume's lost+found is nothing
  Member member;               // its name and addresses; it is born here, so it has no id yet
  // Added to the snapshot's revision. 0: it stays, and so does the history. Unset: by `now`.
  std::optional<std::int64_t> revision_bump{};
  // node/storage/snapshot/changes_file.h, each going on where the one before ends, or earlier.
  std::vector<std::string> changes{};
  std::int64_t last_revision = std::numeric_limits<std::int64_t>::max();  // of the changes
  // Users and roles also change between revisions. This change log has those that changed after the
  // last restored revision; they count up to `until_ms`. Empty: none do.
  std::string last_log{};
  std::int64_t until_ms = std::numeric_limits<std::int64_t>::max();
  std::optional<InPlace> in_place{};  // only with a database of etcd
  // The change logs that reach or pass `last_revision`, oldest first. They show which changes of
  // users the restore undoes. It succeeds without them.
  std::vector<std::string> later_logs{};
  // If set, it is called on the copy of a database of etcd, to apply the commands that this lacks.
  std::function<Result<void>(const etcd_files::EtcdBackup&, StateStore&)> catch_up{};
  WallTime now{};
  std::vector<ClusterId> successors{};  // promoted standbys, whose change logs follow
  // By the path of a change log: the revision after which a failover has discarded its changes.
  std::map<std::string, std::int64_t> lost_after{};
  std::string spare_log{};     // the one before `last_log`, if that is damaged or has no journal
  std::string later_fences{};  // an auth::Fences from after the target, for logs without a journal
  // Two timelines share the revision of their switchover, but not its users. 0: any.
  std::size_t last_timeline = 0;
  std::int64_t demoted_ms = std::numeric_limits<std::int64_t>::max();  // on `last_timeline`
};

struct RestoredAuth {
  bool in_use = false;  // there are users or roles, or were later
  bool enabled = false;
  std::vector<std::string> undone{};  // the later changes of users and roles, for people
  bool logs_skipped = false;          // so `undone` may be incomplete
};

struct Restored {
  ClusterId cluster;
  PeerId self;
  LogId id;
  std::int64_t revision = 0;         // of the new cluster
  std::int64_t source_revision = 0;  // of the old one, as of which this is
  RestoredAuth auth{};
  ClusterId source_cluster{};   // 0: an etcd
  bool in_journal_gap = false;  // so leases, users and fences may differ from those of that moment
  bool lacks_fences = false;    // and not even an incomplete prefix is sure to be fenced
  bool in_outage = false;       // of continuous backup, so some of their changes have no exact time
  bool on_standby = false;      // the target was archived by a standby, which samples them
};

struct RestoreFailure {
  std::string path;  // the file or the directory that is at fault; empty if it is the member
  Error error;
  std::int64_t reached = 0;  // of a file of changes: up to here a restore is possible without it
};

// Possible errors: invalid_argument (a name, an address or the bump), already_exists (the directory
// is not empty), corrupt (a damaged file, detail: where), unsupported (of a newer version, or no
// snapshot), failed_precondition (changes that do not go on where the ones before end),
// wrong_cluster (changes of another one than the snapshot), not_found, permission_denied, no_space,
// io_error, unavailable (somebody else restores to this directory).
[[nodiscard]] tl::expected<Restored, RestoreFailure> restore(FileSystem& files, Entropy& entropy,
                                                             const RestoreRequest& request);

}  // namespace aspen::data_directory
