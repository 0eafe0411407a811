#include "node/storage/rocksdb/stalled_writes.h"

#include <chrono>
#include <thread>

#include <rocksdb/version.h>

#include "node/storage/rocksdb/reclaimer.h"

namespace aspen::storage::rocksdb {

::rocksdb::Status StalledWrites::write(::rocksdb::DB& db, ::rocksdb::WriteOptions options,
                                       ::rocksdb::WriteBatch& writes) const {
  options.no_slowdown = ROCKSDB_MAJOR >= 8;
  ::rocksdb::Status status = db.Write(options, &writes);
  if (!options.no_slowdown || !status.IsIncomplete()) return status;
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(1))) {
    if (status = error(); !status.ok()) return status;
    if (property(db, ::rocksdb::DB::Properties::kIsWriteStopped) == 0) break;
  }
  // The first attempt has switched the write buffer if that was due. At most a delay is left.
  options.no_slowdown = false;
  return db.Write(options, &writes);
}

void StalledWrites::OnBackgroundError(::rocksdb::BackgroundErrorReason, ::rocksdb::Status* error) {
  const std::lock_guard lock(mutex_);
  error_ = *error;
}

void StalledWrites::OnErrorRecoveryEnd(const ::rocksdb::BackgroundErrorRecoveryInfo& recovery) {
  const std::lock_guard lock(mutex_);
  error_ = recovery.new_bg_error;
}

::rocksdb::Status StalledWrites::error() const {
  const std::lock_guard lock(mutex_);
  return error_;
}

}  // namespace aspen::storage::rocksdb
