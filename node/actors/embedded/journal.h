// The file of the embedded store: a header, then records, then zeros that reserve space.
//
//   record:  magic (4)  length (4)  checksum (8, seeded with the record's offset)  bytes
//
// Each appended record is synced before the next is written, so only the last can be torn. A bad
// record that is followed by a good one is damage.
//
// Owner: the store. One thread; every call blocks. Possible errors: those of the FileSystem.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "node/base/error.h"
#include "node/port/file_system.h"

namespace aspen::storage {

class Journal {
 public:
  // Replaces any file at that path. Not durable before sync().
  [[nodiscard]] static Result<Journal> create(FileSystem& files, const std::string& path);
  // Gives each record to `take`, which returns false if it makes no sense, and clears a torn one.
  // Further errors: corrupt, unsupported.
  [[nodiscard]] static Result<Journal> open(FileSystem& files, const std::string& path,
                                            const std::function<bool(std::string_view)>& take);

  // Afterwards a record of that size can be appended although the disk is full.
  [[nodiscard]] Result<void> reserve(std::size_t bytes);
  [[nodiscard]] Result<void> append(std::string_view record);
  [[nodiscard]] Result<void> sync() { return file_->sync(); }
  [[nodiscard]] std::uint64_t size_bytes() const noexcept { return end_; }

 private:
  [[nodiscard]] Result<void> write(std::uint64_t offset, std::string_view bytes);

  std::unique_ptr<File> file_;
  std::uint64_t end_ = 0;
  std::uint64_t reserved_ = 0;  // the file's size, at least
};

}  // namespace aspen::storage
