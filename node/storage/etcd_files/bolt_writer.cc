#include "node/storage/etcd_files/bolt_writer.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/storage/etcd_files/bolt_file.h"

namespace aspen::etcd_files {
namespace {

constexpr std::uint16_t meta_page = 4;
constexpr std::uint16_t free_list_page = 16;
// Fills a page with revisions as keys. Longer keys overflow into further pages.
constexpr std::size_t branch_children = 120;

std::uint64_t pages_for(std::uint64_t content_bytes) {
  return (page_head_bytes + content_bytes + BoltWriter::page_bytes - 1) / BoltWriter::page_bytes;
}

std::uint32_t as_u32(std::uint64_t value) {
  ASPEN_ASSERT(value <= UINT32_MAX);
  return static_cast<std::uint32_t>(value);
}

}  // namespace

std::string BoltWriter::head(std::uint64_t pages) {
  constexpr std::uint64_t free_list = 2;
  std::string text;
  for (std::uint64_t page = 0; page < free_list; ++page) {
    Writer meta;
    meta.u32(bolt_magic).u32(bolt_version).u32(page_bytes).u32(0);
    meta.u64(pages - 1).u64(0).u64(free_list).u64(pages).u64(page);
    meta.u64(bolt_checksum(meta.view()));
    text += Writer().u64(page).u16(meta_page).u16(0).u32(0).raw(meta.view()).view();
    text.resize((page + 1) * page_bytes);
  }
  text += Writer().u64(free_list).u16(free_list_page).view();
  text.resize((free_list + 1) * page_bytes);
  return text;
}

void BoltWriter::add(std::string_view key, std::string_view value) {
  ASPEN_ASSERT(leaf_.empty() || leaf_.back().key < key);
  const std::size_t bytes = element_head_bytes + key.size() + value.size();
  // As in bbolt, a leaf takes two pairs however large they are.
  if (leaf_.size() >= 2 && pages_for(leaf_bytes_ + bytes) > pages_for(leaf_bytes_)) end_leaf();
  leaf_.push_back({std::string(key), std::string(value)});
  leaf_bytes_ += bytes;
}

void BoltWriter::end_leaf() {
  add_child(0, write_page(Kind::leaf, leaf_));
  leaf_.clear();
  leaf_bytes_ = 0;
}

// Two children stay behind for the next page: bbolt panics when it rebalances an only child.
void BoltWriter::add_child(std::size_t level, Element child) {
  if (level == branches_.size()) branches_.emplace_back();
  std::vector<Element>& children = branches_[level];
  children.push_back(std::move(child));
  if (children.size() < branch_children + 2) return;
  const std::vector<Element> full(children.begin(), children.end() - 2);
  children.erase(children.begin(), children.end() - 2);
  add_child(level + 1, write_page(Kind::branch, full));
}

void BoltWriter::end_bucket(std::string_view name) {
  end_leaf();
  std::size_t level = 0;
  for (; branches_[level].size() > 1; ++level) {
    add_child(level + 1, write_page(Kind::branch, branches_[level]));
  }
  ASPEN_ASSERT(level + 1 == branches_.size());
  const std::uint64_t root = branches_[level].front().child;
  buckets_.push_back({std::string(name), Writer().u64(root).u64(0).take()});
  branches_.clear();
}

void BoltWriter::finish() {
  ASPEN_ASSERT(leaf_.empty() && branches_.empty());
  std::ranges::sort(buckets_, {}, &Element::key);
  const Element root = write_page(Kind::buckets, buckets_);
  ASPEN_ASSERT(root.child == pages_ - 1);  // where head() points to
}

BoltWriter::Element BoltWriter::write_page(Kind kind, const std::vector<Element>& elements) {
  ASPEN_ASSERT(elements.size() < UINT16_MAX);
  Writer heads;
  std::size_t offset = elements.size() * element_head_bytes;  // from the first head
  for (const Element& element : elements) {
    const std::uint32_t position = as_u32(offset - heads.size());
    if (kind == Kind::branch) {
      heads.u32(position).u32(as_u32(element.key.size())).u64(element.child);
    } else {
      heads.u32(kind == Kind::buckets ? 1 : 0).u32(position);
      heads.u32(as_u32(element.key.size())).u32(as_u32(element.value.size()));
    }
    offset += element.key.size() + element.value.size();
  }
  const std::uint64_t count = pages_for(offset);
  const std::size_t end = output_.size() + count * page_bytes;
  Writer page;
  page.u64(pages_).u16(kind == Kind::branch ? branch_page : leaf_page);
  page.u16(static_cast<std::uint16_t>(elements.size())).u32(as_u32(count - 1));
  output_.append(page.view()).append(heads.view());
  for (const Element& element : elements) output_.append(element.key).append(element.value);
  output_.resize(end);
  pages_ += count;
  return {elements.empty() ? std::string() : elements.front().key, {}, pages_ - count};
}

}  // namespace aspen::etcd_files
