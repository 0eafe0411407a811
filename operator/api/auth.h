// Access control: what a cluster's owner allows (spec.auth), and what an AspenClient asks for
// (spec.access). Decoding fails with the field's path and what is accepted.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <tl/expected.hpp>
#include <vector>

namespace aspen::api {

struct PrefixAccess {
  std::string prefix;
  bool read = false;
  bool write = false;
};

struct AllowRule {
  std::vector<std::string> namespaces;  // "*": all
  PrefixAccess access;                  // {namespace} in its prefix is the client's namespace
};

struct AuthSpec {
  bool enabled = true;
  bool service_accounts = true;
  std::vector<AllowRule> allow{};
};

[[nodiscard]] tl::expected<AuthSpec, std::string> decode_auth(const nlohmann::json& auth);
// Of a list of objects with `prefix` and `access`.
[[nodiscard]] tl::expected<std::vector<PrefixAccess>, std::string> decode_access(
    const nlohmann::json& list, const std::string& path);

}  // namespace aspen::api
