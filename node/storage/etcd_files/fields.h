// The top-level fields of a protobuf message, for etcd's internal messages. A value that views the
// message; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace aspen::etcd_files {

class Fields {
 public:
  struct Field {
    std::uint64_t tag = 0;
    std::uint64_t number = 0;
    std::string_view text;
  };

  // Nothing if the message is malformed.
  [[nodiscard]] static std::optional<Fields> parse(std::string_view message);

  [[nodiscard]] bool has(std::uint64_t tag) const noexcept { return find(tag).tag != 0; }
  // An absent field is 0 or empty.
  [[nodiscard]] std::uint64_t number(std::uint64_t tag) const noexcept { return find(tag).number; }
  [[nodiscard]] std::string_view text(std::uint64_t tag) const noexcept { return find(tag).text; }
  [[nodiscard]] const std::vector<Field>& all() const noexcept { return fields_; }

 private:
  [[nodiscard]] Field find(std::uint64_t tag) const noexcept;

  std::vector<Field> fields_;
};

}  // namespace aspen::etcd_files
