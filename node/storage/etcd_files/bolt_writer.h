// Writes a bbolt database front to back: the pages of each bucket, children before their parents,
// then the page that lists the buckets. bolt_file.h reads the format.
//
// A value, for one thread. Memory: one page for each level of the current tree, and the output
// that was not taken yet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace aspen::etcd_files {

class BoltWriter {
 public:
  static constexpr std::uint64_t page_bytes = 4096;

  // The first pages of a database of this many pages: both meta pages and an empty free list. The
  // output of take() follows them.
  [[nodiscard]] static std::string head(std::uint64_t pages);

  // To the current bucket. Precondition: keys ascend.
  void add(std::string_view key, std::string_view value);
  // Names the current bucket and begins the next one.
  void end_bucket(std::string_view name);
  // Precondition: the last bucket has ended.
  void finish();

  [[nodiscard]] std::uint64_t pages() const noexcept { return pages_; }  // those of head() too
  [[nodiscard]] std::size_t ready_bytes() const noexcept { return output_.size(); }
  [[nodiscard]] std::string take() noexcept { return std::exchange(output_, {}); }

 private:
  struct Element {
    std::string key;
    std::string value{};
    std::uint64_t child = 0;
  };
  enum class Kind : std::uint8_t { branch, leaf, buckets };

  // Returns the element that points to the new page.
  Element write_page(Kind kind, const std::vector<Element>& elements);
  void end_leaf();
  void add_child(std::size_t level, Element child);

  std::uint64_t pages_ = 3;
  std::string output_;
  std::vector<Element> leaf_;
  std::size_t leaf_bytes_ = 0;
  std::vector<std::vector<Element>> branches_;  // lowest level first
  std::vector<Element> buckets_;
};

}  // namespace aspen::etcd_files
