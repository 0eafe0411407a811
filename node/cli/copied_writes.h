// The writes of a copy: many small ones are one transaction. Each sets what a key is to be, so that
// any of them may be repeated.
//
// Owner: the caller; the client outlives it. Thread: one; blocks. Bounds: txn_operations_max and
// some megabytes wait.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

#include "etcd/rpc.pb.h"
#include "node/client/client.h"

namespace aspen::cli {

class CopiedWrites {
 public:
  explicit CopiedWrites(client::Client& to) : to_(to) {}

  // All fail if what waits has to be written before, and that fails for a minute.
  [[nodiscard]] client::Outcome<void> put(const mvccpb::KeyValue& pair);
  [[nodiscard]] client::Outcome<void> erase(const std::string& key);
  [[nodiscard]] client::Outcome<void> flush();
  // Forgets what waits.
  void drop() noexcept;

  [[nodiscard]] std::uint64_t puts() const noexcept { return puts_; }
  [[nodiscard]] std::uint64_t deletes() const noexcept { return deletes_; }

 private:
  // A transaction may name a key once.
  [[nodiscard]] client::Outcome<etcdserverpb::RequestOp*> add(const std::string& key,
                                                              std::size_t size_bytes);

  client::Client& to_;
  etcdserverpb::TxnRequest waiting_;
  std::set<std::string> keys_;  // of it
  std::size_t bytes_ = 0;
  std::uint64_t puts_ = 0;
  std::uint64_t deletes_ = 0;
};

}  // namespace aspen::cli
