// Recognizes by content that a cluster was restored from a location. Older releases record no
// lineage when they restore or recover, so their clusters have no other proof.
//
// Thread: one; blocks, and may download several backups.
#pragma once

#include <cstdint>

#include "node/backup/failure.h"
#include "node/backup/location.h"
#include "node/backup/unpacked_snapshot.h"
#include "node/base/ids.h"

namespace aspen::backup {

enum class Ancestry : std::uint8_t {
  none,
  possible,  // it was restored, but has no key left to compare: it may write, and deletes nothing
  proven,
};

// Whether the checked snapshot `ours` continues one of the backups that `ancestor` has there.
[[nodiscard]] Outcome<Ancestry> ancestry_by_content(const UnpackedSnapshot& ours,
                                                    ClusterId ancestor, Location& location);

}  // namespace aspen::backup
