#include "operator/plan/prefix_rules.h"

#include <algorithm>
#include <string_view>

#include "node/base/assert.h"
#include "node/base/text.h"

namespace aspen::plan {
namespace {

constexpr std::string_view placeholder = "{namespace}";

// The position of the next character that the name of a namespace cannot have, or the size.
std::size_t next_separator(const std::string& text, std::size_t from) {
  ASPEN_ASSERT(from <= text.size());
  return std::min(text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-", from),
                  text.size());
}

// Whether the rule gives keys under `prefix` to a namespace other than `space`, whose name is at
// position `name_at` of the prefix. If one rule's keys lie inside another's, the inner rule wins.
bool gives_to_others(const api::AllowRule& rule, const std::string& space,
                     const std::string& prefix, std::size_t name_at) {
  const std::string& pattern = rule.access.prefix;
  const std::size_t at = pattern.find(placeholder);
  ASPEN_ASSERT(prefix.compare(name_at, space.size(), space) == 0);
  if (at == std::string::npos || at < name_at) return false;
  std::vector<std::string> others = rule.namespaces;
  if (std::erase(others, "*") > 0) {
    if (prefix.size() <= at) return pattern.starts_with(prefix);
    // The one namespace whose name, with the rule's suffix, fills this part of the prefix.
    const std::size_t after = at + placeholder.size();
    const std::size_t suffix = next_separator(pattern, after) - after;
    const std::size_t end = next_separator(prefix, at);
    if (end == prefix.size()) return prefix.starts_with(pattern.substr(0, at));
    if (end > at + suffix) others.push_back(prefix.substr(at, end - at - suffix));
  }
  return std::ranges::any_of(others, [&](const std::string& other) {
    // At the same position the longer name wins: shop-data/ belongs to shop-data, not to shop.
    if (other.empty() || other == space || (at == name_at && other.size() < space.size()))
      return false;
    const std::string theirs = expand_rule(rule, other);
    ASPEN_ASSERT(theirs.size() > at);
    return theirs.starts_with(prefix) || prefix.starts_with(theirs);
  });
}

}  // namespace

std::string expand_rule(const api::AllowRule& rule, const std::string& space) {
  ASPEN_ASSERT(!space.empty());
  std::string text = rule.access.prefix;
  replace_all(text, placeholder, space);
  return text;
}

Coverage coverage(const api::AllowRule& rule, const std::vector<api::AllowRule>& rules,
                  const std::string& space, const std::string& prefix) {
  ASPEN_ASSERT(!rules.empty());
  const std::string allowed = expand_rule(rule, space);
  const auto listed = [&space](const std::string& each) { return each == "*" || each == space; };
  if (std::ranges::none_of(rule.namespaces, listed) || !prefix.starts_with(allowed))
    return Coverage::none;
  const std::size_t at = rule.access.prefix.find(placeholder);
  if (at == std::string::npos) return Coverage::covered;
  // A stored rule may lack the separator after the name. The request must then have it.
  const std::size_t end = next_separator(allowed, at);
  ASPEN_ASSERT(end >= at + space.size());
  const bool separated = end < prefix.size() && next_separator(prefix, at) == end;
  const auto overlaps = [&](const api::AllowRule& each) {
    return gives_to_others(each, space, prefix, at);
  };
  return separated && std::ranges::none_of(rules, overlaps) ? Coverage::covered
                                                            : Coverage::crosses_namespaces;
}

}  // namespace aspen::plan
