#include "node/storage/snapshot/container.h"

#include <algorithm>
#include <span>
#include <utility>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/base/limits.h"
#include "node/crypto/sha256.h"
#include "node/storage/snapshot/foreign_file.h"

namespace aspen::snapshot {
namespace {

constexpr std::uint64_t digest_bytes = sizeof(Digest);

std::uint64_t padding_after(std::uint64_t bytes) noexcept {
  return (container_alignment - bytes % container_alignment) % container_alignment;
}

tl::unexpected<Error> malformed(const char* what, std::uint64_t offset) noexcept {
  return fail(Code::corrupt, what, offset);
}

// As much as is read at a time.
std::string space_for(const File& file) {
  const std::uint64_t size_bytes = file.size_bytes().value_or(0);
  // Devices have a size of 0.
  if (size_bytes == 0) return std::string(limits::snapshot_chunk_bytes, '\0');
  return std::string(std::min<std::uint64_t>(size_bytes, limits::snapshot_chunk_bytes), '\0');
}

Result<Manifest> pour(FileSystem& files, const std::string& path, ContainerSink& sink) {
  auto file = files.open(path, OpenMode::existing);
  if (!file) return tl::unexpected(file.error());
  std::string space = space_for(**file);
  std::uint64_t at = 0;
  while (true) {
    auto got = (*file)->read(at, space);
    if (!got) return tl::unexpected(got.error());
    if (*got == 0) break;
    const std::string_view head = std::string_view(space).substr(0, *got);
    const char* foreign = at == 0 ? foreign_file(head.substr(0, foreign_head_bytes)) : nullptr;
    if (foreign != nullptr) return fail(Code::unsupported, foreign);
    at += *got;
    if (auto taken = sink.accept(head); !taken) return tl::unexpected(taken.error());
  }
  return sink.finish();
}

}  // namespace

std::uint64_t container_bytes(const Manifest& manifest) {
  const std::uint64_t bytes =
      container_head_bytes + encode(manifest).size() + digest_bytes + manifest.size_bytes();
  return bytes + padding_after(bytes) + digest_bytes;
}

// ---- source

ContainerSource::ContainerSource(FileSystem& files, std::string directory, Manifest manifest)
    : files_(files),
      directory_(std::move(directory)),
      manifest_(std::move(manifest)),
      chunks_(manifest_) {}

Result<std::string> ContainerSource::next() {
  ASPEN_ASSERT(chunk_ <= chunks_.size());
  std::string out;
  switch (stage_) {
    case Stage::head: {
      const std::string manifest = encode(manifest_);
      Writer head;
      head.raw(container_magic).u32(container_format);
      head.u32(static_cast<std::uint32_t>(manifest.size()));
      head.raw(manifest).raw(crypto::view(crypto::sha256(manifest)));
      out = head.take();
      stage_ = chunks_.size() > 0 ? Stage::content : Stage::end;
      break;
    }
    case Stage::content: {
      auto chunk = next_chunk();
      if (!chunk) return chunk;
      out = std::move(*chunk);
      if (++chunk_ == chunks_.size()) stage_ = Stage::end;
      break;
    }
    case Stage::end:
      out.assign(padding_after(given_bytes_), '\0');
      sum_.update(out);
      out += crypto::view(sum_.finish());
      stage_ = Stage::over;
      return out;
    case Stage::over:
      return out;
  }
  ASPEN_ASSERT(!out.empty());
  sum_.update(out);
  given_bytes_ += out.size();
  return out;
}

Result<std::string> ContainerSource::next_chunk() {
  const ChunkPlace place = chunks_.at(chunk_);
  if (!file_ || open_file_ != place.file) {
    auto file =
        files_.open(directory_ + "/" + manifest_.files[place.file].name, OpenMode::existing);
    if (!file) return tl::unexpected(file.error());
    file_ = std::move(*file);
    open_file_ = place.file;
  }
  std::string chunk(place.size_bytes, '\0');
  auto got = file_->read(place.offset, chunk);
  if (!got) return tl::unexpected(got.error());
  if (*got != chunk.size() || hash_content(chunk) != place.hash) {
    return malformed("a file of the snapshot has changed", place.offset);
  }
  ASPEN_ASSERT(chunk.size() <= limits::snapshot_chunk_bytes);
  return chunk;
}

// ---- sink

Result<void> ContainerSink::accept(std::string_view piece) {
  while (!piece.empty()) {
    if (stage_ == Stage::over)
      return malformed("unexpected data after the end of the snapshot", taken_bytes_);
    ASPEN_ASSERT(buffer_.size() < wanted_bytes_);
    const std::size_t taken = std::min<std::uint64_t>(piece.size(), wanted_bytes_ - buffer_.size());
    buffer_.append(piece.substr(0, taken));
    piece.remove_prefix(taken);
    if (buffer_.size() < wanted_bytes_) continue;
    taken_bytes_ += buffer_.size();
    if (stage_ != Stage::checksum) sum_.update(buffer_);
    if (auto turned = turn_stage(); !turned) return turned;
    buffer_.clear();
  }
  return {};
}

Result<void> ContainerSink::turn_stage() {
  ASPEN_ASSERT(buffer_.size() == wanted_bytes_);
  switch (stage_) {
    case Stage::head:
      return read_head();
    case Stage::manifest:
      return read_manifest();
    case Stage::content:
      return take_chunk();
    case Stage::padding:
      if (buffer_.find_first_not_of('\0') != std::string::npos) {
        return malformed("the snapshot's padding is not zero", taken_bytes_);
      }
      await_checksum();
      return {};
    case Stage::checksum:
      if (buffer_ != crypto::view(expected_)) {
        return malformed("the snapshot's checksum does not match", taken_bytes_);
      }
      stage_ = Stage::over;
      return {};
    case Stage::over:
      break;
  }
  ASPEN_UNREACHABLE();
}

Result<void> ContainerSink::read_head() {
  Reader in(buffer_);
  if (in.raw(container_magic.size()) != container_magic) {
    return malformed("the file is not an Aspen snapshot", 0);
  }
  const std::uint32_t format = in.u32();
  if (format > container_format) {
    return fail(Code::unsupported, "the snapshot has a newer format than this release supports",
                format);
  }
  const std::uint32_t manifest_bytes = in.u32();
  if (format == 0 || manifest_bytes > limits::snapshot_manifest_bytes_max) {
    return malformed("the snapshot's header is malformed", 0);
  }
  ASPEN_ASSERT(in.done());
  stage_ = Stage::manifest;
  wanted_bytes_ = manifest_bytes + digest_bytes;
  return {};
}

Result<void> ContainerSink::read_manifest() {
  ASPEN_ASSERT(buffer_.size() >= digest_bytes);
  const std::string_view text = std::string_view(buffer_).substr(0, buffer_.size() - digest_bytes);
  if (crypto::view(crypto::sha256(text)) != std::string_view(buffer_).substr(text.size())) {
    return malformed("the snapshot's manifest is damaged", container_head_bytes);
  }
  auto manifest = decode_manifest(text);
  if (!manifest) return tl::unexpected(manifest.error());
  manifest_ = std::move(*manifest);
  chunks_ = std::make_unique<ChunkMap>(manifest_);
  ASPEN_ASSERT(chunk_ == 0 && files_begun_ == 0);
  if (files_ != nullptr) {
    if (auto made = files_->create_directory(directory_); !made) return made;
  }
  return await_chunk_or_end();
}

Result<void> ContainerSink::await_chunk_or_end() {
  ASPEN_ASSERT(chunk_ <= chunks_->size());
  if (chunk_ < chunks_->size()) {
    stage_ = Stage::content;
    wanted_bytes_ = chunks_->at(chunk_).size_bytes;
    return {};
  }
  // Empty files at the end have no chunk.
  if (auto begun = next_file(); !begun) return begun;
  stage_ = Stage::padding;
  wanted_bytes_ = padding_after(taken_bytes_);
  if (wanted_bytes_ == 0) await_checksum();
  return {};
}

void ContainerSink::await_checksum() {
  expected_ = sum_.finish();
  stage_ = Stage::checksum;
  wanted_bytes_ = digest_bytes;
}

Result<void> ContainerSink::take_chunk() {
  const ChunkPlace place = chunks_->at(chunk_);
  ASPEN_ASSERT(buffer_.size() == place.size_bytes);
  if (hash_content(buffer_) != place.hash) {
    return malformed("a file of the snapshot is damaged", taken_bytes_ - buffer_.size());
  }
  while (files_begun_ <= place.file) {
    if (auto begun = next_file(); !begun) return begun;
  }
  if (file_) {
    const std::string_view part = buffer_;
    if (auto written = file_->write(place.offset, std::span(&part, 1)); !written) return written;
  }
  ++chunk_;
  return await_chunk_or_end();
}

// Ends the file under way and begins the next one, or all that are left behind the last chunk.
Result<void> ContainerSink::next_file() {
  ASPEN_ASSERT(files_begun_ <= manifest_.files.size());
  const bool rest = chunk_ >= chunks_->size();
  do {
    if (file_) {
      if (auto synced = file_->sync(); !synced) return synced;
      file_.reset();
    }
    if (files_begun_ == manifest_.files.size()) return {};
    const std::string path = directory_ + "/" + manifest_.files[files_begun_++].name;
    if (files_ == nullptr) continue;
    auto file = files_->open(path, OpenMode::create_new);
    if (!file) return tl::unexpected(file.error());
    file_ = std::move(*file);
  } while (rest);
  return {};
}

Result<Manifest> ContainerSink::finish() {
  if (taken_bytes_ == 0 && buffer_.empty()) return malformed("the file is empty", 0);
  if (stage_ != Stage::over) return malformed("the snapshot is truncated", taken_bytes_);
  ASPEN_ASSERT(files_begun_ == manifest_.files.size());
  ASPEN_ASSERT(!file_);
  if (files_ != nullptr) {
    if (auto synced = files_->sync_directory(directory_); !synced) {
      return tl::unexpected(synced.error());
    }
  }
  return std::move(manifest_);
}

// ---- files

Result<Manifest> verify_container(FileSystem& files, const std::string& path) {
  ContainerSink sink;
  return pour(files, path, sink);
}

Result<Manifest> read_container_manifest(FileSystem& files, const std::string& path) {
  const auto file = files.open(path, OpenMode::existing);
  if (!file) return tl::unexpected(file.error());
  constexpr std::size_t piece_bytes = 64 * 1024;
  std::string space(piece_bytes, '\0');
  ContainerSink sink;
  for (std::uint64_t at = 0; sink.manifest() == nullptr;) {
    const auto got = (*file)->read(at, space);
    if (!got) return tl::unexpected(got.error());
    if (*got == 0) return sink.finish();  // it is cut short
    const auto taken = sink.accept(std::string_view(space).substr(0, *got));
    if (!taken && sink.manifest() == nullptr) return tl::unexpected(taken.error());
    at += *got;
  }
  return *sink.manifest();
}

Result<Manifest> unpack_container(FileSystem& files, const std::string& path,
                                  const std::string& directory) {
  ContainerSink sink(files, directory);
  return pour(files, path, sink);
}

}  // namespace aspen::snapshot
