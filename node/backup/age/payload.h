// What is in an age file, behind its header: a nonce, then pieces of 64 KiB that are sealed one by
// one, each for its place. The last one, which may be shorter, is marked, so that nothing can be
// cut off or added.
//
// Thread: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/backup/age/header.h"
#include "node/backup/age/primitives.h"

namespace aspen::backup::age {

inline constexpr std::size_t piece_bytes = 65'536;
inline constexpr std::size_t payload_nonce_bytes = 16;

enum class Place : std::uint8_t { inner, last };

class Payload {
 public:
  // `nonce`: the file's first payload_nonce_bytes behind the header.
  Payload(const FileKey& key, std::string_view nonce);

  void seal(std::uint64_t number, Place place, std::string_view piece, std::string& out) const;
  // Empty if it was changed, or belongs elsewhere.
  [[nodiscard]] std::optional<std::string> unseal(std::uint64_t number, Place place,
                                                  std::string_view sealed) const;

 private:
  const Key key_;
};

// The size of what is in so many sealed bytes. Empty: nobody wrote so many.
[[nodiscard]] std::optional<std::uint64_t> plain_bytes(std::uint64_t sealed_bytes) noexcept;

}  // namespace aspen::backup::age
