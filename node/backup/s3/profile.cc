#include "node/backup/s3/profile.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <system_error>
#include <utility>

#include "node/base/text.h"
#include "node/base/written_text.h"

namespace aspen::backup::s3 {
namespace {

constexpr std::size_t file_bytes_max = std::size_t{4} * 1024 * 1024;
constexpr std::string_view blanks = " \t\r\n";

std::string_view without_comment(std::string_view line) {
  for (std::size_t i = 0; i < line.size(); ++i) {
    const bool starts_word = i == 0 || line[i - 1] == ' ' || line[i - 1] == '\t';
    if (starts_word && (line[i] == '#' || line[i] == ';')) return line.substr(0, i);
  }
  return line;
}

// [ profile  "a b" ] has the title `profile a b`.
std::string title_of(std::string_view text) {
  text = trimmed(text);
  const std::size_t gap = text.find_first_of(blanks);
  if (gap == std::string_view::npos) return std::string(text);
  std::string_view name = trimmed(text.substr(gap));
  if (name.size() >= 2 && (name.front() == '"' || name.front() == '\'') &&
      name.back() == name.front()) {
    name = name.substr(1, name.size() - 2);
  }
  return std::string(text.substr(0, gap)) + " " + std::string(name);
}

class SectionParser {
 public:
  // False if the line is malformed.
  [[nodiscard]] bool add(std::string_view whole_line) {
    const std::string_view line = trimmed(without_comment(whole_line));
    if (line.empty()) return true;
    const std::size_t indent = whole_line.find_first_not_of(blanks);
    const bool nested = !parent_.empty() && indent > parent_indent_;
    if (line.front() == '[') {
      const std::size_t end = line.find(']');
      if (end == std::string_view::npos) return false;
      section_ = &sections_[title_of(line.substr(1, end - 1))];
      parent_.clear();
      return true;
    }
    const std::size_t equals = line.find_first_of("=:");
    if (equals == std::string_view::npos) return nested;  // the continuation of a long value
    if (section_ == nullptr || equals == 0) return false;
    std::string name = lower_case(trimmed(line.substr(0, equals)));
    (*section_)[nested ? parent_ + "." + name : name] = trimmed(line.substr(equals + 1));
    if (!nested) {
      parent_ = std::move(name);
      parent_indent_ = indent;
    }
    return true;
  }
  [[nodiscard]] Sections finish() { return std::move(sections_); }

 private:
  Sections sections_;
  Section* section_ = nullptr;
  std::string parent_;  // the last setting that was not nested
  std::size_t parent_indent_ = 0;
};

tl::expected<std::string, std::error_code> read_file(const std::string& path) {
  const auto error = [](int number) {
    return tl::unexpected(std::error_code(number, std::generic_category()));
  };
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rbe"),
                                                             std::fclose);
  if (!file) return error(errno);
  std::string content;
  std::string block(4096, '\0');
  while (const std::size_t size = std::fread(block.data(), 1, block.size(), file.get())) {
    content.append(block, 0, size);
    if (content.size() > file_bytes_max) return error(EFBIG);
  }
  if (std::ferror(file.get()) != 0) return error(errno);
  return content;
}

tl::expected<Sections, std::string> load_sections(const std::string& path) {
  const auto content = read_file(path);
  if (!content && (content.error() == std::errc::no_such_file_or_directory ||
                   content.error() == std::errc::not_a_directory)) {
    return Sections();
  }
  if (!content) return tl::unexpected(path + ": " + content.error().message());
  auto sections = parse_sections(*content);
  if (!sections) return tl::unexpected(path + ": " + sections.error());
  return sections;
}

}  // namespace

tl::expected<Sections, std::string> parse_sections(std::string_view bytes) {
  const Result<std::string> text = decode_written_text(bytes);
  if (!text) return tl::unexpected(std::string(text.error().what));
  SectionParser parser;
  std::string_view rest = *text;
  for (std::size_t number = 1; !rest.empty(); ++number) {
    const std::size_t end = std::min(rest.find('\n'), rest.size());
    if (!parser.add(rest.substr(0, end))) {
      return tl::unexpected("line " + std::to_string(number) +
                            ": expected [SECTION], or NAME = VALUE inside a section");
    }
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return parser.finish();
}

tl::expected<Section, std::string> load_profile(const ProfileName& profile) {
  auto config = load_sections(profile.config_file);
  if (!config) return tl::unexpected(config.error());
  auto credentials = load_sections(profile.credentials_file);
  if (!credentials) return tl::unexpected(credentials.error());
  // merge() keeps the settings that are already there.
  Section merged = std::move((*credentials)[profile.name]);
  merged.merge((*config)["profile " + profile.name]);
  if (profile.name == "default") merged.merge((*config)["default"]);
  if (const std::string services = setting(merged, "services"); !services.empty()) {
    const auto found = config->find("services " + services);
    if (found == config->end()) {
      return tl::unexpected(profile.config_file + " has no section [services " + services + "]");
    }
    for (const auto& [name, value] : found->second) merged["services." + name] = value;
  }
  return merged;
}

std::string setting(const Section& section, const std::string& name) {
  const auto found = section.find(name);
  return found == section.end() ? std::string() : found->second;
}

tl::expected<std::string, std::string> read_token(const std::string& path) {
  const auto content = read_file(path);
  if (!content) return tl::unexpected(path + ": " + content.error().message());
  const Result<std::string> text = decode_written_text(*content);
  if (!text) return tl::unexpected(path + ": " + text.error().what);
  const std::string_view token = trimmed(*text);
  if (token.empty()) return tl::unexpected(path + ": the token file is empty");
  return std::string(token);
}

}  // namespace aspen::backup::s3
