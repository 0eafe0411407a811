// SHA256_Update is the only way into OpenSSL's blocks that needs no memory of its own.
#define OPENSSL_SUPPRESS_DEPRECATED
#include "node/storage/snapshot/sha256.h"

#include <openssl/sha.h>

#include <algorithm>
#include <iterator>

#include "node/base/assert.h"

namespace aspen::snapshot {
namespace {

// By OpenSSL, which has it in assembly: its state is ours, so that ours stays a value.
void compress_blocks(std::array<std::uint32_t, 8>& state, const std::uint8_t* blocks,
                     std::size_t size_bytes) noexcept {
  ASPEN_ASSERT(size_bytes % SHA256_CBLOCK == 0);
  SHA256_CTX context{};
  std::ranges::copy(state, std::begin(context.h));
  context.md_len = SHA256_DIGEST_LENGTH;
  const int done = SHA256_Update(&context, blocks, size_bytes);
  ASPEN_ASSERT(done == 1 && context.num == 0);
  std::ranges::copy(context.h, state.begin());
}

}  // namespace

void Sha256::compress(const std::uint8_t* block) noexcept {
  compress_blocks(state_, block, block_bytes);
}

void Sha256::update(std::string_view part) noexcept {
  ASPEN_ASSERT(rest_bytes_ < block_bytes);
  total_bytes_ += part.size();
  const auto* bytes = reinterpret_cast<const std::uint8_t*>(part.data());
  std::size_t left = part.size();
  if (rest_bytes_ > 0) {
    const std::size_t taken = std::min(left, block_bytes - rest_bytes_);
    std::copy_n(bytes, taken, rest_.begin() + static_cast<std::ptrdiff_t>(rest_bytes_));
    rest_bytes_ += taken;
    bytes += taken;
    left -= taken;
    if (rest_bytes_ < block_bytes) return;
    compress(rest_.data());
    rest_bytes_ = 0;
  }
  const std::size_t whole = left - left % block_bytes;
  if (whole > 0) compress_blocks(state_, bytes, whole);
  bytes += whole;
  left -= whole;
  std::copy_n(bytes, left, rest_.begin());
  rest_bytes_ = left;
  ASPEN_ASSERT(rest_bytes_ < block_bytes);
}

Digest Sha256::finish() noexcept {
  const std::uint64_t bits = total_bytes_ * 8;
  const std::size_t zeros = (2 * block_bytes - 9 - rest_bytes_) % block_bytes;
  std::string end(1 + zeros, '\0');
  end.front() = '\x80';
  for (int shift = 56; shift >= 0; shift -= 8) {
    end.push_back(static_cast<char>((bits >> static_cast<unsigned>(shift)) & 0xffU));
  }
  update(end);
  ASPEN_ASSERT(rest_bytes_ == 0);
  Digest digest;
  for (std::size_t i = 0; i < digest.size(); ++i) {
    digest[i] = static_cast<std::uint8_t>(state_[i / 4] >> (24 - 8 * (i % 4)));
  }
  return digest;
}

Digest sha256(std::string_view text) noexcept {
  Sha256 sum;
  sum.update(text);
  return sum.finish();
}

std::string to_hex(const Digest& digest) {
  static constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const std::uint8_t byte : digest) {
    text.push_back(digits[byte >> 4U]);
    text.push_back(digits[byte & 15U]);
  }
  return text;
}

}  // namespace aspen::snapshot
