// How a client of Maintenance.Snapshot asks for Aspen's format from a node that serves etcd's.
#pragma once

#include <string_view>

namespace aspen::wire {

// A SnapshotRequest with field 1000 set to 1. etcd's message has no fields.
inline constexpr std::string_view aspen_snapshot_request = "\xc0\x3e\x01";

}  // namespace aspen::wire
