// The fence of one key prefix in one cluster, as a restore, move or migration holds it
// (node/auth/fences.h).
//
// Owner: the caller; the client outlives it. Thread: one; calls block, and retry for a minute.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "node/auth/types.h"
#include "node/replication/outcome.h"

namespace aspen::replication {

struct FenceList {
  std::uint64_t cluster = 0;
  std::int64_t revision = 0;
  std::vector<auth::Fence> fences{};

  // Its state is `none` if the prefix is not fenced.
  [[nodiscard]] auth::Fence of(const std::string& prefix) const;
  // The clients of a moved prefix come back with the revisions of another cluster. Otherwise 0.
  [[nodiscard]] std::int64_t revision_to_unfence(const std::string& prefix) const;
};
[[nodiscard]] Outcome<FenceList> list_fences(client::Client& client);

// Never 0.
[[nodiscard]] std::uint64_t new_fencing_token();

// What a restore or move does with a prefix that has keys.
enum class ExistingKeys { refuse, replace };

class PrefixFence {
 public:
  // With the token 0 it can only lift a fence, but any.
  PrefixFence(client::Client& client, std::string prefix, std::uint64_t token)
      : client_(client), prefix_(std::move(prefix)), token_(token) {}

  // Returns the fence that the writes must name. The cluster's revision jumps to `revision_min`.
  [[nodiscard]] Outcome<auth::Fence> begin_restore(ExistingKeys existing,
                                                   std::int64_t revision_min);
  // After the last write of a move.
  [[nodiscard]] Outcome<void> record_complete(std::int64_t copied_revision);
  // Deletes the keys of an incomplete copy.
  [[nodiscard]] Outcome<void> discard();
  // All return the cluster's revision.
  [[nodiscard]] Outcome<std::int64_t> begin_import();
  [[nodiscard]] Outcome<std::int64_t> make_read_only();
  [[nodiscard]] Outcome<std::int64_t> mark_moved(std::int64_t copied_revision,
                                                 std::int64_t return_revision);
  [[nodiscard]] Outcome<std::int64_t> lift(std::int64_t revision_min = 0);

 private:
  [[nodiscard]] Outcome<std::int64_t> send(auth::Fence::State state,
                                           aspen::v1::SetFenceRequest request);

  client::Client& client_;
  const std::string prefix_;
  const std::uint64_t token_;
};

}  // namespace aspen::replication
