// Gives the space of erased rows back. RocksDB drops them whenever it happens to rewrite the tables
// that hold them, which may be never; this asks it to rewrite all tables once that is worth its
// price:
// - on request, above the quota and on a full disk, as soon as anything was erased;
// - when about half of the rows were, or anything and the quota is near, but not more often than
//   the disk can bear;
// - otherwise at a quarter of that rate, because a few erased rows may be most of the bytes.
// That shows which large values are dead. Their blob files are then rewritten in steps
// (blob_garbage.h).
//
// Has a thread of its own, which nobody waits for. Owner: an open database, which outlives it.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <string>
#include <thread>

#include <rocksdb/db.h>

#include "node/base/error.h"
#include "node/storage/rocksdb/compactor.h"

namespace aspen::storage::rocksdb {

// An integer that RocksDB tells about itself; 0 if it does not.
[[nodiscard]] std::uint64_t property(::rocksdb::DB& database, const std::string& name);

// What the newest state takes in tables, blob files and write buffers. Erased rows count until they
// are gone, so that this never falls below what is left.
[[nodiscard]] std::uint64_t bytes_in_use(::rocksdb::DB& database);

class Reclaimer {
 public:
  // See RocksdbOptions. The quota is for bytes_in_use().
  struct Limits {
    std::uint64_t quota_bytes = 0;
    CompactionBudget budget;
  };
  Reclaimer(::rocksdb::DB& database, const Limits& limits);
  // Breaks off what is under way.
  ~Reclaimer();
  Reclaimer(const Reclaimer&) = delete;
  Reclaimer& operator=(const Reclaimer&) = delete;

  // Reclaims all that was erased before the call. Any thread may call these three; none blocks.
  void request();
  // True until every request is done.
  [[nodiscard]] bool busy() const;
  // As StateStore::reclaimed().
  [[nodiscard]] Result<void> outcome() const;

 private:
  using Clock = std::chrono::steady_clock;
  enum class Erased : std::uint8_t { nothing, little, much };

  void run();
  void look();
  [[nodiscard]] ::rocksdb::Status reclaim_all(bool flush);
  [[nodiscard]] Erased erased();
  [[nodiscard]] ::rocksdb::Status merge();
  // `any_garbage`: as in BlobRewriteRules.
  [[nodiscard]] ::rocksdb::Status collect_blobs(bool any_garbage);

  ::rocksdb::DB& database_;
  const std::uint64_t quota_bytes_;
  Compactor compactor_;
  bool urgent_ = false;  // space ran out, and nothing was merged since
  Erased erased_ = Erased::nothing;
  std::uint64_t tables_judged_ = 0;  // the version that `erased_` is of
  std::uint64_t blobs_judged_ = 0;   // likewise
  Clock::time_point urgent_from_;    // no merge before, if it is urgent
  Clock::time_point much_from_;      // if much was erased
  Clock::time_point little_from_;    // if little was
  mutable std::mutex mutex_;         // of `ends_` and the requests
  std::condition_variable wake_;
  bool ends_ = false;
  std::uint64_t requests_ = 0;
  std::uint64_t requests_done_ = 0;
  ::rocksdb::Status outcome_;  // of the last request
  std::thread thread_;         // last: it uses the others
};

}  // namespace aspen::storage::rocksdb
