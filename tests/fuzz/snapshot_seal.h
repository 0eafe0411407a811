// Right hashes for manifests that a mutation has changed, so that it gets past them.
#pragma once

#include <cstring>
#include <string>
#include <string_view>

#include "node/base/bytes.h"
#include "node/base/limits.h"
#include "node/storage/snapshot/manifest.h"

namespace aspen::fuzz {

// The text with the hash that each file's chunks have. What is no manifest stays as it is.
[[nodiscard]] inline std::string seal_manifest(std::string_view text) {
  std::string out(text);
  Reader in(text);
  static_cast<void>(in.raw(sizeof(std::uint32_t) + 5 * sizeof(std::uint64_t)));
  static_cast<void>(in.bytes());
  static_cast<void>(in.raw(2 * sizeof(std::uint64_t)));
  for (std::uint64_t files = in.varint(); in.ok() && files > 0; --files) {
    static_cast<void>(in.bytes());
    const std::uint64_t size_bytes = in.u64();
    const std::size_t hash_offset = text.size() - in.left();
    static_cast<void>(in.raw(sizeof(snapshot::ContentHash)));
    const std::uint64_t chunks = size_bytes / limits::snapshot_chunk_bytes +
                                 (size_bytes % limits::snapshot_chunk_bytes != 0);
    if (!in.ok() || chunks > in.left() / sizeof(snapshot::ContentHash)) break;
    const auto hash = snapshot::hash_content(in.raw(chunks * sizeof(snapshot::ContentHash)));
    std::memcpy(out.data() + hash_offset, &hash.high, sizeof hash.high);
    std::memcpy(out.data() + hash_offset + sizeof hash.high, &hash.low, sizeof hash.low);
  }
  return out;
}

// A manifest of files with this content, named in their order.
[[nodiscard]] inline snapshot::Manifest manifest_of(const std::vector<std::string>& contents) {
  snapshot::Manifest manifest;
  manifest.cluster = ClusterId(5);
  manifest.id = {Term(3), Index(9)};
  manifest.config_id = {Term(1), Index(1)};
  manifest.config = "configuration";
  manifest.revision = 7;
  manifest.state_format = 1;
  for (const std::string& content : contents) {
    snapshot::ManifestFile file;
    file.name = "file-" + std::to_string(manifest.files.size());
    file.size_bytes = content.size();
    for (std::size_t at = 0; at < content.size(); at += limits::snapshot_chunk_bytes) {
      file.chunks.push_back(snapshot::hash_content(
          std::string_view(content).substr(at, limits::snapshot_chunk_bytes)));
    }
    file.hash = snapshot::hash_chunks(file.chunks);
    manifest.files.push_back(std::move(file));
  }
  return manifest;
}

}  // namespace aspen::fuzz
