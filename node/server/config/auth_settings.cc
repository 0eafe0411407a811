#include "node/server/config/auth_settings.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "node/base/limits.h"
#include "node/base/quantity.h"
#include "node/server/config/config_flags.h"

namespace aspen::config {
namespace {

constexpr std::size_t oidc_rules_max = 64;  // their roles travel with each write

std::optional<std::string> read_rules(const Settings& settings, OidcSettings& out) {
  const std::string& text = settings["oidc-roles"];
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find(',', at), text.size());
    const std::size_t begin = std::min(text.find_first_not_of(' ', at), end);
    std::string rule = text.substr(begin, end - begin);
    const std::size_t quote = rule.rfind(":\"");
    const bool quoted =
        quote != std::string::npos && quote + 2 < rule.size() && rule.ends_with('"');
    if (quoted) rule.erase(quote + 1, 1).pop_back();
    const std::size_t equals = rule.find('=');
    const std::size_t colon = quoted ? quote : rule.rfind(':');
    const bool sound = equals > 0 && equals != std::string::npos && colon != std::string::npos &&
                       equals + 1 < colon && colon + 1 < rule.size() &&
                       rule.size() - colon <= limits::auth_name_bytes_max;
    if (!sound || out.roles.size() == oidc_rules_max) {
      return settings.refuse("oidc-roles",
                             "expected up to 64 rules CLAIM=VALUE:ROLE, separated by commas, such "
                             "as groups=platform:root or groups=dev:\"team:shop\"");
    }
    out.roles.push_back({rule.substr(0, equals), rule.substr(equals + 1, colon - equals - 1),
                         rule.substr(colon + 1), !quoted && rule.find(':', equals) != colon});
    at = end + 1;
  }
  return std::nullopt;
}

std::optional<std::string> read_oidc(const Settings& settings, OidcSettings& out) {
  out = {settings["oidc-issuer"], settings["oidc-audience"],   settings["oidc-jwks"],
         settings["oidc-ca"],     settings["oidc-user-claim"], {}};
  if (out.issuer.empty()) {
    for (const char* key : {"oidc-audience", "oidc-jwks", "oidc-ca", "oidc-roles"}) {
      if (!settings[key].empty()) return settings.refuse(key, "it needs --oidc-issuer");
    }
    return std::nullopt;
  }
  const bool url = out.issuer.starts_with("https://") || out.issuer.starts_with("http://");
  if (!url && out.issuer != "kubernetes" && out.jwks.empty()) {
    return settings.refuse("oidc-issuer", "expected an https:// URL, or kubernetes");
  }
  if (out.audience.empty()) {
    return "--oidc-issuer needs --oidc-audience: otherwise a token for any service would log in";
  }
  if (out.user_claim.empty())
    return settings.refuse("oidc-user-claim", "expected a claim, such as sub");
  return read_rules(settings, out);
}

}  // namespace

std::optional<std::string> read_auth_settings(const Settings& settings, AuthSettings& out) {
  // etcd's flag of this name is a number of seconds.
  const std::string& ttl_text = settings["auth-token-ttl"];
  const bool bare = ttl_text.find_first_not_of("0123456789") == std::string::npos;
  const Result<Duration> ttl = parse_duration(bare ? ttl_text + "s" : ttl_text);
  if (!ttl || *ttl < std::chrono::seconds(1) || *ttl > std::chrono::hours(8760)) {
    return settings.refuse("auth-token-ttl", "expected a duration from 1s to 8760h, such as 1h");
  }
  out.token_ttl = *ttl;
  const Result<std::uint64_t> cost = parse_size(settings["bcrypt-cost"]);
  if (!cost || *cost < 4 || *cost > 31) {
    return settings.refuse("bcrypt-cost", "expected a number from 4 to 31, such as 10");
  }
  out.bcrypt_cost = static_cast<unsigned>(*cost);
  out.root_common_name = settings["root-common-name"];
  const std::string& certificate = settings["client-certificate"];
  if (certificate != "required" && certificate != "optional") {
    return settings.refuse("client-certificate", "expected required or optional");
  }
  out.certificate_optional = certificate == "optional";
  if (settings["client-tls-ca"].empty() &&
      (settings.is_given("client-certificate") || !out.root_common_name.empty())) {
    return "--client-certificate and --root-common-name need --client-tls-ca";
  }
  out.audit_log = settings["audit-log"];
  out.audit_level = settings["audit-level"];
  if (out.audit_level != "admin" && out.audit_level != "writes" && out.audit_level != "reads") {
    return settings.refuse("audit-level", "expected admin, writes or reads");
  }
  if (out.audit_level != "admin" && out.audit_log.empty()) {
    return settings.refuse("audit-level", "it needs --audit-log");
  }
  return read_oidc(settings, out.oidc);
}

}  // namespace aspen::config
