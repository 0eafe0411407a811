// `aspenctl log dump`: the Raft log of a data directory as JSON lines.
//
// Thread: one; calls block. Memory: see node/storage/wal/inspection.h.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <string>

#include "node/cli/core/report.h"
#include "node/client/client.h"

namespace aspen::cli {

struct LogDumpArguments {
  std::string data_directory;
  std::uint64_t from = 0;  // 0: the oldest entry
  std::uint64_t to = UINT64_MAX;
};

// Prints what is readable before it fails. Warnings go to `err`.
[[nodiscard]] client::Outcome<Report> dump_log(const LogDumpArguments& arguments, std::ostream& out,
                                               std::ostream& err);

}  // namespace aspen::cli
