#include "node/actors/remote/message_kind.h"

namespace aspen::remote {

Error not_serializable(const MessageKind& kind) {
  ASPEN_ASSERT(kind.shape == 0);
  return fail(Code::unsupported,
              std::string(kind.name) +
                  " is not serializable: a field of the message or of its reply has an "
                  "unsupported type (see Serialization in docs/actors/remoting.md)")
      .value();
}

void write_error(Encoder& out, const Error& error) {
  ASPEN_ASSERT(error.code != Code::ok);
  out.number(static_cast<std::uint8_t>(error.code));
  out.number(error.detail);
  out.text(std::string_view(error.what).substr(0, word_bytes_max));
}

Error read_error(Decoder& in, std::uint8_t code) {
  const auto detail = in.number<std::uint64_t>();
  const std::string_view text = in.text();
  const bool known = in.done() && code <= static_cast<std::uint8_t>(Code::corrupt);
  if (!known || code == 0) return {Code::connection_lost, "the answer was malformed"};
  return received_error(static_cast<Code>(code), text, detail);
}

}  // namespace aspen::remote
