// Which of the databases in a state directory is the live one. `LIVE` names it; without it that is
// `db`. A database is taken over in steps, each durable before the next: a pointer to the old one,
// its files, its place in the state directory, the pointer to it. A process that ends in between
// leaves the old database live.
//
// A missing file proves nothing: only an intact `LIVE` makes the other databases obsolete, and a
// database is created only where there are no tables that RocksDB would delete as unreferenced.
#pragma once

#include <cstdint>
#include <string>

#include "node/base/error.h"

namespace rocksdb {
class Env;
}

namespace aspen::storage::rocksdb {

struct LiveDatabase {
  enum class Found : std::uint8_t { by_pointer, without_pointer, nothing };
  std::string path;
  Found found = Found::nothing;
};

// Possible errors: corrupt (`finding` then names the file), io_error.
[[nodiscard]] Result<LiveDatabase> live_database(::rocksdb::Env& env, const std::string& directory,
                                                 std::string& finding);

// Removes every other database. Possible errors: io_error.
[[nodiscard]] Result<void> remove_others(::rocksdb::Env& env, const std::string& directory,
                                         const std::string& live);

// Makes the files in `source` durable and moves it, which must be on the same file system, into the
// state directory. Gives its path there. Possible errors: no_space, io_error.
[[nodiscard]] Result<std::string> take_over(::rocksdb::Env& env, const std::string& directory,
                                            const std::string& source);

// Atomic, and durable when it returns. Possible errors: no_space and io_error; then either may be
// the live one. Precondition: `database` is a path that live_database() or take_over() gave.
[[nodiscard]] Result<void> point_to(::rocksdb::Env& env, const std::string& directory,
                                    const std::string& database);

// A database that was taken over is an unverified copy until it holds the file `VERIFIED`. No
// checkpoint includes that file, so this also holds for what an older release has installed.
[[nodiscard]] bool is_unverified_copy(::rocksdb::Env& env, const std::string& database);
// False if the file could not be written.
[[nodiscard]] bool mark_verified(::rocksdb::Env& env, const std::string& database);

// As far as it can; the next start removes the rest.
void remove_database(::rocksdb::Env& env, const std::string& path) noexcept;

}  // namespace aspen::storage::rocksdb
