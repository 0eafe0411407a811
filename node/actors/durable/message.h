// The messages of entities as bytes. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "node/actors/durable/options.h"
#include "node/actors/durable/reflection.h"
#include "node/base/error.h"

namespace aspen::durable {

// `kind` is made of the message's name and of the shapes of its fields and its reply.
struct Encoded {
  std::uint64_t kind = 0;
  std::string payload = {};
};

// A message that is to be stored.
struct Message {
  Encoded encoded = {};
  const Schema* schema = nullptr;  // null: there is no message
};

struct MessageType {
  const Schema* schema = nullptr;
  std::string (*print)(std::string_view payload) = nullptr;
};

template <class M>
[[nodiscard]] MessageType message_type() {
  return {&schema_of<M>(), [](std::string_view payload) {
            const Result<M> message = remote::decoded<M>(payload, nullptr, remote::Format::named);
            return message ? remote::printed(*message) : std::string();
          }};
}

// Possible errors: unsupported (it holds a ref), invalid_argument (too large or too deep).
template <class T>
[[nodiscard]] Result<std::string> encode_value(const T& value) {
  std::string bytes;
  remote::Encoder out(bytes, nullptr, remote::Format::named);
  remote::write(out, value);
  if (out.refusal().code != Code::ok) return tl::unexpected<Error>(out.refusal());
  if (bytes.size() <= message_bytes_max) return bytes;
  return fail(Code::invalid_argument, "an entity's message or reply is too large (limit 64 KiB)",
              bytes.size());
}

// `kind` selects among handlers of the same name; 0: the first that can read the message.
// Possible errors: as encode_value().
template <class M>
[[nodiscard]] Result<Message> stored_message(const M& message, std::uint64_t kind = 0) {
  static_assert(storable<M>());
  Result<std::string> payload = encode_value(message);
  if (!payload) return tl::unexpected<Error>(payload.error());
  return Message{{kind, std::move(*payload)}, &schema_of<M>()};
}

}  // namespace aspen::durable
