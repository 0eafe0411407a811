#include "operator/plan/node_selector.h"

#include <algorithm>
#include <string_view>

#include "node/base/assert.h"
#include "node/base/text.h"

namespace aspen::plan {

namespace {

constexpr const char* name_field = "metadata.name";

// What is no number is neither greater nor less.
bool compares(const std::string& value, const Requirement& requirement) {
  if (requirement.values.size() != 1) return false;
  const auto have = parse_number<std::int64_t>(value);
  const auto limit = parse_number<std::int64_t>(requirement.values.front());
  if (!have || !limit) return false;
  const bool greater = requirement.is == Requirement::Operator::greater;
  return greater ? *have > *limit : *have < *limit;
}

bool met(const Requirement& requirement, const Labels& labels) {
  ASPEN_ASSERT(!requirement.key.empty());
  const auto found = labels.find(requirement.key);
  const bool has = found != labels.end();
  const bool listed = has && std::ranges::contains(requirement.values, found->second);
  switch (requirement.is) {
    case Requirement::Operator::in:
      return listed;
    case Requirement::Operator::not_in:
      return !listed;
    case Requirement::Operator::exists:
      return has;
    case Requirement::Operator::does_not_exist:
      return !has;
    case Requirement::Operator::greater:
    case Requirement::Operator::less:
      return has && compares(found->second, requirement);
  }
  ASPEN_UNREACHABLE();
}

bool is_of_one_node(const Requirement& requirement) {
  if (requirement.is != Requirement::Operator::in) return false;
  // Of "topology.topolvm.io/node", the part "node".
  std::string part = lower_case(requirement.key.substr(requirement.key.rfind('/') + 1));
  for (const std::string_view end : {"name", "id", "-", "_"}) {
    if (part.ends_with(end)) part.erase(part.size() - end.size());
  }
  return part.ends_with("node") || part.ends_with("host");
}

}  // namespace

bool matches(const NodeSelector& selector, const std::string& node_name, const Labels& labels) {
  ASPEN_ASSERT(!node_name.empty());
  const Labels fields{{name_field, node_name}};
  return std::ranges::any_of(selector, [&](const SelectorTerm& term) {
    if (term.labels.empty() && term.fields.empty()) return false;
    return std::ranges::all_of(term.labels, [&](const auto& each) { return met(each, labels); }) &&
           std::ranges::all_of(term.fields, [&](const auto& each) { return met(each, fields); });
  });
}

bool names_nodes(const NodeSelector& selector) {
  return !selector.empty() && std::ranges::all_of(selector, [](const SelectorTerm& term) {
    const auto names = [](const Requirement& each) {
      return each.is == Requirement::Operator::in && each.key == name_field;
    };
    return std::ranges::any_of(term.labels, is_of_one_node) ||
           std::ranges::any_of(term.fields, names);
  });
}

}  // namespace aspen::plan
