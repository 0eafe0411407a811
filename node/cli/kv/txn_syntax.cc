#include "node/cli/kv/txn_syntax.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "node/base/key_prefix.h"
#include "node/base/printable.h"
#include "node/base/text.h"

namespace aspen::cli {
namespace {

using etcdserverpb::Compare;
using etcdserverpb::RequestOp;

template <class T>
using Syntax = tl::expected<T, std::string>;

constexpr std::string_view blanks = " \t\r\v\f";

tl::unexpected<std::string> syntax_error(std::string text) {
  return tl::unexpected(std::move(text));
}

void skip_blanks(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
}

// Removes and returns the text before the first of `stops`.
std::string_view take_until(std::string_view& text, std::string_view stops) {
  const std::string_view taken = text.substr(0, text.find_first_of(stops));
  text.remove_prefix(taken.size());
  return taken;
}

std::string utf8_of(std::uint32_t point) {
  if (point < 0x80) return {static_cast<char>(point)};
  const std::uint32_t more = point < 0x800 ? 1 : (point < 0x10000 ? 2 : 3);
  std::string out(1, static_cast<char>((0xFF80U >> more) | (point >> (6 * more))));
  for (std::uint32_t i = more; i > 0; --i) {
    out.push_back(static_cast<char>(0x80U | ((point >> (6 * (i - 1))) & 0x3FU)));
  }
  return out;
}

// The escapes of Go's string literals. `text` starts after the backslash and is not empty.
std::optional<std::string> take_escape(std::string_view& text) {
  constexpr std::string_view letters = "abfnrtv\\\"";
  constexpr std::string_view meanings = "\a\b\f\n\r\t\v\\\"";
  const char kind = text.front();
  const bool octal = kind >= '0' && kind <= '7';
  if (!octal) text.remove_prefix(1);
  if (const std::size_t at = letters.find(kind); at != std::string_view::npos) {
    return std::string(1, meanings[at]);
  }
  const std::size_t form = std::string_view("xuU").find(kind);
  if (!octal && form == std::string_view::npos) return std::nullopt;
  const std::size_t digits = octal ? 3 : std::size_t{2} << form;
  if (text.size() < digits) return std::nullopt;
  const auto number = parse_number<std::uint32_t>(text.substr(0, digits), octal ? 8 : 16);
  text.remove_prefix(digits);
  const bool is_byte = digits < 4;
  if (!number || *number > (is_byte ? 0xFFU : 0x10FFFFU)) return std::nullopt;
  if (*number >= 0xD800 && *number <= 0xDFFF) return std::nullopt;
  return is_byte ? std::string(1, static_cast<char>(*number)) : utf8_of(*number);
}

// `text` starts with a quotation mark. Only double quotes have escapes.
Syntax<std::string> take_quoted(std::string_view& text) {
  const char quote = text.front();
  text.remove_prefix(1);
  std::string out;
  while (!text.empty()) {
    const char c = text.front();
    text.remove_prefix(1);
    if (c == quote) return out;
    if (c != '\\' || quote != '"' || text.empty()) {
      out.push_back(c);
      continue;
    }
    const auto escaped = take_escape(text);
    if (!escaped) return syntax_error(R"(invalid escape: expected one such as \n, \" or \x00)");
    out += *escaped;
  }
  return syntax_error(std::string("the closing ") + quote + " is missing");
}

Syntax<void> set_compare_target(Compare& compare, std::string_view target,
                                const std::string& operand) {
  const auto number = parse_number<std::int64_t>(operand, target == "lease" ? 16 : 10);
  if (target == "value" || target == "val") {
    compare.set_target(Compare::VALUE);
    compare.set_value(operand);
    return {};
  }
  if (target == "version" || target == "ver") {
    compare.set_target(Compare::VERSION);
    compare.set_version(number.value_or(0));
  } else if (target == "create" || target == "c") {
    compare.set_target(Compare::CREATE);
    compare.set_create_revision(number.value_or(0));
  } else if (target == "mod" || target == "m") {
    compare.set_target(Compare::MOD);
    compare.set_mod_revision(number.value_or(0));
  } else if (target == "lease") {
    compare.set_target(Compare::LEASE);
    compare.set_lease(number.value_or(0));
  } else {
    return syntax_error("unknown target '" + printable(std::string(target)) +
                        "': expected value, version, create, mod or lease");
  }
  if (number) return {};
  return syntax_error("'" + printable(operand) + "' is not a number");
}

Syntax<void> parse_compare(std::string_view line, Compare& compare) {
  const auto malformed = syntax_error(
      R"(expected a comparison such as mod("key") > "0"; an empty line must precede the requests)");
  const auto at_quote = [&line] {
    skip_blanks(line);
    return line.starts_with('"') || line.starts_with('`');
  };
  const std::string_view target = take_until(line, "(");
  if (line.empty()) return malformed;
  line.remove_prefix(1);
  if (!at_quote()) return malformed;
  const auto key = take_quoted(line);
  if (!key) return syntax_error(key.error());
  if (!line.starts_with(')')) return malformed;
  line.remove_prefix(1);
  skip_blanks(line);
  const std::map<std::string_view, Compare::CompareResult> results{{"=", Compare::EQUAL},
                                                                   {"!=", Compare::NOT_EQUAL},
                                                                   {"<", Compare::LESS},
                                                                   {">", Compare::GREATER}};
  const auto result = results.find(take_until(line, " \t\"`"));
  if (result == results.end()) return syntax_error("expected the operator =, !=, < or >");
  if (!at_quote()) return malformed;
  const auto operand = take_quoted(line);
  if (!operand) return syntax_error(operand.error());
  skip_blanks(line);
  if (!line.empty()) return syntax_error("unexpected text after the comparison");
  compare.set_key(*key);
  compare.set_result(result->second);
  return set_compare_target(compare, target, *operand);
}

// One request. Reading a flag removes it, so the flags that remain are unknown.
class RequestLine {
 public:
  static Syntax<RequestLine> split(std::string_view line) {
    std::vector<std::string> words;
    for (; !line.empty(); skip_blanks(line)) {
      const bool quoted = line.starts_with('"') || line.starts_with('\'');
      auto word = quoted ? take_quoted(line) : std::string(take_until(line, blanks));
      if (!word) return syntax_error(word.error());
      words.push_back(std::move(*word));
    }
    RequestLine request;
    bool has_flags = true;
    for (std::size_t i = 0; i < words.size(); ++i) {
      const std::string& word = words[i];
      const std::size_t equals = word.find('=');
      if (!has_flags || word.size() < 2 || word.front() != '-') {
        request.arguments.push_back(word);
      } else if (word == "--") {
        has_flags = false;
      } else if (equals != std::string::npos) {
        request.flags_[word.substr(0, equals)] = word.substr(equals + 1);
      } else {
        const bool takes_value = word == "--lease" || word == "--limit" || word == "--rev";
        request.flags_[word] = takes_value && i + 1 < words.size() ? words[++i] : "true";
      }
    }
    return request;
  }

  bool flag(const std::string& name) {
    const auto found = flags_.extract(name);
    if (!found || found.mapped() == "false") return false;
    if (found.mapped() != "true") error = name + ": expected true or false";
    return true;
  }

  std::int64_t number(const std::string& name, int base) {
    const auto found = flags_.extract(name);
    const auto value = found ? parse_number<std::int64_t>(found.mapped(), base) : 0;
    if (value.value_or(-1) < 0) error = name + ": expected a number that is not negative";
    return value.value_or(0);
  }

  template <class Request>
  void set_range(Request& request) {
    const bool prefix = flag("--prefix");
    const bool from_key = flag("--from-key");
    const bool has_end = arguments.size() == 3;
    if (arguments.size() > 3) error = "expected a key, and at most the end of a range";
    if ((prefix && from_key) || (has_end && (prefix || from_key))) {
      error = "--prefix, --from-key and the end of a range exclude each other";
    }
    request.set_key(prefix || from_key ? prefix_start(arguments[1]) : arguments[1]);
    if (has_end) request.set_range_end(arguments[2]);
    if (prefix || from_key) request.set_range_end(prefix_end(prefix ? arguments[1] : ""));
  }

  [[nodiscard]] Syntax<void> finish(const std::string& known_flags) const {
    if (flags_.empty()) return error.empty() ? Syntax<void>() : syntax_error(error);
    return syntax_error(arguments[0] + " has no flag '" + printable(flags_.begin()->first) +
                        "': expected " + known_flags +
                        "; put -- before a key or value that starts with a dash");
  }

  std::vector<std::string> arguments;  // the verb first
  std::string error;

 private:
  std::map<std::string, std::string> flags_;
};

Syntax<void> parse_put(RequestLine& line, etcdserverpb::PutRequest& put) {
  put.set_lease(line.number("--lease", 16));
  put.set_prev_kv(line.flag("--prev-kv"));
  put.set_ignore_value(line.flag("--ignore-value"));
  put.set_ignore_lease(line.flag("--ignore-lease"));
  put.set_key(line.arguments[1]);
  if (line.arguments.size() == 3) put.set_value(line.arguments[2]);
  if (line.arguments.size() != (put.ignore_value() ? 2U : 3U)) {
    line.error = "expected put KEY VALUE, or put KEY --ignore-value; quote a value with spaces";
  }
  return line.finish("--lease, --prev-kv, --ignore-value or --ignore-lease");
}

Syntax<void> parse_request(std::string_view text, RequestOp& request) {
  auto line = RequestLine::split(text);
  if (!line) return syntax_error(line.error());
  const std::string verb = line->arguments.size() < 2 ? "" : line->arguments[0];
  if (verb == "put") return parse_put(*line, *request.mutable_request_put());
  if (verb == "del") {
    auto& del = *request.mutable_request_delete_range();
    line->set_range(del);
    del.set_prev_kv(line->flag("--prev-kv"));
    return line->finish("--prefix, --from-key or --prev-kv");
  }
  if (verb != "get") return syntax_error("expected get KEY, put KEY VALUE or del KEY");
  auto& range = *request.mutable_request_range();
  line->set_range(range);
  range.set_limit(line->number("--limit", 10));
  range.set_revision(line->number("--rev", 10));
  range.set_keys_only(line->flag("--keys-only"));
  range.set_count_only(line->flag("--count-only"));
  return line->finish("--prefix, --from-key, --limit, --rev, --keys-only or --count-only");
}

}  // namespace

tl::expected<etcdserverpb::TxnRequest, std::string> parse_txn(std::string_view text) {
  etcdserverpb::TxnRequest txn;
  std::size_t section = 0;
  for (std::size_t number = 1; !text.empty(); ++number) {
    std::string_view line = take_until(text, "\n");
    if (!text.empty()) text.remove_prefix(1);
    skip_blanks(line);
    if (line.empty()) ++section;
    if (line.empty() || line.starts_with('#')) continue;
    Syntax<void> parsed = syntax_error("text after the third section: check the empty lines");
    if (section == 0) parsed = parse_compare(line, *txn.add_compare());
    if (section == 1) parsed = parse_request(line, *txn.add_success());
    if (section == 2) parsed = parse_request(line, *txn.add_failure());
    if (!parsed) return syntax_error("line " + std::to_string(number) + ": " + parsed.error());
  }
  if (txn.compare_size() + txn.success_size() + txn.failure_size() > 0) return txn;
  return syntax_error("the transaction is empty: expected comparisons or requests on stdin");
}

}  // namespace aspen::cli
