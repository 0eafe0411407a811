#include "tests/fuzz/operator_scenes.h"

#include <algorithm>
#include <array>

#include "node/base/assert.h"
#include "tests/operator/control/text_issuer.h"

namespace aspen::fuzz {
namespace {

using control::Json;
using control::text_field;
namespace kinds = control::resources;

// Those that the operator reads. Services and budgets it only writes.
constexpr std::array read_kinds{
    &kinds::aspen_clusters, &kinds::aspen_backups, &kinds::aspen_clients, &kinds::stateful_sets,
    &kinds::pods,           &kinds::claims,        &kinds::volumes,       &kinds::storage_classes,
    &kinds::nodes,          &kinds::jobs,          &kinds::deployments,   &kinds::certificates,
    &kinds::secrets,        &kinds::config_maps,   &kinds::events};

constexpr const char* some_time = "2027-01-15T07:00:00Z";  // an hour before the clock begins

// What any cluster may ask for.
Json common_wishes() {
  return Json::parse(R"({
    "version": "0.5.0", "peerTransport": "tcp", "clusterDomain": "cluster.local",
    "storage": {"size": "1Gi", "className": "fast", "retention": "Delete",
                "autoGrow": {"limit": "8Gi"}},
    "resources": {"limits": {"cpu": 1, "memory": "1Gi"}, "requests": {"cpu": "500m"}},
    "tls": {"mode": "Managed", "extraNames": ["kv.example.com", "2001:db8::1"]},
    "settings": {"electionTimeout": "2s", "memoryLimit": "512MiB", "segmentBytes": "16MiB"},
    "placement": {"antiAffinity": "Required", "nodeSelector": {"a": "b"},
                  "tolerations": [{"operator": "Exists"}], "priorityClassName": "high",
                  "topologySpreadConstraints": [{"maxSkew": 1, "topologyKey": "zone"}],
                  "affinity": {"podAntiAffinity": {
                    "requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "a"}]}}},
    "podLabels": {"a": "b"}, "podAnnotations": {"a": "b"}, "clientNamespaces": ["red"],
    "clientService": {"type": "NodePort", "annotations": {"a": "b"}},
    "replaceAfter": "10m", "hibernated": false, "paused": false})");
}

Json bucket() {
  return Json::parse(R"({"s3": {"bucket": "kept", "secret": "key", "region": "r",
                                "endpoint": "https://s3.example.com"},
                         "path": "a/b", "encryptionSecret": "age"})");
}

Json conditions(const char* type, const char* status) {
  return Json::array({{{"type", type},
                       {"status", status},
                       {"message", "why"},
                       {"lastTransitionTime", some_time}}});
}

// The operator with the rest of Kubernetes around it, played by hand.
class Stage {
 public:
  Stage(int replicas, const Json& wishes) : replicas_(replicas), spec_(common_wishes()) {
    ask(wishes);
    world_.kube.put(kinds::storage_classes, {{"metadata", {{"name", "fast"}}},
                                             {"provisioner", "disks"},
                                             {"allowVolumeExpansion", true}});
    for (int i = 0; i < replicas; ++i) put_machine(i, "True");
  }

  Stage& ask(const Json& wishes) {
    spec_.merge_patch(wishes);
    world_.ask_for(spec_.value("replicas", replicas_), spec_);
    return *this;
  }
  Stage& work(int times = 1) {
    for (int i = 0; i < times; ++i) whole_.work();
    return *this;
  }
  // Pods come, and answer as nodes without a cluster.
  Stage& start_pods() {
    for (int i = 0; i < 10 && world_.nodes.changes.empty(); ++i) {
      work();
      world_.control();
    }
    for (Json claim : world_.kube.all(kinds::claims)) {
      claim["spec"]["storageClassName"] = "fast";
      claim["spec"]["resources"]["requests"]["storage"] = "1Gi";
      claim["status"]["capacity"]["storage"] = "1Gi";
      world_.kube.put(kinds::claims, claim);
    }
    return *this;
  }
  Stage& form() {
    start_pods();
    world_.run_nodes(replicas_);
    for (auto& [endpoint, report] : world_.nodes.reports) {
      report.version = spec_.at("version").get<std::string>();
      report.disk_size_bytes = 1ULL << 30U;
      report.disk_free_bytes = report.disk_size_bytes / 2;
    }
    return work(3);
  }
  // Its machine falls silent.
  Stage& lose(int ordinal) {
    put_machine(ordinal, "Unknown");
    world_.set_waiting(ordinal, "CrashLoopBackOff", "why");
    for (auto& [endpoint, report] : world_.nodes.reports) {
      if (report.leads) report.peers.at(static_cast<std::size_t>(ordinal) - 1).active = false;
    }
    return *this;
  }
  // Each Job has a pod, which has said its last words.
  Stage& end_jobs(const char* condition, const std::string& words) {
    for (Json job : world_.kube.all(kinds::jobs)) {
      job["status"] = {{"ready", 1}, {"conditions", conditions(condition, "True")}};
      world_.kube.put(kinds::jobs, job);
      const std::string name = text_field(job, {"metadata", "name"});
      Json pod = {{"metadata", {{"namespace", "blue"}, {"name", name + "-pod"}}}};
      pod["metadata"]["labels"]["job-name"] = name;
      pod["metadata"]["ownerReferences"] = {
          {{"kind", "Job"}, {"uid", job["metadata"]["uid"]}, {"controller", true}}};
      pod["status"]["containerStatuses"][0]["state"]["terminated"] = {{"finishedAt", some_time},
                                                                      {"message", words}};
      world_.kube.put(kinds::pods, pod);
    }
    return *this;
  }

  [[nodiscard]] control::PassWorld& world() { return world_; }
  // `kind`: of an object that has to be there by now.
  [[nodiscard]] Scene scene(const control::ApiResource& kind) const {
    ASPEN_ASSERT(!world_.kube.all(kind).empty());
    return whole_.scene();
  }

 private:
  // A Node and its local volume.
  void put_machine(int ordinal, const char* ready) {
    const std::string name = "node-" + std::to_string(ordinal);
    Json node = {{"metadata", {{"name", name}, {"labels", {{"kubernetes.io/hostname", name}}}}}};
    node["spec"]["taints"][0]["key"] = "node.kubernetes.io/unreachable";
    node["status"]["conditions"] = conditions("Ready", ready);
    world_.kube.put(kinds::nodes, node);
    Json volume = {{"metadata", {{"name", "volume-c-" + std::to_string(ordinal)}}}};
    volume["spec"]["local"]["path"] = "/disk";
    volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"][0]["matchExpressions"][0] = {
        {"key", "kubernetes.io/hostname"}, {"operator", "In"}, {"values", Json::array({name})}};
    world_.kube.put(kinds::volumes, volume);
  }

  WholeOperator whole_;
  control::PassWorld& world_ = whole_.world;
  const int replicas_;
  Json spec_;
};

Scene backed_up() {
  const Json wish = {{"schedule", "0 3 * * *"}, {"keep", 1}, {"changes", true}, {"to", bucket()}};
  Stage stage(1, {{"backup", wish}});
  stage.world().kube.put(
      kinds::aspen_clients,
      {{"metadata", {{"namespace", "red"}, {"name", "shop"}}},
       {"spec", {{"cluster", "c"}, {"clusterNamespace", "blue"}, {"secretName", "kv"}}}});
  stage.form().work(2).end_jobs("Complete", R"({"file":"f","revision":7,"state_bytes":9})");
  return stage.scene(kinds::jobs);
}

Scene issued() {
  Stage stage(1, control::TextIssuer::wish());
  control::TextIssuer issuer(stage.work().world());
  issuer.sign();
  return stage.form().scene(kinds::certificates);
}

Scene recovered() {
  Stage stage(3, Json::object());
  stage.form().lose(1).lose(2);
  control::PassWorld& world = stage.world();
  api::NodeReport& survivor = world.nodes.reports.at(world.endpoint(0));
  survivor.leads = false;
  survivor.leader = 0;
  survivor.peers.clear();
  for (const char* const name : {"node-1", "node-2"}) world.kube.erase(kinds::nodes, {{}, name});
  stage.ask(
      {{"recovery", {{"survivor", "c-0"}, {"clusterId", world.cluster().status.cluster_id}}}});
  return stage.work().scene(kinds::pods);
}

std::vector<Scene> make_scenes() {
  const Json none = Json::object();
  const Json restore = {{"from", bucket()}, {"until", some_time}};
  const Json etcd = {{"endpoints", {"https://etcd:2379"}}, {"secret", "s"}, {"switch", false}};
  const Json log = {{"log", {{"size", "1Gi"}, {"className", "fast"}}}};
  return {
      Stage(3, {{"storage", log}}).scene(kinds::aspen_clusters),
      Stage(3, none).start_pods().scene(kinds::pods),
      Stage(3, none).form().scene(kinds::pods),
      Stage(3, none).form().lose(1).work().scene(kinds::pods),
      Stage(3, none).form().ask({{"replicas", 1}}).work().scene(kinds::pods),
      Stage(1, none).form().ask({{"replicas", 3}, {"version", "0.5.1"}}).work().scene(kinds::pods),
      Stage(1, none).form().ask({{"hibernated", true}}).work().scene(kinds::pods),
      backed_up(),
      Stage(1, {{"bootstrap", {{"backup", restore}}}})
          .work(3)
          .end_jobs("Failed", "why")
          .scene(kinds::jobs),
      Stage(1, {{"version", "0.6.0"}, {"bootstrap", {{"etcd", etcd}}}})
          .form()
          .end_jobs("Complete", R"({"revision":7})")
          .scene(kinds::jobs),
      issued(),
      recovered()};
}

}  // namespace

const std::vector<Scene>& scenes() {
  static const std::vector<Scene> all = make_scenes();
  return all;
}

WholeOperator::WholeOperator(const Scene& scene) {
  for (const Json& object : scene.objects) {
    const auto kind = std::ranges::find(read_kinds, text_field(object, {"kind"}),
                                        [](const auto* each) { return each->kind; });
    world.kube.put(**kind, object);
  }
  world.nodes.reports = scene.reports;
  world.clock.advance(scene.age);
}

void WholeOperator::work() {
  world.nodes.target = api::MigrationTarget::closed;  // no migration begins in an open cluster
  static_cast<void>(world.pass());
  const std::stop_token stop = world.source.get_token();
  for (const auto& cluster : world.caches.store(control::resources::aspen_clusters).all()) {
    static_cast<void>(volume_jobs_.reconcile(cluster.name(), stop));
    static_cast<void>(backups_.reconcile(cluster.name(), stop));
    static_cast<void>(clients_.reconcile(cluster.name(), stop));
    static_cast<void>(migrations_.reconcile(cluster.name(), stop));
  }
}

Scene WholeOperator::scene() const {
  Scene now{{}, world.nodes.reports, world.clock.now() - begun_};
  for (const control::ApiResource* const kind : read_kinds) {
    std::ranges::move(world.kube.all(*kind), std::back_inserter(now.objects));
  }
  return now;
}

}  // namespace aspen::fuzz
