// Makes a new cluster of one member out of the data directory that a member of a lost cluster has
// left: its state, and all that stands in its log behind that, whether or not a majority ever had
// it. Further members are added as usual.
//
// Whoever could still come back must never be able to go on beside it: the new cluster has an id of
// its own, which the nodes of the old one refuse. And as after a restore from a backup it begins
// far above the revisions that clients may know, for which see restore.h.
//
// Thread: any; it blocks. A recovery that was cut short is finished by the next one; until then no
// node starts on the directory.
#pragma once

#include <cstdint>
#include <string>

#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/base/membership.h"
#include "node/base/time.h"
#include "node/port/entropy.h"
#include "node/port/file_system.h"

namespace aspen::data_directory {

inline constexpr const char* recovery_without_log_warning =
    "the directory has no log/, so only its state is used: writes since the state's last flush are "
    "missing, even acknowledged ones";

// What is left of a cluster in one of its directories.
struct Remains {
  ClusterId cluster;
  std::string name;  // of the member that it belongs to
  LogId last;        // of all members' last entries the highest has all that was ever accepted
  Config members;    // as this one knew them last
  bool without_log = false;
};

// Possible errors: not_found (no member's directory), unavailable (a node runs on it), corrupt,
// unsupported (of a newer version), permission_denied, no_space, io_error.
[[nodiscard]] Result<Remains> look_at_remains(FileSystem& files, const std::string& directory);

// What to append to an error `corrupt` of this module: the file, if it is known, and the remedies.
[[nodiscard]] std::string explain_damage(FileSystem& files, const std::string& directory);

[[nodiscard]] bool is_sole_voter(NodeId self, const Config& config);

struct RecoverRequest {
  std::string data_directory;
  ClusterId given_up;            // whose data it has to be: nobody recovers a directory by mistake
  ClusterId cluster;             // of the new one; 0: a random one
  bool live_copy = false;        // see SegmentLogOptions
  bool only_sole_voter = false;  // otherwise failed_precondition
  WallTime now{};                // for the revision bump; unset: a constant one
};

struct Recovered {
  ClusterId cluster;
  PeerId self;
  std::string name;
  LogId last;  // of the lost cluster
  std::int64_t revision = 0;
  bool without_log = false;
  std::int64_t old_revision = 0;  // before the bump; 0 if the recovery was done already
};

// Asking again for the same `cluster` once it is done changes nothing. Possible errors: those of
// look_at_remains(), failed_precondition (it is another cluster's, or that of a removed member).
[[nodiscard]] Result<Recovered> recover(FileSystem& files, Entropy& entropy,
                                        const RecoverRequest& request);

}  // namespace aspen::data_directory
