#include "operator/api/node_settings.h"

#include <algorithm>
#include <chrono>
#include <initializer_list>
#include <string>
#include <string_view>

#include "node/base/assert.h"
#include "node/base/quantity.h"

namespace aspen::api {

namespace {

struct SettingRange {
  const char* key;
  const char* min;
  const char* max;  // null: no maximum
};

// Whether `text` is one plain decimal number followed by one of `units`.
bool has_plain_unit(std::string_view text, std::initializer_list<std::string_view> units) {
  const std::size_t unit_at = std::min(text.find_first_not_of("0123456789."), text.size());
  return !text.starts_with('.') && std::ranges::count(units, text.substr(unit_at)) > 0;
}

template <class Parse>
std::optional<Complaint> check_setting(const std::string& text, const SettingRange& range,
                                       Parse parse) {
  const std::string field = std::string("spec.settings.") + range.key + ": '" + text + "': ";
  const auto value = parse(text);
  if (!value) return field + value.error().what;
  if (*value < *parse(range.min)) return field + "expected at least " + range.min;
  if (range.max == nullptr || *value <= *parse(range.max)) return std::nullopt;
  return field + "expected at most " + range.max;
}

std::optional<Complaint> normalize_duration(std::string& text, const SettingRange& range) {
  if (text.empty()) return std::nullopt;
  if (auto wrong = check_setting(text, range, parse_duration)) return wrong;
  if (has_plain_unit(text, {"ms", "s", "m", "h"})) return std::nullopt;
  const auto rounded = std::chrono::floor<std::chrono::milliseconds>(*parse_duration(text));
  text = std::to_string(rounded.count()) + "ms";
  ASPEN_ASSERT(!check_setting(text, range, parse_duration));
  return std::nullopt;
}

std::optional<Complaint> normalize_size(std::string& text, const SettingRange& range) {
  if (text.empty()) return std::nullopt;
  if (auto wrong = check_setting(text, range, parse_size)) return wrong;
  if (has_plain_unit(text, {"KiB", "MiB", "GiB"})) return std::nullopt;
  text = std::to_string(*parse_size(text) / 1024) + "KiB";
  ASPEN_ASSERT(!check_setting(text, range, parse_size));
  return std::nullopt;
}

std::optional<Complaint> normalize_timeouts(Settings& settings) {
  std::string& election = settings.election_timeout;
  std::string& heartbeat = settings.heartbeat_interval;
  if (auto wrong = normalize_duration(election, {"electionTimeout", "100ms", "50s"})) return wrong;
  if (auto wrong = normalize_duration(heartbeat, {"heartbeatInterval", "10ms", "50s"})) {
    return wrong;
  }
  const Duration timeout = parse_duration(election).value_or(std::chrono::seconds(1));
  if (parse_duration(heartbeat).value_or(Duration{0}) * 3 <= timeout) return std::nullopt;
  return "spec.settings.heartbeatInterval: expected at most a third of electionTimeout";
}

}  // namespace

std::optional<Complaint> normalize_settings(Settings& settings) {
  if (auto wrong = normalize_timeouts(settings)) return wrong;
  if (auto wrong = normalize_size(settings.memory_limit, {"memoryLimit", "256MiB", nullptr})) {
    return wrong;
  }
  if (auto wrong = normalize_size(settings.quota_bytes, {"quotaBytes", "16MiB", nullptr})) {
    return wrong;
  }
  if (auto wrong = normalize_size(settings.segment_bytes, {"segmentBytes", "16MiB", "256MiB"})) {
    return wrong;
  }
  if (auto wrong = normalize_size(settings.snapshot_rate, {"snapshotRate", "1MiB", "1024GiB"})) {
    return wrong;
  }
  const SettingRange progress{"watchProgressInterval", "100ms", "24h"};
  if (auto wrong = normalize_duration(settings.watch_progress_interval, progress)) return wrong;
  if (settings.auto_compaction == compaction_off) return std::nullopt;
  // A bare number counts revisions.
  if (settings.auto_compaction.find_first_not_of("0123456789") == std::string::npos) {
    return std::nullopt;
  }
  return normalize_duration(settings.auto_compaction, {"autoCompaction", "1s", "10000h"});
}

}  // namespace aspen::api
