// A backup of etcd, made page by page, small and without etcd.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/bytes.h"
#include "node/crypto/sha256.h"
#include "node/storage/etcd_files/bolt_file.h"

namespace aspen::etcd_files {

using Pairs = std::vector<std::pair<std::string, std::string>>;

inline constexpr std::size_t sample_page_bytes = 4096;

inline std::string be64(std::uint64_t value) {
  std::string text;
  for (int shift = 56; shift >= 0; shift -= 8) text.push_back(static_cast<char>(value >> shift));
  return text;
}
inline std::string revision_key(std::uint64_t main, std::uint64_t sub = 0, bool tombstone = false) {
  return be64(main) + "_" + be64(sub) + (tombstone ? "t" : "");
}

// A pair of etcd's as its message of Protocol Buffers.
struct SamplePair {
  std::string key;
  std::uint64_t create = 0;
  std::uint64_t mod = 0;
  std::uint64_t version = 0;
  std::string value{};
  std::uint64_t lease = 0;
  [[nodiscard]] std::string encoded() const {
    Writer out;
    out.u8(0x0a).bytes(key);
    if (create != 0) out.u8(0x10).varint(create).u8(0x18).varint(mod).u8(0x20).varint(version);
    if (!value.empty()) out.u8(0x2a).bytes(value);
    if (lease != 0) out.u8(0x30).varint(lease);
    return out.take();
  }
};
inline std::string lease_message(std::uint64_t id, std::uint64_t ttl_s) {
  Writer out;
  out.u8(0x08).varint(id).u8(0x10).varint(ttl_s);
  return out.take();
}

class EtcdSample {
 public:
  // Fills a bucket: its own pages, `split` pairs on each, or a place in its parent.
  void add(const std::string& bucket, const Pairs& pairs, std::size_t split = 0) {
    Writer value;
    if (split == 0) {
      value.u64(0).u64(0).raw(leaf(pairs, 0));
    } else {
      std::vector<std::pair<std::string, std::uint64_t>> children;
      for (std::size_t i = 0; i < pairs.size(); i += split) {
        const std::size_t end = std::min(i + split, pairs.size());
        const Pairs part(pairs.begin() + static_cast<std::ptrdiff_t>(i),
                         pairs.begin() + static_cast<std::ptrdiff_t>(end));
        children.emplace_back(pairs[i].first, place(leaf(part, 0)));
      }
      value.u64(place(branch(children))).u64(0);
    }
    buckets_.emplace_back(bucket, value.take());
  }
  // As `member/snap/db`.
  [[nodiscard]] std::string database() {
    std::sort(buckets_.begin(), buckets_.end());
    const std::uint64_t root = place(leaf(buckets_, 1));
    return meta(root, 6) + meta(root, 7) + pages_;
  }
  // As `etcdctl snapshot save` writes it.
  [[nodiscard]] std::string backup() {
    const std::string text = database();
    return text + std::string(crypto::view(crypto::sha256(text)));
  }
  static std::string meta(std::uint64_t root, std::uint64_t transaction) {
    Writer body;
    body.u32(bolt_magic).u32(2).u32(sample_page_bytes).u32(0).u64(root).u64(0).u64(0).u64(0);
    body.u64(transaction);
    std::uint64_t hash = 0xcbf29ce484222325ULL;
    for (const char c : body.view())
      hash = (hash ^ static_cast<std::uint8_t>(c)) * 0x100000001b3ULL;
    body.u64(hash);
    Writer page;
    page.u64(0).u16(4).u16(0).u32(0).raw(body.view());
    std::string text = page.take();
    text.resize(sample_page_bytes);
    return text;
  }

 private:
  static std::string leaf(const Pairs& pairs, std::uint32_t flags) {
    Writer out;
    out.u64(0).u16(2).u16(static_cast<std::uint16_t>(pairs.size())).u32(0);
    std::size_t at = pairs.size() * 16;
    for (const auto& [key, value] : pairs) {
      out.u32(flags).u32(static_cast<std::uint32_t>(at));
      out.u32(static_cast<std::uint32_t>(key.size())).u32(static_cast<std::uint32_t>(value.size()));
      at += key.size() + value.size() - 16;
    }
    for (const auto& [key, value] : pairs) out.raw(key).raw(value);
    return out.take();
  }
  static std::string branch(const std::vector<std::pair<std::string, std::uint64_t>>& children) {
    Writer out;
    out.u64(0).u16(1).u16(static_cast<std::uint16_t>(children.size())).u32(0);
    std::size_t at = children.size() * 16;
    for (const auto& [key, page] : children) {
      out.u32(static_cast<std::uint32_t>(at)).u32(static_cast<std::uint32_t>(key.size())).u64(page);
      at += key.size() - 16;
    }
    for (const auto& [key, _] : children) out.raw(key);
    return out.take();
  }
  // Its number. Two meta pages come before all.
  std::uint64_t place(std::string text) {
    const std::uint64_t number = 2 + pages_.size() / sample_page_bytes;
    const std::size_t count = (text.size() + sample_page_bytes - 1) / sample_page_bytes;
    const auto more = static_cast<std::uint32_t>(count - 1);
    text.replace(12, sizeof(more), reinterpret_cast<const char*>(&more), sizeof(more));
    text.resize(count * sample_page_bytes);
    pages_ += text;
    return number;
  }

  Pairs buckets_;
  std::string pages_;
};

// Two keys, one of them deleted and made again under a lease; revision 2 was compacted.
inline EtcdSample etcd_sample() {
  EtcdSample sample;
  sample.add("key",
             {{revision_key(3), SamplePair{"a", 2, 3, 2, "a3"}.encoded()},
              {revision_key(4), SamplePair{"b", 4, 4, 1, "b4"}.encoded()},
              {revision_key(5, 0, true), SamplePair{"b"}.encoded()},
              {revision_key(6), SamplePair{"a", 2, 6, 3, std::string(9000, 'a')}.encoded()},
              {revision_key(6, 1), SamplePair{"b", 6, 6, 1, "b6", 77}.encoded()}},
             2);
  sample.add("lease", {{be64(77), lease_message(77, 60)}}, 1);
  sample.add("meta", {{"finishedCompactRev", revision_key(3)}, {"term", "x"}});
  return sample;
}

}  // namespace aspen::etcd_files
