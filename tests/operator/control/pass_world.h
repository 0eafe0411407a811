// What a pass over a cluster needs, in memory: an API server with caches that the test steps, nodes
// that answer as told, certificates that are text, and the StatefulSet's controller by hand.
//
// Owner and thread: the test.
#pragma once

#include <algorithm>
#include <cstring>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "node/auth/policy.h"
#include "node/base/checksum.h"
#include "operator/control/cluster_reconciler.h"
#include "operator/control/kube.h"
#include "operator/control/secrets.h"
#include "operator/control/wakeups.h"
#include "operator/plan/facts.h"
#include "tests/operator/control/memory_kube.h"
#include "tests/operator/kube_client/fakes.h"

namespace aspen::control {

class KeptLog final : public LogSink {
 public:
  void write(LogLevel level, std::string_view component, std::string_view message,
             std::initializer_list<LogField> fields) override {
    if (level < LogLevel::warn) return;
    std::string line = std::string(component) + ": " + std::string(message);
    for (const LogField& each : fields) line.append(" ").append(each.name).append("=" + each.value);
    warnings.push_back(std::move(line));
  }
  std::vector<std::string> warnings;
};

class CountingEntropy final : public Entropy {
 public:
  void fill(std::span<std::byte> space) noexcept override {
    ++count_;
    std::memset(space.data(), 0, space.size());
    std::memcpy(space.data(), &count_, std::min(sizeof count_, space.size()));
  }

 private:
  std::uint64_t count_ = 0;
};

// A certificate is a line: its facts and its issuer's key as JSON text. A key is a number.
class TextAuthority final : public CertificateAuthority {
 public:
  Result<KeyPair> make_authority(const std::string& common_name, std::int64_t not_before,
                                 std::int64_t not_after) override {
    if (broken) return fail(Code::invalid_argument, "the authority is broken");
    return make_below({}, common_name, not_before, not_after);
  }
  // Signed by that key; by its own if there is none.
  KeyPair make_below(const std::string& issuer, const std::string& common_name,
                     std::int64_t not_before, std::int64_t not_after) {
    const std::string key = fresh_key();
    return KeyPair{line_of({{"cn", common_name},
                            {"from", not_before},
                            {"to", not_after},
                            {"key", key},
                            {"issuer", issuer.empty() ? key : issuer}}),
                   key};
  }
  const char* unfit(const KeyPair& authority, const std::string& bundle, std::int64_t at) override {
    const std::string own = first(authority.certificate);
    const auto read = parse_json(own);
    if (!read || !read->is_object()) return "no certificate";
    if (text_field(*read, {"key"}) != authority.key) return "the key of another one";
    if (bundle.find(own) == std::string::npos) return "not in the bundle";
    return time_in(*read, "to") > at ? nullptr : "it has run out";
  }
  Result<KeyPair> issue(const KeyPair& authority, const CertificateRequest& request) override {
    if (broken) return fail(Code::invalid_argument, "the authority is broken");
    const std::string key = fresh_key();
    const std::int64_t end = time_in(parse_json(first(authority.certificate)).value_or(0), "to");
    return KeyPair{line_of({{"cn", request.common_name},
                            {"dns", request.dns_names},
                            {"ip", request.ip_addresses},
                            {"server", request.usage == CertificateUsage::server_and_client},
                            {"from", request.not_before},
                            {"to", std::min(request.not_after, end)},
                            {"key", key},
                            {"issuer", authority.key}}),
                   key};
  }
  std::string revoke(const RevokedSerials& revoked, std::int64_t) override {
    return line_of(revoked);
  }
  Result<CertificateFacts> inspect(const std::string& pem) override {
    const auto read = parse_json(first(pem));
    if (!read || !read->is_object()) return fail(Code::corrupt, "no certificate");
    CertificateFacts facts;
    facts.common_name = text_field(*read, {"cn"});
    facts.not_before = time_in(*read, "from");
    facts.not_after = time_in(*read, "to");
    facts.serial = "<" + text_field(*read, {"key"}) + ">";
    facts.issuer = text_field(*read, {"issuer"});
    facts.dns_names = names_in(*read, "dns");
    facts.ip_addresses = names_in(*read, "ip");
    if (is_true(*read, {"server"})) facts.usage = CertificateUsage::server_and_client;
    return facts;
  }
  bool fits(const std::string& pem, const std::string& key,
            const std::string& authorities) override {
    const auto read = parse_json(first(pem));
    const auto issuer = parse_json(first(authorities));
    if (!read || !issuer || !read->is_object() || !issuer->is_object()) return false;
    return text_field(*read, {"key"}) == key &&
           text_field(*read, {"issuer"}) == text_field(*issuer, {"key"});
  }

  Result<AdoptedAuthority> adopt(const KeyPair& issued, const std::string&,
                                 const CertificateRequest&, std::int64_t at) override {
    auto own = parse_json(first(issued.certificate));
    if (!own || !own->is_object()) return fail(Code::invalid_argument, "no certificate");
    if (time_in(*own, "to") <= at) return fail(Code::invalid_argument, "it ended");
    if (limit != nullptr) return fail(Code::invalid_argument, limit);
    (*own)["issuer"] = issued.key;
    return AdoptedAuthority{{line_of(*own), issued.key}, issued.certificate};
  }
  std::string shown_with(const std::string& authority) override {
    const std::string own = first(authority);
    const std::string rest = authority.substr(std::min(own.size() + 1, authority.size()));
    const auto one = parse_json(own);
    const auto two = parse_json(first(rest));
    if (!one || !two || !two->is_object()) return {};
    return text_field(*one, {"key"}) == text_field(*two, {"key"}) ? rest : std::string();
  }

  bool broken = false;
  const char* limit = nullptr;  // that a CA sets to those below it

 private:
  static std::string first(const std::string& pem) { return pem.substr(0, pem.find('\n')); }
  static std::string line_of(const Json& facts) { return to_text(facts) + "\n"; }
  // A Secret may have been damaged.
  static std::int64_t time_in(const Json& facts, std::string_view name) {
    constexpr std::int64_t last_of_x509 = 253'402'300'799;
    return std::clamp<std::int64_t>(number_field(facts, {name}).value_or(0), 0, last_of_x509);
  }
  static std::vector<std::string> names_in(const Json& facts, const char* name) {
    std::vector<std::string> names;
    for (const Json& each : facts.value(name, Json::array())) names.push_back(text_field(each, {}));
    return names;
  }
  std::string fresh_key() { return "key-" + std::to_string(++keys_); }
  int keys_ = 0;
};

// Nodes by endpoint; changes are kept as text and answered as told.
class ToldNodes final : public NodeControl {
 public:
  ReportLane last_lane = ReportLane::healthy;
  void report(const NodeTargets& targets, Duration, ReportLane lane, TakeReports done) override {
    last_lane = lane;
    std::vector<api::NodeReport> found;
    credentials = targets.credentials;
    for (const std::string& endpoint : targets.endpoints) {
      const auto known = reports.find(endpoint);
      // They speak to nobody without a certificate.
      const bool answers = known != reports.end() && !credentials.key.empty();
      found.push_back(answers ? known->second : api::NodeReport());
      if (!answers) found.back().error = "no answer";
    }
    if (!delays) return done(std::move(found));
    delayed.emplace_back([found, done] { done(found); });
  }
  ChangeResult init(const NodeTargets& targets, std::uint64_t cluster_id,
                    const std::vector<MemberAddresses>& members, ClusterRole initial) override {
    initial_roles.push_back(initial);
    return take("init " + std::to_string(cluster_id) + " of " + std::to_string(members.size()),
                targets);
  }
  ChangeResult add_learner(const NodeTargets& targets, const api::LogPosition&,
                           const MemberAddresses& member, std::uint64_t) override {
    return take("add " + member.name, targets);
  }
  ChangeResult change_voters(const NodeTargets& targets, const VoterChange& change) override {
    return take("voters " + std::to_string(change.voters.size()), targets);
  }
  ChangeResult remove(const NodeTargets& targets, const api::LogPosition&, std::uint64_t) override {
    return take("remove", targets);
  }
  ChangeResult transfer(const NodeTargets& targets, std::uint64_t) override {
    return take("transfer", targets);
  }
  PolicyResult read_policy(const NodeTargets&, std::uint64_t known_version) override {
    if (!answer) return tl::unexpected(answer.error());
    if (known_version == policy.settings().version()) return std::nullopt;
    return policy.dump();
  }
  ChangeResult change_auth(const NodeTargets& targets, const auth::Change& change) override {
    if (change.user == refused_user || change.kind == refused_change)
      return tl::unexpected(ChangeFailure{{}, "too many roles"});
    const Result<auth::Update> update = policy.plan(change);
    if (!update) return tl::unexpected(ChangeFailure{{}, update.error().what});
    policy = policy.with(*update);
    return take("auth", targets);
  }
  RoleResult read_role(const NodeTargets&) override { return role; }
  ChangeResult change_role(const NodeTargets& targets, const api::RoleChange& change) override {
    const bool demotes = change.kind == api::RoleChange::Kind::demote;
    if (answer) {
      role.role = demotes ? ClusterRole::demoted : ClusterRole::primary;
      role.timeline += demotes ? 0 : 1;
      role.timeline_id += demotes ? 0 : 1;
      role.primary_id = role.cluster_id;
      role.demotion_token = demotes ? "token" : "";
    }
    return take(demotes ? "demote" : change.token.empty() ? "failover" : "promote", targets);
  }
  TargetResult read_target(const NodeTargets&) override { return target; }
  ChangeResult change_target(const NodeTargets& targets, TargetChange change) override {
    const bool opens = change == TargetChange::open;
    if (answer) target = opens ? api::MigrationTarget::open : api::MigrationTarget::closed;
    return take(opens ? "open" : "claim", targets);
  }

  api::MigrationTarget target = api::MigrationTarget::open;
  api::RoleReport role;
  std::vector<ClusterRole> initial_roles;  // of each Init
  bool delays = false;                     // reports arrive when the test calls `delayed`
  std::vector<std::function<void()>> delayed;
  std::optional<auth::Change::Kind> refused_change;
  auth::Policy policy;
  std::optional<std::string> refused_user;
  std::map<std::string, api::NodeReport> reports;
  std::vector<std::string> changes;
  std::vector<std::string> asked;  // the first endpoint of each change
  ChangeResult answer;
  NodeCredentials credentials;

 private:
  ChangeResult take(std::string what, const NodeTargets& targets) {
    changes.push_back(std::move(what));
    asked.push_back(targets.endpoints.empty() ? std::string() : targets.endpoints.front());
    return answer;
  }
};

class PassWorld {
 public:
  // `lease`: the operator's, which it leaves on StatefulSets.
  explicit PassWorld(std::string lease = {}) : defaults{"aspen/node", "0.5.0"} {
    defaults.lease = std::move(lease);
    begin_anew();
    add_caches(caches);
  }

  ManualClock clock;
  ManualSleeper sleeper{clock};
  CountingTelemetry telemetry;
  MemoryKube kube;
  KubeApi api{KubeApi::Ports{kube, clock, sleeper, telemetry}};
  KeptLog log;
  ToldNodes nodes;
  TextAuthority authority;
  CountingEntropy entropy;
  Caches caches{Informer::Ports{api, clock, sleeper, log, telemetry, Prng(1)}, {}, nullptr};
  EventRecorder events{EventRecorder::Ports{api, clock, sleeper, log, telemetry, Prng(2)}, "test"};
  bool leads = true;
  std::vector<WorkKey> woken;
  plan::Defaults defaults;
  std::unique_ptr<ClusterReconciler> reconciler;
  const NamespacedName key{"blue", "c"};
  std::stop_source source;

  [[nodiscard]] ReconcilerPorts ports() {
    return {api,       caches,
            nodes,     authority,
            events,    clock,
            entropy,   log,
            telemetry, [this] { return leads; },
            {},        [this](const WorkKey& work, Priority) { woken.push_back(work); }};
  }
  // As after a restart of the operator.
  void begin_anew() { reconciler = std::make_unique<ClusterReconciler>(ports(), defaults); }

  // The resource as a user applies it, and changes of its spec.
  void ask_for(int replicas, Json spec = Json::object()) {
    spec["replicas"] = replicas;
    Json object = kube.get(resources::aspen_clusters, key);
    if (object.is_null()) {
      object = {{"metadata", {{"namespace", key.space}, {"name", key.name}}}};
    }
    object["spec"] = std::move(spec);
    kube.put(resources::aspen_clusters, std::move(object));
  }
  // The caches as the server is now.
  void look() {
    for (int i = 0; i < 2; ++i) caches.step(source.get_token());  // a watch that ends, a list
  }
  // Without looking: on what was seen last.
  ReconcileResult pass_blindly() {
    const ReconcileResult outcome = reconciler->reconcile(key, source.get_token());
    static_cast<void>(events.flush(source.get_token()));
    return outcome;
  }
  ReconcileResult pass() {
    look();
    return pass_blindly();
  }

  [[nodiscard]] api::Cluster cluster() const {
    return *api::decode_cluster(kube.get(resources::aspen_clusters, key));
  }
  [[nodiscard]] api::Condition condition(const char* type) const {
    const api::Cluster now = cluster();
    const api::Condition* const found = now.status.condition(type);
    return found == nullptr ? api::Condition() : *found;
  }
  // Of those of this reason.
  [[nodiscard]] std::vector<Json> events_of(const std::string& reason) const {
    std::vector<Json> found;
    for (Json& each : kube.all(resources::events)) {
      if (text_field(each, {"reason"}) == reason) found.push_back(each);
    }
    return found;
  }

  // The StatefulSet's controller: pods and claims as many as it asks for, which answer as empty.
  void control() {
    Json set = kube.get(resources::stateful_sets, key);
    if (set.is_null()) return;
    set["status"] = {{"observedGeneration", set["metadata"]["generation"]},
                     {"updateRevision", "r1"}};
    kube.put(resources::stateful_sets, set);
    for (int ordinal = 0; ordinal < set["spec"]["replicas"].get<int>(); ++ordinal) {
      add_pod(ordinal, text_field(set, {"metadata", "uid"}));
    }
  }
  // Ready, and a voter of a cluster that ordinal 0 leads.
  void run_nodes(int replicas) {
    const std::uint64_t id = api::parse_id(cluster().status.cluster_id);
    api::NodeReport leader = running(0, id);
    leader.leads = true;
    leader.config_id = {1, 1};
    leader.commit_index = 10;
    for (int ordinal = 0; ordinal < replicas; ++ordinal) {
      nodes.reports[endpoint(ordinal)] = running(ordinal, id);
      leader.members.push_back({node_id(ordinal), "c-" + std::to_string(ordinal),
                                plan::peer_address(cluster(), ordinal), true, false,
                                incarnation(ordinal)});
      if (ordinal > 0) leader.peers.push_back({node_id(ordinal), 10, true});
      set_ready(ordinal);
    }
    nodes.reports[endpoint(0)] = std::move(leader);
  }
  // From nothing to a cluster at rest.
  void form(int replicas, Json spec = Json::object()) {
    ask_for(replicas, std::move(spec));
    for (int i = 0; i < 10 && nodes.changes.empty(); ++i) {
      static_cast<void>(pass());
      control();
    }
    run_nodes(replicas);
    for (int i = 0; i < 3; ++i) static_cast<void>(pass());
    kube.forget_calls();
    nodes.changes.clear();
    log.warnings.clear();
  }

  // As after `--cascade=orphan` or a restore by Velero: the resource has a new uid and no status,
  // and its objects have no owner.
  void orphan_and_apply_again() {
    for (const ApiResource* resource :
         {&resources::stateful_sets, &resources::claims, &resources::services,
          &resources::config_maps, &resources::secrets, &resources::disruption_budgets,
          &resources::certificates}) {
      for (Json each : kube.all(*resource)) {
        each["metadata"].erase("ownerReferences");
        kube.put(*resource, std::move(each));
      }
    }
    Json object = kube.get(resources::aspen_clusters, key);
    kube.erase(resources::aspen_clusters, key);
    object.erase("status");
    object["metadata"].erase("uid");
    kube.put(resources::aspen_clusters, std::move(object));
  }

  // Kubelets hand over what the Secret of the nodes holds, and nodes read it.
  void take_files() {
    const auto files = read_secret(kube.get(resources::secrets, {key.space, "c-peer-tls"}));
    for (auto& [endpoint, report] : nodes.reports) {
      report.client_port = report.peer_port = {checksum64(files->pair.certificate),
                                               checksum64(files->authorities), 60};
    }
  }
  void set_ready(int ordinal) {
    Json pod = kube.get(resources::pods, {key.space, "c-" + std::to_string(ordinal)});
    pod["status"]["conditions"] = Json::array(
        {{{"type", "Ready"}, {"status", "True"}, {"lastTransitionTime", "2026-11-25T09:00:00Z"}}});
    kube.put(resources::pods, std::move(pod));
  }
  // Its container waits for this reason.
  void set_waiting(int ordinal, const std::string& reason, const std::string& message) {
    Json pod = kube.get(resources::pods, {key.space, "c-" + std::to_string(ordinal)});
    pod["status"] = {
        {"containerStatuses",
         Json::array({{{"state", {{"waiting", {{"reason", reason}, {"message", message}}}}}}})}};
    kube.put(resources::pods, std::move(pod));
    nodes.reports.erase(endpoint(ordinal));
  }
  [[nodiscard]] std::string endpoint(int ordinal) const {
    return plan::client_address(cluster(), ordinal);
  }

 private:
  static std::uint64_t node_id(int ordinal) { return 0xa0 + static_cast<std::uint64_t>(ordinal); }
  static std::string incarnation(int ordinal) { return std::string(31, '0') + char('a' + ordinal); }
  static api::NodeReport running(int ordinal, std::uint64_t cluster_id) {
    api::NodeReport report;
    report.condition = api::NodeCondition::running;
    report.cluster_id = cluster_id;
    report.node_id = node_id(ordinal);
    report.name = "c-" + std::to_string(ordinal);
    report.incarnation = incarnation(ordinal);
    report.leader = node_id(0);
    report.term = 1;
    report.version = "0.5.0";
    return report;
  }
  void add_pod(int ordinal, const std::string& owner) {
    const std::string name = "c-" + std::to_string(ordinal);
    const Json labels = plan::labels_of(cluster());
    if (kube.get(resources::claims, {key.space, "data-" + name}).is_null()) {
      kube.put(
          resources::claims,
          {{"metadata", {{"namespace", key.space}, {"name", "data-" + name}, {"labels", labels}}},
           {"spec", {{"volumeName", "volume-" + name}}}});
    }
    if (!kube.get(resources::pods, {key.space, name}).is_null()) return;
    Json pod_labels = labels;
    pod_labels["controller-revision-hash"] = "r1";
    const Json reference = {
        {"kind", "StatefulSet"}, {"name", "c"}, {"uid", owner}, {"controller", true}};
    kube.put(resources::pods, {{"metadata",
                                {{"namespace", key.space},
                                 {"name", name},
                                 {"labels", pod_labels},
                                 {"ownerReferences", Json::array({reference})}}},
                               {"spec", {{"nodeName", "node-" + std::to_string(ordinal)}}}});
    api::NodeReport empty;
    empty.condition = api::NodeCondition::uninitialised;
    empty.name = name;
    empty.incarnation = incarnation(ordinal);
    nodes.reports[endpoint(ordinal)] = empty;
  }
};

inline bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

inline std::size_t count(const std::vector<std::string>& lines, const std::string& part) {
  return static_cast<std::size_t>(
      std::ranges::count_if(lines, [&part](const std::string& line) { return has(line, part); }));
}

// Steps of the planner: what is not a status, a child or a Secret.
inline std::size_t steps_in(const PassWorld& world) {
  const auto writes = world.kube.writes();
  return world.nodes.changes.size() + count(writes, "PATCH /apis/apps") + count(writes, "DELETE") +
         count(writes, "/eviction");
}

// Answers writes of this part of a path so.
inline void refuse(PassWorld& world, const std::string& part, int status,
                   const std::string& message = {}) {
  const char* const reason = status == 403 ? "Forbidden" : "";
  world.kube.fault = [=](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
    if (request.method == KubeMethod::get || !has(request.path, part)) return std::nullopt;
    return reply_of(status, {{"kind", "Status"}, {"reason", reason}, {"message", message}});
  };
}

// One whose cluster is formed already, as most tests begin.
struct FormedWorld : PassWorld {
  explicit FormedWorld(int replicas, Json spec = Json::object()) {
    form(replicas, std::move(spec));
  }
};

}  // namespace aspen::control
