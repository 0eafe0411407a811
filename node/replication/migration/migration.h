// A migration as `aspenctl import` and `mirror` run it: an import into keys that a fence keeps
// read-only for clients (node/auth/fences.h), because the import would undo their writes.
//
// The fence outlives a failed or killed run, and the next run takes it over. A destination that is
// etcd has no fences, and migrate() refuses it. Thread: one; blocks.
#pragma once

#include <string>

#include "node/replication/migration/importer.h"

namespace aspen::replication {

// Sets the fence before the first write, and lifts it after the last.
[[nodiscard]] Outcome<ImportResult> migrate(client::Client& from, client::Client& to,
                                            ImportOptions options, const ImportControl& control);

// The same without a fence. Nothing then tells an unfinished run from a finished one, so only
// ExtraKeys::remove resumes it.
[[nodiscard]] Outcome<ImportResult> migrate_unfenced(client::Client& from, client::Client& to,
                                                     ImportOptions options,
                                                     const ImportControl& control);

// Lifts the fence of the migration into `prefix`, and keeps the keys copied so far.
[[nodiscard]] Outcome<void> abort_migration(client::Client& to, const std::string& prefix);

}  // namespace aspen::replication
