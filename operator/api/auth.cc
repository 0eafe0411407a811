#include "operator/api/auth.h"

#include <cstddef>
#include <utility>

#include "node/base/assert.h"

namespace aspen::api {

using Json = nlohmann::json;

tl::expected<std::vector<PrefixAccess>, std::string> decode_access(const Json& list,
                                                                   const std::string& path) {
  if (!list.is_array()) return tl::unexpected(path + ": expected a list");
  std::vector<PrefixAccess> all;
  for (const Json& each : list) {
    const Json prefix = each.is_object() ? each.value("prefix", Json()) : Json();
    const Json access = each.is_object() ? each.value("access", Json()) : Json();
    const bool read = access == "Read" || access == "ReadWrite";
    const bool write = access == "Write" || access == "ReadWrite";
    if (!prefix.is_string() || (!read && !write)) {
      return tl::unexpected(path +
                            ": expected a prefix, and an access of Read, Write or ReadWrite");
    }
    all.push_back({prefix.get<std::string>(), read, write});
  }
  ASPEN_ASSERT(all.size() == list.size());
  return all;
}

tl::expected<AuthSpec, std::string> decode_auth(const Json& auth) {
  ASPEN_ASSERT(auth.is_object());
  AuthSpec out{auth.value("enabled", Json()) != false,
               auth.value("serviceAccounts", Json()) != false};
  const Json rules = auth.value("allow", Json::array());
  auto accesses = decode_access(rules, "spec.auth.allow");
  if (!accesses) return tl::unexpected(accesses.error());
  for (std::size_t i = 0; i < rules.size(); ++i) {
    AllowRule& rule = out.allow.emplace_back(AllowRule{{}, std::move((*accesses)[i])});
    for (const Json& space : rules[i].value("namespaces", Json::array())) {
      if (space.is_string()) rule.namespaces.push_back(space.get<std::string>());
    }
  }
  return out;
}

}  // namespace aspen::api
