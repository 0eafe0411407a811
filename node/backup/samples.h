// What continuous backup asks the cluster beside its changes. Thread: any; calls block.
#pragma once

#include <span>

#include "node/backup/failure.h"
#include "node/storage/snapshot/changes_file.h"

namespace aspen::backup {

// The cluster as it was a moment ago.
struct Sample {
  ClusterId cluster;
  snapshot::Sighting sighting;
  bool exact = true;  // the revision has no write from after that time
};

// Only a primary vouches for the present. Any other cluster knows when it last had all of its
// primary's writes.
[[nodiscard]] Outcome<Sample> sample_revision(client::Client& client);

// Fills in the granted TTLs; an expired lease keeps 0. False: a request failed.
[[nodiscard]] bool fetch_ttls(client::Client& client, std::span<snapshot::Lease> leases);

}  // namespace aspen::backup
