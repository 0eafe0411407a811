// Writes a state as a snapshot of etcd, which `etcdutl snapshot restore` of 3.4 to 3.7 takes: a
// bbolt database and its SHA-256. It has keys, history, compaction revision, leases, users and
// roles. The file begins with its size, so the state is read twice: to measure it and to write it.
//
// Owner: the caller; the view outlives it and does not change. Thread: one at a time; calls block.
// Memory: `sort_bytes`, one revision, and the leases, users and roles. Possible errors: corrupt,
// io_error, unsupported (a newer format); after one the export is useless.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "node/base/error.h"
#include "node/crypto/sha256.h"
#include "node/port/state_store.h"

namespace aspen::etcd_files {

class EtcdExport {
 public:
  // etcd orders by revision, and Aspen has no such index below the compaction revision. Those keys
  // are sorted in parts of `sort_bytes`, and each part costs a scan of all keys without values.
  static constexpr std::size_t sort_bytes_default = 64 * 1024 * 1024;

  explicit EtcdExport(const StateView& view, std::size_t sort_bytes = sort_bytes_default);
  ~EtcdExport();
  EtcdExport(const EtcdExport&) = delete;
  EtcdExport& operator=(const EtcdExport&) = delete;

  // One step of the first pass. True: it is done.
  [[nodiscard]] Result<bool> measure();
  // Precondition of both: measure() returned true.
  [[nodiscard]] std::uint64_t size_bytes() const noexcept;
  // The next piece of the file; empty at its end.
  [[nodiscard]] Result<std::string> next();

 private:
  class Pass;

  const StateView& view_;
  const std::size_t sort_bytes_;
  std::unique_ptr<Pass> pass_;
  std::uint64_t pages_ = 0;  // 0 until measured
  std::uint64_t given_bytes_ = 0;
  crypto::Sha256 sum_;
};

}  // namespace aspen::etcd_files
