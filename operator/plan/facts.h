// All that a pass knows about one cluster when it decides: the resource, the objects that
// Kubernetes has for it, and what its nodes say. A value: made by the pass, read by the planner.
//
// Members are told apart by ordinal: pod c-0 is ordinal 0, and the member of the name c-0 is its.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "operator/api/aspen_cluster.h"
#include "operator/api/node_report.h"
#include "operator/plan/node_selector.h"

namespace aspen::plan {

// The StatefulSet.
struct Workload {
  std::string uid;
  std::string version;  // of the resource
  int replicas = 0;
  std::string update_revision;  // what new pods are made of
  bool observed = false;        // its controller has seen the present template
  std::string written_by{};     // the lease of the operator that wrote it last
  std::string refused{};        // why a pod or claim of it cannot be made, as Kubernetes says
  std::string storage_class{};  // of new data claims; empty: the default
  std::string volume_size{};    // of new data claims; empty: it makes none
  std::string asked_size{};     // its size_annotation
  std::optional<std::int64_t> created{};  // Unix seconds
};

struct Pod {
  std::string name;
  std::string uid;
  std::string version;  // of the resource
  bool terminating = false;
  bool ready = false;
  std::int64_t ready_since = 0;  // Unix seconds
  std::string revision;
  std::string host;  // the Node's name; empty: not scheduled
  // Why it does not run, as Kubernetes says, such as ImagePullBackOff or Unschedulable.
  std::string waiting;
  std::string message;
  bool needs_remount = false;  // its file system grows only when a new pod mounts the volume
  bool log_missing = false;    // its node has exited because the member's Raft log is gone
  std::int64_t created = 0;    // Unix seconds
};

struct Claim {
  std::string name;
  std::string uid;
  std::string version;  // of the resource
  bool terminating = false;
  bool of_former = false;     // it ends with a resource of this name that is gone
  bool bound = true;          // it has a volume
  bool left_over = false;     // it has none, and is older than the resource
  std::string storage_class;  // empty: none, not even a default one
  std::string refused;        // why it has no volume, as Kubernetes says
  std::string host;           // the Node that its pod ran on last; empty: not known
  std::string restore{};      // what became of filling it from a backup; empty: it is not
  std::string origin{};       // the spec.bootstrap that its data began with; empty: none
  std::string recovery{};     // likewise, of making a new cluster of its data
  // Only a new volume can have the size or the storage class that is asked for.
  bool outgrown = false;
  bool unproven = false;     // outgrown, but no probe has shown that the new volume can be had
  bool oversized = false;    // it never had a volume, and its size or class was taken back
  std::string request{};     // the size that it asks for
  bool own_request = false;  // the operator set it from storage.size; no person and no autoGrow did
  std::string capacity{};    // of its volume; empty without one
  bool measured = false;     // its status has the capacity; until then that repeats the request
  bool blank = false;  // it has no volume, and names no snapshot or volume that would bring data
  std::optional<std::int64_t> created{};  // Unix seconds
  // The data is on a disk of the Nodes that `nodes` selects, and is lost with them. Without it the
  // volume can be used elsewhere, is not bound yet, or is not known: it is not lost.
  bool local = false;
  NodeSelector nodes;
  std::string default_compaction{};  // its annotation: see compaction.h
  std::string layout{};              // of the cluster whose data it has held; empty: no record
  bool has_log_claim = false;
};

enum class HostState : std::uint8_t {
  ready,
  silent,          // not ready: down, cut off, or starting; nothing follows from it alone
  out_of_service,  // has the taint node.kubernetes.io/out-of-service
  gone,            // does not exist
};

// A Node of Kubernetes.
struct Host {
  HostState state = HostState::ready;
  Labels labels;
  std::int64_t silent_since{};  // Unix seconds; 0: it is not silent, or nobody knows
};

// What a step is up against: a fault, or a PodDisruptionBudget that has it wait.
enum class Hindrance : std::uint8_t { failure, budget };

// A step that has not succeeded for a while, and what was answered last.
struct FailingStep {
  std::string name;
  std::string subject;
  std::string why;
  Hindrance hindrance = Hindrance::failure;
  friend bool operator==(const FailingStep&, const FailingStep&) = default;
};

// The one of a cluster's certificates that ends first; without a Secret: there is none.
struct Certificate {
  std::string secret;
  std::int64_t not_after = 0;  // Unix seconds, as the next
  std::int64_t not_before = 0;
};

// A CA that cert-manager is asked for and has not given.
struct Issuance {
  std::string why;       // for people
  bool needed = false;   // there is no other one, and so no certificate
  bool lasting = false;  // it is no matter of a moment
};

// How far the exchange of a cluster's CA has come, as its Secret shows it.
//
//   single --> announced --> signing --> single
//
// Between the two ends certificates of both are trusted.
enum class AuthorityStage : std::uint8_t {
  single,     // one CA
  announced,  // a new one is trusted, too, and signs nothing yet
  signing,    // the new one signs, and the old one is trusted still
};

struct Authority {
  AuthorityStage stage = AuthorityStage::single;
  std::int64_t since = 0;       // clients can have what the stage made; Unix seconds, as the next
  std::int64_t not_before = 0;  // of the one that signs
  std::int64_t not_after = 0;
  bool own = false;     // the operator made it; others are renewed by whoever made them
  bool issued = false;  // an issuer of cert-manager signed it
  bool newer = false;   // the issuer that is asked for has signed another one since
  std::string granted;  // the last wish for a new one that was answered
  // What nodes are to use by now: checksums of the files, as their reports have them.
  std::uint64_t certificate = 0;
  std::uint64_t authorities = 0;
  // The Secret.
  std::string uid;
  std::string version;
};

struct Facts {
  api::Cluster cluster;
  std::int64_t now = 0;                // Unix seconds
  std::uint64_t fresh_cluster_id = 0;  // random, not 0: to choose from
  std::string operator_version;
  std::size_t clusters = 1;  // that the operator has

  // By ordinal.
  std::map<int, Pod> pods;
  std::map<int, Claim> claims;
  std::vector<std::string> lone_logs;      // bound log claims whose data claim does not exist
  std::map<int, api::NodeReport> reports;  // of pods that exist
  std::optional<Workload> workload;
  // By name. Of one that is not here nothing is known and nothing is concluded, unless `all_hosts`:
  // then these are all that there are.
  std::map<std::string, Host> hosts;
  bool all_hosts = false;
  // Why not all could be read where that matters; empty: no such thing.
  std::string hosts_trouble;
  Certificate certificate;
  std::optional<Issuance> issuance;    // nothing: no issuer is asked for, or all is as it should be
  std::optional<Authority> authority;  // nothing: plaintext, or it was written just now
  bool ca_limited = false;        // certificates of the CA rely on authentication to limit them
  std::int64_t client_grace = 0;  // seconds that clients have to take what is new of a CA
  std::string volumes;            // why they lack the size or class that is asked for
  std::string resizing;           // the expansion in progress, for people; empty: none
  // An object of one of our names that is not ours: what and whose. Nothing is done then.
  std::string foreign;
  // Children could not be written or read: what the API server said. Nothing is decided then.
  std::string trouble;
  // Likewise, of a child that no step depends on. Everything else goes on.
  std::string refused;
  // Is tried again, and shown, as long as it is what is decided.
  std::optional<FailingStep> failing;
};

// A Node that exists, and is not out of service for good, can use the volume, or had it last: its
// labels may be missing for a moment, as after it was registered again.
[[nodiscard]] bool is_reached(const Claim& claim, const std::map<std::string, Host>& hosts);

// No member has run yet, and no volume holds data.
[[nodiscard]] bool is_new_cluster(const Facts& facts);

// The pod of an ordinal, and what it is reached by: host:port of the node's ports.
[[nodiscard]] std::string pod_name(const api::Cluster& cluster, int ordinal);
[[nodiscard]] std::string peer_address(const api::Cluster& cluster, int ordinal);
[[nodiscard]] std::string client_address(const api::Cluster& cluster, int ordinal);
// The ordinal at the end of a pod's, claim's or member's name, if its front is the cluster's.
[[nodiscard]] std::optional<int> ordinal_of(const api::Cluster& cluster, const std::string& name);

}  // namespace aspen::plan
