// Migration: makes a key range of one cluster equal to that of another, and keeps it so until
// cutover. Without a fence it uses only etcd's API, so it serves both directions.
//
// It keeps no state of its own: each run compares both sides, so an interrupted run is resumed by
// running it again. Thread: one; blocks. Bounds: a page of each side, and one batch of writes.
#pragma once

#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>

#include "node/replication/outcome.h"

namespace aspen::replication {

// What happens to keys that only the destination has, or has with another value or lease.
enum class ExtraKeys { refuse, remove };
enum class CopyMode { once, follow };

struct ImportOptions {
  std::string prefix;  // empty: every key
  ExtraKeys extra_keys = ExtraKeys::refuse;
  CopyMode mode = CopyMode::once;
  // The source's revision that an earlier import reached. A source below it was rolled back, and is
  // refused.
  std::int64_t copied_revision = 0;
  Meter meter{};
  // The fence that the caller holds in the destination, if it does.
  auth::Fence fence{};
  auth::Fence::State source_fence = auth::Fence::State::none;
  // Makes check_import() with ExtraKeys::refuse also refuse a destination that has only some of the
  // source's keys: its clients may have deleted the others.
  bool refuses_partial_copy = false;
};

// Callbacks run on the importing thread.
struct ImportControl {
  const Progress& progress;
  std::stop_token stop{};     // fails the import at once
  std::stop_token cutover{};  // ends CopyMode::follow after a last comparison
  // What a cutover request does before the first copy is complete.
  enum class EarlyCutover { fails, waits } early_cutover = EarlyCutover::fails;
  // Whether both sides are equal, apart from replication lag.
  std::function<void(bool equal)> on_sync = [](bool) {};
  // The source's revision up to which everything is copied.
  std::function<void(std::int64_t revision)> copied = [](std::int64_t) {};
  // Called after the last comparison. Whatever the source accepts until it returns is copied.
  std::function<Outcome<void>()> before_cutover = [] { return Outcome<void>(); };
};

struct ImportResult {
  std::uint64_t keys = 0;     // at the last comparison
  std::int64_t revision = 0;  // of the source
  std::uint64_t written = 0;
  std::uint64_t deleted = 0;
  std::uint64_t leases = 0;
};

struct CheckedImport {
  std::uint64_t source_cluster = 0;
  std::int64_t destination_revision = 0;
};
// The refusals with which import_keys() begins. It writes nothing.
[[nodiscard]] Outcome<CheckedImport> check_import(client::Client& from, client::Client& to,
                                                  const ImportOptions& options);

[[nodiscard]] Outcome<ImportResult> import_keys(client::Client& from, client::Client& to,
                                                const ImportOptions& options,
                                                const ImportControl& control);

// Raises the NOSPACE alarm, so that the cluster rejects all writes except deletes until the alarm
// is disarmed. At cutover, this keeps a forgotten client from writing to the source.
[[nodiscard]] Outcome<void> fence_writes(client::Client& client);

}  // namespace aspen::replication
