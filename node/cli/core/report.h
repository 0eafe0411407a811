// What a command found out, independent of how it is shown: single facts and at most one list of
// rows. The keys are snake_case; they are the JSON keys, and in capitals the table's headings.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace aspen::cli {

// Bytes need not be UTF-8: in JSON the key then ends with _base64.
struct Bytes {
  std::string text;
};
// A number of bytes: in a table with a unit.
struct Size {
  std::uint64_t bytes = 0;
};
// Empty in a table, left out of JSON.
struct Absent {};

// A list of objects in JSON, and a summary of them in a table.
struct Records {
  using Record = std::vector<std::pair<std::string, std::variant<std::string, bool>>>;
  std::string summary;
  std::vector<Record> list{};
};

using Cell = std::variant<std::string, std::uint64_t, std::int64_t, bool, Bytes,
                          std::vector<std::string>, Size, Absent, Records>;
using Facts = std::vector<std::pair<std::string, Cell>>;

struct Report {
  Facts facts{};
  std::string list{};                  // the rows' JSON key; empty: no rows
  std::vector<std::string> columns{};  // as long as each row
  std::vector<std::vector<Cell>> rows{};
  std::string note{};              // for people: stands above the table, not in JSON
  std::string others{};            // the JSON key of `reports`; empty: there never are any
  std::vector<Report> reports{};   // the same about others, in tables of their own
  std::string verbatim{};          // the whole output of a report without facts and rows
  std::vector<Report> sections{};  // further lists: in JSON beside `list`
};

// Receives lines about what a command is doing.
using Progress = std::function<void(const std::string& line)>;

enum class Format { table, json };

// Nothing for a report that says nothing.
[[nodiscard]] std::string render(const Report& report, Format format);

// One JSON object, with its line's end.
[[nodiscard]] std::string render_line(const Facts& facts);
// As in tables: without control characters.
[[nodiscard]] std::string text_of(const Cell& cell);
[[nodiscard]] std::string heading_of(const std::string& key);

}  // namespace aspen::cli
