// Tells a MANIFEST that has lost its end from one that is complete.
//
// RocksDB takes a lost end for an interrupted write: it opens an older state and deletes the newer
// tables as unreferenced. So the file `SYNCED` of a database records the name, size and checksum of
// its MANIFEST after each synced edit. `SYNCED` itself is not synced and may lag; if it is missing,
// damaged or about another MANIFEST, it proves nothing and is ignored.
//
// Owner: the settings of a store. Any thread.
#pragma once

#include <memory>
#include <string>

#include <rocksdb/file_system.h>

namespace aspen::storage::rocksdb {

// Wraps the MANIFEST at `path`, and writes `SYNCED` beside it.
[[nodiscard]] std::unique_ptr<::rocksdb::FSWritableFile> synced_manifest(
    std::unique_ptr<::rocksdb::FSWritableFile> file, std::shared_ptr<::rocksdb::FileSystem> files,
    const std::string& path);

// Corruption if the current MANIFEST does not begin with what was synced. Changes no file.
[[nodiscard]] ::rocksdb::Status verify_manifest(::rocksdb::Env& env, const std::string& database);

}  // namespace aspen::storage::rocksdb
