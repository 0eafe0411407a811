// Where a standby's changes come from: a running cluster, or its backup location.
//
// Owner: the follower. Thread: one; calls block.
#pragma once

#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>

#include "node/backup/unpacked_snapshot.h"
#include "node/base/time.h"
#include "node/kv/replication_batch.h"
#include "node/replication/outcome.h"
#include "node/storage/snapshot/changes_file.h"

namespace aspen::replication {

class StandbySource {
 public:
  // What the standby has.
  struct Position {
    kv::Revision revision = 0;
    std::uint64_t policy_version = 0;
  };
  struct Next {
    // It may have no changes. It has a sync about once a second, and with a new demotion token.
    kv::ReplicationBatch batch;
    snapshot::Sighting seen{};  // the primary had no more than this revision at this time
    std::string gap{};          // why the next changes are gone; empty: they are not
    Duration pause{};           // before the next call
  };
  struct Base {
    std::unique_ptr<backup::UnpackedSnapshot> snapshot;
    std::int64_t unix_ms = 0;              // it has all that the source had at this time
    std::shared_ptr<void> history_hold{};  // while it lives, the source keeps the changes after it
  };

  StandbySource() = default;
  StandbySource(const StandbySource&) = delete;
  StandbySource& operator=(const StandbySource&) = delete;
  virtual ~StandbySource() = default;

  // A failure for which client::may_pass() holds is worth another try.
  [[nodiscard]] virtual Outcome<Next> next(const Position& position) = 0;
  // A checked snapshot, of the cluster that next() has just described, at `revision_min` or later.
  [[nodiscard]] virtual Outcome<Base> base(kv::Revision revision_min) = 0;
};

[[nodiscard]] Outcome<std::unique_ptr<StandbySource>> open_cluster_source(
    const client::Options& cluster, const std::stop_token& stop);
// Follows the location's primary cluster. It only reads.
[[nodiscard]] Outcome<std::unique_ptr<StandbySource>> open_location_source(
    const std::string& where, const Meter& meter, const std::stop_token& stop);

}  // namespace aspen::replication
