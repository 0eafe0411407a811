// Gives the space of erased rows back. RocksDB drops them whenever it happens to rewrite the tables
// that hold them, which may be never; this asks it to rewrite all tables once that is worth its
// price:
// - on request and above the quota, as soon as anything was erased;
// - otherwise when about half of the rows were, or anything and the quota is near, and not more
//   often than the disk can bear.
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

namespace aspen::storage::rocksdb {

// An integer that RocksDB tells about itself; 0 if it does not.
[[nodiscard]] std::uint64_t property(::rocksdb::DB& database, const std::string& name);

// What the newest state takes in tables, blob files and write buffers. Erased rows count until they
// are gone, so that this never falls below what is left.
[[nodiscard]] std::uint64_t bytes_in_use(::rocksdb::DB& database);

class Reclaimer {
 public:
  // quota_bytes: what bytes_in_use() should not exceed; 0: no quota.
  Reclaimer(::rocksdb::DB& database, std::uint64_t quota_bytes);
  // Breaks off what is under way.
  ~Reclaimer();
  Reclaimer(const Reclaimer&) = delete;
  Reclaimer& operator=(const Reclaimer&) = delete;

  // Reclaims all that was erased before the call, if the disk has room for the new tables. Any
  // thread may call both; neither blocks.
  void request();
  // True until every request is done.
  [[nodiscard]] bool busy() const;

 private:
  using Clock = std::chrono::steady_clock;
  // Which tables there are, and whether the quota was exceeded.
  struct Situation {
    std::uint64_t version = 0;
    bool urgent = false;
    friend bool operator==(const Situation&, const Situation&) noexcept = default;
  };

  void run();
  void look();
  void serve_request();
  [[nodiscard]] std::uint64_t free_bytes() const;
  [[nodiscard]] bool has_room() const;
  [[nodiscard]] bool worth_it(bool room_is_scarce) const;
  void rewrite(const ::rocksdb::CompactRangeOptions& options = {});
  // `any_garbage`: as in BlobRewriteRules.
  void collect_blobs(bool any_garbage);

  ::rocksdb::DB& database_;
  const std::uint64_t quota_bytes_;
  bool urgent_ = false;  // the quota was exceeded, and nothing was rewritten since
  Situation judged_;
  std::uint64_t blobs_judged_ = 0;  // the version
  Clock::time_point urgent_from_;   // not again before, if the quota is exceeded
  Clock::time_point from_;          // and if it is not
  mutable std::mutex mutex_;        // of `ends_` and the requests
  std::condition_variable wake_;
  bool ends_ = false;
  std::uint64_t requests_ = 0;
  std::uint64_t requests_done_ = 0;
  std::thread thread_;  // last: it uses the others
};

}  // namespace aspen::storage::rocksdb
