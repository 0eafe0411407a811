// Reads a database of bbolt, in which etcd keeps its data: pages that make a B+ tree for each
// bucket, and two meta pages, of which the newer whole one counts.
//
// Owner: the caller; the file outlives it. Thread: any; it blocks. One page a level is in memory.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/error.h"
#include "node/port/file_system.h"

namespace aspen::etcd_files {

// Of the first page: where a database has it, and in etcd's byte order.
inline constexpr std::size_t bolt_magic_at = 16;
inline constexpr std::uint32_t bolt_magic = 0xED0CDAED;
inline constexpr std::uint32_t bolt_version = 2;
inline constexpr std::size_t page_head_bytes = 16;
inline constexpr std::size_t element_head_bytes = 16;
inline constexpr std::uint16_t branch_page = 1;
inline constexpr std::uint16_t leaf_page = 2;
// Of a meta page: FNV-1a.
[[nodiscard]] std::uint64_t bolt_checksum(std::string_view text) noexcept;

class BoltFile {
 public:
  using See = std::function<Result<void>(std::string_view key, std::string_view value)>;

  // The database is the first `size_bytes` of the file. Possible errors: corrupt, io_error.
  [[nodiscard]] static Result<BoltFile> open(const File& file, std::uint64_t size_bytes);

  // Shows the pairs of a bucket in the order of their keys, up to the first error of `see`; none if
  // there is no such bucket. Possible errors: corrupt (detail: where), io_error, those of `see`.
  [[nodiscard]] Result<void> walk(std::string_view bucket, const See& see) const;

 private:
  struct Meta {
    std::uint64_t page_bytes = 0;
    std::uint64_t root = 0;  // page of the tree of buckets
    std::uint64_t transaction = 0;
  };
  struct Element {
    std::string_view key;
    std::string_view value;
    std::uint64_t child = 0;  // of a branch
    bool is_bucket = false;
  };
  struct Page {
    bool is_leaf = false;
    std::vector<Element> elements;  // views into the page
  };
  using SeeElement = std::function<Result<void>(const Element&)>;

  BoltFile(const File& file, std::uint64_t size_bytes, const Meta& meta)
      : file_(&file), size_bytes_(size_bytes), meta_(meta) {}
  [[nodiscard]] static std::optional<Meta> meta_at(const File& file, std::uint64_t offset);
  // Absent: it is malformed.
  [[nodiscard]] static std::optional<Page> parse(std::string_view page);
  [[nodiscard]] Result<std::string> read(std::uint64_t page) const;
  // What a tree cannot exceed: a branch may lead back, or ever deeper.
  struct Bounds {
    std::uint64_t pages_left;
    std::size_t levels_left = 32;
  };
  [[nodiscard]] Result<void> walk_tree(std::uint64_t page, Bounds& bounds,
                                       const SeeElement& see) const;

  const File* file_;
  std::uint64_t size_bytes_;
  Meta meta_;
};

}  // namespace aspen::etcd_files
