// A snapshot's file, as it is verified and restored. Choices: whether the rest is the file itself
// or a manifest and contents that a file is made of, and how many bytes come at a time. The laws:
// however it is cut, the verdict is the same; what is verified can be restored, and what was
// restored can be saved again as the same file.
#include "node/storage/snapshot/container.h"

#include <algorithm>

#include "node/crypto/sha256.h"
#include "node/storage/snapshot/foreign_file.h"
#include "tests/contract/sim_file_system.h"
#include "tests/fuzz/snapshot_seal.h"
#include "tests/fuzz/target.h"
#include "tests/storage/snapshot/container_files.h"

namespace aspen::fuzz::snapshot_container {
namespace {

using namespace snapshot;

constexpr int made = 1;
constexpr std::size_t content_bytes_max = 64 * 1024;

// Gives the manifest the hashes of the content that follows it, as far as there is any.
void adopt(std::string_view content, Manifest& manifest) {
  for (ManifestFile& file : manifest.files) {
    std::uint64_t left_bytes = file.size_bytes;
    for (ContentHash& hash : file.chunks) {
      const std::uint64_t wanted =
          std::min<std::uint64_t>(left_bytes, limits::snapshot_chunk_bytes);
      if (wanted > content.size()) return;
      hash = hash_content(content.substr(0, wanted));
      content.remove_prefix(wanted);
      left_bytes -= wanted;
    }
    file.hash = hash_chunks(file.chunks);
  }
}

// A whole file of an encoded manifest and what follows it.
std::string container_of(std::string_view text) {
  Reader in(text);
  std::string encoded = seal_manifest(in.bytes());
  std::string content(in.rest());
  if (auto manifest = decode_manifest(encoded)) {
    const std::uint64_t wanted = manifest->size_bytes();
    if (wanted <= content_bytes_max) content.resize(std::max(content.size(), wanted));
    adopt(content, *manifest);
    encoded = encode(*manifest);
  }
  Writer out;
  out.raw(container_magic).u32(container_format).u32(static_cast<std::uint32_t>(encoded.size()));
  out.raw(encoded).raw(crypto::view(crypto::sha256(encoded))).raw(content);
  while (out.size() % container_alignment != 0) out.u8(0);
  const Digest sum = crypto::sha256(out.view());
  out.raw(crypto::view(sum));
  return out.take();
}

Result<Manifest> verify_in_pieces(std::string_view file, std::size_t piece_bytes) {
  ContainerSink sink;
  while (!file.empty()) {
    const std::string_view piece = file.substr(0, piece_bytes);
    if (auto taken = sink.accept(piece); !taken) return tl::unexpected(taken.error());
    file.remove_prefix(piece.size());
  }
  return sink.finish();
}

void check(const std::string& file, std::size_t piece_bytes) {
  contract::SimFileSystem files;
  files.replace("backup/snap", file);
  const auto verified = verify_container(files, "backup/snap");
  const auto in_pieces = verify_in_pieces(file, piece_bytes);
  ASPEN_ASSERT(verified.has_value() == in_pieces.has_value());
  const auto restored = restore_container(files, "backup/snap", "fresh");
  ASPEN_ASSERT(verified.has_value() == restored.has_value());
  // Who reads only the beginning finds no fault that the whole has not.
  const auto beginning = read_container_manifest(files, "backup/snap");
  ASPEN_ASSERT(!verified || beginning == verified);
  if (!verified) {
    // Only who has a file can say what else it is.
    const bool foreign = foreign_file(file.substr(0, foreign_head_bytes)) != nullptr;
    ASPEN_ASSERT(verified.error().code == (foreign ? Code::unsupported : in_pieces.error().code));
    ASPEN_ASSERT(files.list("fresh")->empty());
    return;
  }
  ASPEN_ASSERT(*verified == *restored);
  ASPEN_ASSERT(save_container(files, "fresh", *restored, "backup/again").has_value());
  ASPEN_ASSERT(*verify_container(files, "backup/again") == *verified);
  // A manifest may spell its numbers longer than it has to.
  Reader head(std::string_view(file).substr(container_magic.size() + sizeof(container_format)));
  if (head.u32() == encode(*verified).size()) {
    ASPEN_ASSERT(files.content("backup/again") == file);
  }
}

std::string seed_of(const std::vector<std::string>& contents) {
  Writer out;
  out.bytes(encode(manifest_of(contents)));
  for (const std::string& content : contents) out.raw(content);
  return out.take();
}

std::vector<std::string> seeds() {
  return {input_of({made, 200}, seed_of({})), input_of({made, 1}, seed_of({"one", "", "two"})),
          input_of({made, 3}, seed_of({"", std::string(600, 'x')})),
          input_of({0, 255}, container_of(seed_of({"content"})))};
}

void attempt(std::string_view input) {
  Reader in(input);
  const int choice = in.u8();
  const std::size_t piece_bytes = std::size_t{in.u8()} + 1;
  check((choice & made) != 0 ? container_of(in.rest()) : std::string(in.rest()), piece_bytes);
}

// Beside the file there is a buffer of one chunk, and what was made of the file.
const Target target{"snapshot_container", seeds, attempt, {64, 4 * 1024 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::snapshot_container
