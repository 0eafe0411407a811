// Settings that a node does not know: etcd's flags and ETCD_* variables become hints that keep the
// meaning of the value. A variable that was meant to protect the node is refused.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/platform/flags/settings.h"

namespace aspen::config {

using platform::GivenValues;

// Words to go behind "unknown key 'KEY': "; empty if it is none of etcd's.
[[nodiscard]] std::string about_foreign_flag(std::string_view key, const GivenValues& given);

// Returns a warning for each ETCD_* variable. `environment` holds NAME=value, as environ does.
[[nodiscard]] std::vector<std::string> etcd_variable_warnings(
    const std::vector<std::string>& environment);

// Whether this flag of etcd encrypts a port or restricts who may connect.
[[nodiscard]] bool is_protection(std::string_view etcd_flag);

// The refusal of an ETCD_* variable for such a flag, unless `settings` protect the node likewise.
[[nodiscard]] std::optional<std::string> ignored_protection(
    const std::vector<std::string>& environment, const platform::Settings& settings);

// The refusal of an unknown ASPEN_* variable that resembles a setting whose default could open the
// node or start it on other data.
[[nodiscard]] std::optional<std::string> mistyped_safeguard(
    const std::vector<std::string>& environment);

// The same for one that has the name of such a flag of etcd, or whose words ask for TLS, a CA, a
// revocation list or a configuration file that `settings` lack. The advice is for aspen-node.
[[nodiscard]] std::optional<std::string> misnamed_safeguard(
    const std::vector<std::string>& environment, const platform::Settings& settings);

// The same for aspen-etcd, which also takes TLS and some other settings only from etcd's flags.
using IsEtcdFlagSet = std::function<bool(std::string_view flag)>;
[[nodiscard]] std::optional<std::string> safeguard_ignored_by_etcd(
    const std::vector<std::string>& environment, const platform::Settings& settings,
    const IsEtcdFlagSet& is_set);

// The refusal of a security flag with an empty value, which an unset shell variable gives.
// Precondition: `settings` have read only the command line.
[[nodiscard]] std::optional<std::string> empty_safeguard(const platform::Settings& settings);

// "data-dir" for ETCD_DATA_DIR or ASPEN_DATA_DIR.
[[nodiscard]] std::string flag_of_variable(std::string_view name);

}  // namespace aspen::config
