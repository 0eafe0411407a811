#include "node/server/config/foreign_flags.h"

#include <algorithm>
#include <chrono>

#include "node/base/quantity.h"
#include "node/base/text.h"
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

std::string flag_of_variable(std::string_view name) {
  std::string key = lower_case(name.substr(etcd_prefix.size()));
  std::ranges::replace(key, '_', '-');
  return key;
}

}  // namespace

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

}  // namespace aspen::config
