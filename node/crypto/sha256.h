// SHA-256 and HMAC-SHA-256 from OpenSSL, for digests that other programs check too or that must
// resist forgery. Our own checksums use checksum64(), which is faster.
//
// The header hides OpenSSL, so that deterministic modules can use it. Any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace aspen::crypto {

using Digest = std::array<std::uint8_t, 32>;

// Hashes input that arrives in parts. A copyable value that does not allocate.
class Sha256 {
 public:
  Sha256() noexcept;
  void update(std::string_view part) noexcept;
  // Call it once, after the last part.
  [[nodiscard]] Digest finish() noexcept;

 private:
  alignas(std::uint32_t) std::array<std::byte, 112> context_{};  // holds a SHA256_CTX
};

[[nodiscard]] Digest sha256(std::string_view text) noexcept;
[[nodiscard]] Digest hmac_sha256(std::string_view key, std::string_view text) noexcept;

// For secrets: its time does not show where they differ.
[[nodiscard]] bool equal(std::string_view a, std::string_view b) noexcept;

// 64 lower-case hex digits.
[[nodiscard]] std::string to_hex(const Digest& digest);
[[nodiscard]] inline std::string_view view(const Digest& digest) noexcept {
  return {reinterpret_cast<const char*>(digest.data()), digest.size()};
}

}  // namespace aspen::crypto
