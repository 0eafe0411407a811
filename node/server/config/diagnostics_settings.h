// The flags of slow requests, prefix statistics and tracing, and the settings that a node shows.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/observability/options.h"
#include "node/platform/flags/settings.h"

namespace aspen::config {

// Returns what is wrong.
[[nodiscard]] std::optional<std::string> read_diagnostics_settings(
    const platform::Settings& settings, observability::Options& into);

struct ShownSetting {
  std::string name;
  std::string value;
  bool identifying = false;  // it may name a host, a path or a person
};
// The flags that have a value, without those that may hold a secret.
[[nodiscard]] std::vector<ShownSetting> shown_settings(const platform::Settings& settings);

}  // namespace aspen::config
