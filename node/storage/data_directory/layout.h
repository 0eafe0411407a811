// The names in a data directory. README.md says what each holds.
#pragma once

namespace aspen::data_directory {

inline constexpr const char* lock_file = "LOCK";
inline constexpr const char* identity_file = "identity";
inline constexpr const char* plan_file = "init-plan";
inline constexpr const char* key_file = "node-key";
inline constexpr const char* token_secrets_file = "token-secrets";
inline constexpr const char* renamed_file = "renamed-from";
inline constexpr const char* log_folder = "log";
// With --wal-dir: see log_location.h and log_move.h. The owner's file is in the log's folder.
inline constexpr const char* log_location_file = "log-location";
inline constexpr const char* log_moving_file = "log-moving";
inline constexpr const char* moved_log_folder = "log-moved";
inline constexpr const char* log_owner_file = "owner";
inline constexpr const char* state_folder = "state";
inline constexpr const char* snapshots_folder = "snapshots";
inline constexpr const char* control_socket = "control.sock";
// The identity of a lost cluster's member, while its directory is made a new cluster; and its log,
// which nobody reads any more.
inline constexpr const char* recovering_file = "recovering";
inline constexpr const char* abandoned_log_folder = "log-abandoned";
// There while a snapshot is restored, and locked by whoever does it.
inline constexpr const char* restoring_file = "restoring";

}  // namespace aspen::data_directory
