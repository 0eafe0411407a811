#include "node/backup/names.h"

#include <algorithm>
#include <charconv>

#include "node/base/assert.h"
#include "node/base/text.h"

namespace aspen::backup {
namespace {

constexpr std::string_view name_form = "aspen-00000000T000000Z.db";  // 0: any digit
constexpr std::string_view name_begin = "aspen-";
constexpr std::string_view name_end = ".changes";
constexpr std::size_t revision_digits = 19;
constexpr std::size_t time_size = 16;
constexpr std::size_t last_at = name_begin.size() + revision_digits + 1;
constexpr std::size_t time_at = last_at + revision_digits + 1;
constexpr std::size_t cluster_at = time_at + time_size;
constexpr std::size_t name_size = cluster_at + name_end.size();  // without a cluster

std::string padded(std::int64_t revision) {
  ASPEN_ASSERT(revision >= 0);
  const std::string digits = std::to_string(revision);
  return std::string(revision_digits - digits.size(), '0') + digits;
}

std::optional<std::int64_t> revision_at(std::string_view name, std::size_t at) {
  const auto revision = parse_number<std::int64_t>(name.substr(at, revision_digits));
  return revision >= 0 && name[at + revision_digits] == '-' ? revision : std::nullopt;
}

}  // namespace

std::string time_in_name(UnixSeconds time) {
  std::string text = time_text(time);
  std::erase_if(text, [](char c) { return c == '-' || c == ':'; });
  return text;
}

std::string backup_name(WallTime time) {
  return "aspen-" + time_in_name(time.ns / 1'000'000'000) + ".db";
}

bool is_backup_name(std::string_view name) noexcept {
  return std::ranges::equal(name, name_form, [](char c, char form) {
    return form == '0' ? c >= '0' && c <= '9' : c == form;
  });
}

UnixSeconds backup_time(std::string_view name) {
  ASPEN_ASSERT(is_backup_name(name));
  // A name with an impossible date counts as very old.
  return parse_time(name.substr(name_begin.size(), time_size)).value_or(0);
}

std::string change_log_name(const ChangeLog& changes) {
  ASPEN_ASSERT(changes.after <= changes.last);
  std::string name(name_begin);
  name.append(padded(changes.after)).append("-").append(padded(changes.last)).append("-");
  name.append(time_in_name(changes.until));
  ASPEN_ASSERT(name.size() == cluster_at);
  if (changes.cluster) name.append("-").append(to_hex(changes.cluster.value));
  return name.append(name_end);
}

std::optional<ChangeLog> parse_change_log_name(std::string_view name) {
  if (name.size() < name_size || !name.starts_with(name_begin) || !name.ends_with(name_end)) {
    return std::nullopt;
  }
  const auto after = revision_at(name, name_begin.size());
  const auto last = revision_at(name, last_at);
  const auto until = parse_time(std::string(name.substr(time_at, time_size)));
  if (!after || !last || !until || *after > *last) return std::nullopt;
  ClusterId cluster;
  if (const std::string_view rest = name.substr(cluster_at, name.size() - name_size);
      !rest.empty()) {
    std::from_chars(rest.data() + 1, rest.data() + rest.size(), cluster.value, 16);
    if (!cluster || rest != "-" + to_hex(cluster.value)) return std::nullopt;
  }
  return ChangeLog{std::string(name), *after, *last, *until, cluster};
}

}  // namespace aspen::backup
