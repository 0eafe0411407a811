// Whether the disk of the data directory is full, and what the log still takes then. Full is less
// than the reserve that votes and the state store need, or a log that gets no room for another
// segment: so it is with a quota, whatever looks free.
//
// While it is full the log takes what makes room, as far as it has room itself; and one window of
// the entries that were under way when the disks filled up, without which the next leader could
// commit nothing. More of those would fill what the state store has left.
//
// Owner: the RaftActor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "node/raft/message.h"

namespace aspen::replica {

enum class Entries : std::uint8_t { under_way, make_room };

class DiskRoom {
 public:
  struct Found {
    std::uint64_t free_bytes = 0;
    std::uint64_t log_bytes = 0;  // of entries that the log takes without more room
    bool log_lacks_room = false;  // there was none for another segment
    bool log_is_written = false;  // no entry is on its way to the log: log_bytes is exact
  };

  explicit DiskRoom(std::uint64_t reserve_bytes) noexcept : reserve_bytes_(reserve_bytes) {}

  // True if the disk became full, or has room again.
  bool measured(const Found& found) noexcept;
  [[nodiscard]] bool full() const noexcept { return full_; }
  // How much more may be written before the disk counts as full.
  [[nodiscard]] std::uint64_t headroom_bytes() const noexcept {
    return full_ || found_.free_bytes < reserve_bytes_ ? 0 : found_.free_bytes - reserve_bytes_;
  }
  // Whether the log accepts a peer's message. A full disk accepts only votes, entries that free
  // space, and some of the entries that were in flight.
  [[nodiscard]] bool takes(const raft::Message& message) noexcept;
  // Whether the log takes such entries all the same; then their room is taken. Precondition: full.
  [[nodiscard]] bool take(Entries what, std::size_t count, std::uint64_t bytes) noexcept;
  // With the number that counts, for people; empty if it is not full.
  [[nodiscard]] std::string words() const;

 private:
  // What has to be free. A disk that was full gets some more first, or each flush of the state
  // would change the answer.
  [[nodiscard]] std::uint64_t needed_bytes() const noexcept;

  const std::uint64_t reserve_bytes_;
  Found found_;
  bool full_ = false;
  std::uint64_t log_left_bytes_ = 0;
  std::uint64_t under_way_left_bytes_ = 0;
};

}  // namespace aspen::replica
