// What a node of a cluster says of itself, as aspen.v1.Cluster's State and Metrics give it.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/base/replication.h"
#include "node/base/snapshot_progress.h"

namespace aspen::api {

enum class NodeCondition : std::uint8_t {
  unreachable,  // no answer: down, cut off, or not up yet; nothing follows from it alone
  uninitialised,
  starting,
  running,
  draining,
  stopping,
  removed,        // the cluster removed the member that this data directory was
  identity_lost,  // its peers know the member with another data directory
};

struct LogPosition {
  std::uint64_t term = 0;
  std::uint64_t index = 0;
  // By term, and then by index: the greater one is newer.
  friend auto operator<=>(const LogPosition&, const LogPosition&) = default;
};

struct ReportedMember {
  std::uint64_t node_id = 0;
  std::string name;
  std::string peer_address;
  bool voter = false;       // in the configuration in force
  bool outgoing = false;    // voter of the configuration that a joint change leaves
  std::string incarnation;  // 32 hex digits; empty: bound to no data directory yet
  friend bool operator==(const ReportedMember&, const ReportedMember&) = default;
};

// Known to a leader only.
struct ReportedPeer {
  std::uint64_t node_id = 0;
  std::uint64_t match_index = 0;
  bool active = false;  // heard from within an election timeout
  bool needs_snapshot = false;
  friend bool operator==(const ReportedPeer&, const ReportedPeer&) = default;
};

// What the TLS of a port uses for new connections.
struct PortCertificates {
  std::uint64_t certificate = 0;  // checksum of the file; 0: none
  std::uint64_t authorities = 0;  // of the bundle
  std::uint64_t in_use_seconds = 0;
  friend bool operator==(const PortCertificates&, const PortCertificates&) = default;
};

struct NodeReport {
  NodeCondition condition = NodeCondition::unreachable;
  std::string error;  // of an unreachable node: why
  std::uint64_t cluster_id = 0;
  std::uint64_t node_id = 0;
  std::string name;
  std::string incarnation;
  std::uint64_t leader = 0;  // 0: not known
  bool leads = false;
  std::uint64_t term = 0;
  LogPosition config_id;
  std::vector<ReportedMember> members;
  std::string version;
  std::string reason;      // why it is not ready; empty if it is
  bool disk_full = false;  // it refuses writes, other than deletes and compactions
  std::string warning;     // what else is to be looked after, such as a full disk's numbers
  std::uint64_t disk_size_bytes = 0;  // of its data directory's file system; 0: it does not tell
  std::uint64_t disk_free_bytes = 0;  // the least of the last minute, where it tells
  LogPosition last;                   // of its log; 0 until that is open
  std::uint64_t commit_index = 0;
  std::uint64_t applied_index = 0;
  std::vector<ReportedPeer> peers;  // empty unless it leads
  PortCertificates client_port;
  PortCertificates peer_port;
  std::optional<SnapshotProgress> snapshot;  // that it is receiving
  std::optional<bool> auth_enforced;         // nothing: unknown. Only a leader is asked
  std::uint64_t auth_version = 0;  // changes with users, roles and enforcement; 0: unknown
  bool denied = false;  // of an unreachable node: it runs, but the operator has no rights there
  friend bool operator==(const NodeReport&, const NodeReport&) = default;
};

// A cluster's role in replication, as its members report it.
struct RoleReport {
  ClusterRole role = ClusterRole::primary;
  std::uint64_t cluster_id = 0;
  std::uint64_t primary_id = 0;  // of the cluster that writes its last timeline
  std::int64_t timeline = 1;
  std::int64_t revision = 1;
  std::string demotion_token{};
  std::int64_t lag_revisions = 0;
  std::int64_t lag_seconds = 0;
  std::uint64_t timeline_id = 0;  // a checksum of the cluster's id and all its timelines
  bool fenced = false;            // by a migration from etcd; checked only if a demotion is due
};

struct RoleChange {
  enum class Kind : std::uint8_t { demote, promote, fail_over };
  Kind kind = Kind::demote;
  std::int64_t timeline = 0;  // it is refused on any other
  std::string token{};        // of promote
  friend bool operator==(const RoleChange&, const RoleChange&) = default;
};

// A cluster as the target of a migration from etcd.
enum class MigrationTarget : std::uint8_t {
  unknown,
  awaiting,  // as Init leaves it: in the role `copying`, which takes no write
  closed,    // the operator's fence covers every key
  open,
  standby,  // it was demoted, or follows another cluster: whether it is fenced shows once promoted
};

}  // namespace aspen::api
