#include "node/storage/etcd_files/bolt_file.h"

#include <bit>

#include "node/base/assert.h"
#include "node/base/bytes.h"

namespace aspen::etcd_files {
namespace {

constexpr std::size_t meta_bytes = 64;  // the last 8 are the checksum
constexpr std::size_t bucket_head_bytes = 16;
constexpr std::uint32_t bucket_flag = 1;
constexpr std::uint64_t page_bytes_min = 512;
constexpr std::uint64_t page_bytes_max = 1024 * 1024;
// A pair that is larger than a page has pages of its own.
constexpr std::uint64_t run_bytes_max = 1024 * 1024 * 1024;

tl::unexpected<Error> damaged(std::uint64_t offset) noexcept {
  return fail(Code::corrupt, "the etcd snapshot is damaged", offset);
}

}  // namespace

std::uint64_t bolt_checksum(std::string_view text) noexcept {
  std::uint64_t hash = 0xcbf29ce484222325ULL;
  for (const char c : text) hash = (hash ^ static_cast<std::uint8_t>(c)) * 0x100000001b3ULL;
  return hash;
}

std::optional<BoltFile::Meta> BoltFile::meta_at(const File& file, std::uint64_t offset) {
  std::string space(page_head_bytes + meta_bytes, '\0');
  const Result<std::size_t> got = file.read(offset, space);
  if (!got || *got < space.size()) return std::nullopt;
  const std::string_view text = std::string_view(space).substr(page_head_bytes);
  Reader in(text);
  const bool known = in.u32() == bolt_magic && in.u32() == bolt_version;
  Meta meta;
  meta.page_bytes = in.u32();
  ASPEN_MAYBE(in.u32() != 0);  // flags
  meta.root = in.u64();
  // The sequence of the root, the list of free pages, the number of pages.
  ASPEN_MAYBE(in.raw(24).empty());
  meta.transaction = in.u64();
  const bool whole = in.u64() == bolt_checksum(text.substr(0, meta_bytes - sizeof(std::uint64_t)));
  const bool sized = std::has_single_bit(meta.page_bytes) && meta.page_bytes >= page_bytes_min &&
                     meta.page_bytes <= page_bytes_max;
  if (!known || !whole || !sized) return std::nullopt;
  ASPEN_ASSERT(in.done());
  return meta;
}

Result<BoltFile> BoltFile::open(const File& file, std::uint64_t size_bytes) {
  std::optional<Meta> newest = meta_at(file, 0);
  // The second meta page follows the first, whose size nobody knows if the first is torn.
  const std::uint64_t first = newest ? newest->page_bytes : page_bytes_min;
  const std::uint64_t last = newest ? newest->page_bytes : page_bytes_max;
  for (std::uint64_t at = first; at <= last; at *= 2) {
    const std::optional<Meta> meta = meta_at(file, at);
    if (!meta || meta->page_bytes != at) continue;
    if (!newest || newest->transaction < meta->transaction) newest = meta;
  }
  if (!newest) return damaged(0);
  ASPEN_ASSERT(newest->page_bytes >= page_bytes_min);
  return BoltFile(file, size_bytes, *newest);
}

Result<std::string> BoltFile::read(std::uint64_t page) const {
  ASPEN_ASSERT(meta_.page_bytes >= page_bytes_min);
  const std::uint64_t pages = size_bytes_ / meta_.page_bytes;
  if (page >= pages) return damaged(size_bytes_);
  const std::uint64_t offset = page * meta_.page_bytes;
  std::string text(meta_.page_bytes, '\0');
  Result<std::size_t> got = file_->read(offset, text);
  if (!got) return tl::unexpected(got.error());
  if (*got < text.size()) return damaged(offset);
  Reader head(text);
  ASPEN_MAYBE(head.raw(12).empty());  // its number, its kind, how many elements
  const std::uint64_t more = head.u32();
  if (more == 0) return text;
  const std::uint64_t run_bytes = (more + 1) * meta_.page_bytes;
  if (more >= pages - page || run_bytes > run_bytes_max) return damaged(offset);
  text.resize(run_bytes);
  got = file_->read(offset, text);
  if (!got) return tl::unexpected(got.error());
  if (*got < text.size()) return damaged(offset);
  return text;
}

std::optional<BoltFile::Page> BoltFile::parse(std::string_view page) {
  Reader head(page);
  ASPEN_MAYBE(head.u64() != 0);  // its number
  const std::uint16_t flags = head.u16();
  const std::size_t count = head.u16();
  ASPEN_MAYBE(head.u32() != 0);
  const bool is_leaf = flags == leaf_page;
  if (!head.ok() || (!is_leaf && flags != branch_page)) return std::nullopt;
  if (count > head.left() / element_head_bytes) return std::nullopt;
  Page parsed;
  parsed.is_leaf = is_leaf;
  parsed.elements.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    const std::string_view from = page.substr(page_head_bytes + i * element_head_bytes);
    Reader in(from);
    const std::uint32_t element_flags = is_leaf ? in.u32() : 0;
    const std::uint64_t at = in.u32();  // from where the element stands
    const std::uint64_t key_bytes = in.u32();
    const std::uint64_t value_bytes = is_leaf ? in.u32() : 0;
    Element element;
    element.child = is_leaf ? 0 : in.u64();
    element.is_bucket = (element_flags & bucket_flag) != 0;
    if (at + key_bytes + value_bytes > from.size()) return std::nullopt;
    element.key = from.substr(at, key_bytes);
    element.value = from.substr(at + key_bytes, value_bytes);
    parsed.elements.push_back(element);
  }
  ASPEN_ASSERT(parsed.elements.size() == count);
  return parsed;
}

Result<void> BoltFile::walk_tree(std::uint64_t page, Bounds& bounds, const SeeElement& see) const {
  if (bounds.pages_left == 0 || bounds.levels_left == 0) return damaged(page * meta_.page_bytes);
  --bounds.pages_left;
  const Result<std::string> text = read(page);
  if (!text) return tl::unexpected(text.error());
  const std::optional<Page> parsed = parse(*text);
  if (!parsed) return damaged(page * meta_.page_bytes);
  --bounds.levels_left;
  for (const Element& element : parsed->elements) {
    const Result<void> seen =
        parsed->is_leaf ? see(element) : walk_tree(element.child, bounds, see);
    if (!seen) return seen;
  }
  ++bounds.levels_left;
  return {};
}

Result<void> BoltFile::walk(std::string_view bucket, const See& see) const {
  ASPEN_ASSERT(see != nullptr);
  ASPEN_ASSERT(!bucket.empty());
  std::optional<std::string> found;
  Bounds bounds{size_bytes_ / meta_.page_bytes};
  const Result<void> searched =
      walk_tree(meta_.root, bounds, [&](const Element& element) -> Result<void> {
        if (element.is_bucket && element.key == bucket) found = std::string(element.value);
        return {};
      });
  if (!searched || !found) return searched;
  const SeeElement pass_on = [&see](const Element& element) -> Result<void> {
    if (element.is_bucket) return {};
    return see(element.key, element.value);
  };
  Reader head(*found);
  const std::uint64_t root = head.u64();
  if (found->size() < bucket_head_bytes) return damaged(0);
  if (root != 0) return walk_tree(root, bounds, pass_on);
  // A small bucket stands in its parent.
  const std::optional<Page> inside = parse(std::string_view(*found).substr(bucket_head_bytes));
  if (!inside || !inside->is_leaf) return damaged(0);
  for (const Element& element : inside->elements) {
    if (const Result<void> seen = pass_on(element); !seen) return seen;
  }
  return {};
}

}  // namespace aspen::etcd_files
