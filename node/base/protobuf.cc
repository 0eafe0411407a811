#include "node/base/protobuf.h"

#include <protozero/pbf_reader.hpp>
#include <protozero/pbf_writer.hpp>

namespace aspen {

std::optional<ProtoField> take_field(std::string_view& message) noexcept {
  try {
    protozero::pbf_reader in(message.data(), message.size());
    if (!in.next()) return std::nullopt;
    ProtoField field{in.tag(), static_cast<std::uint8_t>(in.wire_type())};
    if (in.wire_type() == protozero::pbf_wire_type::varint) {
      field.number = in.get_uint64();
    } else if (in.wire_type() == protozero::pbf_wire_type::length_delimited) {
      const protozero::data_view text = in.get_view();
      field.text = {text.data(), text.size()};
    } else {
      in.skip();
    }
    message.remove_prefix(message.size() - in.length());
    return field;
  } catch (const protozero::exception&) {
    return std::nullopt;
  }
}

std::optional<ProtoFields> ProtoFields::parse(std::string_view message) noexcept {
  ProtoFields fields;
  fields.message_ = message;
  while (take_field(message)) continue;
  return message.empty() ? std::optional(fields) : std::nullopt;
}

ProtoField ProtoFields::last(std::uint32_t tag) const noexcept {
  ProtoField found;
  each([tag, &found](const ProtoField& field) {
    if (field.tag == tag) found = field;
  });
  return found;
}

ProtoWriter& ProtoWriter::varint(std::uint32_t tag, std::uint64_t value) {
  protozero::pbf_writer{message_}.add_uint64(tag, value);
  return *this;
}

ProtoWriter& ProtoWriter::bytes(std::uint32_t tag, std::string_view value) {
  protozero::pbf_writer{message_}.add_bytes(tag, value.data(), value.size());
  return *this;
}

}  // namespace aspen
