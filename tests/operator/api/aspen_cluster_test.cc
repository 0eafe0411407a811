#include "operator/api/aspen_cluster.h"

#include <gtest/gtest.h>

#include <limits>

#include "node/base/prng.h"
#include "node/base/timestamp.h"

namespace aspen::api {
namespace {

Json resource(const Json& spec, const Json& status = Json::object()) {
  return {{"metadata", {{"name", "c"}, {"namespace", "n"}, {"uid", "u"}, {"generation", 4}}},
          {"spec", spec},
          {"status", status}};
}

Spec spec_of(const Json& spec) {
  auto cluster = decode_cluster(resource(spec));
  EXPECT_TRUE(cluster.has_value()) << cluster.error();
  return cluster.value_or(Cluster{}).spec;
}

std::string complaint_of(const Json& spec) {
  const auto cluster = decode_cluster(resource(spec));
  return cluster ? "" : cluster.error();
}

Status status_of(const Json& status) {
  auto cluster = decode_cluster(resource(Json::object(), status));
  EXPECT_TRUE(cluster.has_value());
  return cluster.value_or(Cluster{}).status;
}

Status sample_status() {
  Status status;
  status.observed_generation = 7;
  status.conditions = {{"Ready", Truth::yes, "AllMembersReady", "3 of 3", 1'764'061'200, 7},
                       {"Degraded", Truth::no, "AsExpected", "", 1'764'061'201, 6},
                       {"Available", Truth::unknown, "NotKnown", "\u00e4", 1'764'061'202, 5}};
  status.cluster_id = "00000000000000ab";
  status.leader = "c-1";
  status.term = 12;
  status.members = {{"c-0", "00000000000000a1", std::string(32, 'e'), "Voter", "0.1.0", true, ""},
                    {"c-1", "", "", "Pending", "", false, "no pod"}};
  status.ready_members = "1/2";
  status.replicas = 2;
  status.selector = "app.kubernetes.io/name=aspen";
  status.version = "0.1.0";
  status.operation = Operation{"Replace", "Adding", "c-1 deadbeef", 1'764'061'203};
  return status;
}

// ---- specification

TEST(Spec, OfNothingHasTheDefaults) {
  const Spec spec = spec_of(Json::object());
  EXPECT_EQ(spec.replicas, 3);
  EXPECT_EQ(spec.version, "");
  EXPECT_EQ(spec.storage.size, "10Gi");
  EXPECT_EQ(spec.storage.class_name, "");
  EXPECT_EQ(spec.storage.retention, Retention::remove);
  EXPECT_EQ(spec.storage.when_deleted, Retention::retain);
  EXPECT_EQ(spec.tls, TlsMode::managed);
  EXPECT_EQ(spec.placement.anti_affinity, AntiAffinity::preferred);
  EXPECT_EQ(spec.placement.tolerations, Json::array());
  EXPECT_EQ(spec.resources, Json::object());
  EXPECT_FALSE(spec.paused);
  EXPECT_FALSE(spec.hibernated);
  EXPECT_EQ(spec.replace_after, 0);
}

TEST(Spec, SaysHowLongANodeMayBeSilentAndWhetherItSleeps) {
  EXPECT_EQ(spec_of({{"replaceAfter", "10m"}}).replace_after, 600);
  EXPECT_EQ(spec_of({{"replaceAfter", "168h"}}).replace_after, 7 * 86'400);
  EXPECT_TRUE(spec_of({{"hibernated", true}}).hibernated);
  for (const char* const text : {"59s", "169h", "10", "soon", "", "-10m"}) {
    EXPECT_NE(complaint_of({{"replaceAfter", text}}).find("not a duration from 1m to 168h"),
              std::string::npos)
        << text;
  }
}

TEST(Spec, IsReadWhole) {
  const Json toleration{{"key", "a"}, {"operator", "Exists"}};
  const Spec spec =
      spec_of({{"replicas", 5},
               {"version", "1.2.3"},
               {"image", "r/aspen:1"},
               {"storage", {{"size", "1Gi"}, {"className", "fast"}, {"retention", "Retain"}}},
               {"resources", {{"limits", {{"cpu", 2}}}}},
               {"tls", {{"mode", "Disabled"}}},
               {"settings",
                {{"electionTimeout", "2s"},
                 {"heartbeatInterval", "100ms"},
                 {"memoryLimit", "1GiB"},
                 {"segmentBytes", "64MiB"},
                 {"quotaBytes", "2GiB"},
                 {"autoCompaction", "1h"},
                 {"watchProgressInterval", "5s"},
                 {"logLevel", "warn"}}},
               {"placement",
                {{"antiAffinity", "Required"},
                 {"nodeSelector", {{"disk", "ssd"}}},
                 {"tolerations", Json::array({toleration})}}},
               {"paused", true}});
  EXPECT_EQ(spec.replicas, 5);
  EXPECT_EQ(spec.version, "1.2.3");
  EXPECT_EQ(spec.image, "r/aspen:1");
  EXPECT_EQ(spec.storage.size, "1Gi");
  EXPECT_EQ(spec.storage.class_name, "fast");
  EXPECT_EQ(spec.storage.retention, Retention::retain);
  EXPECT_EQ(spec.resources["limits"]["cpu"], 2);
  EXPECT_EQ(spec.tls, TlsMode::disabled);
  EXPECT_EQ(spec.settings.election_timeout, "2s");
  EXPECT_EQ(spec.settings.heartbeat_interval, "100ms");
  EXPECT_EQ(spec.settings.memory_limit, "1GiB");
  EXPECT_EQ(spec.settings.quota_bytes, "2GiB");
  EXPECT_EQ(spec.settings.auto_compaction, "1h");
  EXPECT_EQ(spec.settings.watch_progress_interval, "5s");
  EXPECT_EQ(spec.settings.segment_bytes, "64MiB");
  EXPECT_EQ(spec.settings.log_level, "warn");
  EXPECT_EQ(spec.placement.anti_affinity, AntiAffinity::required);
  EXPECT_EQ(spec.placement.node_selector.at("disk"), "ssd");
  EXPECT_EQ(spec.placement.tolerations, Json::array({toleration}));
  EXPECT_TRUE(spec.paused);
}

TEST(Spec, HasWhatPodsServicesAndCertificatesAreToHaveBeside) {
  const Spec nothing = spec_of(Json::object());
  EXPECT_EQ(nothing.cluster_domain, "cluster.local");
  EXPECT_EQ(nothing.peer_transport, PeerTransport::tcp);
  EXPECT_EQ(nothing.client_service.type, "ClusterIP");
  EXPECT_FALSE(nothing.placement.spread.has_value());
  const Spec spec = spec_of(Json::parse(R"({
      "clusterDomain": "k8s.example", "peerTransport": "quic",
      "podLabels": {"team": "kv"}, "podAnnotations": {"restarted": "today"},
      "clientService": {"type": "NodePort", "annotations": {"a": "b"}},
      "tls": {"extraNames": ["kv.example.com", "192.0.2.1"]},
      "placement": {"priorityClassName": "high", "topologySpreadConstraints": [],
                    "affinity": {"nodeAffinity": {}}}})"));
  EXPECT_EQ(spec.cluster_domain, "k8s.example");
  EXPECT_EQ(spec.peer_transport, PeerTransport::quic);
  EXPECT_EQ(spec.pod_labels.at("team"), "kv");
  EXPECT_EQ(spec.pod_annotations.at("restarted"), "today");
  EXPECT_EQ(spec.client_service.type, "NodePort");
  EXPECT_EQ(spec.client_service.annotations.at("a"), "b");
  EXPECT_EQ(spec.extra_names, (std::vector<std::string>{"kv.example.com", "192.0.2.1"}));
  EXPECT_EQ(spec.placement.priority_class, "high");
  EXPECT_EQ(spec.placement.spread, Json::array());
  EXPECT_TRUE(spec.placement.affinity.contains("nodeAffinity"));
}

TEST(Spec, NamesWhoSignsTheCa) {
  EXPECT_FALSE(decode_spec(Json::object())->issuer);
  const auto read = [](const Json& reference) {
    return decode_spec({{"tls", {{"issuerRef", reference}}}})->issuer.value();
  };
  const IssuerRef usual = read({{"name", "company"}});
  EXPECT_EQ(usual.name + " " + usual.kind + " " + usual.group, "company Issuer cert-manager.io");
  const IssuerRef other = read({{"name", "a"}, {"kind", "StepIssuer"}, {"group", "step.sm"}});
  EXPECT_EQ(other.name + " " + other.kind + " " + other.group, "a StepIssuer step.sm");
}

TEST(Spec, IsPausedByTheAnnotation) {
  Json object = resource(Json::object());
  object["metadata"]["annotations"][paused_annotation] = "true";
  EXPECT_TRUE(decode_cluster(object)->spec.paused);
  object["metadata"]["annotations"][paused_annotation] = "yes";
  EXPECT_FALSE(decode_cluster(object)->spec.paused);
}

// Goal: what the schema would refuse is a complaint that names the field and what is accepted.
TEST(Spec, OfAnOlderSchemaIsRefusedByTheNameOfItsField) {
  const std::uint64_t huge = std::numeric_limits<std::uint64_t>::max();
  const std::vector<std::pair<Json, std::string>> bad{
      {{{"replicas", 0}}, "spec.replicas: 0 is outside the range 1 to 64"},
      {{{"replicas", 65}}, "spec.replicas: 65 is outside the range 1 to 64"},
      {{{"replicas", huge}}, "is outside the range 1 to 64"},
      {{{"replicas", "3"}}, "spec.replicas: not a whole number"},
      {{{"replicas", 1.5}}, "spec.replicas: not a whole number"},
      {{{"replicas", nullptr}}, "spec.replicas: not a whole number"},
      {{{"storage", {{"retention", "Keep"}}}}, "not one of Delete, Retain"},
      {{{"storage", {{"whenDeleted", "Keep"}}}}, "whenDeleted: 'Keep' is not one of"},
      {{{"tls", {{"mode", "On"}}}}, "not one of Managed, Disabled"},
      {{{"tls", {{"issuerRef", {{"kind", "Issuer"}}}}}}, "spec.tls.issuerRef.name: expected"},
      {{{"tls", {{"mode", "Disabled"}, {"issuerRef", {{"name", "a"}}}}}},
       "cannot be set when spec.tls.mode is Disabled"},
      {{{"peerTransport", "udp"}},
       "spec.peerTransport: 'udp' is not one of tcp, quic, quic-or-tcp"},
      {{{"clientService", {{"type", "ExternalName"}}}}, "not one of ClusterIP, NodePort"},
      {{{"placement", {{"antiAffinity", "No"}}}}, "not one of Preferred, Required"},
      {{{"settings", {{"logLevel", "info\"\nx=\""}}}}, "spec.settings.logLevel"},
      {{{"settings", {{"memoryLimit", "1\\GiB"}}}}, "spec.settings.memoryLimit"},
      {{{"settings", {{"segmentBytes", "64\tMiB"}}}}, "spec.settings.segmentBytes"},
      {{{"settings", {{"electionTimeout", std::string(17, '1')}}}}, "spec.settings.electionTim"},
  };
  for (const auto& [spec, text] : bad) {
    EXPECT_NE(complaint_of(spec).find(text), std::string::npos)
        << spec << ": '" << complaint_of(spec) << "'";
  }
}

// Goal: no shape of a resource is more than a complaint.
TEST(Spec, OfAnyShapeIsReadOrRefused) {
  const std::vector<Json> shapes{
      nullptr, 1, -1, 1.5, true, "x", "", Json::array(), Json::object(), Json::array({1, "x"})};
  const Json whole =
      resource({{"replicas", 3},
                {"version", "1"},
                {"storage", {{"size", "1Gi"}, {"retention", "Retain"}}},
                {"resources", Json::object()},
                {"tls", {{"issuerRef", {{"name", "a"}, {"kind", "b"}, {"group", "c"}}}}},
                {"settings", {{"logLevel", "info"}}},
                {"placement", {{"nodeSelector", {{"a", "b"}}}, {"tolerations", Json::array()}}},
                {"replaceAfter", "10m"},
                {"recovery", {{"survivor", "c-1"}, {"clusterId", "00000000000000c1"}}},
                {"hibernated", true},
                {"paused", true}},
               encode(sample_status()));
  const Json flat = whole.flatten();
  for (const auto& [path, unused] : flat.items()) {
    for (Json::json_pointer at(path); !at.empty(); at = at.parent_pointer()) {
      for (const Json& shape : shapes) {
        Json object = whole;
        object[at] = shape;
        const auto cluster = decode_cluster(object);
        EXPECT_TRUE(cluster || !cluster.error().empty());
        // What was read can be written.
        if (cluster && at.to_string().starts_with("/spec")) {
          EXPECT_TRUE(encode(cluster->status).is_object());
        }
      }
    }
  }
  for (const Json& shape : shapes) EXPECT_FALSE(decode_cluster(shape).has_value());
}

TEST(Cluster, NeedsNameNamespaceAndUid) {
  for (const char* field : {"name", "namespace", "uid"}) {
    Json object = resource(Json::object());
    object["metadata"].erase(field);
    EXPECT_FALSE(decode_cluster(object).has_value()) << field;
  }
  Json object = resource(Json::object());
  object["metadata"]["name"] = std::string(name_max, 'a');
  EXPECT_TRUE(decode_cluster(object).has_value());
  object["metadata"]["name"] = std::string(name_max + 1, 'a');
  EXPECT_FALSE(decode_cluster(object).has_value());
}

TEST(Cluster, IsReadWithItsMetadata) {
  Json object = resource(Json::object());
  object["metadata"]["resourceVersion"] = "17";
  object["metadata"]["labels"] = {{"a", "b"}, {"c", 1}};
  EXPECT_FALSE(decode_cluster(object)->deleting);
  object["metadata"]["deletionTimestamp"] = "2026-11-25T09:00:00Z";
  const auto cluster = decode_cluster(object);
  ASSERT_TRUE(cluster.has_value());
  EXPECT_EQ(cluster->name, "c");
  EXPECT_EQ(cluster->space, "n");
  EXPECT_EQ(cluster->uid, "u");
  EXPECT_EQ(cluster->resource_version, "17");
  EXPECT_EQ(cluster->generation, 4);
  EXPECT_TRUE(cluster->deleting);
  EXPECT_EQ(cluster->labels, (std::map<std::string, std::string>{{"a", "b"}}));
}

// ---- status

TEST(Status, ComesBackAsItWasWritten) {
  const Status status = sample_status();
  EXPECT_EQ(status_of(encode(status)), status);
  EXPECT_EQ(status_of(encode(Status{})), Status{});
  // Twice the same bytes: no write because of an order.
  EXPECT_EQ(encode(status).dump(), encode(status_of(encode(status))).dump());
}

TEST(Status, HasNoFieldsThatSayNothing) {
  const Json written = encode(Status{});
  EXPECT_EQ(written, (Json{{"observedGeneration", 0},
                           {"replicas", 0},
                           {"conditions", Json::array()},
                           {"members", Json::array()}}));
}

TEST(Status, ThatIsMalformedCountsAsEmpty) {
  EXPECT_EQ(status_of("x"), Status{});
  EXPECT_EQ(status_of({{"conditions", "x"}, {"members", 1}, {"operation", "x"}}), Status{});
  EXPECT_EQ(status_of({{"clusterId", "123"}}).cluster_id, "");
  EXPECT_EQ(status_of({{"clusterId", "000000000000000g"}}).cluster_id, "");
  EXPECT_EQ(status_of({{"clusterId", "0000000000000000"}}).cluster_id, "");
  EXPECT_EQ(status_of({{"term", -5}, {"replicas", -1}}), Status{});
  EXPECT_EQ(status_of({{"replicas", 1'000'000'000'000}}).replicas, replicas_max);
  EXPECT_EQ(status_of({{"operation", {{"step", "x"}}}}).operation, std::nullopt);
}

// Goal: a status that was read can be written again, whoever wrote it before.
TEST(Status, OfWhichAPartLacksItsNameIsReadWithoutThatPart) {
  const Json sound = {{"type", "Ready"}, {"status", "True"}, {"reason", "AllMembersReady"}};
  const Status status = status_of(
      {{"conditions", {sound, {{"type", "Degraded"}}, {{"reason", "AsExpected"}}, Json::object()}},
       {"members", {{{"name", "c-0"}}, {{"role", "Voter"}}, Json::object()}}});
  ASSERT_EQ(status.conditions.size(), 1U);
  EXPECT_TRUE(status.is("Ready"));
  EXPECT_TRUE(status.members.empty());
  EXPECT_EQ(status_of(encode(status)), status);
}

// Goal: whatever nodes and Kubernetes say, the schema takes the status.
TEST(Status, IsCutToWhatTheSchemaTakes) {
  Status status = sample_status();
  // Three bytes each: a cut in the middle of one would be no UTF-8.
  std::string endless;
  while (endless.size() < 100'000) endless += "\u20ac";
  status.conditions[0].message = endless;
  status.members[0].message = endless;
  status.members[0].version = endless;
  status.version = endless;
  status.operation->subject = endless;
  const Json written = encode(status);
  EXPECT_EQ(written["conditions"][0]["message"].get<std::string>().size(), 32'766U);
  EXPECT_EQ(written["members"][0]["message"].get<std::string>().size(), 1'023U);
  EXPECT_EQ(written["members"][0]["version"].get<std::string>().size(), 63U);
  EXPECT_EQ(written["version"].get<std::string>().size(), 63U);
  EXPECT_EQ(written["operation"]["subject"].get<std::string>().size(), 252U);
  EXPECT_FALSE(written.dump().empty());  // it throws if a text is no UTF-8
}

TEST(Status, FindsConditionsByType) {
  const Status status = sample_status();
  EXPECT_TRUE(status.is("Ready"));
  EXPECT_FALSE(status.is("Degraded"));
  EXPECT_FALSE(status.is("Available"));
  EXPECT_FALSE(status.is("Paused"));
  ASSERT_NE(status.condition("Degraded"), nullptr);
  EXPECT_EQ(status.condition("Degraded")->reason, "AsExpected");
  EXPECT_EQ(status.condition("Paused"), nullptr);
}

// ---- times and ids

TEST(Timestamp, IsWrittenAsKubernetesDoes) {
  EXPECT_EQ(time_text(0), "1970-01-01T00:00:00Z");
  EXPECT_EQ(time_text(951'782'400), "2000-02-29T00:00:00Z");
  EXPECT_EQ(time_text(1'764'061'205), "2025-11-25T09:00:05Z");
  EXPECT_EQ(time_text(4'107'542'399), "2100-02-28T23:59:59Z");
  EXPECT_EQ(time_text(4'107'542'400), "2100-03-01T00:00:00Z");
  EXPECT_EQ(time_text(-1), "1969-12-31T23:59:59Z");
}

TEST(Timestamp, ComesBackForAnySecond) {
  constexpr std::uint64_t seed = 20'261'125;
  Prng random(seed);
  for (int i = 0; i < 20'000; ++i) {
    // Years 1 to 9999.
    const auto seconds = static_cast<std::int64_t>(random.below(315'537'897'600)) - 62'135'596'800;
    ASSERT_EQ(parse_time(time_text(seconds)), seconds)
        << "seed " << seed << ", " << time_text(seconds);
  }
}

TEST(Timestamp, DropsFractions) {
  EXPECT_EQ(parse_time("1970-01-01T00:00:01.999999Z"), 1);
  EXPECT_EQ(parse_time("2024-02-29T00:00:00.5Z"), 1'709'164'800);
}

TEST(Timestamp, OfALeapSecondNeverHasAYearOfFiveDigits) {
  EXPECT_EQ(parse_time("9999-12-31T23:59:60Z"), std::nullopt);
}

TEST(Timestamp, OfARestoreIsNormalizedToUtc) {
  const auto restore = [](const char* until) {
    return Json{{"bootstrap", {{"backup", {{"from", {{"claim", "b"}}}, {"until", until}}}}}};
  };
  EXPECT_EQ(spec_of(restore("2031-04-01 14:30:00.5+02:00")).restore->until, "2031-04-01T12:30:00Z");
  EXPECT_NE(complaint_of(restore("2031-02-30T00:00:00Z")).find("until"), std::string::npos);
}

TEST(Spec, SettingsAcceptTheSpellingsOfTheNodeAndAreNormalized) {
  const Settings settings = spec_of({{"settings",
                                      {{"electionTimeout", "1s500ms"},
                                       {"heartbeatInterval", ".1S"},
                                       {"memoryLimit", "1Gi"},
                                       {"quotaBytes", "0.5GiB"},
                                       {"segmentBytes", "32 M"},
                                       {"snapshotRate", "8Mi"},
                                       {"autoCompaction", "2 days"}}}})
                                .settings;
  EXPECT_EQ(settings.election_timeout, "1500ms");
  EXPECT_EQ(settings.heartbeat_interval, "100ms");
  EXPECT_EQ(settings.memory_limit, "1048576KiB");
  EXPECT_EQ(settings.quota_bytes, "0.5GiB");
  EXPECT_EQ(settings.segment_bytes, "32768KiB");
  EXPECT_EQ(settings.snapshot_rate, "8192KiB");
  EXPECT_EQ(settings.auto_compaction, "172800000ms");
  EXPECT_EQ(spec_of({{"settings", {{"autoCompaction", "100"}}}}).settings.auto_compaction, "100");
}

TEST(Spec, SettingsThatANodeWouldRefuseAreRefused) {
  const std::pair<const char*, const char*> refused[] = {
      {"electionTimeout", "1 minute"}, {"electionTimeout", "1000"}, {"heartbeatInterval", "1 sec"},
      {"memoryLimit", "1e6"},          {"quotaBytes", "2GB"},       {"segmentBytes", "1 g"},
      {"autoCompaction", "500d"},      {"snapshotRate", "64KiB"}};
  for (const auto& [key, value] : refused) {
    const std::string complaint = complaint_of({{"settings", {{key, value}}}});
    EXPECT_TRUE(complaint.starts_with(std::string("spec.settings.") + key)) << key << complaint;
  }
}

TEST(Id, IsSixteenHexDigits) {
  EXPECT_EQ(parse_id("00000000000000ff"), 255U);
  EXPECT_EQ(parse_id("ffffffffffffffff"), std::numeric_limits<std::uint64_t>::max());
  for (const char* text : {"", "ff", "00000000000000fg", "0x000000000000ff", "-0000000000000ff",
                           "000000000000000ff", " 0000000000000ff"}) {
    EXPECT_EQ(parse_id(text), 0U) << text;
  }
}

// Goal: two voters are no better than one, and more than seven only slow each write down.
TEST(Voters, AreTheLargestOddNumberUpToSeven) {
  const std::vector<int> expected{1, 1, 3, 3, 5, 5, 7, 7, 7};
  for (int replicas = 1; replicas <= 9; ++replicas) {
    EXPECT_EQ(voters_of(replicas), expected[static_cast<std::size_t>(replicas - 1)]) << replicas;
  }
  EXPECT_EQ(voters_of(replicas_max), voters_max);
}

}  // namespace
}  // namespace aspen::api
