#include "tests/operator/crd/spec_samples.h"

#include <fstream>
#include <map>
#include <set>
#include <utility>

#include "tests/support/checkout.h"

namespace aspen::api {
namespace {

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
      {"cidr", {"10.0.0.0/8", "10.0.0.0/9"}},
      {"except", {"10.1.0.0/16", "10.2.0.0/16"}},
      {"loadBalancerSourceRanges", {"10.1.0.0/16", "10.2.0.0/16"}},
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

FieldSample sample_at(const Json& whole, const std::string& path, const Json& value) {
  const std::string top = path.substr(1, path.find('/', 1) - 1);
  const Json::json_pointer field(path);
  for (const auto& excluded : std::vector<std::set<std::string>>{{"claim"},
                                                                 {"backup"},
                                                                 {"endpoints", "claim"},
                                                                 {"endpoints", "s3"},
                                                                 {"s3", "issuerRef"}}) {
    const Json before = without({{top, whole.at(top)}}, excluded);
    if (!before.contains(field)) continue;
    Json after = before;
    after[field] = value;
    if (decode_spec(before) && decode_spec(after)) return {path, before, after};
  }
  return {path};
}

}  // namespace

std::vector<Line> lines_of_crd() {
  std::vector<Line> lines;
  std::ifstream file(in_checkout("charts/aspen/files/aspenclusters.yaml"));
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

const std::vector<FieldSample>& field_samples() {
  static const std::vector<FieldSample> samples = [] {
    const Json schema = schema_of_spec();
    const Json first = sample_of(schema, "spec", false);
    const Json changes = sample_of(schema, "spec", true).flatten();
    std::vector<FieldSample> all;
    for (const auto& change : changes.items())
      all.push_back(sample_at(first, change.key(), change.value()));
    return all;
  }();
  return samples;
}

}  // namespace aspen::api
