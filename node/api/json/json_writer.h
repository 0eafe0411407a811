// Writes a message as JSON from its bytes on the wire. It goes on where it stopped, so that a large
// answer needs neither the memory nor the time for all of its text at once.
//
// Owner: a call. Thread: one at a time. Bound: one field more than what is asked for.
#pragma once

#include <google/protobuf/descriptor.h>

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/bytes.h"

namespace aspen::api::json {

class JsonWriter {
 public:
  // `message` outlives this. Preconditions: it is well-formed, and the entries of a list follow
  // each other, as protobuf writes them; no field is a floating-point number.
  JsonWriter(const google::protobuf::Descriptor& type, std::string_view message);
  // Likewise, for a message in parts that each end after a field or after a field's length.
  JsonWriter(const google::protobuf::Descriptor& type, std::span<const Bytes> parts);

  // Continues the message, which has `later_bytes` more. A call ends after a field of the message.
  // Precondition: write() was not called yet, or awaits_input().
  void feed(std::span<const Bytes> parts, std::size_t later_bytes) noexcept;
  // It has written all that it was given, and needs that no longer.
  [[nodiscard]] bool awaits_input() const noexcept {
    return later_bytes_ > 0 && left() == later_bytes_ && bytes_.empty();
  }

  // Appends until `output` has `bytes_max`, or one field more, or until it awaits input. False:
  // that was all.
  [[nodiscard]] bool write(std::string& output, std::size_t bytes_max);

 private:
  using Field = google::protobuf::FieldDescriptor;
  // A message that is being written.
  struct Level {
    const google::protobuf::Descriptor* type = nullptr;
    std::size_t left_at_end = 0;  // of the input, when this message ends
    const Field* list = nullptr;  // that is open
    bool empty = true;
  };

  [[nodiscard]] std::size_t left() const noexcept {
    return input_.left() + parts_bytes_ + later_bytes_;
  }
  // Goes on to the next part at the end of one.
  [[nodiscard]] Reader& input() noexcept;
  [[nodiscard]] std::string_view read_bytes() noexcept;
  void write_field(std::string& output);
  void write_packed(const Field& field, std::string& output);
  void write_value(const Field& field, std::string& output);
  void write_bytes(std::string& output, std::size_t bytes_max);
  void close_message(std::string& output);

  Reader input_;
  std::span<const Bytes> parts_;  // behind `input_`
  std::size_t parts_bytes_ = 0;
  std::size_t later_bytes_ = 0;  // behind `parts_`
  std::string_view bytes_;       // the rest of a long field
  std::vector<Level> levels_;
  bool begun_ = false;
};

}  // namespace aspen::api::json
