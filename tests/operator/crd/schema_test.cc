// What the CustomResourceDefinition fills in is what decoding fills in, and it stays installable.
// Each of its fields restarts pods exactly if it changes them.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "operator/api/aspen_cluster.h"
#include "operator/plan/pod_design.h"
#include "tests/operator/crd/spec_samples.h"
#include "tests/support/checkout.h"

namespace aspen::api {
namespace {

std::string text_of_crd() {
  std::ifstream file(in_checkout("charts/aspen/files/aspenclusters.yaml"));
  return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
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
      {"storage.whenDeleted", spec.storage.when_deleted == Retention::remove ? "Delete" : "Retain"},
      {"tls.mode", spec.tls == TlsMode::managed ? "Managed" : "Disabled"},
      {"placement.antiAffinity",
       spec.placement.anti_affinity == AntiAffinity::preferred ? "Preferred" : "Required"},
  };
  EXPECT_EQ(defaults_of_crd(), expected);
}

// Goal: the programs, the chart, the default of spec.version and the changelog name one release.
TEST(Schema, ChartAndChangelogHaveTheVersionOfThePrograms) {
  const std::string expected = ASPEN_PROJECT_VERSION;
  const std::filesystem::path chart = in_checkout("charts/aspen");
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

TEST(Schema, AFieldRestartsPodsExactlyIfItChangesWhatTheyStartWith) {
  ASSERT_GT(field_samples().size(), 100U);
  for (const auto& [path, before, after] : field_samples()) {
    ASSERT_NE(before, after) << "sample_of() has no valid values for " << path;
    // Volumes grow without a restart, although their size sets the size of log files.
    const bool exempt = path == "/storage/size" || path == "/storage/log/size";
    const Json unset = before.patch(Json::array({{{"op", "remove"}, {"path", path}}}));
    for (const Json& other : {after, unset}) {
      if (!decode_spec(other)) continue;
      expect_restart_only_if_pods_differ(before, other, exempt);
      expect_restart_only_if_pods_differ(other, before, exempt);
    }
  }
}

// The first row of the manual's table that names the field, or else its closest parent.
std::string restart_row(std::string field) {
  std::ranges::replace(field, '/', '.');
  for (; !field.empty(); field.erase(field.rfind('.'))) {
    std::ifstream page(in_checkout("docs/kubernetes/cluster.md"));
    bool in_table = false;
    for (std::string row; std::getline(page, row);) {
      in_table = row.starts_with(in_table ? "|" : "| Change | Effect on the pods |");
      if (in_table && row.find("`" + field.substr(1) + "`") != std::string::npos) return row;
    }
  }
  return {};
}

TEST(Schema, TheManualSaysWhichFieldsRestartPods) {
  for (FieldSample sample : field_samples()) {
    if (sample.path == "/tls/mode") continue;  // it is immutable
    if (sample.path.starts_with("/auth/oidc/"))
      sample.before["auth"]["serviceAccounts"] = sample.after["auth"]["serviceAccounts"] = true;
    const bool restarts =
        !plan::renders_same_pods(sample.before, decoded(sample.after), {"node", "1"});
    const std::string row = restart_row(sample.path);
    EXPECT_NE(row, "") << sample.path;
    EXPECT_EQ(row.ends_with("| rolling restart |"), restarts) << sample.path;
  }
}

}  // namespace
}  // namespace aspen::api
