#include "node/diagnosis/html_charts.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <numeric>
#include <vector>

#include "node/base/size_text.h"
#include "node/diagnosis/html.h"
#include "node/diagnosis/survey.h"
#include "node/diagnosis/treemap.h"
#include "node/diagnosis/wording.h"
#include "node/observability/activity.h"
#include "node/observability/key_usage.h"
#include "node/observability/stages.h"

namespace aspen::diagnosis {
namespace {

// In the proportions of the class `treemap`.
constexpr Rectangle canvas{0, 0, 1000, 320};
constexpr double label_height = 22;
constexpr std::size_t palette_size = 6;
constexpr std::size_t heat_rows_max = 12;
constexpr std::size_t heat_columns_max = 61;

// The prefixes directly below `parent`, and one without a name for the rest.
std::vector<v1::SpaceUsage> children_of(const v1::KeyUsageResponse& usage,
                                        const v1::SpaceUsage& parent) {
  std::vector<v1::SpaceUsage> children;
  v1::SpaceUsage rest = parent;
  rest.clear_name();
  for (const v1::SpaceUsage& each : usage.prefixes()) {
    const bool child = each.depth() == parent.depth() + 1 && each.name().starts_with(parent.name());
    if (!child || observability::total_bytes(each) < observability::total_bytes(parent) / 200 + 1)
      continue;
    children.push_back(each);
    rest.set_keys(rest.keys() - each.keys());
    rest.set_live_bytes(rest.live_bytes() - each.live_bytes());
    rest.set_history_bytes(rest.history_bytes() - each.history_bytes());
  }
  if (observability::total_bytes(rest) > 0) children.push_back(rest);
  return children;
}

std::vector<Rectangle> place(const std::vector<v1::SpaceUsage>& prefixes, const Rectangle& space) {
  std::vector<double> sizes;
  sizes.reserve(prefixes.size());
  for (const auto& each : prefixes)
    sizes.push_back(static_cast<double>(observability::total_bytes(each)));
  return squarify(sizes, space);
}

// `shown_from`: the part of the name that the enclosing tile does not show.
std::string tile(const v1::SpaceUsage& prefix, const Rectangle& at, std::size_t color,
                 std::size_t shown_from) {
  const bool rest = prefix.name().empty();
  const std::string size = size_text(observability::total_bytes(prefix));
  const std::string history = percent_text(static_cast<double>(prefix.history_bytes()),
                                           static_cast<double>(observability::total_bytes(prefix)));
  const bool roomy = at.width >= 70 && at.height >= label_height;
  const std::string label =
      fmt::format("<b>{}</b> {}", rest ? "other" : escaped(prefix.name().substr(shown_from)), size);
  return fmt::format(
      "<div class=\"tile c{}\" style=\"left:{:.2f}%;top:{:.2f}%;width:{:.2f}%;height:{:.2f}%\" "
      "title=\"{}: {} keys, {}, {} history\"><i style=\"width:{}\"></i><span>{}</span></div>\n",
      color % palette_size, 100 * at.x / canvas.width, 100 * at.y / canvas.height,
      100 * at.width / canvas.width, 100 * at.height / canvas.height,
      rest ? "other keys" : escaped(prefix.name()), prefix.keys(), size, history, history,
      roomy ? label : "");
}

std::string heat_row(const std::string& prefix, const std::vector<double>& counts, double most,
                     double width_seconds) {
  std::string html = fmt::format("<tr><th>{}", escaped(prefix_text(prefix)));
  for (std::size_t age = counts.size(); age-- > 0;) {
    const double heat = counts[age] > 0 ? 0.1 + 0.9 * std::sqrt(counts[age] / most) : 0;
    html += fmt::format("<td style=\"--heat:{:.2f}\" title=\"{:.0f} operations, {:.0f} s ago\">",
                        heat, counts[age], static_cast<double>(age) * width_seconds);
  }
  return html + "\n";
}

}  // namespace

std::string treemap_html(const v1::KeyUsageResponse& usage) {
  if (observability::total_bytes(usage.total()) == 0) return html_note("The store is empty.");
  std::vector<v1::SpaceUsage> groups = children_of(usage, usage.total());
  // A prefix that holds everything, such as /registry/, tells nothing.
  while (groups.size() == 1 && !groups.front().name().empty()) {
    std::vector<v1::SpaceUsage> below = children_of(usage, groups.front());
    if (below.front().name().empty()) break;
    groups = std::move(below);
  }
  const std::vector<Rectangle> places = place(groups, canvas);
  std::string html = "<div class=treemap>\n";
  for (std::size_t i = 0; i < groups.size(); ++i) {
    html += tile(groups[i], places[i], i, 0);
    const Rectangle& at = places[i];
    if (groups[i].name().empty() || at.width < 100 || at.height < 3 * label_height) continue;
    const std::vector<v1::SpaceUsage> inner = children_of(usage, groups[i]);
    if (inner.front().name().empty()) continue;
    const auto inner_places =
        place(inner, {at.x + 3, at.y + label_height, at.width - 6, at.height - label_height - 3});
    for (std::size_t k = 0; k < inner.size(); ++k)
      html += tile(inner[k], inner_places[k], i, groups[i].name().size());
  }
  return html + "</div>\n" +
         html_note(
             "The area is the size of keys and values, before compression. The hatched part is "
             "history.");
}

std::string heat_map_html(const v1::ActivityResponse& activity) {
  const std::uint64_t width = std::max<std::uint64_t>(activity.interval_seconds(), 1);
  std::size_t columns = 0;
  std::map<std::string, std::vector<double>> counts;  // by prefix and age
  for (const v1::ActivityInterval& interval : activity.intervals()) {
    const std::size_t age = std::min(interval.start_age_seconds() / width, heat_columns_max - 1);
    columns = std::max(columns, age + 1);
    for (const v1::Traffic& each : interval.prefixes()) {
      counts.try_emplace(each.name(), heat_columns_max).first->second[age] +=
          static_cast<double>(each.count());
    }
  }
  if (counts.empty()) return html_note("There were no key-value requests.");
  std::vector<std::pair<std::string, std::vector<double>>> rows(counts.begin(), counts.end());
  std::ranges::stable_sort(rows, std::greater(), [](const auto& row) {
    return std::accumulate(row.second.begin(), row.second.end(), 0.0);
  });
  rows.resize(std::min(rows.size(), heat_rows_max));
  double most = 1;
  for (const auto& row : rows) most = std::max(most, std::ranges::max(row.second));
  std::string html = "<table class=heat>\n";
  for (auto& [prefix, by_age] : rows) {
    by_age.resize(columns);
    html += heat_row(prefix, by_age, most, static_cast<double>(width));
  }
  return html + "</table>\n" +
         html_note(fmt::format("Each column is {} s, the newest on the right. The darkest cell has "
                               "{:.0f} operations.",
                               width, most));
}

std::string stages_html(const v1::ActivityResponse& activity) {
  std::string html;
  for (const v1::AccessKind access :
       {v1::ACCESS_KIND_WRITE, v1::ACCESS_KIND_READ, v1::ACCESS_KIND_LIST}) {
    const v1::AccessTotal total = total_of(activity, access);
    if (total.requests() == 0) continue;
    std::string bar;
    std::uint64_t mean = 0;
    const StageTimes times = observability::times_of(total.stages());
    for (std::size_t i = 0; i < times.size(); ++i) {
      const std::uint64_t nanos = static_cast<std::uint64_t>(times[i].count()) / total.requests();
      mean += nanos;
      if (nanos == 0) continue;
      bar += fmt::format("<span class=c{0} style=\"flex:{1}\" title=\"{2} {3}\">{2} {3}</span>", i,
                         nanos, observability::stage_names[i], nanos_text(nanos));
    }
    html += fmt::format("<tr><th>{}: {}<td><div class=bar>{}</div>\n",
                        observability::name_of(access), nanos_text(mean), bar);
  }
  if (html.empty()) return html_note("There were no key-value requests.");
  html = "<table class=stages>\n" + html + "</table>\n<p class=note>Mean time per request:";
  for (std::size_t i = 0; i < request_stages; ++i) {
    html += fmt::format(" <span class=\"swatch c{}\"></span>{}", i, observability::stage_names[i]);
  }
  return html + "</p>\n";
}

}  // namespace aspen::diagnosis
