// How messages become bytes, and bytes messages, by their fields (fields.h): numbers as they lie in
// memory, lengths as varints, one value after the other. What travels: bool, numbers, enums,
// strings, Bytes, durations, the standard types of standard_codecs.h, refs (remote_ref.h), and
// structs of these, also such that contain themselves. For a type of another library a program
// specialises Codec. Reading replaces the whole value, whatever it held before.
//
// A struct has two encodings:
//   positional  its fields in the order of their declaration
//   named       its required fields, sorted by tag (fields.h); then the number of std::optional
//               fields that have a value, and of each its tag, shape, length and value. So fields
//               can be reordered, and optional ones added and removed
//
// Foreign bytes are hostile: a Decoder never reads beyond them, takes no more memory for a list
// than its bytes can fill, and goes depth_max structs deep.
#pragma once

#include <string>
#include <string_view>

#include "node/actors/remote/basic_codecs.h"
#include "node/actors/remote/standard_codecs.h"
#include "node/base/assert.h"
#include "node/base/error.h"

namespace aspen::remote {

template <class T>
[[nodiscard]] std::string encoded(const T& value, RefPort* port = nullptr,
                                  Format format = Format::positional) {
  std::string bytes;
  Encoder out(bytes, port, format);
  write(out, value);
  return bytes;
}
// Possible errors: invalid_argument.
template <class T>
[[nodiscard]] Result<T> decoded(std::string_view bytes, RefPort* port = nullptr,
                                Format format = Format::positional) {
  Decoder in(bytes, port, format);
  auto value = T();
  read(in, value);
  if (!in.done())
    return fail(Code::invalid_argument, "the bytes do not decode as this message type");
  return value;
}
template <class T>
[[nodiscard]] std::string printed(const T& value) {
  std::string text;
  print(text, value);
  return text;
}

// For a fuzzer: reads any bytes as a message, and aborts if what is accepted does not come back.
// True if it was accepted.
template <class T>
bool try_bytes(std::string_view bytes, Format format = Format::positional) {
  const Result<T> first = decoded<T>(bytes, nullptr, format);
  if (!first) return false;
  const std::string again = encoded(*first, nullptr, format);
  const Result<T> second = decoded<T>(again, nullptr, format);
  ASPEN_ASSERT(second.has_value());
  ASPEN_ASSERT(encoded(*second, nullptr, format) == again);
  static_cast<void>(printed(*second));
  return true;
}

}  // namespace aspen::remote
