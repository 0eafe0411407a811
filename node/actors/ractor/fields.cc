#include "node/actors/ractor/fields.h"

#include <protozero/buffer_string.hpp>
#include <protozero/varint.hpp>

#include "node/base/bytes.h"
#include "node/base/protobuf.h"
#include "node/base/utf8.h"

namespace aspen::ractor {

void append_varint(std::string& out, std::uint64_t v) {
  protozero::add_varint_to_buffer(&out, v);
}

Input::Input(std::string_view& text) noexcept {
  const std::optional<ProtoField> field = take_field(text);
  if (!field) {
    fault_ = "malformed protobuf";
    return;
  }
  field_ = field->tag;
  kind_ = static_cast<Kind>(field->wire_type);
  number_ = field->number;
  bytes_ = field->text;
}

bool Input::is(unsigned field, Kind kind) noexcept {
  if (field != field_ || fault_ != nullptr) return false;
  if (kind != kind_) fault_ = "protobuf field has the wrong wire type";
  return kind == kind_;
}

bool Input::is_text() noexcept {
  if (!is_valid_utf8(bytes_)) fault_ = "string is not valid UTF-8";
  return fault_ == nullptr;
}

bool Input::has_room(std::size_t entries) noexcept {
  if (entries >= list_entries_max) fault_ = "list has too many entries";
  return fault_ == nullptr;
}

void Input::numbers(unsigned field, std::vector<std::uint64_t>& all) {
  if (field != field_ || fault_ != nullptr) return;
  if (kind_ == Kind::varint) {
    if (has_room(all.size())) all.push_back(number_);
    return;
  }
  if (!is(field, Kind::bytes)) return;
  Reader in(bytes_);
  while (in.left() > 0 && has_room(all.size())) all.push_back(in.varint());
  if (!in.ok()) fault_ = "malformed protobuf";
}

}  // namespace aspen::ractor
