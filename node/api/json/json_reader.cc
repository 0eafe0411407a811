#include "node/api/json/json_reader.h"

#include <cstdint>
#include <limits>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/base/base64.h"
#include "node/base/protobuf.h"
#include "node/base/text.h"

namespace aspen::api::json {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

namespace {

constexpr std::size_t depth_max = 100;  // as protobuf reads messages
constexpr std::size_t shown_bytes_max = 64;
constexpr std::int64_t integer_digits_max = 20;

// Takes what the parser of JSON finds, and writes it as the wire has it. Each function returns
// false to stop the parser.
class MessageWriter {
 public:
  explicit MessageWriter(const Descriptor& type) : type_(type) {}

  [[nodiscard]] std::string take() { return std::move(message_); }
  [[nodiscard]] const std::string& refusal() const noexcept { return refusal_; }

  // ---- as the parser calls them
  bool null() { return !levels_.empty() || refuse("the request must be a JSON object"); }
  bool boolean(bool value) {
    if (skips()) return true;
    const FieldDescriptor* field = scalar();
    if (field == nullptr) return false;
    if (field->cpp_type() != FieldDescriptor::CPPTYPE_BOOL) return misfit(value ? "true" : "false");
    put(value ? 1 : 0);
    return true;
  }
  bool number_integer(std::int64_t value) { return number(std::to_string(value)); }
  bool number_unsigned(std::uint64_t value) { return number(std::to_string(value)); }
  bool number_float(double, const std::string& text) { return number(text); }
  bool string(std::string& value);
  bool binary(std::vector<std::uint8_t>&) { return false; }
  bool start_object(std::size_t);
  bool key(std::string& name);
  bool end_object();
  bool start_array(std::size_t);
  bool end_array();
  bool parse_error(std::size_t, const std::string&, const nlohmann::json::exception& error) {
    // Behind the library's own name of it.
    const std::string text = error.what();
    const std::size_t mark = text.find("] ");
    return refuse(mark == std::string::npos ? text : text.substr(mark + 2));
  }

 private:
  struct Level {
    const Descriptor* type = nullptr;
    const FieldDescriptor* field = nullptr;  // whose value comes next; null: nobody knows it
    bool list = false;                       // of the field, which is open
    ProtoWriter message = {};
  };

  [[nodiscard]] bool skips() const noexcept {
    return skipped_ > 0 || (!levels_.empty() && levels_.back().field == nullptr);
  }
  [[nodiscard]] const FieldDescriptor* scalar();
  bool number(const std::string& text);
  bool enumerator(const std::string& name);
  [[nodiscard]] std::uint32_t tag() const {
    return static_cast<std::uint32_t>(levels_.back().field->number());
  }
  void put(std::uint64_t value) { levels_.back().message.varint(tag(), value); }
  void put_bytes(std::string_view value) { levels_.back().message.bytes(tag(), value); }
  bool refuse(std::string why) {
    refusal_ = std::move(why);
    return false;
  }
  bool misfit(std::string_view value);

  const Descriptor& type_;
  std::vector<Level> levels_;
  std::size_t skipped_ = 0;  // levels of what nobody knows
  std::string message_;
  std::string refusal_;
};

bool MessageWriter::misfit(std::string_view value) {
  const FieldDescriptor& field = *levels_.back().field;
  std::string text = "invalid value for ";
  text.append(field.type_name()).append(" field ").append(field.name()).append(": ");
  return refuse(text.append(value.substr(0, shown_bytes_max)));
}

// The field that a scalar is for. Null: there is none, and the refusal says why.
const FieldDescriptor* MessageWriter::scalar() {
  if (levels_.empty()) {
    refuse("the request must be a JSON object");
    return nullptr;
  }
  const Level& level = levels_.back();
  const bool fits = level.list == level.field->is_repeated() &&
                    level.field->cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE;
  if (fits) return level.field;
  misfit("a single value");
  return nullptr;
}

// A number such as 10.0 or 7.5e+18 in plain digits; empty if it is not an integer. It works on the
// text, because a double would round above 2^53.
std::string plain_integer(std::string_view text) {
  const auto take = [&text](char c) {
    const bool found = text.starts_with(c);
    if (found) text.remove_prefix(1);
    return found;
  };
  bool digits_missing = false;
  const auto take_digits = [&text, &digits_missing] {
    const std::string_view run = text.substr(0, text.find_first_not_of("0123456789"));
    text.remove_prefix(run.size());
    digits_missing = digits_missing || run.empty();
    return run;
  };
  const std::string sign = take('-') ? "-" : "";
  std::string digits(take_digits());
  std::int64_t point = std::ssize(digits);  // the position of the decimal point in `digits`
  if (take('.')) digits.append(take_digits());
  if (take('e') || take('E')) {
    const bool negative = !take('+') && take('-');
    const std::int64_t exponent = parse_number<std::int32_t>(take_digits()).value_or(INT32_MAX);
    point += negative ? -exponent : exponent;
  }
  if (digits_missing || !text.empty()) return {};
  const std::size_t first = digits.find_first_not_of('0');
  if (first == std::string::npos) return "0";
  digits = digits.substr(first, digits.find_last_not_of('0') + 1 - first);
  point -= static_cast<std::int64_t>(first);
  if (point < std::ssize(digits) || point > integer_digits_max) return {};
  digits.resize(static_cast<std::size_t>(point), '0');
  return sign + digits;
}

// Negative numbers take ten bytes on the wire, whatever their type.
std::optional<std::uint64_t> wire_number(const FieldDescriptor& field, std::string_view text) {
  const auto of = [text]<class T>(T) -> std::optional<std::uint64_t> {
    std::optional<T> value = parse_number<T>(text);
    if (!value) value = parse_number<T>(plain_integer(text));
    if (!value) return std::nullopt;
    return static_cast<std::uint64_t>(*value);
  };
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
    case FieldDescriptor::CPPTYPE_ENUM:
      return of(std::int32_t{});
    case FieldDescriptor::CPPTYPE_INT64:
      return of(std::int64_t{});
    case FieldDescriptor::CPPTYPE_UINT32:
      return of(std::uint32_t{});
    case FieldDescriptor::CPPTYPE_UINT64:
      return of(std::uint64_t{});
    case FieldDescriptor::CPPTYPE_BOOL:
    case FieldDescriptor::CPPTYPE_STRING:
    case FieldDescriptor::CPPTYPE_MESSAGE:
    case FieldDescriptor::CPPTYPE_FLOAT:
    case FieldDescriptor::CPPTYPE_DOUBLE:
      break;
  }
  return std::nullopt;
}

bool MessageWriter::number(const std::string& text) {
  if (skips()) return true;
  const FieldDescriptor* field = scalar();
  if (field == nullptr) return false;
  const std::optional<std::uint64_t> value = wire_number(*field, text);
  if (!value) return misfit(text);
  put(*value);
  return true;
}

bool MessageWriter::enumerator(const std::string& name) {
  const auto* value = levels_.back().field->enum_type()->FindValueByName(name);
  if (value == nullptr) return misfit("\"" + name + "\"");
  put(static_cast<std::uint64_t>(static_cast<std::int64_t>(value->number())));
  return true;
}

bool MessageWriter::string(std::string& value) {
  if (skips()) return true;
  const FieldDescriptor* field = scalar();
  if (field == nullptr) return false;
  if (field->type() == FieldDescriptor::TYPE_STRING) {
    put_bytes(value);
    return true;
  }
  if (field->type() == FieldDescriptor::TYPE_BYTES) {
    const std::optional<std::string> bytes = decode_base64(value, Base64Syntax::lenient);
    if (!bytes) return misfit("\"" + value.substr(0, shown_bytes_max) + "\"");
    put_bytes(*bytes);
    return true;
  }
  if (field->cpp_type() == FieldDescriptor::CPPTYPE_ENUM) return enumerator(value);
  const std::optional<std::uint64_t> as_number = wire_number(*field, value);
  if (!as_number) return misfit("\"" + value + "\"");
  put(*as_number);
  return true;
}

bool MessageWriter::start_object(std::size_t) {
  if (skips()) {
    ++skipped_;
    return true;
  }
  if (levels_.empty()) {
    levels_.push_back({&type_});
    return true;
  }
  const Level& level = levels_.back();
  const bool fits = level.field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE &&
                    level.list == level.field->is_repeated();
  if (!fits) return misfit("an object");
  if (levels_.size() == depth_max) return refuse("the request is nested too deeply");
  levels_.push_back({level.field->message_type()});
  return true;
}

bool MessageWriter::key(std::string& name) {
  if (skipped_ > 0) return true;
  Level& level = levels_.back();
  level.field = level.type->FindFieldByName(name);
  if (level.field == nullptr) level.field = level.type->FindFieldByCamelcaseName(name);
  return true;
}

bool MessageWriter::end_object() {
  if (skipped_ > 0) {
    --skipped_;
    return true;
  }
  std::string bytes = levels_.back().message.take();
  levels_.pop_back();
  if (levels_.empty()) {
    message_ = std::move(bytes);
  } else {
    put_bytes(bytes);
  }
  return true;
}

bool MessageWriter::start_array(std::size_t) {
  if (skips()) {
    ++skipped_;
    return true;
  }
  if (levels_.empty()) return refuse("the request must be a JSON object");
  Level& level = levels_.back();
  if (level.list || !level.field->is_repeated()) return misfit("a list");
  level.list = true;
  return true;
}

bool MessageWriter::end_array() {
  if (skipped_ > 0) {
    --skipped_;
  } else {
    levels_.back().list = false;
  }
  return true;
}

constexpr bool is_space(char c) noexcept {
  return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

}  // namespace

tl::expected<std::string, std::string> read_json(std::string_view text, const Descriptor& type) {
  while (!text.empty() && is_space(text.front())) text.remove_prefix(1);
  if (text.empty()) return std::string();
  // The parser would take a zero byte for the end of the text.
  if (text.find('\0') != std::string_view::npos) {
    return tl::unexpected<std::string>("the text contains a zero byte");
  }
  MessageWriter writer(type);
  if (!nlohmann::json::sax_parse(text, &writer)) return tl::unexpected(writer.refusal());
  return writer.take();
}

std::size_t JsonEnd::find(std::string_view text) noexcept {
  ASPEN_ASSERT(at_ <= text.size());
  while (depth_ == 0 && at_ < text.size() && is_space(text[at_])) ++at_;
  if (at_ == text.size()) return std::string_view::npos;
  if (depth_ == 0 && text[at_] != '{') return text.size();
  for (; at_ < text.size(); ++at_) {
    const char c = text[at_];
    if (std::exchange(escaped_, false)) continue;
    if (quoted_) {
      escaped_ = c == '\\';
      quoted_ = c != '"';
    } else if (c == '"') {
      quoted_ = true;
    } else if (c == '{') {
      ++depth_;
    } else if (c == '}' && --depth_ == 0) {
      return ++at_;
    }
  }
  return std::string_view::npos;
}

}  // namespace aspen::api::json
