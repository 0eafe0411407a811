#include "node/actors/ractor/fields.h"

#include "node/base/bytes.h"
#include "node/base/written_text.h"

namespace aspen::ractor {

void Output::varint(std::uint64_t v) {
  while (v >= 0x80U) {
    out_.push_back(static_cast<char>(v | 0x80U));
    v >>= 7U;
  }
  out_.push_back(static_cast<char>(v));
}

Input::Input(std::string_view& text) noexcept {
  Reader in(text);
  const std::uint64_t tag = in.varint();
  field_ = static_cast<unsigned>(tag >> 3U);
  kind_ = static_cast<Kind>(tag & 7U);
  if (field_ == 0 || tag > UINT32_MAX) in.fail();
  switch (kind_) {
    case Kind::varint:
      number_ = in.varint();
      break;
    case Kind::fixed64:
      number_ = in.u64();
      break;
    case Kind::bytes:
      bytes_ = in.bytes();
      break;
    case Kind::fixed32:
      number_ = in.u32();
      break;
    default:  // groups, which nobody sends
      in.fail();
  }
  if (!in.ok()) fault_ = "malformed protobuf";
  text = in.rest();
}

bool Input::is(unsigned field, Kind kind) noexcept {
  if (field != field_ || fault_ != nullptr) return false;
  if (kind != kind_) fault_ = "protobuf field has the wrong wire type";
  return kind == kind_;
}

bool Input::is_text() noexcept {
  if (!is_utf8(bytes_)) fault_ = "string is not valid UTF-8";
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

bool is_utf8(std::string_view text) noexcept {
  while (!text.empty()) {
    const std::size_t size_bytes = utf8_bytes(text);
    if (size_bytes == 0) return false;
    text.remove_prefix(size_bytes);
  }
  return true;
}

}  // namespace aspen::ractor
