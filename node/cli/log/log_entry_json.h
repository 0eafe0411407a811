// A Raft log entry as a line of JSON, without password hashes and token keys.
// docs/operations/log-dump.md describes the format. Pure.
#pragma once

#include <string>

#include "node/base/entry.h"

namespace aspen::cli {

struct LogEntryJson {
  std::string line;     // with its newline
  bool decoded = true;  // false: the line has an "error" in place of the entry's content
};

[[nodiscard]] LogEntryJson log_entry_json(const Entry& entry);

}  // namespace aspen::cli
