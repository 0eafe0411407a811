// Access control: what a cluster's owner allows (spec.auth), and what an AspenClient asks for
// (spec.access). Decoding fails with the field's path and what is accepted.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <tl/expected.hpp>
#include <vector>

namespace aspen::api {

struct PrefixAccess {
  std::string prefix;
  bool read = false;
  bool write = false;
};

// Of each namespace that a rule applies to. 0: no limit.
struct NamespaceLimits {
  std::uint64_t bytes = 0;
  std::uint64_t keys = 0;
  std::uint64_t leases = 0;
  std::uint64_t requests_per_second = 0;
  std::uint64_t watches = 0;
};

struct AllowRule {
  std::vector<std::string> namespaces;  // "*": all
  PrefixAccess access;                  // {namespace} in its prefix is the client's namespace
  std::optional<NamespaceLimits> limits{};
};

struct AuthSpec {
  bool enabled = true;
  bool service_accounts = true;
  std::vector<AllowRule> allow{};
  std::string issuer{};    // of service account tokens; empty: the API server
  std::string jwks_url{};  // empty: from the issuer's discovery document
};

[[nodiscard]] tl::expected<AuthSpec, std::string> decode_auth(const nlohmann::json& auth);
// Of a list of objects with `prefix` and `access`.
[[nodiscard]] tl::expected<std::vector<PrefixAccess>, std::string> decode_access(
    const nlohmann::json& list, const std::string& path);

}  // namespace aspen::api
