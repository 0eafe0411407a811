// Backups as resources: what an AspenCluster asks for (spec.backup, spec.bootstrap), what became of
// it (status.backup), and AspenBackup, one backup. Unknown fields are ignored; a malformed status
// counts as empty.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <tl/expected.hpp>

namespace aspen::api {

inline constexpr const char* backup_kind = "AspenBackup";
inline constexpr int backups_kept = 30;  // where nothing else is said

// On a finished AspenBackup: its name and final status. Tools that copy a resource drop its status
// and keep its annotations, so the copy does not run again.
inline constexpr const char* result_annotation = "aspen.io/result";

// A part of a bucket or of a volume.
struct BackupPlace {
  struct Bucket {
    std::string name;
    std::string endpoint;  // empty: Amazon's
    std::string region;
    std::string secret;  // with the access key, under the names of AWS's variables; may be empty
    std::string ca_secret{};   // its entry ca.crt is the store's CA; empty: the public CAs
    std::string addressing{};  // "path" or "virtual"; empty: aspenctl decides
    friend bool operator==(const Bucket&, const Bucket&) = default;
  };
  std::optional<Bucket> bucket;  // or
  std::string claim;             // a PersistentVolumeClaim
  std::string path;              // below it; empty: NAMESPACE/NAME of the cluster
  std::string
      encryption_secret{};        // its entry `key` encrypts and reads them; empty: they are plain
  std::string service_account{};  // of the pods that use the location; empty: the default one
  friend bool operator==(const BackupPlace&, const BackupPlace&) = default;
};

struct BackupWish {
  std::string schedule;  // as cron has it; empty: only when one is asked for
  int keep = backups_kept;
  BackupPlace to;
  bool changes = false;               // also what changes between them
  std::string time_zone{};            // of the schedule, an IANA name; empty: UTC
  std::int64_t keep_for_seconds = 0;  // younger backups stay, however many; 0: `keep` alone decides
  std::string take_over{};            // the id of the cluster that takes over the location
};

// Where a new cluster's data comes from.
struct RestoreWish {
  BackupPlace from;
  std::string name;           // of the file; empty: the newest one that is whole
  std::string until{};        // a time, as RFC 3339 has it: what the old cluster had then
  std::int64_t revision = 0;  // or what it had at this revision
  std::string cluster_id{};   // whose backups, in a shared location
};

// What is known of a cluster's backups. Times are Unix seconds, 0: never.
struct BackupRecord {
  std::int64_t scheduled_at = 0;  // the last one that was due and made
  std::int64_t succeeded_at = 0;
  std::string file;  // of that one
  std::int64_t revision = 0;
  std::string message;  // what is wrong with the wish; empty: nothing
  // The window that can be restored from spec.backup.to.
  std::int64_t restorable_from = 0;
  std::int64_t restorable_until = 0;
  friend bool operator==(const BackupRecord&, const BackupRecord&) = default;
};

enum class BackupPhase : std::uint8_t { pending, running, succeeded, failed };

struct Backup {
  std::string name;
  std::string space;
  std::string uid;
  std::string cluster;
  std::optional<BackupPlace> to;  // nothing: the cluster's

  struct Status {
    BackupPhase phase = BackupPhase::pending;
    std::int64_t started_at = 0;
    std::int64_t completed_at = 0;
    std::string file;
    std::int64_t revision = 0;
    std::int64_t size_bytes = 0;
    std::string member;        // whose data it is
    std::string message;       // why it waits or failed
    std::string cluster_id{};  // of the cluster that was saved
    // The window of its location when it finished.
    std::int64_t restorable_from = 0;
    std::int64_t restorable_until = 0;
    friend bool operator==(const Status&, const Status&) = default;
  } status;

  std::int64_t created_at = 0;     // 0: unknown
  std::optional<Status> result{};  // from result_annotation
  bool declared = false;           // Argo CD, Flux or Helm would create it again if it were deleted

  [[nodiscard]] bool finished() const noexcept {
    return status.phase == BackupPhase::succeeded || status.phase == BackupPhase::failed;
  }
};

// Fails with the field's path and what is accepted.
[[nodiscard]] tl::expected<BackupPlace, std::string> decode_place(const nlohmann::json& place,
                                                                  const std::string& path);
[[nodiscard]] tl::expected<BackupWish, std::string> decode_backup_wish(const nlohmann::json& wish);
[[nodiscard]] tl::expected<RestoreWish, std::string> decode_restore_wish(
    const nlohmann::json& wish);
[[nodiscard]] tl::expected<Backup, std::string> decode_backup(const nlohmann::json& object);
// What aspenctl reports of a backup that it made. Of another text nothing is taken.
void read_report(const std::string& text, Backup::Status& status);
[[nodiscard]] BackupRecord decode_backup_record(const nlohmann::json& record);
// For a merge patch: null is what there is not.
[[nodiscard]] nlohmann::json encode(const BackupRecord& record);
[[nodiscard]] nlohmann::json encode(const Backup::Status& status);
// The value of result_annotation. Precondition: the backup is finished.
[[nodiscard]] std::string encode_result(const Backup& backup);

}  // namespace aspen::api
