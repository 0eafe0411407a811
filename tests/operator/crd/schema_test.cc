// What the CustomResourceDefinition fills in is what decoding fills in, and it stays installable.
// The file is read as text: one field a line, deeper fields further in.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "operator/api/aspen_cluster.h"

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
  EXPECT_EQ(rest_of_line(chart / "../../CHANGELOG.md", "## "), expected);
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

}  // namespace
}  // namespace aspen::api
