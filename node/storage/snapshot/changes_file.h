// What a cluster changed between two revisions, as one file. It takes a state at the first of them
// on to the second, or to any between, and says when the cluster was seen at which revision.
//
//   magic and format    8 and 4 bytes
//   head                ChangesHead, as encoded below
//   changes             in the order of their revisions; a revision may change a key twice
//   SHA-256             of all before
//
// Integers are little-endian, most of them varints. A file is made and read in one piece of memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/bytes.h"
#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/port/file_system.h"
#include "node/storage/snapshot/change.h"

namespace aspen::snapshot {

inline constexpr std::string_view changes_magic = "ASPENCHG";
// A file has the lowest format that it needs, so that a release refuses only what it would restore
// wrongly. The second has the layout of the first, and a revision that deletes a key and puts it
// again. The third has policies in its head.
inline constexpr std::uint32_t changes_format_first = 1;
inline constexpr std::uint32_t changes_format_rewrites = 2;
inline constexpr std::uint32_t changes_format = 3;

// The revision holds nothing that began after this time, and all that had been acknowledged when it
// was asked for, a moment before.
struct Sighting {
  std::int64_t unix_ms = 0;
  std::int64_t revision = 0;
  friend bool operator==(const Sighting&, const Sighting&) noexcept = default;
};

// All users and roles, and when they were first seen like this.
struct SeenPolicy {
  std::int64_t unix_ms = 0;
  std::string encoded;  // an auth::Update
  friend bool operator==(const SeenPolicy&, const SeenPolicy&) = default;
};

struct ArchivedJournal {
  std::string entries{};  // node/kv/journal.h
  bool complete = false;  // so only older releases need the sampled TTLs and policies
  friend bool operator==(const ArchivedJournal&, const ArchivedJournal&) = default;
};

struct ChangesHead {
  ClusterId cluster;
  std::int64_t after = 0;  // a state at this revision lacks nothing but the changes here
  std::int64_t last = 0;
  std::vector<Sighting> sightings;  // by revision, none above `last`
  std::vector<Lease> leases;  // that keys are attached to; ttl_s 0: it was over before it was asked
  std::vector<SeenPolicy> policies;
  ArchivedJournal journal;
};

// Collects the changes of one file. Owner: the caller.
class ChangesWriter {
 public:
  // Memory for `expected_bytes` is set aside.
  ChangesWriter(ClusterId cluster, std::int64_t after, std::size_t expected_bytes = 0);

  // Preconditions: changes come in the order of their revisions, all behind `after`.
  void add(const Change& change);
  void add(const SeenPolicy& policy);
  [[nodiscard]] bool empty() const noexcept { return changes_.size() == 0; }
  [[nodiscard]] std::size_t size_bytes() const noexcept {
    return changes_.size() + policies_.size();
  }
  [[nodiscard]] std::uint64_t count() const noexcept { return count_; }
  // Those that were named so far, in the order in which they were; their times are the caller's to
  // fill in.
  [[nodiscard]] std::vector<Lease>& leases() noexcept { return leases_; }

  // The whole file. Preconditions: `last` is not below the changes, nor are sightings above it.
  [[nodiscard]] std::string finish(std::int64_t last, const std::vector<Sighting>& sightings,
                                   const ArchivedJournal& journal = {}) const;

 private:
  [[nodiscard]] std::uint64_t number_of(std::int64_t lease);

  const ClusterId cluster_;
  const std::int64_t after_;
  std::int64_t revision_;  // of the last change
  std::uint64_t count_ = 0;
  std::uint32_t format_ = changes_format_first;
  std::vector<std::uint64_t> deleted_;  // checksums of the keys that `revision_` has deleted
  Writer changes_;
  Writer policies_;
  std::vector<Lease> leases_;
  std::map<std::int64_t, std::uint64_t> lease_numbers_;  // from 1 on
};

class ChangesFile {
 public:
  // Possible errors: corrupt (detail: where), unsupported (a newer format, or a file of another
  // kind).
  [[nodiscard]] static Result<ChangesFile> decode(std::string text);
  // Possible errors: as decode(), not_found, permission_denied, io_error.
  [[nodiscard]] static Result<ChangesFile> read(FileSystem& files, const std::string& path);

  // By the first bytes of the file. False if they do not tell.
  [[nodiscard]] static bool lacks_policies(FileSystem& files, const std::string& path);

  [[nodiscard]] const ChangesHead& head() const noexcept { return head_; }
  // In the order of their revisions. Possible errors: corrupt, those of `see`.
  [[nodiscard]] Result<void> walk(const std::function<Result<void>(const Change&)>& see) const;

 private:
  ChangesFile() = default;

  std::string text_;
  std::size_t changes_at_ = 0;
  ChangesHead head_;
};

}  // namespace aspen::snapshot
