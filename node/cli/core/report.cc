#include "node/cli/core/report.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "node/base/assert.h"
#include "node/base/base64.h"
#include "node/base/size_text.h"
#include "node/base/text.h"
#include "node/base/utf8.h"
#include "node/observability/keys.h"
#include "node/platform/json/json_text.h"

namespace aspen::cli {
namespace {

using Json = nlohmann::ordered_json;

Json json_of(const Records& records) {
  Json list = Json::array();
  for (const Records::Record& record : records.list) {
    Json& item = list.emplace_back(Json::object());
    for (const auto& field : record) {
      std::visit([&](const auto& value) { item[field.first] = value; }, field.second);
    }
  }
  return list;
}

void add(Json& object, const std::string& key, const Cell& cell) {
  if (const auto* bytes = std::get_if<Bytes>(&cell); bytes != nullptr) {
    if (is_valid_utf8(bytes->text)) {
      object[key] = bytes->text;
    } else {
      object[key + "_base64"] = encode_base64(bytes->text);
    }
    return;
  }
  std::visit(
      [&object, &key](const auto& value) {
        using T = std::decay_t<decltype(value)>;
        if constexpr (std::is_same_v<T, Size>) {
          object[key] = value.bytes;
        } else if constexpr (std::is_same_v<T, Records>) {
          object[key] = json_of(value);
        } else if constexpr (!std::is_same_v<T, Bytes> && !std::is_same_v<T, Absent>) {
          object[key] = value;
        }
      },
      cell);
}

Json json_of(const Report& report) {
  Json object = Json::object();
  for (const auto& [key, cell] : report.facts) add(object, key, cell);
  if (!report.list.empty()) {
    Json rows = Json::array();
    for (const auto& row : report.rows) {
      Json& item = rows.emplace_back(Json::object());
      for (std::size_t i = 0; i < row.size(); ++i) add(item, report.columns[i], row[i]);
    }
    object[report.list] = std::move(rows);
  }
  for (const Report& section : report.sections) object.update(json_of(section));
  if (!report.others.empty()) {
    Json others = Json::array();
    for (const Report& other : report.reports) others.push_back(json_of(other));
    object[report.others] = std::move(others);
  }
  return object;
}

std::string render_json(const Report& report) {
  return platform::dump_json(json_of(report), platform::JsonStyle::indented) + "\n";
}

std::string render_rows(const std::vector<std::vector<std::string>>& rows) {
  std::vector<std::size_t> widths(rows.front().size(), 0);
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  std::string out;
  for (const auto& row : rows) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i) {
      line.append(row[i]).append(widths[i] - row[i].size() + 2, ' ');
    }
    line.erase(line.find_last_not_of(' ') + 1);
    out.append(line).append("\n");
  }
  return out;
}

std::string render_one(const Report& report) {
  std::string out;
  for (const auto& [key, cell] : report.facts) {
    const std::string text = text_of(cell);
    std::string name = key;
    std::replace(name.begin(), name.end(), '_', ' ');
    out.append(name).append(": ").append(text).append("\n");
  }
  if (report.list.empty() || report.rows.empty()) return out;
  std::vector<std::vector<std::string>> rows(1);
  for (const auto& column : report.columns) rows[0].push_back(heading_of(column));
  for (const auto& row : report.rows) {
    auto& cells = rows.emplace_back();
    for (const Cell& cell : row) cells.push_back(text_of(cell));
  }
  return out + (out.empty() ? "" : "\n") + render_rows(rows);
}

std::string render_table(const Report& report) {
  std::string out = report.note.empty() ? "" : report.note + "\n\n";
  out += render_one(report);
  for (const Report& section : report.sections) {
    if (!section.rows.empty()) out += "\n" + render_one(section);
  }
  for (const Report& other : report.reports) out += "\n" + render_table(other);
  return out;
}

}  // namespace

std::string text_of(const Cell& cell) {
  return std::visit(
      [](const auto& value) -> std::string {
        using T = std::decay_t<decltype(value)>;
        if constexpr (std::is_same_v<T, std::string>) {
          return observability::readable(value);
        } else if constexpr (std::is_same_v<T, Bytes>) {
          return observability::readable(value.text);
        } else if constexpr (std::is_same_v<T, Size>) {
          return size_text(value.bytes);
        } else if constexpr (std::is_same_v<T, Records>) {
          return observability::readable(value.summary);
        } else if constexpr (std::is_same_v<T, Absent>) {
          return "";
        } else if constexpr (std::is_same_v<T, bool>) {
          return value ? "yes" : "no";
        } else if constexpr (std::is_same_v<T, std::vector<std::string>>) {
          std::string joined;
          for (const auto& part : value) joined.append(joined.empty() ? "" : ",").append(part);
          return observability::readable(joined);
        } else {
          return std::to_string(value);
        }
      },
      cell);
}

std::string heading_of(const std::string& key) {
  std::string heading = key;
  replace_all(heading, "_", " ");
  return upper_case(heading);
}

std::string render_line(const Facts& facts) {
  Json object = Json::object();
  for (const auto& [key, cell] : facts) add(object, key, cell);
  return platform::dump_json(object) + "\n";
}

std::string render(const Report& report, Format format) {
  if (report.facts.empty() && report.list.empty()) return report.verbatim;
  for (const auto& row : report.rows) ASPEN_ASSERT(row.size() == report.columns.size());
  return format == Format::json ? render_json(report) : render_table(report);
}

}  // namespace aspen::cli
