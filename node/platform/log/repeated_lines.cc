#include "node/platform/log/repeated_lines.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

namespace aspen::platform {

namespace {

constexpr Duration wait_min = std::chrono::seconds(1);
constexpr int wait_growth = 4;
constexpr Duration wait_max = std::chrono::hours(1);
// What happens now and then, such as a change of leaders, is news each time.
constexpr Duration news_after = std::chrono::minutes(2);

bool is_number(std::string_view value) {
  return value.find_first_not_of("0123456789") == std::string_view::npos;
}

std::size_t hash_of(const Line& line) {
  std::string text(1, static_cast<char>(line.level));
  text.append(line.component).append("\n").append(line.message);
  for (const LogField& field : line.fields) {
    if (field.name == "detail") continue;
    text.append("\n").append(field.name);
    if (!is_number(field.value)) text.append("=").append(field.value);
  }
  return std::hash<std::string>()(text);
}

}  // namespace

std::optional<std::uint64_t> RepeatedLines::admit(const Line& line, Instant now) {
  const std::size_t hash = hash_of(line);
  const auto found = kinds_.find(hash);
  if (found == kinds_.end()) {
    make_room();
    kinds_.emplace(hash, Kind{now + wait_min, wait_min, now});
    return 0;
  }
  Kind& kind = found->second;
  const bool news = now - kind.last_seen >= news_after;
  kind.last_seen = now;
  if (now < kind.next && !news) {
    ++kind.left_out;
    return std::nullopt;
  }
  kind.wait = news ? wait_min : std::min(wait_growth * kind.wait, wait_max);
  kind.next = now + kind.wait;
  return std::exchange(kind.left_out, 0);
}

void RepeatedLines::make_room() {
  if (kinds_.size() < kinds_max) return;
  kinds_.erase(std::ranges::min_element(kinds_, {},
                                        [](const auto& entry) { return entry.second.last_seen; }));
}

}  // namespace aspen::platform
