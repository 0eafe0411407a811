#include "node/api/json/json_writer.h"

#include <cstdint>
#include <utility>

#include "node/base/assert.h"
#include "node/base/base64.h"
#include "node/platform/json/json_text.h"

namespace aspen::api::json {

using google::protobuf::FieldDescriptor;

namespace {

constexpr unsigned kind_bits = 3;  // of a tag
constexpr unsigned kind_mask = (1U << kind_bits) - 1;
constexpr unsigned kind_length_delimited = 2;

void append_enumerator(const FieldDescriptor& field, int number, std::string& output) {
  const auto* value = field.enum_type()->FindValueByNumber(number);
  if (value == nullptr) {
    output.append(std::to_string(number));
  } else {
    output.append("\"").append(value->name()).append("\"");
  }
}

}  // namespace

JsonWriter::JsonWriter(const google::protobuf::Descriptor& type, std::string_view message)
    : input_(message), levels_{Level{&type}} {}

JsonWriter::JsonWriter(const google::protobuf::Descriptor& type, std::span<const Bytes> parts)
    : JsonWriter(type, std::string_view()) {
  feed(parts, 0);
}

void JsonWriter::feed(std::span<const Bytes> parts, std::size_t later_bytes) noexcept {
  ASPEN_ASSERT(input_.done() && parts_bytes_ == 0);
  parts_ = parts;
  later_bytes_ = later_bytes;
  for (const Bytes& part : parts) parts_bytes_ += part.size();
}

Reader& JsonWriter::input() noexcept {
  for (; input_.done() && !parts_.empty(); parts_ = parts_.subspan(1)) {
    input_ = Reader(parts_.front().view());
    parts_bytes_ -= input_.left();
  }
  return input_;
}

std::string_view JsonWriter::read_bytes() noexcept {
  const std::size_t size_bytes = input().varint();
  return input().raw(size_bytes);
}

bool JsonWriter::write(std::string& output, std::size_t bytes_max) {
  if (!std::exchange(begun_, true)) output.push_back('{');
  while (!levels_.empty() && output.size() < bytes_max && !awaits_input()) {
    if (!bytes_.empty()) {
      write_bytes(output, bytes_max - output.size());
    } else if (left() > levels_.back().left_at_end) {
      write_field(output);
    } else {
      close_message(output);
    }
  }
  ASPEN_ASSERT(input_.ok());
  return !levels_.empty();
}

void JsonWriter::write_bytes(std::string& output, std::size_t bytes_max) {
  // Base64 pads no multiple of three.
  const std::string_view step = bytes_.substr(0, (bytes_max / 4 + 1) * 3);
  output += encode_base64(step);
  bytes_.remove_prefix(step.size());
  if (bytes_.empty()) output.push_back('"');
}

void JsonWriter::close_message(std::string& output) {
  ASPEN_ASSERT(left() == levels_.back().left_at_end);
  if (levels_.back().list != nullptr) output.push_back(']');
  output.push_back('}');
  levels_.pop_back();
}

void JsonWriter::write_field(std::string& output) {
  const std::uint64_t tag = input().varint();
  Level& level = levels_.back();
  const Field* field = level.type->FindFieldByNumber(static_cast<int>(tag >> kind_bits));
  ASPEN_ASSERT(field != nullptr);
  if (field == level.list) {
    output.push_back(',');
  } else {
    if (level.list != nullptr) output.push_back(']');
    if (!std::exchange(level.empty, false)) output.push_back(',');
    output.append("\"").append(field->name()).append("\":");
    level.list = field->is_repeated() ? field : nullptr;
    if (level.list != nullptr) output.push_back('[');
  }
  if (field->is_packable() && (tag & kind_mask) == kind_length_delimited) {
    return write_packed(*field, output);
  }
  write_value(*field, output);
}

void JsonWriter::write_packed(const Field& field, std::string& output) {
  const std::size_t size_bytes = input().varint();
  ASPEN_ASSERT(size_bytes > 0 && size_bytes <= left());
  const std::size_t left_at_end = left() - size_bytes;
  write_value(field, output);
  while (left() > left_at_end) {
    output.push_back(',');
    write_value(field, output);
  }
}

void JsonWriter::write_value(const Field& field, std::string& output) {
  switch (field.cpp_type()) {
    case Field::CPPTYPE_MESSAGE: {
      const std::size_t size_bytes = input().varint();
      ASPEN_ASSERT(size_bytes <= left());
      levels_.push_back({field.message_type(), left() - size_bytes});
      output.push_back('{');
      return;
    }
    case Field::CPPTYPE_STRING:
      if (field.type() == Field::TYPE_STRING) {
        output.append(platform::quote_json(read_bytes()));
        return;
      }
      output.push_back('"');
      bytes_ = read_bytes();
      if (bytes_.empty()) output.push_back('"');
      return;
    case Field::CPPTYPE_BOOL:
      output.append(input().varint() != 0 ? "true" : "false");
      return;
    case Field::CPPTYPE_ENUM:
      return append_enumerator(field, static_cast<int>(input().varint()), output);
    case Field::CPPTYPE_INT32:
      output.append(std::to_string(static_cast<std::int32_t>(input().varint())));
      return;
    case Field::CPPTYPE_UINT32:
      output.append(std::to_string(static_cast<std::uint32_t>(input().varint())));
      return;
    case Field::CPPTYPE_INT64:
      output.append("\"").append(std::to_string(static_cast<std::int64_t>(input().varint())));
      output.push_back('"');
      return;
    case Field::CPPTYPE_UINT64:
      output.append("\"").append(std::to_string(input().varint())).append("\"");
      return;
    case Field::CPPTYPE_FLOAT:
    case Field::CPPTYPE_DOUBLE:
      break;
  }
  ASPEN_ASSERT(false);  // no schema of ours has such a field
}

}  // namespace aspen::api::json
