// Makes a stalled write fail when the disk is full.
//
// RocksDB stalls writes while flushes or compactions lag. If one of those then runs out of space,
// 7.8 fails the write, but later releases keep it waiting until there is room. The node must learn
// of the full disk instead, so with those releases this class waits, and watches for the error.
//
// Owner: one database, as its listener. write(): the writer; RocksDB calls from any thread.
#pragma once

#include <mutex>

#include <rocksdb/db.h>
#include <rocksdb/listener.h>

namespace aspen::storage::rocksdb {

class StalledWrites final : public ::rocksdb::EventListener {
 public:
  // Precondition: this is a listener of `db`.
  [[nodiscard]] ::rocksdb::Status write(::rocksdb::DB& db, ::rocksdb::WriteOptions options,
                                        ::rocksdb::WriteBatch& writes) const;

  void OnBackgroundError(::rocksdb::BackgroundErrorReason, ::rocksdb::Status* error) override;
  void OnErrorRecoveryEnd(const ::rocksdb::BackgroundErrorRecoveryInfo& recovery) override;

 private:
  [[nodiscard]] ::rocksdb::Status error() const;

  mutable std::mutex mutex_;
  ::rocksdb::Status error_;  // of the background work, until it has recovered
};

}  // namespace aspen::storage::rocksdb
