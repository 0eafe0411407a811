// The resource AspenCluster, aspen.io/v1beta1: what a user asks for and what the operator says
// about it. The schema in the CustomResourceDefinition checks and defaults what can be checked
// there; decoding takes nothing on trust and repeats the defaults, since a resource may be older
// than the schema.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <vector>

#include "operator/api/auth.h"
#include "operator/api/backup.h"
#include "operator/api/standby.h"
#include "operator/api/takeover.h"

namespace aspen::api {

using Json = nlohmann::json;

inline constexpr const char* group_version = "aspen.io/v1beta1";
inline constexpr const char* kind = "AspenCluster";
inline constexpr const char* paused_annotation = "aspen.io/paused";
// Each new value asks for another CA.
inline constexpr const char* renew_ca_annotation = "aspen.io/renew-ca";
inline constexpr int replicas_max = 64;      // limits::members_max
inline constexpr int voters_max = 7;         // limits::voters_max
inline constexpr std::size_t name_max = 40;  // pod names and their labels must fit 63
inline constexpr std::size_t setting_bytes_max = 16;
inline constexpr const char* compaction_off = "off";
// Of replaceAfter, in seconds. Kubernetes itself takes most of a minute to call a Node silent.
inline constexpr std::int64_t replace_after_min = 60;
inline constexpr std::int64_t replace_after_max = 7 * 86'400;

enum class Retention : std::uint8_t { remove, retain };  // "Delete", "Retain"
enum class TlsMode : std::uint8_t { managed, disabled };
enum class AntiAffinity : std::uint8_t { preferred, required };
enum class PeerTransport : std::uint8_t { tcp, quic, quic_or_tcp };  // as --peer-transport

// A volume for the log alone, so that its syncs wait for nobody else's writes.
struct LogVolume {
  std::string size;
  std::string class_name;  // empty: the default class
};

struct Storage {
  std::string size = "10Gi";
  std::string class_name;                      // empty: the default class
  Retention retention = Retention::remove;     // of the claims of removed members
  Retention when_deleted = Retention::retain;  // of all claims and the CA, with the resource
  std::string grow_limit{};        // up to which volumes grow by themselves; empty: they do not
  std::optional<LogVolume> log{};  // nothing: it is with the data
  // Of the data claims and the log claims.
  std::map<std::string, std::string> labels{};
  std::map<std::string, std::string> annotations{};
};

// Keys of the node's configuration file; empty: the node's default.
struct Settings {
  std::string election_timeout;
  std::string heartbeat_interval;
  std::string memory_limit;
  std::string segment_bytes;
  std::string log_level;
  std::string quota_bytes{};
  std::string auto_compaction{};  // or compaction_off; empty: Cluster::default_compaction
  std::string watch_progress_interval{};
  std::string snapshot_rate{};
  std::string log_keys{};
  std::string prefix_metrics{};
  std::string tracing_endpoint{};
  std::string audit_level{};  // empty: no audit log
};

struct Placement {
  AntiAffinity anti_affinity = AntiAffinity::preferred;
  std::map<std::string, std::string> node_selector;
  Json tolerations = Json::array();
  std::string priority_class;  // empty: the default one
  // As of any pod; `spread` absent: over zones as far as that is possible.
  std::optional<Json> spread;
  Json affinity = Json::object();
};

// An issuer of cert-manager, which signs the cluster's CA.
struct IssuerRef {
  std::string name;
  std::string kind = "Issuer";
  std::string group = "cert-manager.io";
};

// The Service that clients find the members by.
struct ClientService {
  std::string type = "ClusterIP";
  std::map<std::string, std::string> annotations;
  std::vector<std::string> source_ranges{};  // of a load balancer; empty: all
};

// The pods that run aspenctl for a cluster.
struct HelperPods {
  Json resources = Json::object();  // empty: the defaults
  Json env = Json::array();
};

// Lists of NetworkPolicy peers.
struct NetworkAccess {
  std::optional<Json> clients;     // nothing: the namespaces that may have AspenClients
  std::optional<Json> monitoring;  // nothing: anyone
};

// What is left of a cluster that has lost its majority for good becomes a new one.
struct RecoveryWish {
  std::string survivor;    // the member whose data it begins with
  std::string cluster_id;  // of the lost one, as the status has it; of another one it means nothing
};

struct Spec {
  int replicas = 3;
  std::string version;  // of the image; empty: the operator's own
  std::string image;    // whole reference; empty: the operator's repository and `version`
  Storage storage;
  Json resources = Json::object();  // as of a container
  Json env = Json::array();         // likewise
  HelperPods helper_pods{};
  TlsMode tls = TlsMode::managed;
  std::optional<IssuerRef> issuer{};     // nothing: the operator makes the CA
  std::vector<std::string> extra_names;  // DNS names and addresses, for the nodes' certificate
  std::string cluster_domain = "cluster.local";
  PeerTransport peer_transport = PeerTransport::tcp;
  Settings settings;
  Placement placement;
  std::map<std::string, std::string> pod_labels;
  std::map<std::string, std::string> pod_annotations;
  ClientService client_service;
  std::vector<std::string> client_namespaces{};  // whose AspenClients get credentials; "*": all
  std::optional<AuthSpec> auth{};  // nothing: the operator leaves users and roles alone
  std::string service_account{};   // of the members; empty: the default one
  std::optional<NetworkAccess> network_policy{};
  std::optional<BackupWish> backup{};
  std::optional<RestoreWish> restore{};  // spec.bootstrap.backup
  std::optional<TakeoverWish> etcd{};    // spec.bootstrap.etcd
  std::optional<RecoveryWish> recovery{};
  std::optional<StandbySpec> standby{};
  // For how many seconds a Node may be silent before its member is made anew elsewhere; 0: for
  // ever.
  std::int64_t replace_after = 0;
  bool hibernated = false;  // no pods, and all data stays
  bool paused = false;      // by spec.paused or the annotation
  bool deletion_protection = false;
};

enum class Truth : std::uint8_t { unknown, yes, no };

struct Condition {
  std::string type;
  Truth status = Truth::unknown;
  std::string reason;           // one word in CamelCase, never empty
  std::string message;          // for people
  std::int64_t transition = 0;  // Unix seconds; moves when the status does
  std::int64_t observed_generation = 0;
  friend bool operator==(const Condition&, const Condition&) = default;
};

struct MemberStatus {
  std::string name;
  std::string node_id;      // 16 hex digits, as etcdctl prints members
  std::string incarnation;  // 32 hex digits
  std::string role;         // Leader, Voter, Learner, Pending (no member yet)
  std::string version;
  bool ready = false;
  std::string message;  // why it is not ready
  [[nodiscard]] bool votes() const { return role == "Leader" || role == "Voter"; }
  friend bool operator==(const MemberStatus&, const MemberStatus&) = default;
};

// What is under way. For people, and to count from `started_at`; what has to be done next follows
// from the facts alone.
struct Operation {
  std::string type;  // Bootstrap, ScaleUp, ScaleDown, Replace, Roll, Hibernate, Resume, Recover
  std::string step;
  std::string subject;  // a member's name; for Replace with the incarnation, volume or Node found
  std::int64_t started_at = 0;
  friend bool operator==(const Operation&, const Operation&) = default;
};

struct Status {
  std::int64_t observed_generation = 0;
  std::vector<Condition> conditions;
  std::string cluster_id;  // 16 hex digits; empty: not chosen yet
  std::string leader;      // a member's name
  std::uint64_t term = 0;
  std::vector<MemberStatus> members;
  std::string ready_members;  // "3/3"
  int replicas = 0;
  std::string selector;
  std::string version;  // that all members run; empty while they differ
  // The last storage.size that all volumes reached, or "0". The schema refuses a smaller size.
  std::string volume_size;
  // The last storage.className that was applied, or no valid name during a change. Nothing: the
  // resource is new to this release.
  std::optional<std::string> storage_class;
  std::optional<Operation> operation;
  std::string default_compaction{};  // the record of Cluster::default_compaction
  friend bool operator==(const Status&, const Status&) = default;

  // Null if there is none.
  [[nodiscard]] const Condition* condition(std::string_view type) const noexcept;
  [[nodiscard]] bool is(std::string_view type) const noexcept;  // the condition is True
  // Available, or last seen with ready members before a watch failed. Backups, revocations and
  // failovers go on then.
  [[nodiscard]] bool may_serve() const noexcept;
};

struct Cluster {
  std::string name;
  std::string space;  // namespace
  std::string uid;
  std::string resource_version;
  std::int64_t generation = 0;
  bool deleting = false;
  std::map<std::string, std::string> labels;
  std::string renew_ca;  // the annotation's value
  Spec spec;
  Json asked = Json::object();  // the specification as it is written
  Status status;
  BackupRecord backups;       // status.backup, which is written apart from the rest, as the next
  TakeoverRecord takeover{};  // status.etcd
  StandbyStatus standby{};    // status.standby
  // Not decoded: see plan/compaction.h. Empty: the history is kept.
  std::string default_compaction{};
};

// What is wrong with a resource, by the path of the field, and what is accepted.
using Complaint = std::string;

// Unknown fields are ignored; a malformed status counts as empty.
[[nodiscard]] tl::expected<Cluster, Complaint> decode_cluster(const Json& object);
[[nodiscard]] tl::expected<Spec, Complaint> decode_spec(const Json& spec);
// Texts that are longer than the schema takes are cut.
[[nodiscard]] Json encode(const Status& status);

// How many of so many replicas vote: the largest odd number, at most voters_max.
[[nodiscard]] int voters_of(int replicas) noexcept;

// 16 hex digits and an id; 0 for anything else.
[[nodiscard]] std::uint64_t parse_id(std::string_view hex) noexcept;

}  // namespace aspen::api
