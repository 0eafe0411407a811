#include "node/backup/age/payload.h"

#include "node/base/assert.h"

namespace aspen::backup::age {
namespace {

// The piece's number, big-endian, and whether it is the last.
Nonce nonce_of(std::uint64_t number, Place place) {
  constexpr std::size_t number_end = nonce_bytes - 1;
  constexpr std::uint64_t bits = 8;
  Nonce nonce{};
  for (std::size_t i = 0; i < sizeof number; ++i) {
    nonce[number_end - 1 - i] = static_cast<std::uint8_t>(number >> (bits * i));
  }
  nonce[number_end] = place == Place::last ? 1 : 0;
  return nonce;
}

}  // namespace

Payload::Payload(const FileKey& key, std::string_view nonce)
    : key_(derive(view(key), nonce, "payload")) {
  ASPEN_ASSERT(nonce.size() == payload_nonce_bytes);
}

void Payload::seal(std::uint64_t number, Place place, std::string_view piece,
                   std::string& out) const {
  ASPEN_ASSERT(piece.size() == piece_bytes || (place == Place::last && piece.size() < piece_bytes));
  age::seal(key_, nonce_of(number, place), piece, out);
}

std::optional<std::string> Payload::unseal(std::uint64_t number, Place place,
                                           std::string_view sealed) const {
  return age::unseal(key_, nonce_of(number, place), sealed);
}

std::optional<std::uint64_t> plain_bytes(std::uint64_t sealed_bytes) noexcept {
  constexpr std::uint64_t whole = piece_bytes + tag_bytes;
  const std::uint64_t last = sealed_bytes % whole;
  const std::uint64_t pieces = sealed_bytes / whole;
  if (last == 0) return pieces == 0 ? std::nullopt : std::optional(pieces * piece_bytes);
  // Only an empty file has an empty piece.
  const bool possible = last > tag_bytes || (last == tag_bytes && pieces == 0);
  if (!possible) return std::nullopt;
  return pieces * piece_bytes + last - tag_bytes;
}

}  // namespace aspen::backup::age
