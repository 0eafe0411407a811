// Learns which files hold the log, and says whether they still have their names.
//
// Owner: the assembly; it outlives the log. Thread: the one that opens, writes or closes the log.
#pragma once

#include <string>

namespace aspen::storage::wal {

class SegmentWatch {
 public:
  virtual ~SegmentWatch() = default;

  // The log holds the segment open from add() to forget(), and does not rename it meanwhile.
  virtual void add(const std::string& path) = 0;
  virtual void forget(const std::string& path) = 0;
  // Safety: asked after each sync, before anything is acknowledged. False: a restart would not find
  // what was written to this segment.
  [[nodiscard]] virtual bool confirm(const std::string& path) = 0;
};

}  // namespace aspen::storage::wal
