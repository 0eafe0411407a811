// What the CustomResourceDefinition fills in is what decoding fills in, and it stays installable.
// Each of its fields restarts pods exactly if it changes them.
// The file is read as text: one field a line, deeper fields further in.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "operator/api/aspen_cluster.h"
#include "operator/plan/pod_design.h"

namespace aspen::api {
namespace {

std::string text_of_crd() {
  std::ifstream file(ASPEN_CRD);
  return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

struct Line {
  std::size_t depth;
  std::string key;
  std::string value;
};

std::vector<Line> lines_of_crd() {
  std::vector<Line> lines;
  std::ifstream file(ASPEN_CRD);
  for (std::string line; std::getline(file, line);) {
    const std::size_t depth = line.find_first_not_of(' ');
    const std::size_t colon = line.find(':');
    if (depth == std::string::npos || colon == std::string::npos || line[depth] == '#') continue;
    const std::size_t value = line.find_first_not_of(' ', colon + 1);
    lines.push_back({depth, line.substr(depth, colon - depth),
                     value == std::string::npos ? std::string() : line.substr(value)});
  }
  return lines;
}

// Defaults by the path of their field below spec, such as "storage.size".
std::map<std::string, std::string> defaults_of_crd() {
  std::map<std::string, std::string> defaults;
  std::vector<Line> open;
  bool below_spec = false;
  for (const Line& line : lines_of_crd()) {
    while (!open.empty() && open.back().depth >= line.depth) open.pop_back();
    if (line.key == "openAPIV3Schema") below_spec = true;
    if (below_spec && line.key == "default" && line.value != "{}") {
      std::string path;
      for (std::size_t i = 1; i < open.size(); ++i) {
        if (open[i - 1].key == "properties" && open[i].key != "spec") {
          path += (path.empty() ? "" : ".") + open[i].key;
        }
      }
      defaults[path] = line.value;
    }
    open.push_back(line);
  }
  return defaults;
}

// The rest of the first line that begins with `prefix`; empty if there is none.
std::string rest_of_line(const std::filesystem::path& path, const std::string& prefix) {
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(prefix)) return line.substr(prefix.size());
  }
  return {};
}

Cluster decoded(const Json& spec) {
  const Json metadata{{"name", "c"}, {"namespace", "n"}, {"uid", "u"}};
  auto cluster = decode_cluster({{"metadata", metadata}, {"spec", spec}});
  EXPECT_TRUE(cluster.has_value());
  return cluster.value_or(Cluster{});
}

// Goal: a resource that is older than the schema means the same as one that the schema completed.
TEST(Schema, FillsInWhatDecodingFillsIn) {
  const Spec spec = decoded(Json::object()).spec;
  const std::map<std::string, std::string> expected{
      {"replicas", std::to_string(spec.replicas)},
      {"version", ASPEN_PROJECT_VERSION},
      {"auth.enabled", Json(AuthSpec().enabled).dump()},
      {"auth.serviceAccounts", Json(AuthSpec().service_accounts).dump()},
      {"backup.keep", std::to_string(backups_kept)},
      {"status.observedGeneration", std::to_string(Status().observed_generation)},
      {"storage.size", spec.storage.size},
      {"storage.retention", spec.storage.retention == Retention::remove ? "Delete" : "Retain"},
      {"tls.mode", spec.tls == TlsMode::managed ? "Managed" : "Disabled"},
      {"placement.antiAffinity",
       spec.placement.anti_affinity == AntiAffinity::preferred ? "Preferred" : "Required"},
  };
  EXPECT_EQ(defaults_of_crd(), expected);
}

// Goal: the programs, the chart, the default of spec.version and the changelog name one release.
TEST(Schema, ChartAndChangelogHaveTheVersionOfThePrograms) {
  const std::string expected = ASPEN_PROJECT_VERSION;
  const std::filesystem::path chart = std::filesystem::path(ASPEN_CRD).parent_path().parent_path();
  EXPECT_EQ(defaults_of_crd()["version"], expected);
  EXPECT_EQ(rest_of_line(chart / "Chart.yaml", "version: "), expected);
  EXPECT_EQ(rest_of_line(chart / "Chart.yaml", "appVersion: "), "\"" + expected + "\"");
  // The section "Unreleased" may precede it.
  const std::string major = expected.substr(0, expected.find('.'));
  EXPECT_EQ(major + rest_of_line(chart / "../../CHANGELOG.md", "## " + major), expected);
}

// Goal: the decoder knows each value that the schema admits, and means the same by it.
TEST(Schema, AdmitsOnlyEnumeratorsThatDecodingKnows) {
  const std::string text = text_of_crd();
  for (const char* list :
       {"enum: [Delete, Retain]", "enum: [Managed, Disabled]", "enum: [Preferred, Required]"}) {
    EXPECT_NE(text.find(list), std::string::npos) << list;
  }
  const Spec spec = decoded({{"storage", {{"retention", "Retain"}}},
                             {"tls", {{"mode", "Disabled"}}},
                             {"placement", {{"antiAffinity", "Required"}}}})
                        .spec;
  EXPECT_EQ(spec.storage.retention, Retention::retain);
  EXPECT_EQ(spec.tls, TlsMode::disabled);
  EXPECT_EQ(spec.placement.anti_affinity, AntiAffinity::required);
  EXPECT_NE(text.find("maximum: " + std::to_string(replicas_max)), std::string::npos);
  EXPECT_NE(text.find("self.metadata.name.size() <= " + std::to_string(name_max)),
            std::string::npos);
}

// Goal: `kubectl apply` without --server-side keeps the object in an annotation of at most 256 KiB.
TEST(Schema, IsSmallEnoughForClientSideApply) {
  const std::string text = text_of_crd();
  EXPECT_GT(text.size(), 1024U);
  EXPECT_LT(text.size(), 256U * 1024U);
  EXPECT_EQ(text.find("{{"), std::string::npos) << "the file is no template";
}

// The schema of spec as nested objects. A line's own value is under the key "".
Json schema_of_spec() {
  Json root;
  std::vector<std::pair<std::size_t, Json*>> open;
  for (const Line& line : lines_of_crd()) {
    while (!open.empty() && open.back().first >= line.depth) open.pop_back();
    Json& parent = open.empty() || line.key == "openAPIV3Schema" ? root : *open.back().second;
    parent[line.key][""] = line.value;
    open.emplace_back(line.depth, &parent[line.key]);
  }
  return root.at("openAPIV3Schema").at("properties").at("spec");
}

// The first or the second of two values for a field, with every field below it set.
Json sample_of(const Json& schema, const std::string& name, bool second) {
  // Every other string takes a duration.
  static const std::map<std::string, std::pair<std::string, std::string>> formats{
      {"version", {"0.3.0", "0.3.1"}},
      {"size", {"1Gi", "100Gi"}},
      {"electionTimeout", {"1s", "2s"}},
      {"heartbeatInterval", {"100ms", "200ms"}},
      {"memoryLimit", {"1GiB", "2GiB"}},
      {"quotaBytes", {"1GiB", "2GiB"}},
      {"segmentBytes", {"32MiB", "128MiB"}},
      {"snapshotRate", {"32MiB", "128MiB"}},
      {"until", {"2031-04-01T12:30:00Z", "2031-04-02T12:30:00Z"}},
      {"clusterId", {"00000000000000a1", "00000000000000a2"}}};
  if (schema.contains("properties")) {
    Json object;
    for (const auto& field : schema.at("properties").items()) {
      if (!field.key().empty()) object[field.key()] = sample_of(field.value(), field.key(), second);
    }
    return object;
  }
  if (schema.contains("items")) return Json::array({sample_of(schema.at("items"), name, second)});
  if (schema.contains("additionalProperties")) return {{"key", second ? "b" : "a"}};
  if (schema.contains("enum")) {
    const std::string list = schema.at("enum").at("");
    const std::size_t begin = second ? list.rfind(' ') + 1 : 1;
    return list.substr(begin, list.find_first_of(",]", begin) - begin);
  }
  const std::string type = schema.value("type", Json::object()).value("", "");
  if (type == "boolean") return second;
  if (type == "integer") return second ? 2 : 1;
  const auto format = formats.find(name);
  if (format == formats.end()) return second ? "20m" : "10m";
  return second ? format->second.second : format->second.first;
}

// Of fields that exclude each other, a spec keeps only those on one side.
Json without(Json spec, const std::set<std::string>& names) {
  if (!spec.is_object()) return spec;
  for (const std::string& name : names) spec.erase(name);
  for (Json& field : spec) field = without(field, names);
  return spec;
}

// Checks one change. The operator's defaults change with it, so that pods which are rendered again
// without need differ too.
void expect_restart_only_if_pods_differ(const Json& from, const Json& to, bool exempt) {
  const plan::Defaults older{"old/node", "0.3.0"};
  const plan::Defaults newer{"new/node", "0.3.0", 1, {"pull-secret"}};
  const plan::PodDesign running = plan::draw_pods(decoded(from), older);
  Json stateful_set;
  stateful_set["metadata"]["annotations"][plan::design_annotation] = plan::to_text(running);
  const plan::PodDesign next = plan::design_pods(decoded(to), newer, {&stateful_set});
  const plan::PodDesign wanted = plan::render_pods(decoded(to), newer);
  const bool differ = !exempt && wanted != plan::render_pods(decoded(from), newer);
  const plan::PodDesign& expected = differ ? wanted : running;
  EXPECT_TRUE(next.pod == expected.pod && next.config == expected.config)
      << (differ ? "no restart from " : "needless restart from ") << from << " to " << to;
}

// Changes, sets and removes the field at `path`. Returns whether the spec with both values is
// valid.
bool expect_restarts_of(const Json& spec, const std::string& path, const Json& value) {
  const Json::json_pointer field(path);
  if (!spec.contains(field)) return false;
  Json changed = spec;
  changed[field] = value;
  if (!decode_spec(spec) || !decode_spec(changed)) return false;
  // Volumes grow without a restart, although their size sets the size of log files.
  const bool exempt = path == "/storage/size" || path == "/storage/log/size";
  Json unset = spec.patch(Json::array({{{"op", "remove"}, {"path", path}}}));
  for (const Json& other : {std::move(changed), std::move(unset)}) {
    if (!decode_spec(other)) continue;
    expect_restart_only_if_pods_differ(spec, other, exempt);
    expect_restart_only_if_pods_differ(other, spec, exempt);
  }
  return true;
}

TEST(Schema, AFieldRestartsPodsExactlyIfItChangesWhatTheyStartWith) {
  const Json schema = schema_of_spec();
  const Json first = sample_of(schema, "spec", false);
  const Json changes = sample_of(schema, "spec", true).flatten();
  ASSERT_GT(changes.size(), 100U);
  for (const auto& change : changes.items()) {
    const std::string& path = change.key();
    ASSERT_NE(first.at(Json::json_pointer(path)), change.value()) << path;
    const std::string top = path.substr(1, path.find('/', 1) - 1);
    const Json spec = {{top, first.at(top)}};
    EXPECT_TRUE(expect_restarts_of(without(spec, {"claim"}), path, change.value()) ||
                expect_restarts_of(without(spec, {"backup"}), path, change.value()) ||
                expect_restarts_of(without(spec, {"endpoints", "claim"}), path, change.value()) ||
                expect_restarts_of(without(spec, {"endpoints", "s3"}), path, change.value()) ||
                expect_restarts_of(without(spec, {"s3", "issuerRef"}), path, change.value()))
        << "sample_of() has no valid values for " << path;
  }
}

}  // namespace
}  // namespace aspen::api
