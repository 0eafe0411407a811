// The newest versions of the keys that were written or read last, with their values, so that a put
// to a busy key needs no read, and a read of it none either. It holds what is in the state store
// and nothing else: the Store puts in what a batch wrote after the batch is written.
//
// A key has eight places to be at; where they are taken, it takes that of the one that came first.
//
// Owned by a Store. Bound: `bytes_max`, which it takes as it fills. Half of it is for the keys; for
// values there is what those leave, and old ones go first, more or less. Values that nobody uses
// expire, so its size follows the load. Values that were only written get `written_bytes_max`.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/bytes.h"
#include "node/kv/layout.h"

namespace aspen::kv {

// A version that a change replaced.
struct Replaced {
  std::string key;
  layout::Meta meta;
  Bytes value;
};

class RecentKeys {
 public:
  static constexpr std::size_t bytes_default = 16 * 1024 * 1024;
  static constexpr std::size_t bytes_min = 64 * 1024;
  static constexpr std::size_t key_bytes_max = 128;
  static constexpr std::size_t value_bytes_max = 32 * 1024;
  static constexpr std::size_t written_bytes_max = 32 * 1024 * 1024;
  static constexpr std::size_t ages = 16;

  struct Slot {
    std::string key;  // empty: a free place
    Bytes value;
    layout::Meta meta;
    bool live = false;
    bool has_value = false;  // of a live key: `value` is that of the newest version
    bool used = false;       // since age() last came by
    bool unread = false;     // `value` came from set_written()
    bool missed = false;     // set_read() has left this version out once
  };

  // Precondition: bytes_max >= bytes_min.
  explicit RecentKeys(std::size_t bytes_max);

  // Null if the key is not known here, which says nothing about the store.
  [[nodiscard]] const Slot* find(std::string_view key) const noexcept { return slot_of(key); }
  void set_live(std::string_view key, const layout::Meta& meta, Bytes value);
  // The same for a write. Later writes displace the value unless it is read.
  void set_written(std::string_view key, const layout::Meta& meta, Bytes value);
  // The same after a read from the store. A large value is admitted at its second read.
  void set_read(std::string_view key, const layout::Meta& meta, std::string_view value);
  // Whether the key's value is here; then it counts as used.
  [[nodiscard]] bool touch(std::string_view key) noexcept;
  // The newest version, if its value is here; afterwards the value is not.
  [[nodiscard]] std::optional<Replaced> take(std::string_view key);
  // Its value is not known, or the key was deleted.
  void set(std::string_view key, bool live, const layout::Meta& meta);
  void clear() noexcept;
  // Drops a value that was not used for `ages` calls, or at most twice as many.
  void age() noexcept;

  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

 private:
  struct Group {
    static constexpr std::size_t places = 8;
    std::array<std::uint32_t, places> tags{};  // of the slots' keys
    std::array<Slot, places> slots;
    std::size_t next = 0;  // who comes takes this one
  };

  struct Write {
    Slot* slot;
    Revision revision;
    std::size_t bytes;
  };

  [[nodiscard]] Slot* slot_of(std::string_view key) const noexcept;
  // Null if the key is too long to be kept.
  [[nodiscard]] Slot* place_for(std::string_view key);
  void drop_value(Slot& slot) noexcept;
  void drop_some_values() noexcept;

  std::vector<std::unique_ptr<Group>> groups_;  // a power of two of them, made when needed
  std::deque<Write> writes_;                    // of large values, the oldest first
  std::size_t written_bytes_ = 0;
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::size_t hand_ = 0;  // the next group that loses its values
  std::size_t values_ = 0;
  std::size_t age_ = 0;  // which share of the groups age() visits next
};

}  // namespace aspen::kv
