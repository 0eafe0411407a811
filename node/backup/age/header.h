// The front of an age file: for each public key the file's own key, sealed so that only the holder
// of the secret one gets it, and a code over all of it. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "node/backup/age/keys.h"
#include "node/base/error.h"
#include "node/port/entropy.h"

namespace aspen::backup::age {

inline constexpr std::string_view first_line = "age-encryption.org/v1\n";
// Of what is read: hundreds of readers.
inline constexpr std::size_t header_bytes_max = 65'536;

using FileKey = std::array<std::uint8_t, 16>;
[[nodiscard]] std::string_view view(const FileKey& key) noexcept;

[[nodiscard]] std::string write_header(const FileKey& key, const std::vector<Key>& readers,
                                       Entropy& entropy);

struct Header {
  FileKey key{};
  std::size_t size_bytes = 0;  // what follows is the payload
};
// `text`: the file's front, header_bytes_max of it if it has as many. Possible errors: corrupt,
// unauthenticated (it is encrypted for others).
[[nodiscard]] Result<Header> read_header(std::string_view text, const std::vector<Key>& secret);
// The same for one who has the file's key.
[[nodiscard]] Result<Header> read_header(std::string_view text, const FileKey& key);

}  // namespace aspen::backup::age
