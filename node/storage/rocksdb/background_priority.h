// Lowers the CPU priority of the threads that flush and compact, so that requests do not queue
// behind them on a node with few cores. Only a little: writes stall if a flush starves.
//
// Owner: one database, as its listener. RocksDB calls it on the thread that does the work.
#pragma once

#include <unistd.h>

#include <rocksdb/listener.h>

namespace aspen::storage::rocksdb {

class BackgroundPriority final : public ::rocksdb::EventListener {
 public:
  void OnFlushBegin(::rocksdb::DB*, const ::rocksdb::FlushJobInfo&) override { lower(); }
  void OnCompactionBegin(::rocksdb::DB*, const ::rocksdb::CompactionJobInfo&) override { lower(); }

 private:
  // On Linux the nice value belongs to the thread.
  static void lower() noexcept {
    constexpr int steps = 5;
    static thread_local const int lowered = ::nice(steps);
    static_cast<void>(lowered);
  }
};

}  // namespace aspen::storage::rocksdb
