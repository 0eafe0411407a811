// The file that names the format of the state directory, so that an older program refuses it by
// name instead of misreading it.
#pragma once

#include <cstdint>
#include <string>

#include "node/base/error.h"

namespace rocksdb {
class Env;
class Status;
}  // namespace rocksdb

namespace aspen::storage::rocksdb {

inline constexpr std::uint64_t state_format = 1;

// Checks the directory's format, and writes it first if the directory is new; then a database in it
// may be opened. Possible errors: unsupported (a newer format; detail: its number), corrupt (a
// database without a format), no_space, io_error.
[[nodiscard]] Result<void> prepare_directory(::rocksdb::Env& env, const std::string& directory);

// Both are atomic, and durable when they return. Possible errors: no_space, io_error.
[[nodiscard]] Result<void> replace_file(::rocksdb::Env& env, const std::string& directory,
                                        const char* name, const std::string& text);
[[nodiscard]] Result<void> write_format(::rocksdb::Env& env, const std::string& directory);

// Makes creations, renames and removals in it durable.
[[nodiscard]] ::rocksdb::Status sync_directory(::rocksdb::Env& env, const std::string& directory);

inline constexpr Error error_damaged{Code::corrupt, "state store: damaged data"};

// Whether a read or an open failed because a file is damaged, missing or unreadable on the disk,
// and not for a cause outside the data, such as permissions or a lack of file descriptors.
[[nodiscard]] bool is_damage(const ::rocksdb::Status& status);

// A failed status as an Error: no_space, corrupt or io_error. Precondition: !status.ok().
[[nodiscard]] Error error_of(const ::rocksdb::Status& status) noexcept;

}  // namespace aspen::storage::rocksdb
