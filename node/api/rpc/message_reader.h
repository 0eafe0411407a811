// Splits the body of a gRPC request into its messages: each follows a flag and its length, and may
// be compressed.
//
// Thread: one at a time. Bound: `bytes_max` for a message, also unpacked; of what follows it,
// what its owner appends.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/api/rpc/status.h"
#include "node/base/limits.h"

namespace aspen::rpc {

inline constexpr std::size_t message_prefix_bytes = 5;

enum class Encoding : std::uint8_t { identity, gzip };

class MessageReader {
 public:
  explicit MessageReader(Encoding encoding = Encoding::identity,
                         std::size_t bytes_max = limits::grpc_message_bytes_max)
      : encoding_(encoding), bytes_max_(bytes_max) {}

  void append(std::string_view bytes);
  // Why the bytes cannot become a message; told as soon as its length is known.
  [[nodiscard]] std::optional<Status> refusal() const;
  // The next message, if it is whole; valid until the next call. Afterwards refusal() may have a
  // reason that only its content shows. Precondition: refusal() is empty.
  [[nodiscard]] std::optional<std::string_view> next();
  [[nodiscard]] std::size_t held_bytes() const noexcept { return bytes_.size() - read_bytes_; }
  // Frees what the messages that were read have taken. Returns the memory that is left.
  [[nodiscard]] std::size_t trim();

 private:
  [[nodiscard]] std::size_t length() const noexcept;
  [[nodiscard]] bool unpack(std::string_view packed);

  Encoding encoding_;
  std::size_t bytes_max_;
  std::string bytes_;
  std::size_t read_bytes_ = 0;  // of them
  std::string unpacked_;
  std::optional<Status> damaged_;
};

}  // namespace aspen::rpc
