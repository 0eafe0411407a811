// Reads and writes protobuf messages field by field, where generated classes do not fit: etcd's
// internal messages, and the actor library, which does not link libprotobuf. protozero does the
// encoding; no installed header includes it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace aspen {

struct ProtoField {
  std::uint32_t tag = 0;  // the field's number
  std::uint8_t wire_type = 0;
  std::uint64_t number = 0;    // of a varint
  std::string_view text = {};  // of a length-delimited field; a view into the message
};

// Takes the first field off `message`. Nothing if it is empty or malformed.
[[nodiscard]] std::optional<ProtoField> take_field(std::string_view& message) noexcept;

// A view of a message whose top level is well-formed. It allocates nothing; each lookup scans it.
class ProtoFields {
 public:
  // Nothing if the message is malformed.
  [[nodiscard]] static std::optional<ProtoFields> parse(std::string_view message) noexcept;

  [[nodiscard]] bool has(std::uint32_t tag) const noexcept { return last(tag).tag != 0; }
  // An absent field is 0 or empty. Of a repeated one, the last counts.
  [[nodiscard]] std::uint64_t number(std::uint32_t tag) const noexcept { return last(tag).number; }
  [[nodiscard]] std::int64_t integer(std::uint32_t tag) const noexcept {
    return static_cast<std::int64_t>(number(tag));
  }
  [[nodiscard]] std::string_view text(std::uint32_t tag) const noexcept { return last(tag).text; }
  // Calls `see(field)` for each field, in the message's order.
  void each(const auto& see) const {
    std::string_view rest = message_;
    while (const std::optional<ProtoField> field = take_field(rest)) see(*field);
  }

 private:
  [[nodiscard]] ProtoField last(std::uint32_t tag) const noexcept;

  std::string_view message_;
};

class ProtoWriter {
 public:
  // These two always write the field.
  ProtoWriter& varint(std::uint32_t tag, std::uint64_t value);
  ProtoWriter& bytes(std::uint32_t tag, std::string_view value);
  // These two omit a default value, as proto3 does.
  ProtoWriter& number(std::uint32_t tag, std::int64_t value) {
    return value == 0 ? *this : varint(tag, static_cast<std::uint64_t>(value));
  }
  ProtoWriter& text(std::uint32_t tag, std::string_view value) {
    return value.empty() ? *this : bytes(tag, value);
  }

  [[nodiscard]] std::string_view view() const noexcept { return message_; }
  [[nodiscard]] std::string take() noexcept { return std::exchange(message_, {}); }

 private:
  std::string message_;
};

}  // namespace aspen
