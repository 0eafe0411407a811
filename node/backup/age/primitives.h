// The algorithms of age files, by OpenSSL: X25519, HKDF with SHA-256, ChaCha20-Poly1305.
//
// Thread: any.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace aspen::backup::age {

inline constexpr std::size_t key_bytes = 32;
inline constexpr std::size_t nonce_bytes = 12;
inline constexpr std::size_t tag_bytes = 16;

using Key = std::array<std::uint8_t, key_bytes>;
using Nonce = std::array<std::uint8_t, nonce_bytes>;

[[nodiscard]] std::string_view view(const Key& key) noexcept;
// Precondition: key_bytes of them.
[[nodiscard]] Key key_of(std::string_view bytes) noexcept;

[[nodiscard]] Key public_key_of(const Key& secret);
// What both ends of a pair of keys have in common. Empty: `other` is no key that anybody has.
[[nodiscard]] std::optional<Key> agree(const Key& secret, const Key& other);

// `info` says what the derived key is for.
[[nodiscard]] Key derive(std::string_view secret, std::string_view salt, std::string_view info);

// Appends the text, sealed, and its tag. A nonce is used once with a key.
void seal(const Key& key, const Nonce& nonce, std::string_view text, std::string& out);
// The text; empty if it was changed, or sealed otherwise.
[[nodiscard]] std::optional<std::string> unseal(const Key& key, const Nonce& nonce,
                                                std::string_view sealed);

}  // namespace aspen::backup::age
