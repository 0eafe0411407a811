// Lowers the CPU priority of the threads that flush and compact, so that requests do not queue
// behind them on a node with few cores. Only a little: writes stall if a flush starves.
//
// Owner: one database, as its listener. RocksDB calls it on the thread that does the work.
#pragma once

#include <rocksdb/listener.h>

#include "node/port/thread_priority.h"

namespace aspen::storage::rocksdb {

class BackgroundPriority final : public ::rocksdb::EventListener {
 public:
  void OnFlushBegin(::rocksdb::DB*, const ::rocksdb::FlushJobInfo&) override { lower(); }
  void OnCompactionBegin(::rocksdb::DB*, const ::rocksdb::CompactionJobInfo&) override { lower(); }

 private:
  static void lower() noexcept { lower_priority_of_this_thread(5); }
};

}  // namespace aspen::storage::rocksdb
