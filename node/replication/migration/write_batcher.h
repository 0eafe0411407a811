// Batches a migration's writes into transactions, because one commit for each key would be slow.
// Each write sets a key's final state, so a batch whose outcome is unknown can be sent again.
//
// Owner: the caller; the client outlives it. Thread: one; blocks. Bounds: txn_operations_max writes
// and 512 KiB, or one larger value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "etcd/rpc.pb.h"
#include "node/auth/types.h"
#include "node/replication/outcome.h"

namespace aspen::replication {

// Two failures after which a copy begins another pass. A key was to be written under a lease that
// has ended:
[[nodiscard]] bool lacks_lease(const Failure& failure);
// A compaction has overtaken the revision that is being read.
[[nodiscard]] bool was_compacted(const Failure& failure);

class WriteBatcher {
 public:
  // `fence`: of the restore that the writes belong to, if they do.
  explicit WriteBatcher(client::Client& to, auth::Fence fence = {})
      : to_(to), fence_(std::move(fence)) {}

  // All fail if what waits has to be written before, and that fails for a minute.
  [[nodiscard]] Outcome<void> put(const mvccpb::KeyValue& pair);
  [[nodiscard]] Outcome<void> erase(const std::string& key);
  [[nodiscard]] Outcome<void> flush();
  // Forgets what waits.
  void drop() noexcept;

  [[nodiscard]] std::uint64_t puts() const noexcept { return puts_; }
  [[nodiscard]] std::uint64_t deletes() const noexcept { return deletes_; }

 private:
  // A transaction may name a key once.
  [[nodiscard]] Outcome<etcdserverpb::RequestOp*> add(const std::string& key,
                                                      std::size_t size_bytes);
  // A failure names the first key.
  [[nodiscard]] Outcome<void> write(const etcdserverpb::TxnRequest& txn);
  [[nodiscard]] Outcome<void> write_one_by_one();

  client::Client& to_;
  const auth::Fence fence_;
  etcdserverpb::TxnRequest waiting_;
  std::set<std::string> keys_;  // of it
  std::size_t bytes_ = 0;
  std::uint64_t puts_ = 0;
  std::uint64_t deletes_ = 0;
};

}  // namespace aspen::replication
