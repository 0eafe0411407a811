// What a session carries, one behind the other in a parcel: a head and a body.
//
//   offset  0  u32  bytes of the body
//           4  u8   kind
//           5  u64  the actor it is for; of a reply: the number of its request
//          13  u64  key of the message (message_kind.h)
//
// The body of a request begins with its number, a u64. That of a piece is a part of one entry that
// is too large to travel in one go: its total size, a u32, and the bytes that come next.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

namespace aspen::remote {

// What a cast between two sessions is, by its first byte. A parcel goes on with the sender's life,
// a u32, and its number, a u64; then come entries.
enum class Envelope : std::uint8_t { greeting = 1, parcel = 2, receipt = 3 };
inline constexpr std::size_t parcel_head_bytes = 13;

enum class EntryKind : std::uint8_t { tell = 1, ask = 2, reply = 3, notice = 4, piece = 5 };
inline constexpr std::uint8_t entry_kind_max = 5;
inline constexpr std::size_t entry_head_bytes = 21;

struct EntryHead {
  std::uint32_t body_bytes = 0;
  EntryKind kind = EntryKind::tell;
  std::uint64_t to = 0;
  std::uint64_t key = 0;
};

[[nodiscard]] inline std::array<char, entry_head_bytes> encode(const EntryHead& head) noexcept {
  std::array<char, entry_head_bytes> bytes;
  std::memcpy(&bytes[0], &head.body_bytes, 4);
  std::memcpy(&bytes[4], &head.kind, 1);
  std::memcpy(&bytes[5], &head.to, 8);
  std::memcpy(&bytes[13], &head.key, 8);
  return bytes;
}

struct Entry {
  EntryHead head;
  std::string_view body;
  std::string_view whole;
};

// Takes the next entry off the front. Nothing if there is none, or the bytes are no entry: `bytes`
// is empty in the first case alone.
[[nodiscard]] inline std::optional<Entry> take_entry(std::string_view& bytes) noexcept {
  if (bytes.size() < entry_head_bytes) return std::nullopt;
  Entry entry;
  std::uint8_t kind = 0;
  std::memcpy(&entry.head.body_bytes, &bytes[0], 4);
  std::memcpy(&kind, &bytes[4], 1);
  std::memcpy(&entry.head.to, &bytes[5], 8);
  std::memcpy(&entry.head.key, &bytes[13], 8);
  if (kind == 0 || kind > entry_kind_max) return std::nullopt;
  if (entry.head.body_bytes > bytes.size() - entry_head_bytes) return std::nullopt;
  entry.head.kind = static_cast<EntryKind>(kind);
  entry.whole = bytes.substr(0, entry_head_bytes + entry.head.body_bytes);
  entry.body = entry.whole.substr(entry_head_bytes);
  bytes.remove_prefix(entry.whole.size());
  return entry;
}

}  // namespace aspen::remote
