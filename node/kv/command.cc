#include "node/kv/command.h"

#include <utility>

#include "node/auth/codec.h"
#include "node/base/assert.h"
#include "node/kv/command_table.h"

namespace aspen::kv {

namespace {

// All of a command but its header.
Result<void> decode_body(std::string_view text, const Bytes* source, Command& command) {
  if (Reader in(text); in.u8() == caller_tag) {
    auto caller = auth::decode<auth::Caller>(in.bytes());
    if (!caller) return tl::unexpected(caller.error());
    command.caller = std::move(*caller);
    text = in.rest();
  }
  auto request = decode_request(text, source);
  if (!request) return tl::unexpected(request.error());
  ASPEN_ASSERT(!text.empty());
  command.request = std::move(*request);
  return {};
}

}  // namespace

std::string encode_caller(const auth::Caller& caller) {
  Writer out;
  return out.u8(caller_tag).bytes(auth::encode(caller)).take();
}

Result<CommandTraits> decode_traits(const Bytes& request) {
  const std::string_view text = request.view();
  Command command;
  if (const auto body = decode_body(text, &request, command); !body)
    return tl::unexpected(body.error());
  CommandTraits traits = traits_of(command.request);
  ASPEN_ASSERT(traits.format <= command_format_of(text));
  traits.format = command_format_of(text);
  return traits;
}

Bytes encode_command(const CommandHeader& header, std::string_view encoded_request) {
  ASPEN_ASSERT(!encoded_request.empty());
  Writer head;
  head.u8(command_format_of(encoded_request))
      .u64(header.origin.boot)
      .u64(header.origin.sequence)
      .u64(header.time_ms);
  ASPEN_ASSERT(head.size() == command_header_bytes);
  BytesBuilder out(command_header_bytes + encoded_request.size());
  out.append(head.view());
  out.append(encoded_request);
  return out.finish();
}

std::optional<Origin> command_origin(const Bytes& bytes) {
  Reader in(bytes.view());
  const std::uint8_t format = in.u8();
  const Origin origin{in.u64(), in.u64()};
  if (!in.ok() || format < command_format_first || format > newest_command_format)
    return std::nullopt;
  return origin;
}

Result<Command> decode_command(const Bytes& bytes, Values values) {
  Reader in(bytes.view());
  const std::uint8_t format = in.u8();
  if (in.ok() && format > newest_command_format) {
    return fail(Code::unsupported, "a command has a newer format: upgrade this node", format);
  }
  Command command;
  command.header.origin.boot = in.u64();
  command.header.origin.sequence = in.u64();
  command.header.time_ms = in.u64();
  if (!in.ok() || format < command_format_first)
    return fail(Code::corrupt, "malformed command header");
  ASPEN_ASSERT(in.left() == bytes.size() - command_header_bytes);
  const Bytes* source = values == Values::shared ? &bytes : nullptr;
  if (const auto body = decode_body(in.rest(), source, command); !body)
    return tl::unexpected(body.error());
  if (format != command_format_of(bytes.view().substr(command_header_bytes))) {
    return fail(Code::corrupt, "a command's format does not match its request");
  }
  ASPEN_ASSERT(!in.rest().empty());
  return command;
}

}  // namespace aspen::kv
