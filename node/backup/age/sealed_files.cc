#include "node/backup/age/sealed_files.h"

#include <algorithm>
#include <span>
#include <utility>

#include "node/backup/age/payload.h"
#include "node/base/assert.h"
#include "node/port/files.h"

namespace aspen::backup::age {
namespace {

constexpr Error read_only{Code::unsupported, "encrypted files are read-only"};
constexpr const char* changed = "the file was modified or truncated after encryption";

// As many bytes as there are from there on, `size_bytes` at most.
Result<std::string> read_some(const File& file, std::uint64_t offset, std::size_t size_bytes) {
  std::string text(size_bytes, '\0');
  const auto read = file.read(offset, text);
  if (!read) return tl::unexpected<Error>(read.error());
  text.resize(*read);
  return text;
}

class SealedFile final : public ReadOnlyFile {
 public:
  SealedFile(std::unique_ptr<File> file, const Payload& payload, std::uint64_t begin,
             std::uint64_t size_bytes)
      : ReadOnlyFile(size_bytes, read_only),
        file_(std::move(file)),
        payload_(payload),
        begin_(begin) {}

  [[nodiscard]] Result<std::size_t> read(std::uint64_t offset,
                                         std::span<char> space) const override {
    std::size_t done = 0;
    while (done < space.size() && offset + done < size_bytes_) {
      const std::uint64_t at = offset + done;
      if (Result<void> got = fetch(at / piece_bytes); !got) return tl::unexpected(got.error());
      const std::size_t from = at % piece_bytes;
      ASPEN_ASSERT(from < piece_.size());
      const std::size_t some = std::min(space.size() - done, piece_.size() - from);
      std::copy_n(&piece_[from], some, &space[done]);
      done += some;
    }
    return done;
  }

 private:
  [[nodiscard]] Result<void> fetch(std::uint64_t number) const {
    if (number == number_ && !piece_.empty()) return {};
    constexpr std::size_t whole = piece_bytes + tag_bytes;
    const std::uint64_t at = begin_ + number * whole;
    const auto sealed = read_some(*file_, at, whole);
    if (!sealed) return tl::unexpected<Error>(sealed.error());
    const bool last = (number + 1) * piece_bytes >= size_bytes_;
    auto piece = payload_.unseal(number, last ? Place::last : Place::inner, *sealed);
    if (!piece) return fail(Code::corrupt, changed, at);
    piece_ = *std::move(piece);
    number_ = number;
    return {};
  }

  const std::unique_ptr<File> file_;
  const Payload payload_;
  const std::uint64_t begin_;  // of the first piece
  mutable std::string piece_;  // the one that was read last
  mutable std::uint64_t number_ = 0;
};

}  // namespace

Result<std::unique_ptr<File>> SealedFiles::open(const std::string& path, OpenMode mode) {
  auto opened = FileSystemDecorator::open(path, mode);
  if (!opened || mode != OpenMode::existing) return opened;
  const auto front = read_some(**opened, 0, first_line.size());
  if (!front) return tl::unexpected<Error>(front.error());
  if (*front != first_line) return opened;
  const auto text = read_some(**opened, 0, header_bytes_max);
  if (!text) return tl::unexpected<Error>(text.error());
  const auto header = known_ ? read_header(*text, *known_) : read_header(*text, secret_);
  if (!header) return tl::unexpected<Error>(header.error());
  const auto nonce = read_some(**opened, header->size_bytes, payload_nonce_bytes);
  const auto size = (*opened)->size_bytes();
  if (!nonce) return tl::unexpected<Error>(nonce.error());
  if (!size) return tl::unexpected<Error>(size.error());
  const std::uint64_t begin = header->size_bytes + payload_nonce_bytes;
  const auto plain = *size < begin ? std::nullopt : plain_bytes(*size - begin);
  if (!plain || nonce->size() != payload_nonce_bytes) return fail(Code::corrupt, changed, *size);
  const Payload payload(header->key, *nonce);
  // Nobody reads from an empty file, so its one piece is looked at here.
  if (*plain == 0) {
    const auto piece = read_some(**opened, begin, tag_bytes);
    if (!piece) return tl::unexpected<Error>(piece.error());
    if (!payload.unseal(0, Place::last, *piece)) return fail(Code::corrupt, changed, begin);
  }
  return std::make_unique<SealedFile>(*std::move(opened), payload, begin, *plain);
}

}  // namespace aspen::backup::age
