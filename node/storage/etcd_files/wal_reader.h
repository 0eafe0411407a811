// etcd's write-ahead log (server/storage/wal): files of framed records under one CRC-32C chain. An
// entry overwrites all entries from its index on, and a snapshot from the leader replaces the log.
//
// Owner: the caller. Thread: one; calls block. Memory: 32 bytes for each entry, and one record.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/error.h"
#include "node/base/ids.h"
#include "node/port/file_system.h"

namespace aspen::etcd_files {

// Continues `crc` over `text`.
[[nodiscard]] std::uint32_t crc32c(std::uint32_t crc, std::string_view text) noexcept;

struct WalEntry {
  bool changes_members = false;  // a ConfChange; otherwise a request, or empty
  std::string data;
};

class WalReader {
 public:
  // Checks every record. As in etcd, a torn write ends the last file. Possible errors: corrupt, and
  // the file system's.
  [[nodiscard]] static Result<WalReader> open(FileSystem& files, const std::string& directory);

  [[nodiscard]] std::uint64_t cluster_id() const noexcept { return cluster_id_; }
  [[nodiscard]] std::uint64_t member_id() const noexcept { return member_id_; }
  // Of the last entry, or of the snapshot that replaced the log.
  [[nodiscard]] LogId last() const noexcept;
  // The committed snapshots, oldest first.
  [[nodiscard]] const std::vector<LogId>& snapshots() const noexcept { return snapshots_; }
  // Whether `index` is not above last() and the log has every entry after it.
  [[nodiscard]] bool continues(Index index) const noexcept;
  // Nothing if the log does not have the entry.
  [[nodiscard]] std::optional<Term> term_at(Index index) const noexcept;
  // Precondition: the log has the entry. Possible errors: corrupt, io_error.
  [[nodiscard]] Result<WalEntry> read(Index index) const;

  // Whether only zeros follow the last record; otherwise a write was torn, or a sector is lost.
  [[nodiscard]] bool ends_cleanly() const;

 private:
  struct Place {
    Term term;
    std::size_t file = 0;
    std::uint64_t offset = 0;
    std::size_t size_bytes = 0;
  };
  struct Record {
    std::uint64_t type = 0;
    std::string_view data;
    std::uint64_t offset = 0;  // of the data
  };

  WalReader() = default;
  [[nodiscard]] Result<void> scan(const File& file, bool is_last);
  // Checks the frame's CRC, and continues the chain if it matches.
  [[nodiscard]] std::optional<Record> unframe(std::string_view frame, std::uint64_t offset);
  [[nodiscard]] bool take(const Record& record);
  [[nodiscard]] bool take_entry(LogId id, const Record& record);
  void install_snapshot();

  std::vector<std::unique_ptr<File>> files_;
  std::uint64_t end_ = 0;  // of the last record, in the last file
  std::uint32_t crc_ = 0;
  std::uint64_t cluster_id_ = 0;
  std::uint64_t member_id_ = 0;
  Index commit_;
  std::vector<LogId> snapshots_;
  std::optional<LogId> pending_;  // a snapshot that counts once the log commits or follows it
  LogId base_;                    // before the first entry; its term is known while there is none
  std::vector<Place> entries_;
};

}  // namespace aspen::etcd_files
