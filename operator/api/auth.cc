#include "operator/api/auth.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "node/base/assert.h"
#include "node/base/quantity.h"
#include "operator/api/json_text.h"

namespace aspen::api {

namespace {

tl::expected<NamespaceLimits, std::string> decode_limits(const Json& limits) {
  const auto count = [&limits](const char* name) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(number_of(limits, name), 0));
  };
  const Result<std::uint64_t> bytes =
      limits.contains("maxBytes") ? parse_size(text_of(limits, "maxBytes")) : 0;
  if (!bytes)
    return tl::unexpected(std::string("spec.auth.allow.limits.maxBytes: ") + bytes.error().what);
  return NamespaceLimits{*bytes, count("maxKeys"), count("maxLeases"),
                         count("maxRequestsPerSecond"), count("maxWatches")};
}

}  // namespace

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
    if (!rules[i].contains("limits")) continue;
    const auto limits = decode_limits(child_of(rules[i], "limits"));
    if (!limits) return tl::unexpected(limits.error());
    rule.limits = *limits;
  }
  out.issuer = text_of(child_of(auth, "oidc"), "issuer");
  out.jwks_url = text_of(child_of(auth, "oidc"), "jwksUrl");
  // They go into the members' configuration file.
  if (std::ranges::any_of(out.issuer + out.jwks_url,
                          [](char c) { return c <= ' ' || c == '"' || c == '\\' || c == '\x7f'; }))
    return tl::unexpected(std::string("spec.auth.oidc: expected https:// URLs"));
  return out;
}

}  // namespace aspen::api
