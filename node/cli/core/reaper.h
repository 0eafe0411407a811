// The process between aspenctl and a Program. It is a child subreaper, so every process that the
// program starts stays its descendant, even after setsid() or a double fork. It also outlives an
// aspenctl that is killed, and ends those processes then.
//
// It is forked from a process with threads, so it must not allocate or lock.
#pragma once

#include <span>

#include "node/base/time.h"
#include "node/cli/core/descendants.h"

namespace aspen::cli {

// From aspenctl to the reaper. The end of the socket means `end`.
struct ReaperOrder {
  enum class Kind {
    signal,           // for the program's process group
    terminal_signal,  // the same, unless that is aspenctl's group, which has received it
    end,              // SIGTERM for all descendants, and SIGKILL after the grace period
    detach,           // exit and leave them running, unless they are being ended
  };
  Kind kind = Kind::end;
  int signal = 0;
};

struct ReaperSetup {
  char* const* words = nullptr;
  char* const* environment = nullptr;
  bool own_group = false;  // for the program
  Duration grace{};
  // SOCK_SEQPACKET. The reaper sends two ints: the errno of the start, and the program's status.
  int socket = -1;
  std::span<Descendant> buffer;
};

// Exits with 1 if a process survives SIGKILL, else with 0.
[[noreturn]] void run_reaper(const ReaperSetup& setup);

}  // namespace aspen::cli
