#include "node/storage/etcd_files/fields.h"

#include "node/base/bytes.h"

namespace aspen::etcd_files {

std::optional<Fields> Fields::parse(std::string_view message) {
  constexpr std::size_t fields_max = 64;  // etcd's largest message has 17
  Fields fields;
  Reader in(message);
  while (in.ok() && in.left() > 0) {
    const std::uint64_t head = in.varint();
    const std::uint64_t wire_type = head & 7U;
    Field field{head >> 3U, 0, {}};
    if (field.tag == 0 || fields.fields_.size() == fields_max) return std::nullopt;
    if (wire_type == 0) {
      field.number = in.varint();
    } else if (wire_type == 2) {
      field.text = in.bytes();
    } else {
      return std::nullopt;
    }
    fields.fields_.push_back(field);
  }
  if (!in.ok()) return std::nullopt;
  return fields;
}

Fields::Field Fields::find(std::uint64_t tag) const noexcept {
  for (auto field = fields_.rbegin(); field != fields_.rend(); ++field) {
    if (field->tag == tag) return *field;
  }
  return {};
}

}  // namespace aspen::etcd_files
