// Programs that tests and tools run beside themselves. A child is killed when the thread that
// started it ends, so that nothing is left of a test that dies.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace aspen::support {

struct Command {
  std::vector<std::string> words;    // the first is a path, or a name on PATH
  std::string log;                   // the file to whose end the program's output goes
  std::uint64_t open_files_max = 0;  // the hard limit; 0: that of the caller
};

// A program that cannot be run ends with status 127.
[[nodiscard]] pid_t start(const Command& command);

// The exit status of a child, 128 + N for signal N.
int wait_for_end(pid_t child);
// Nothing if it still runs after `patience`.
[[nodiscard]] std::optional<int> wait_for_end(pid_t child, std::chrono::milliseconds patience);

struct Ended {
  int status = -1;  // -1: it was killed because it did not end in time
  std::string output;
};
[[nodiscard]] Ended run_to_end(const std::vector<std::string>& words,
                               std::chrono::milliseconds patience = std::chrono::seconds(20));

// The content of a file, such as a log; empty if there is no such file.
[[nodiscard]] std::string read_text(const std::string& file);

}  // namespace aspen::support
