#include "node/server/config/diagnostics_settings.h"

#include <cstddef>
#include <string_view>
#include <utility>

#include "node/base/quantity.h"
#include "node/base/text.h"
#include "node/base/written_address.h"
#include "node/server/config/config_flags.h"

namespace aspen::config {
namespace {

template <class T>
std::optional<std::string> read_count(const platform::Settings& settings, const char* key,
                                      std::pair<T, T> range, T& into) {
  const std::optional<T> count = parse_number<T>(settings[key]);
  if (!count || *count < range.first || *count > range.second) {
    return settings.refuse(key, "expected a number from " + std::to_string(range.first) + " to " +
                                    std::to_string(range.second));
  }
  into = *count;
  return std::nullopt;
}

std::optional<std::string> read_tracing(const platform::Settings& settings,
                                        observability::Options& into) {
  into.service_name = settings["tracing-service-name"];
  into.instance_id =
      settings[settings["tracing-instance-id"].empty() ? "name" : "tracing-instance-id"];
  constexpr const char* key = "tracing-endpoint";
  if (!settings[key].empty()) {
    const Result<WrittenAddress> address = parse_written_address(settings[key]);
    if (!address) return settings.refuse(key, address.error().what);
    WrittenAddress collector = *address;
    if (collector.host.empty()) collector.host = "localhost";
    into.tracing_url =
        (collector.scheme == Scheme::https ? "https://" : "http://") + collector.text();
  }
  return read_count<std::uint32_t>(settings, "tracing-sampling-rate",
                                   {0, observability::sampling_rate_max}, into.sampling_rate);
}

}  // namespace

std::optional<std::string> read_diagnostics_settings(const platform::Settings& settings,
                                                     observability::Options& into) {
  for (const auto& [key, threshold] : {std::pair("slow-request-threshold", &into.slow_request),
                                       {"slow-apply-threshold", &into.slow_apply}}) {
    const Result<Duration> time = parse_duration(settings[key] == "0" ? "0s" : settings[key]);
    if (!time) return settings.refuse(key, time.error().what);
    *threshold = *time;
  }
  using observability::ShownKeys;
  const std::string keys = lower_case(settings["log-keys"]);
  if (keys != "full" && keys != "prefix" && keys != "none") {
    return settings.refuse("log-keys", "expected full, prefix or none");
  }
  into.shown_keys = keys == "full"     ? ShownKeys::full
                    : keys == "prefix" ? ShownKeys::prefix
                                       : ShownKeys::none;
  if (auto wrong = read_count<std::size_t>(
          settings, "prefix-depth", {1, observability::prefix_depth_max}, into.prefix_depth)) {
    return wrong;
  }
  if (auto wrong =
          read_count<std::size_t>(settings, "prefix-metrics",
                                  {0, observability::prefix_metrics_max}, into.prefix_metrics)) {
    return wrong;
  }
  return read_tracing(settings, into);
}

std::vector<ShownSetting> shown_settings(const platform::Settings& settings) {
  std::vector<ShownSetting> shown;
  for (const platform::Flag& flag : node_program.flags) {
    const std::string& value = settings[flag.name];
    if (value.empty()) continue;
    const std::string_view kind = flag.value != nullptr ? flag.value : "";
    const bool url = value.find("://") != std::string::npos;
    const bool secret = kind == "TEXT" || (url && value.find_first_of("@?") != std::string::npos);
    const bool choice = kind.empty() || (kind.front() >= 'a' && kind.front() <= 'z');
    const bool quantity =
        kind.starts_with("TIME") || kind == "SIZE" || kind == "NUMBER" || kind == "LEVEL";
    shown.push_back({flag.name, secret ? "(hidden)" : value, !secret && !choice && !quantity});
  }
  return shown;
}

}  // namespace aspen::config
