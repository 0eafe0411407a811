#include "operator/plan/children.h"

#include <gtest/gtest.h>

#include <set>

#include "operator/plan/facts.h"
#include "tests/operator/plan/sample.h"

namespace aspen::plan {
namespace {

using api::Json;

const Defaults defaults{"aspen/node", "0.1.0"};

PodDesign design_of(const api::Cluster& cluster) {
  return draw_pods(cluster, defaults);
}

std::vector<Child> children(const api::Cluster& cluster) {
  return children_of(cluster, design_of(cluster), cluster.spec.replicas);
}

api::Cluster cluster_of(int replicas) {
  return Sample::asked_for(replicas).facts.cluster;
}

Json workload(const api::Cluster& cluster) {
  const Extent extent{cluster.spec.replicas, cluster.spec.storage.size};
  return workload_of(cluster, design_of(cluster), extent).object;
}

Json pod_spec(const api::Cluster& cluster) {
  return workload(cluster)["spec"]["template"]["spec"];
}

std::string config_text(const api::Cluster& cluster) {
  return children(cluster).front().object["data"]["aspen.toml"].get<std::string>();
}

std::set<std::string> names(const api::Cluster& cluster) {
  std::set<std::string> found;
  for (const Child& child : children(cluster)) {
    found.insert(child.plural + "/" + child.object["metadata"]["name"].get<std::string>());
  }
  return found;
}

TEST(ChildObjects, HaveTheNamesThatOthersRelyOn) {
  const std::set<std::string> always{"configmaps/c-config", "services/c-peer", "services/c-client"};
  EXPECT_EQ(names(cluster_of(1)), always);
  EXPECT_EQ(names(cluster_of(2)), always);
  std::set<std::string> more = always;
  more.insert("poddisruptionbudgets/c");
  EXPECT_EQ(names(cluster_of(3)), more);
  const Json object = workload(cluster_of(3));
  EXPECT_EQ(object["metadata"]["name"], "c");
  EXPECT_EQ(object["spec"]["serviceName"], "c-peer");
  EXPECT_EQ(object["spec"]["template"]["spec"]["containers"][0]["name"], "aspen");
  EXPECT_EQ(object["spec"]["volumeClaimTemplates"][0]["metadata"]["name"], "data");
}

TEST(ChildObjects, AreOwnedByTheClusterAndSelectItsPods) {
  std::vector<Child> all = children(cluster_of(3));
  all.push_back({"statefulsets", workload(cluster_of(3))});
  const Json labels = workload(cluster_of(3))["spec"]["template"]["metadata"]["labels"];
  for (const Child& child : all) {
    const Json& owner = child.object["metadata"]["ownerReferences"][0];
    EXPECT_EQ(owner["uid"], "u");
    EXPECT_EQ(owner["controller"], true);
    EXPECT_EQ(child.object["metadata"]["namespace"], "n");
    const Json& spec = child.object.value("spec", Json::object());
    Json selector = spec.value("selector", Json::object());
    if (selector.contains("matchLabels")) selector = selector["matchLabels"];
    for (const auto& [key, value] : selector.items()) EXPECT_EQ(labels[key], value);
  }
}

// Goal: members find each other before any is ready, each by its own name; clients find those that
// are ready, and of this cluster alone.
TEST(Services, LeadPeersToAllPodsAndClientsToReadyOnes) {
  const api::Cluster cluster = cluster_of(3);
  for (const Child& child : children(cluster)) {
    if (child.plural != "services") continue;
    const Json& spec = child.object["spec"];
    const bool peers = child.object["metadata"]["name"] == "c-peer";
    EXPECT_EQ(spec["selector"], selector_labels(cluster));
    EXPECT_EQ(spec.value("publishNotReadyAddresses", false), peers);
    EXPECT_EQ(spec.value("clusterIP", "") == "None", peers);
  }
}

TEST(Budget, LetsOnePodGo) {
  const Json object = children(cluster_of(5)).back().object;
  ASSERT_EQ(object["kind"], "PodDisruptionBudget");
  EXPECT_EQ(object["spec"]["maxUnavailable"], 1);
}

TEST(Workload, LeavesItToTheOperatorWhichPodRestarts) {
  const Json spec = workload(cluster_of(3))["spec"];
  EXPECT_EQ(spec["podManagementPolicy"], "Parallel");
  EXPECT_EQ(spec["updateStrategy"]["type"], "OnDelete");
  EXPECT_EQ(spec["persistentVolumeClaimRetentionPolicy"]["whenScaled"], "Retain");
}

// Goal: the end of the StatefulSet alone costs no data, whatever becomes of the cluster's.
TEST(Workload, NeverTakesClaimsAlongWithItself) {
  api::Cluster cluster = cluster_of(3);
  for (const api::Retention retention : {api::Retention::remove, api::Retention::retain}) {
    cluster.spec.storage.when_deleted = retention;
    const Json policy = workload(cluster)["spec"]["persistentVolumeClaimRetentionPolicy"];
    EXPECT_EQ(policy["whenDeleted"], "Retain");
  }
}

// Goal: what makes the StatefulSet owns nothing that an apply later gives up, and starts no pod.
TEST(BareWorkload, HasNoPodsAndNothingThatTheWholeLacks) {
  api::Cluster cluster = cluster_of(3);
  cluster.spec.pod_labels["team"] = "kv";
  const Json bare = bare_workload_of(cluster, design_of(cluster), {0, "10Gi"}).object;
  EXPECT_EQ(bare["spec"]["replicas"], 0);
  EXPECT_FALSE(bare["spec"]["template"]["metadata"]["labels"].contains("team"));
  Json whole = workload(cluster);
  const Json before = whole;
  whole.merge_patch(bare);
  whole["spec"]["replicas"] = before["spec"]["replicas"];
  whole["spec"]["template"]["spec"]["containers"] =
      before["spec"]["template"]["spec"]["containers"];
  EXPECT_EQ(whole, before);
}

// Goal: what Kubernetes refuses to change does not follow from what may change.
TEST(Workload, KeepsWhatCannotChange) {
  const api::Cluster before = cluster_of(3);
  api::Cluster after = before;
  after.spec.replicas = 5;
  after.spec.version = "9.9.9";
  after.spec.image = "other";
  after.spec.resources = {{"limits", {{"cpu", 1}}}};
  after.spec.settings.log_level = "debug";
  after.spec.storage.retention = api::Retention::retain;
  after.spec.placement.anti_affinity = api::AntiAffinity::required;
  after.labels["x"] = "y";
  for (const char* field :
       {"selector", "serviceName", "volumeClaimTemplates", "podManagementPolicy"}) {
    EXPECT_EQ(workload(before)["spec"][field], workload(after)["spec"][field]) << field;
  }
}

// Goal: a pod restarts for what it has to be restarted for, and for nothing else.
TEST(Workload, TheTemplateChangesWithWhatConcernsPodsAlone) {
  const auto changes = [](const auto& change) {
    api::Cluster cluster = cluster_of(3);
    const Json before = workload(cluster)["spec"]["template"];
    change(cluster.spec);
    return workload(cluster)["spec"]["template"] != before;
  };
  EXPECT_TRUE(changes([](api::Spec& spec) { spec.version = "0.2.0"; }));
  EXPECT_TRUE(changes([](api::Spec& spec) { spec.image = "x"; }));
  EXPECT_TRUE(changes([](api::Spec& spec) { spec.settings.log_level = "debug"; }));
  EXPECT_TRUE(changes([](api::Spec& spec) { spec.resources = {{"limits", {{"cpu", 1}}}}; }));
  EXPECT_FALSE(changes([](api::Spec& spec) { spec.replicas = 5; }));
  EXPECT_FALSE(changes([](api::Spec& spec) { spec.paused = true; }));
  EXPECT_FALSE(changes([](api::Spec& spec) { spec.storage.retention = api::Retention::retain; }));
  EXPECT_FALSE(changes([](api::Spec& spec) { spec.version = "0.1.0"; }));
}

// Goal: QUIC has its port wherever TCP has one. first_release.json says that nothing else changes.
TEST(Workload, OpensThePeerPortToDatagramsForQuicAlone) {
  const auto udp_ports = [](const Json& ports) {
    return std::ranges::count_if(ports, [](const Json& port) { return port["protocol"] == "UDP"; });
  };
  const auto peer_service = [](const api::Cluster& cluster) {
    for (const Child& child : children(cluster)) {
      if (child.object["metadata"]["name"] == cluster.name + "-peer") return child.object;
    }
    return Json();
  };
  api::Cluster cluster = cluster_of(3);
  EXPECT_EQ(udp_ports(pod_spec(cluster)["containers"][0]["ports"]), 0);
  EXPECT_EQ(udp_ports(peer_service(cluster)["spec"]["ports"]), 0);
  EXPECT_EQ(design_of(cluster).config.find("peer-transport"), std::string::npos);
  cluster.spec.peer_transport = api::PeerTransport::quic;
  EXPECT_EQ(udp_ports(pod_spec(cluster)["containers"][0]["ports"]), 1);
  EXPECT_EQ(udp_ports(peer_service(cluster)["spec"]["ports"]), 1);
  EXPECT_NE(design_of(cluster).config.find("peer-transport = \"quic\""), std::string::npos);
}

TEST(Workload, SpellsTheIntermediateTransportAsItsReleaseDoes) {
  api::Cluster cluster = cluster_of(3);
  cluster.spec = api::decode_spec({{"peerTransport", "quic-or-tcp"}, {"version", "0.6.0"}}).value();
  EXPECT_NE(design_of(cluster).config.find("peer-transport = \"quic-or-tcp\""), std::string::npos);
  EXPECT_EQ(pod_spec(cluster)["containers"][0]["ports"].back()["protocol"], "UDP");
  for (const char* version : {"0.5.0", "v0.5.1"}) {
    cluster.spec.version = version;
    EXPECT_NE(design_of(cluster).config.find("peer-transport = \"quic\""), std::string::npos);
  }
  cluster.spec.image = "other/node:new";
  EXPECT_NE(design_of(cluster).config.find("peer-transport = \"quic-or-tcp\""), std::string::npos);
}

TEST(Workload, TakesTheImageThatIsAskedFor) {
  api::Cluster cluster = cluster_of(3);
  const auto image = [&cluster] { return pod_spec(cluster)["containers"][0]["image"]; };
  EXPECT_EQ(image(), "aspen/node:0.1.0");
  cluster.spec.version = "0.2.0";
  EXPECT_EQ(image(), "aspen/node:0.2.0");
  cluster.spec.image = "r/x:1";
  EXPECT_EQ(image(), "r/x:1");
}

TEST(Workload, IsOfTheRestrictedPodSecurityStandard) {
  const Json pod = pod_spec(cluster_of(3));
  EXPECT_EQ(pod["securityContext"]["runAsNonRoot"], true);
  EXPECT_EQ(pod["securityContext"]["seccompProfile"]["type"], "RuntimeDefault");
  EXPECT_EQ(pod["automountServiceAccountToken"], false);
  const Json& context = pod["containers"][0]["securityContext"];
  EXPECT_EQ(context["allowPrivilegeEscalation"], false);
  EXPECT_EQ(context["readOnlyRootFilesystem"], true);
  EXPECT_EQ(context["capabilities"]["drop"], Json::array({"ALL"}));
}

TEST(Workload, PlacesPodsAsAskedFor) {
  api::Cluster cluster = cluster_of(3);
  const char* const preferred = "preferredDuringSchedulingIgnoredDuringExecution";
  const char* const required = "requiredDuringSchedulingIgnoredDuringExecution";
  EXPECT_TRUE(pod_spec(cluster)["affinity"]["podAntiAffinity"].contains(preferred));
  EXPECT_FALSE(pod_spec(cluster).contains("nodeSelector"));
  cluster.spec.placement.anti_affinity = api::AntiAffinity::required;
  cluster.spec.placement.node_selector["disk"] = "ssd";
  cluster.spec.placement.tolerations.push_back({{"operator", "Exists"}});
  EXPECT_TRUE(pod_spec(cluster)["affinity"]["podAntiAffinity"].contains(required));
  EXPECT_EQ(pod_spec(cluster)["nodeSelector"]["disk"], "ssd");
  EXPECT_EQ(pod_spec(cluster)["tolerations"][0]["operator"], "Exists");
}

// Goal: a drain and the cluster autoscaler may take any pod. Both stop at volumes of a Node's own.
TEST(Workload, HasNothingOnItsNodeThatADrainWouldLose) {
  const Json volumes = pod_spec(cluster_of(3))["volumes"];
  ASSERT_FALSE(volumes.empty());
  for (const Json& volume : volumes) {
    EXPECT_FALSE(volume.contains("emptyDir") || volume.contains("hostPath")) << volume;
  }
}

// OpenShift's restricted-v2 refuses a user or group that is not of the namespace's range.
TEST(Workload, LeavesItsUserToWhoeverAdmitsPods) {
  Defaults with = defaults;
  with.pod_user = 1'000'680'000;
  Json context = draw_pods(cluster_of(3), with).pod["spec"]["securityContext"];
  for (const char* const name : {"runAsUser", "runAsGroup", "fsGroup"}) {
    EXPECT_EQ(context[name], 1'000'680'000) << name;
  }
  with.pod_user.reset();
  context = draw_pods(cluster_of(3), with).pod["spec"]["securityContext"];
  for (const char* const name : {"runAsUser", "runAsGroup", "fsGroup"}) {
    EXPECT_FALSE(context.contains(name)) << name;
  }
  EXPECT_EQ(context["runAsNonRoot"], true);
  EXPECT_EQ(context["seccompProfile"]["type"], "RuntimeDefault");
}

TEST(Workload, PlacesPodsAsAnyPodMayAskFor) {
  api::Cluster cluster = cluster_of(3);
  api::Placement& placement = cluster.spec.placement;
  placement.priority_class = "high";
  placement.affinity = Json::parse(R"({"nodeAffinity": {"a": 1}, "podAntiAffinity": {
      "preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 7}]}})");
  placement.spread = Json::parse(R"([{"topologyKey": "rack"},
                                     {"topologyKey": "row", "labelSelector": {"x": "y"}}])");
  const Json pod = pod_spec(cluster);
  EXPECT_EQ(pod["priorityClassName"], "high");
  EXPECT_EQ(pod["affinity"]["nodeAffinity"]["a"], 1);
  const Json& apart =
      pod["affinity"]["podAntiAffinity"]["preferredDuringSchedulingIgnoredDuringExecution"];
  ASSERT_EQ(apart.size(), 2U) << "members keep apart all the same";
  EXPECT_EQ(apart[0]["podAffinityTerm"]["topologyKey"], "kubernetes.io/hostname");
  EXPECT_EQ(apart[1]["weight"], 7);
  const Json& spread = pod["topologySpreadConstraints"];
  ASSERT_EQ(spread.size(), 2U);
  EXPECT_EQ(spread[0]["labelSelector"]["matchLabels"], selector_labels(cluster));
  EXPECT_EQ(spread[1]["labelSelector"]["x"], "y");
  placement.spread = Json::array();
  EXPECT_FALSE(pod_spec(cluster).contains("topologySpreadConstraints"));
}

TEST(Workload, PodsHaveFurtherLabelsAndAnnotationsButNoneInPlaceOfOurs) {
  api::Cluster cluster = cluster_of(3);
  cluster.spec.pod_labels = {{"team", "kv"}, {"aspen.io/cluster", "other"}};
  cluster.spec.pod_annotations = {{"prometheus.io/scrape", "false"}, {"aspen.io/config", "x"}};
  const Json metadata = workload(cluster)["spec"]["template"]["metadata"];
  EXPECT_EQ(metadata["labels"]["team"], "kv");
  EXPECT_EQ(metadata["labels"]["aspen.io/cluster"], "c");
  EXPECT_EQ(metadata["annotations"]["prometheus.io/scrape"], "false");
  EXPECT_NE(metadata["annotations"]["aspen.io/config"], "x");
}

TEST(Services, ThatOfClientsIsOfTheTypeThatIsAskedFor) {
  api::Cluster cluster = cluster_of(3);
  cluster.spec.client_service = {"LoadBalancer", {{"cloud/internal", "true"}}, {"10.0.0.0/8"}};
  for (const Child& child : children(cluster)) {
    if (child.plural != "services") continue;
    const bool clients = child.object["metadata"]["name"] == "c-client";
    EXPECT_EQ(child.object["spec"].value("type", ""), clients ? "LoadBalancer" : "");
    EXPECT_EQ(child.object["metadata"].contains("annotations"), clients);
    EXPECT_EQ(child.object["spec"].value("loadBalancerSourceRanges", Json()),
              clients ? Json::array({"10.0.0.0/8"}) : Json());
  }
}

TEST(Certificate, HasTheDomainAndTheNamesThatAreAskedFor) {
  api::Cluster cluster = cluster_of(3);
  cluster.spec.cluster_domain = "k8s.example";
  cluster.spec.extra_names = {"kv.example.com", "192.0.2.1", "2001:DB8::0:1", "127.0.0.1"};
  const std::vector<std::string> list = node_dns_names(cluster);
  const std::set<std::string> names(list.begin(), list.end());
  EXPECT_TRUE(names.contains("*.c-peer.n.svc.k8s.example"));
  EXPECT_TRUE(names.contains("kv.example.com"));
  EXPECT_FALSE(names.contains("c-client.n.svc.cluster.local"));
  EXPECT_FALSE(names.contains("192.0.2.1"));
  // As they come back from a certificate: otherwise it would be issued again and again.
  EXPECT_EQ(node_addresses(cluster),
            (std::vector<std::string>{"127.0.0.1", "192.0.2.1", "2001:db8::1", "::1"}));
}

TEST(ChildObjects, PullTheirImageWithTheSecretsOfTheOperator) {
  EXPECT_FALSE(pod_spec(cluster_of(3)).contains("imagePullSecrets"));
  Defaults with = defaults;
  with.pull_secrets = {"registry"};
  const Json pod = draw_pods(cluster_of(3), with).pod["spec"];
  EXPECT_EQ(pod["imagePullSecrets"], Json::array({{{"name", "registry"}}}));
}

TEST(Workload, KeepsPodsOfThisClusterApartWhateverOthersAreThere) {
  const Json pod = pod_spec(cluster_of(3));
  const Json labels = {{"matchLabels", selector_labels(cluster_of(3))}};
  const Json& rules =
      pod["affinity"]["podAntiAffinity"]["preferredDuringSchedulingIgnoredDuringExecution"];
  EXPECT_EQ(rules[0]["podAffinityTerm"]["labelSelector"], labels);
  EXPECT_EQ(pod["topologySpreadConstraints"][0]["labelSelector"], labels);
}

// Goal: a node reads its configuration and its certificates, and nobody else on the machine does.
TEST(Workload, HandsItsNodeWhatItReads) {
  const Json pod = pod_spec(cluster_of(3));
  const Json& container = pod["containers"][0];
  ASSERT_EQ(container["volumeMounts"][1]["name"], "config");
  const std::string path = container["volumeMounts"][1]["mountPath"];
  EXPECT_EQ(container["args"], Json::array({"--config=" + path + "/aspen.toml"}));
  EXPECT_EQ(pod["volumes"][0]["configMap"]["name"], "c-config");
  EXPECT_EQ(pod["volumes"][1]["secret"],
            Json({{"secretName", "c-peer-tls"}, {"defaultMode", 0440}}));
  EXPECT_EQ(pod["securityContext"]["fsGroup"], pod["securityContext"]["runAsGroup"]);
}

TEST(Workload, IsScrapedWhereItServesItsMetrics) {
  const Json object = workload(cluster_of(3))["spec"]["template"];
  const Json& ports = object["spec"]["containers"][0]["ports"];
  ASSERT_EQ(ports[2]["name"], "http");
  EXPECT_EQ(object["metadata"]["annotations"]["prometheus.io/port"],
            std::to_string(ports[2]["containerPort"].get<int>()));
}

// Goal: no lack of a leader restarts a node: then an outage would never end.
TEST(Workload, RestartsWhatIsDeadAndNotWhatIsNotReady) {
  const Json container = pod_spec(cluster_of(3))["containers"][0];
  EXPECT_EQ(container["livenessProbe"]["httpGet"]["path"], "/livez");
  EXPECT_EQ(container["startupProbe"]["httpGet"]["path"], "/livez");
  EXPECT_EQ(container["readinessProbe"]["httpGet"]["path"], "/readyz");
}

TEST(Workload, HasALeaderHandOverBeforeItStops) {
  const Json pod = pod_spec(cluster_of(3));
  const Json drain = pod["containers"][0]["lifecycle"]["preStop"]["exec"]["command"];
  EXPECT_EQ(drain, Json::array({"aspenctl", "node", "drain", "--data-dir", "/var/lib/aspen/data"}));
  EXPECT_GE(pod["terminationGracePeriodSeconds"], 60);
}

TEST(Workload, HasItsDataOnTheVolumeThatIsAskedFor) {
  api::Cluster cluster = cluster_of(3);
  const auto claim = [&] { return workload(cluster)["spec"]["volumeClaimTemplates"][0]["spec"]; };
  EXPECT_FALSE(claim().contains("storageClassName")) << "the default class";
  cluster.spec.storage.size = "3Gi";
  cluster.spec.storage.class_name = "fast";
  EXPECT_EQ(claim()["resources"]["requests"]["storage"], "3Gi");
  EXPECT_EQ(claim()["storageClassName"], "fast");
  EXPECT_EQ(claim()["accessModes"], Json::array({"ReadWriteOnce"}));
  const Json mount = pod_spec(cluster)["containers"][0]["volumeMounts"][0];
  EXPECT_EQ(mount["name"], "data");
  EXPECT_NE(
      config_text(cluster).find("data-dir = \"" + mount["mountPath"].get<std::string>() + "/"),
      std::string::npos);
}

// Members are listed by what the operator says, and found by what they say.
TEST(Workload, NodesAdvertiseWhatTheyAreListedBy) {
  const api::Cluster cluster = cluster_of(3);
  const Json variables = pod_spec(cluster)["containers"][0]["env"];
  std::set<std::string> said;
  for (const Json& each : variables) {
    std::string value = each.value("value", "$(ASPEN_NAME)");
    said.insert(value.replace(0, std::string("$(ASPEN_NAME)").size(), "c-2"));
  }
  EXPECT_EQ(said,
            (std::set{std::string("c-2"), peer_address(cluster, 2), client_address(cluster, 2)}));
}

TEST(Config, HasTheSettingsThatAreSaid) {
  api::Cluster cluster = cluster_of(3);
  EXPECT_EQ(config_text(cluster).find("election-timeout"), std::string::npos);
  cluster.spec.settings = {"2s", "100ms", "1GiB", "32MiB", "warn"};
  const std::string text = config_text(cluster);
  for (const char* line :
       {"election-timeout = \"2s\"\n", "heartbeat-interval = \"100ms\"\n",
        "memory-limit = \"1GiB\"\n", "segment-bytes = \"32MiB\"\n", "log-level = \"warn\"\n",
        "data-dir = \"/var/lib/aspen/data\"\n", "log-format = \"json\"\n"}) {
    EXPECT_NE(text.find(line), std::string::npos) << line;
  }
}

// Goal: a node has room for its log, for what is kept of it while a snapshot is on its way, and for
// data. Sizes as a node measures them: node/server/assembly_storage.cc.
TEST(Config, TheLogFitsIntoTheVolume) {
  const std::tuple<const char*, const char*, const char*> cases[] = {{"256Mi", "16MiB", "32MiB"},
                                                                     {"1Gi", "32MiB", "128MiB"},
                                                                     {"2Gi", "64MiB", "256MiB"},
                                                                     {"10Gi", "64MiB", "512MiB"},
                                                                     {"100G", "64MiB", "512MiB"}};
  for (const auto& [volume, file, kept] : cases) {
    api::Cluster cluster = cluster_of(3);
    cluster.spec.storage.size = volume;
    const std::string text = config_text(cluster);
    EXPECT_NE(text.find("segment-bytes = \"" + std::string(file)), std::string::npos) << text;
    EXPECT_NE(text.find("log-keep-bytes = \"" + std::string(kept)), std::string::npos) << text;
  }
}

TEST(Config, HasTheWatchProgressIntervalOnlyIfItIsSet) {
  api::Cluster cluster = cluster_of(3);
  EXPECT_EQ(config_text(cluster).find("watch-progress"), std::string::npos);
  cluster.spec.settings.watch_progress_interval = "5s";
  EXPECT_NE(config_text(cluster).find("watch-progress-interval = \"5s\"\n"), std::string::npos);
}

TEST(Config, HasDiagnosticsOnlyIfTheyAreSet) {
  api::Cluster cluster = cluster_of(3);
  EXPECT_EQ(config_text(cluster).find("prefix-metrics"), std::string::npos);
  cluster.spec.settings =
      api::decode_spec({{"settings",
                         {{"logKeys", "none"},
                          {"prefixMetrics", 5},
                          {"tracingEndpoint", "otel-collector.monitoring.svc:4317"}}}})
          ->settings;
  EXPECT_NE(
      config_text(cluster).find("log-keys = \"none\"\nprefix-metrics = \"5\"\ntracing-endpoint = "
                                "\"otel-collector.monitoring.svc:4317\"\n"),
      std::string::npos);
}

TEST(Config, HasTheAuditLogTheIssuerAndTheServiceAccountOfTheSpec) {
  api::Cluster cluster = cluster_of(3);
  cluster.spec = api::decode_spec(api::Json::parse(R"({"settings": {"auditLog": "writes"},
      "serviceAccountName": "members",
      "auth": {"oidc": {"issuer": "https://a.example", "jwksUrl": "https://a.example/keys"}}})"))
                     .value();
  for (const char* lines :
       {"audit-log = \"-\"\naudit-level = \"writes\"\n",
        "oidc-issuer = \"https://a.example\"\noidc-jwks = \"https://a.example/keys\"\n"}) {
    EXPECT_NE(config_text(cluster).find(lines), std::string::npos) << lines;
  }
  const api::Json pod = render_pods(cluster, {"aspen/node", "0.4.0"}).pod.at("spec");
  EXPECT_EQ(pod.at("serviceAccountName"), "members");
  EXPECT_EQ(pod.at("serviceAccount"), "members");
  EXPECT_EQ(pod.at("automountServiceAccountToken"), false);
}

TEST(Config, HasTheSnapshotRateOnlyIfItIsSet) {
  api::Cluster cluster = cluster_of(3);
  EXPECT_EQ(config_text(cluster).find("snapshot-rate"), std::string::npos);
  cluster.spec.settings.snapshot_rate = "8MiB";
  EXPECT_NE(config_text(cluster).find("snapshot-rate = \"8MiB\"\n"), std::string::npos);
}

TEST(Config, KeepsRoomAsTheClusterAsks) {
  api::Cluster cluster = cluster_of(3);
  EXPECT_EQ(config_text(cluster).find("auto-compaction"), std::string::npos);
  cluster.spec.settings.auto_compaction = "1h";
  cluster.spec.settings.quota_bytes = "512MiB";
  const std::string text = config_text(cluster);
  EXPECT_NE(text.find("auto-compaction = \"1h\"\n"), std::string::npos) << text;
  EXPECT_NE(text.find("quota-bytes = \"512MiB\"\n"), std::string::npos) << text;
}

TEST(Config, IsOfTlsUnlessThatIsDisabled) {
  api::Cluster cluster = cluster_of(3);
  EXPECT_NE(config_text(cluster).find("peer-tls-ca = "), std::string::npos);
  EXPECT_EQ(pod_spec(cluster)["volumes"].size(), 3U);
  cluster.spec.tls = api::TlsMode::disabled;
  EXPECT_EQ(config_text(cluster).find("tls"), std::string::npos);
  EXPECT_EQ(pod_spec(cluster)["volumes"].size(), 1U);
}

TEST(Certificate, CoversWhatMembersAndClientsAreReachedBy) {
  const api::Cluster cluster = cluster_of(3);
  const std::vector<std::string> list = node_dns_names(cluster);
  const std::set<std::string> all(list.begin(), list.end());
  EXPECT_EQ(all.size(), list.size());
  for (const char* name : {"*.c-peer.n.svc", "*.c-peer.n.svc.cluster.local", "c-client.n.svc",
                           "c-client", "localhost"}) {
    EXPECT_TRUE(all.contains(name)) << name;
  }
  // A wildcard stands for one label.
  EXPECT_EQ(peer_address(cluster, 2), "c-2.c-peer.n.svc:2380");
  EXPECT_EQ(client_address(cluster, 2), "c-2.c-peer.n.svc:2379");
}

TEST(Ordinal, IsOfPodsOfTheClusterAlone) {
  const api::Cluster cluster = cluster_of(3);
  EXPECT_EQ(ordinal_of(cluster, "c-0"), 0);
  EXPECT_EQ(ordinal_of(cluster, "c-12"), 12);
  for (const char* name :
       {"", "c", "c-", "c-01", "c--1", "c-1x", "d-1", "cc-1", "c-0-1", "c-64", "c-99999999999"}) {
    EXPECT_EQ(ordinal_of(cluster, name), std::nullopt) << name;
  }
}

// Goal: a request for a number of pods that was wished for before does nothing, however late it
// comes: the wish alone makes another object, hence another version, before members follow it.
TEST(Workload, OfAnotherWishIsAnotherObject) {
  const auto of_five = [](int wished) {
    const api::Cluster cluster = cluster_of(wished);
    return workload_of(cluster, design_of(cluster), {5, "10Gi"}).object;
  };
  EXPECT_NE(of_five(4), of_five(5));
  EXPECT_EQ(of_five(4)["spec"], of_five(5)["spec"]);
}

// Goal: the log's volume is mounted where the node has its log, and the data's is as it always was
// unless there is one.
TEST(ChildObjects, ALogMayHaveAVolumeOfItsOwn) {
  api::Cluster cluster;
  cluster.name = "c";
  cluster.space = "blue";
  cluster.uid = "u";
  const Defaults sample{"aspen/node", "1.0.0"};
  const auto mounts = [&] {
    return draw_pods(cluster, sample).pod.at("spec").at("containers").at(0).at("volumeMounts");
  };
  EXPECT_EQ(mounts().at(0).at("mountPath"), "/var/lib/aspen");
  cluster.spec.storage.log = api::LogVolume{"2Gi", "fast"};
  EXPECT_EQ(mounts().at(0).at("mountPath"), data_dir);
  EXPECT_EQ(mounts().at(2), api::Json({{"name", "log"}, {"mountPath", log_dir}}));
  const Child workload = workload_of(cluster, draw_pods(cluster, sample), {1, "9Gi"});
  const api::Json& templates = workload.object.at("spec").at("volumeClaimTemplates");
  ASSERT_EQ(templates.size(), 2U);
  EXPECT_EQ(templates.at(0).at("metadata").at("name"), "data");
  EXPECT_EQ(templates.at(1).at("spec").at("storageClassName"), "fast");
}

}  // namespace
}  // namespace aspen::plan
