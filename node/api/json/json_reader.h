// Reads requests in JSON.
//
// Thread: any.
#pragma once

#include <google/protobuf/descriptor.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <tl/expected.hpp>

namespace aspen::api::json {

// The bytes on the wire of the message that `text`, one JSON value, says; an empty text says
// nothing. Names may be as in the schema or in camel case, and unknown ones are skipped; integers
// may be strings, enumerators their names or numbers. Otherwise why it says no such message, for
// people.
[[nodiscard]] tl::expected<std::string, std::string> read_json(
    std::string_view text, const google::protobuf::Descriptor& type);

// Where the first value ends, in a text that is still coming.
class JsonEnd {
 public:
  // `text` is what it was before, and perhaps more. npos: the value is not whole yet. What cannot
  // be an object ends with the text, for read_json() to refuse.
  [[nodiscard]] std::size_t find(std::string_view text) noexcept;

 private:
  std::size_t at_ = 0;
  std::size_t depth_ = 0;
  bool quoted_ = false;
  bool escaped_ = false;
};

}  // namespace aspen::api::json
