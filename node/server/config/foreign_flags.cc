#include "node/server/config/foreign_flags.h"

#include <algorithm>
#include <chrono>

#include "node/base/nearest.h"
#include "node/base/quantity.h"
#include "node/base/text.h"
#include "node/server/config/config_flags.h"
#include "node/server/config/etcd_flags.h"

namespace aspen::config {

namespace {

std::string value_given(const GivenValues& given, std::string_view key) {
  const auto found = given.find(key);
  return found == given.end() ? std::string() : found->second;
}

bool is_bare_number(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

// etcd reads a bare retention as hours, unless its mode is "revision". Aspen reads it as revisions.
std::string compaction_advice(const GivenValues& given) {
  const std::string retention = value_given(given, "auto-compaction-retention");
  std::string flag = "use --auto-compaction " + retention;
  if (parse_duration_or_number(retention, std::chrono::hours(1)) == Duration{0}) {
    return "0 disables compaction, which is Aspen's default: remove the setting";
  }
  if (value_given(given, "auto-compaction-mode") == "revision" && is_bare_number(retention)) {
    return flag + ", which keeps that many revisions";
  }
  if (is_bare_number(retention)) {
    return flag + "h: etcd reads a bare number as hours, Aspen as a number of revisions";
  }
  if (parse_duration(retention)) return flag;
  return "use --auto-compaction with an age, such as 1h, or a number of revisions (etcd reads a "
         "bare number as hours unless its mode is revision)";
}

// The advice for flags whose value needs a translation; empty for the others.
std::string advice_for_value(std::string_view key, const GivenValues& given) {
  if (key == "auto-compaction-retention" || key == "auto-compaction-mode") {
    return compaction_advice(given);
  }
  const std::string value = value_given(given, key);
  if (key == "quota-backend-bytes" && value == "0") {
    return "use --quota-bytes 2GiB, which is what 0 means in etcd";
  }
  if (key == "quota-backend-bytes" && value.starts_with('-')) {
    return "a negative value disables the quota, which is Aspen's default: remove the setting";
  }
  if ((key == "election-timeout" || key == "heartbeat-interval") && is_bare_number(value)) {
    return "use --" + std::string(key) + " " + value + "ms";
  }
  const bool is_switch =
      key.ends_with("client-cert-auth") || key.ends_with("auto-tls") || key == "force-new-cluster";
  return is_switch && (value == "false" || value == "0")
             ? "false is the default: remove the setting"
             : "";
}

// Empty if `key` is not a flag of etcd.
std::string advice_for(std::string_view key, const GivenValues& given) {
  if (std::string advice = advice_for_value(key, given); !advice.empty()) return advice;
  const Flag* const flag = key == "config" ? nullptr : find_flag(key);  // aspen-node has its own
  if (flag == nullptr && !key.starts_with("experimental-")) return "";
  if (flag != nullptr && !flag->counterpart.empty()) return "use " + std::string(flag->counterpart);
  const std::string none = "Aspen has no equivalent: remove the setting";
  return flag == nullptr || flag->consequence.empty()
             ? none
             : none + "; " + std::string(flag->consequence);
}

// Kubernetes and Docker describe a service named etcd or etcd-NAME in variables such as
// ETCD_SERVICE_HOST and ETCD_PORT_2379_TCP. `aspenctl lock` sets ETCD_LOCK_KEY and ETCD_LOCK_REV.
bool is_no_setting(std::string_view name) {
  return name.starts_with("ETCD_LOCK_") || name.ends_with("_PORT") ||
         name.find("_PORT_") != std::string_view::npos || name.ends_with("_SERVICE_HOST");
}

constexpr std::string_view etcd_prefix = "ETCD_";

// etcd's flags, and the setting of aspen-node that gives the same protection, if there is one.
constexpr std::pair<std::string_view, std::string_view> protections[] = {
    {"cert-file", "client-tls-cert"},        {"auto-tls", "client-tls-cert"},
    {"trusted-ca-file", "client-tls-ca"},    {"client-cert-auth", "client-tls-ca"},
    {"client-crl-file", "client-tls-crl"},   {"client-cert-allowed-hostname", ""},
    {"peer-cert-file", "peer-tls-cert"},     {"peer-auto-tls", "peer-tls-cert"},
    {"peer-trusted-ca-file", "peer-tls-ca"}, {"peer-client-cert-auth", "peer-tls-ca"},
    {"peer-crl-file", "peer-tls-crl"},       {"peer-cert-allowed-cn", ""},
    {"peer-cert-allowed-hostname", ""}};

// Any variable with such a beginning is meant for a node: ASPEN_PEER_SECRET, ASPEN_AUDIT_FILE.
bool is_security_key(std::string_view key) {
  constexpr std::string_view families[] = {"client-tls", "peer-tls", "peer-secret", "oidc-",
                                           "audit-"};
  return std::ranges::any_of(families, [key](auto family) { return key.starts_with(family); });
}

// Not --name: other programs' variables, such as ASPEN_NODE, are as near to it as a typo.
bool is_safeguard(std::string_view key) {
  constexpr std::string_view others[] = {"config",         "root-common-name", "client-certificate",
                                         "auth-token-ttl", "peer-transport",   "log-keys"};
  return is_security_key(key) || std::ranges::count(others, key) > 0 || key.ends_with("-dir") ||
         key.starts_with("listen-") || key.starts_with("initial-cluster");
}

bool is_switched_off(std::string_view value) {
  const std::string text = lower_case(value);
  return text.empty() || text == "false" || text == "f" || text == "0";
}

// Of the operator, of aspenctl, of the tests, and of a Docker link to a container named aspen.
bool is_for_another_program(std::string_view key) {
  constexpr std::string_view owners[] = {"operator-", "backup-",      "test-",
                                         "kube-",     "cert-manager", "env-"};
  return std::ranges::any_of(owners, [key](auto owner) { return key.starts_with(owner); });
}

bool is_etcd_safeguard(std::string_view key) {
  constexpr std::string_view others[] = {"key-file",
                                         "peer-key-file",
                                         "peer-client-key-file",
                                         "peer-skip-client-san-verification",
                                         "cipher-suites",
                                         "host-whitelist",
                                         "client-cert-allowed-hostname",
                                         "peer-cert-allowed-cn",
                                         "peer-cert-allowed-hostname",
                                         "auth-token"};
  return find_flag(key) != nullptr && (is_safeguard(key) || std::ranges::count(others, key) > 0);
}

// The flag that the words of an unknown key ask for; empty if they name no protection.
std::string flag_asked_for(const std::string& key) {
  for (const auto& [flag, own] : protections) {
    if (flag == key) return std::string(own);
  }
  const auto has = [words = "-" + key + "-"](std::initializer_list<std::string> any) {
    return std::ranges::any_of(any, [&words](const std::string& word) {
      const std::string begun = "-" + word;
      return words.find(begun + "-") != std::string::npos ||
             words.find(begun + "s-") != std::string::npos ||
             words.find(begun + "file-") != std::string::npos;
    });
  };
  const std::string tls = has({"peer"}) ? "peer-tls-" : "client-tls-";
  if (has({"crl"})) return tls + "crl";
  if (has({"ca", "cacert", "clientca", "rootca", "mtls"})) return tls + "ca";
  if (has({"tls", "ssl"}) && has({"key"})) return tls + "key";
  if (has({"tls", "ssl", "https", "cert", "certificate", "tlscert"})) return tls + "cert";
  return has({"config", "configuration", "conf", "cfg"}) ? "config" : "";
}

// The names of the ASPEN_* variables that are switched on, and may be meant for a node.
std::vector<std::string> variables_for_node(const std::vector<std::string>& environment) {
  std::vector<std::string> names;
  for (const std::string& variable : environment) {
    const std::string name = variable.substr(0, variable.find('='));
    if (!name.starts_with(node_program.variable_prefix) || is_no_setting(name)) continue;
    if (name == variable || is_switched_off(variable.substr(name.size() + 1))) continue;
    if (!is_for_another_program(flag_of_variable(name))) names.push_back(name);
  }
  return names;
}

// aspen-node's security settings that aspen-etcd takes only from these flags of etcd.
constexpr std::pair<std::string_view, std::string_view> set_by_etcd_flags[] = {
    {"client-tls-cert", "cert-file"},
    {"client-tls-key", "key-file"},
    {"client-tls-ca", "trusted-ca-file"},
    {"client-tls-crl", "client-crl-file"},
    {"peer-tls-cert", "peer-cert-file"},
    {"peer-tls-key", "peer-key-file"},
    {"peer-tls-ca", "peer-trusted-ca-file"},
    {"peer-tls-crl", "peer-crl-file"},
    {"auth-token-ttl", "auth-token-ttl"},
    {"bcrypt-cost", "bcrypt-cost"},
    {"data-dir", "data-dir"},
    {"listen-host", "listen-client-urls"},
    {"listen-client", "listen-client-urls"},
    {"listen-peer", "listen-peer-urls"},
    {"listen-http", "listen-metrics-urls"},
    {"config", "config-file"}};

std::string_view etcd_flag_setting(std::string_view key) {
  for (const auto& [own, flag] : set_by_etcd_flags) {
    if (own == key) return flag;
  }
  return {};
}

// The flag of etcd that aspen-etcd would need in place of the variable for `key`; empty: none.
std::string_view etcd_flag_missed(const std::string& key, const platform::Settings& settings,
                                  const IsEtcdFlagSet& is_set) {
  if (key == "client-certificate" && settings["client-tls-ca"].empty()) return "trusted-ca-file";
  if (settings.is_flag(key)) return etcd_flag_setting(key);
  const std::string asked = flag_asked_for(key);
  if (asked.empty() && !is_etcd_safeguard(key)) return {};
  const Flag* const same = find_flag(key);
  const bool honoured = same != nullptr && same->treatment == Treatment::honoured;
  const std::string_view flag = honoured ? same->name : etcd_flag_setting(asked);
  // A start script may pass a variable of its own on to the flag.
  const bool is_met = flag.empty() || is_set(flag) || (!honoured && !settings[asked].empty());
  return is_met ? std::string_view() : flag;
}

}  // namespace

std::string flag_of_variable(std::string_view name) {
  std::string key = lower_case(name.substr(name.find('_') + 1));
  std::ranges::replace(key, '_', '-');
  return key;
}

std::string about_foreign_flag(std::string_view key, const GivenValues& given) {
  const std::string advice = advice_for(key, given);
  return advice.empty() ? "" : "this is an etcd flag: " + advice;
}

std::vector<std::string> etcd_variable_warnings(const std::vector<std::string>& environment) {
  std::vector<std::string> names;
  GivenValues given;
  for (const std::string& variable : environment) {
    const std::size_t equals = variable.find('=');
    // An empty variable is absent, for etcd too.
    if (!variable.starts_with(etcd_prefix) || equals >= variable.size() - 1) continue;
    names.push_back(variable.substr(0, equals));
    given[flag_of_variable(names.back())] = variable.substr(equals + 1);
  }
  std::vector<std::string> warnings;
  for (const std::string& name : names) {
    const std::string advice = advice_for(flag_of_variable(name), given);
    if (advice.empty() && is_no_setting(name)) continue;
    warnings.emplace_back("aspen-node ignores the environment variable ")
        .append(name)
        .append(": ")
        .append(advice.empty() ? "only ASPEN_* variables are read (see --help)" : advice);
  }
  return warnings;
}

bool is_protection(std::string_view etcd_flag) {
  return std::ranges::any_of(protections,
                             [etcd_flag](auto& row) { return row.first == etcd_flag; });
}

std::optional<std::string> ignored_protection(const std::vector<std::string>& environment,
                                              const platform::Settings& settings) {
  for (const std::string& variable : environment) {
    const std::string name = variable.substr(0, variable.find('='));
    if (!name.starts_with(etcd_prefix) || variable.size() <= name.size() + 1) continue;
    if (is_switched_off(variable.substr(name.size() + 1))) continue;
    for (const auto& [flag, own] : protections) {
      if (flag != flag_of_variable(name) || (!own.empty() && !settings[own].empty())) continue;
      return "the node would run without the protection of " + name +
             ": replace or unset the variable, or run aspen-etcd";
    }
  }
  return std::nullopt;
}

std::optional<std::string> mistyped_safeguard(const std::vector<std::string>& environment) {
  constexpr std::size_t typo_distance_max = 2;
  for (const std::string& variable : environment) {
    const std::string name = variable.substr(0, variable.find('='));
    if (!name.starts_with(node_program.variable_prefix) || is_no_setting(name)) continue;
    if (variable.size() <= name.size() + 1) continue;
    const std::string key = flag_of_variable(name);
    const auto distance = [&key](const auto& flag) { return edit_distance(key, flag.name); };
    const platform::Flag& near = *std::ranges::min_element(node_program.flags, {}, distance);
    std::string meant = node_program.variable_prefix + upper_case(near.name);
    std::ranges::replace(meant, '-', '_');
    const bool typo = distance(near) <= typo_distance_max && is_safeguard(near.name);
    if (meant == name || (!typo && !is_security_key(key))) continue;
    return ("unknown environment variable " + name).append("; did you mean " + meant + "?");
  }
  return std::nullopt;
}

std::optional<std::string> misnamed_safeguard(const std::vector<std::string>& environment,
                                              const platform::Settings& settings) {
  for (const std::string& name : variables_for_node(environment)) {
    const std::string key = flag_of_variable(name);
    if (settings.is_flag(key)) continue;
    const std::string asked = flag_asked_for(key);
    // A start script may pass a variable of its own on to the flag.
    const bool is_met = asked.empty() || !settings[asked].empty();
    if (is_met && !is_etcd_safeguard(key)) continue;
    const std::string advice = about_foreign_flag(key, {});
    return ("unknown environment variable " + name)
        .append(": ")
        .append(advice.empty() ? "unset it, and use --" + asked + " (see --help)" : advice);
  }
  return std::nullopt;
}

std::optional<std::string> safeguard_ignored_by_etcd(const std::vector<std::string>& environment,
                                                     const platform::Settings& settings,
                                                     const IsEtcdFlagSet& is_set) {
  for (const std::string& name : variables_for_node(environment)) {
    const std::string_view flag = etcd_flag_missed(flag_of_variable(name), settings, is_set);
    if (flag.empty()) continue;
    std::string variable = std::string(etcd_prefix) + upper_case(flag);
    std::ranges::replace(variable, '-', '_');
    return (name + " has no effect in aspen-etcd: unset it, and use --")
        .append(flag)
        .append(" or " + variable);
  }
  return std::nullopt;
}

std::optional<std::string> empty_safeguard(const platform::Settings& settings) {
  for (const platform::Flag& flag : node_program.flags) {
    const std::string_view key = flag.name;
    if (!is_security_key(key) && key != "config" && key != "root-common-name") continue;
    // check_exposure() refuses a peer port that needs the secret.
    if (key == "peer-secret-file") continue;
    if (!settings.is_given(key) || !settings[key].empty()) continue;
    return settings.refuse(key, "the value is empty: give one, or leave the flag out");
  }
  return std::nullopt;
}

}  // namespace aspen::config
