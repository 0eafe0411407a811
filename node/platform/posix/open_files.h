// How many files this process may have open, and who may have them. The system gives out the lowest
// free number, so a share is a bound for the numbers of its files (node/net/tcp/admission.h).
#pragma once

#include <cstddef>
#include <cstdint>

namespace aspen::platform::posix {

// Fewer are no node: the files of an idle one, a few tables of the state store and a few clients.
inline constexpr std::size_t open_files_min = 256;
inline constexpr std::size_t open_files_advised = 1024;  // with fewer, there is a warning
// Log, snapshots, sockets that listen, event loops, and what the libraries open besides.
inline constexpr std::size_t open_files_own = 64;
// Links with other members and probes, for which there are files when clients have taken theirs.
inline constexpr std::size_t open_files_links = 128;

// Raises the limit of open files to the highest that this process may have without privileges, and
// gives it.
[[nodiscard]] std::uint64_t raise_open_files_limit();

struct OpenFiles {
  std::size_t tables = 0;  // of the state store
  int clients_end = 0;     // connections of clients get numbers below this
  int links_end = 0;       // links with other members and probes, below this
};

// Precondition: limit >= open_files_min.
[[nodiscard]] OpenFiles share_open_files(std::uint64_t limit);

}  // namespace aspen::platform::posix
