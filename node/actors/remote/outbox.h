// What goes to one node: entries, gathered in parcels that are numbered and kept until the other
// side has acknowledged them, so that a new link goes on where the last one broke. Pure.
//
// An entry above large_entry_bytes is cut into pieces, of which few are on their way at a time:
// others pass it. Those for the same actor wait behind it, and notices behind all.
//
// Owner: a Session, under its lock. Bound: the session asks held_bytes() before it adds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "node/actors/remote/entry.h"
#include "node/base/bytes.h"

namespace aspen::remote {

inline constexpr std::size_t parcel_bytes = 64 * 1024;  // then another one is begun
inline constexpr std::size_t large_entry_bytes = 64 * 1024;
inline constexpr std::size_t piece_bytes = 32 * 1024;
// On their way and not acknowledged: all parcels, and the pieces among them.
inline constexpr std::size_t window_bytes = 4 * 1024 * 1024;
inline constexpr std::size_t pieces_window_bytes = 256 * 1024;

class Outbox {
 public:
  // What keeps the order of the messages to one actor.
  struct Lane {
    std::uint64_t behind = 0;  // the number of a large entry; 0, or one that has left: none
  };

  // `life`: marks all parcels, for the other side.
  explicit Outbox(std::uint32_t life) noexcept : life_(life) {}

  // Where the next entry is written, at the end. What is not committed is cut off by the writer.
  [[nodiscard]] std::string& text() noexcept { return text_; }
  // The entry that begins at `from` is complete. The second keeps no order with others, the third
  // stays behind all that are there.
  void commit(std::size_t from, Lane& lane);
  void commit_alone(std::size_t from);
  void commit_last(std::size_t from);

  // The next parcel for the link; nothing if there is none, or enough is on its way.
  [[nodiscard]] std::optional<Bytes> next();
  // All up to this number have arrived. False if they cannot have.
  [[nodiscard]] bool acknowledge(std::uint64_t number) noexcept;
  // What was not acknowledged goes once more, beginning with this one, or all of it.
  void again_from(std::uint64_t number) noexcept;
  void again() noexcept { again_from(0); }

  [[nodiscard]] std::size_t held_bytes() const noexcept {
    return text_.size() + parcels_bytes_ + large_bytes_;
  }
  // Whether next() may have something, now or after an acknowledgement.
  [[nodiscard]] bool waiting() const noexcept {
    return next_ < parcels_.size() || !text_.empty() || !large_.empty();
  }

  // The number of the parcel that will carry the last of the present entries; nothing while a large
  // entry is still being cut.
  [[nodiscard]] std::optional<std::uint64_t> last_parcel() const noexcept {
    if (!large_.empty()) return std::nullopt;
    return last_number_ + (text_.empty() ? 0 : 1);
  }
  [[nodiscard]] bool acknowledged(std::uint64_t number) const noexcept {
    return number <= last_number_ && (parcels_.empty() || parcels_.front().number > number);
  }

  // Each entry that is not known to have arrived, in their order but for large ones; `sent`: it may
  // have.
  struct Left {
    Entry entry;
    bool sent = false;
  };
  void for_each_left(const std::function<void(const Left&)>& use) const;

 private:
  struct Parcel {
    std::uint64_t number = 0;
    Bytes bytes;
    std::size_t pieces_bytes = 0;
    bool sent = false;  // at least once
  };
  struct Large {
    std::uint64_t number = 0;
    std::string whole;
    std::size_t offset = 0;
    std::string followers;
  };
  // A large entry all of whose pieces are in parcels, up to that one.
  struct Cut {
    std::uint64_t last_parcel = 0;
    std::string front;  // of the entry: head, and what belongs to it
  };

  void follow(Large& large, std::size_t from);
  void close_if_full() {
    if (text_.size() >= parcel_bytes) close_text();
  }
  void close_text();
  void add_pieces();
  void release_followers(std::string_view followers);
  std::uint64_t begin_large(std::size_t from);
  [[nodiscard]] bool large(std::size_t from) const noexcept {
    return text_.size() - from > large_entry_bytes;
  }

  std::uint32_t life_;
  std::string text_;
  std::size_t text_pieces_bytes_ = 0;
  std::deque<Parcel> parcels_;
  std::size_t next_ = 0;  // in parcels_
  std::uint64_t last_number_ = 0;
  std::uint64_t last_sent_ = 0;
  std::size_t parcels_bytes_ = 0;
  std::size_t flying_bytes_ = 0;  // of the parcels before next_
  std::size_t pieces_bytes_ = 0;  // in parcels
  std::deque<Large> large_;
  std::uint64_t last_large_ = 0;
  std::size_t large_bytes_ = 0;  // with their followers
  std::deque<Cut> cut_;
};

}  // namespace aspen::remote
