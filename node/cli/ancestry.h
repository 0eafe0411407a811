// Recognizes by content that a cluster was restored from a location. Older releases record no
// lineage when they restore or recover, so their clusters have no other proof.
//
// Thread: one; blocks, and may download several backups.
#pragma once

#include <cstdint>

#include "node/base/ids.h"
#include "node/cli/location.h"
#include "node/cli/unpacked_snapshot.h"
#include "node/client/client.h"

namespace aspen::cli {

enum class Kinship : std::uint8_t {
  none,
  possible,  // it was restored, but has no key left to compare: it may write, and deletes nothing
  proven,
};

// Whether the checked snapshot `ours` continues one of the backups that `ancestor` has there.
[[nodiscard]] client::Outcome<Kinship> kinship_by_content(const UnpackedSnapshot& ours,
                                                          ClusterId ancestor, Location& location);

}  // namespace aspen::cli
