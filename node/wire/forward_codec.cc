#include "node/wire/forward_codec.h"

#include "node/actors/wire/fields.h"
#include "node/base/limits.h"

namespace aspen::wire {

namespace {

constexpr std::size_t head_bytes = 24;

void fields(auto& io, Is<Renewed> auto& renewed) {
  io(renewed.origin, renewed.sequence, renewed.revision);
  io.list(renewed.ttls_s, limits::lease_renewals_max, [&io](auto& ttl_s) { io(ttl_s); });
}

}  // namespace

Bytes encode(const Forward& forward) {
  ASPEN_ASSERT(forward.request.size() <= limits::entry_bytes_max);
  FieldWriter head;
  head(forward.term, forward.origin, forward.sequence);
  BytesBuilder out(head_bytes + forward.request.size());
  out.append(head.out.view());
  out.append(forward.request.view());
  return out.finish();
}

Bytes encode(const ForwardReply& reply) {
  ASPEN_ASSERT(reply.code != Code::ok);
  FieldWriter io;
  io(reply.term, reply.origin, reply.sequence, static_cast<std::uint8_t>(reply.code));
  return Bytes(io.out.view());
}

Bytes encode(const Renewed& renewed) {
  FieldWriter io;
  fields(io, renewed);
  return Bytes(io.out.view());
}

Result<Forward> decode_forward(const Bytes& bytes) {
  if (bytes.size() <= head_bytes || bytes.size() > head_bytes + limits::entry_bytes_max) {
    return fail(Code::invalid_argument, "forward: malformed", bytes.size());
  }
  Forward forward;
  FieldReader{Reader(bytes.view())}(forward.term, forward.origin, forward.sequence);
  forward.request = bytes.slice(head_bytes, bytes.size() - head_bytes);
  return forward;
}

Result<ForwardReply> decode_forward_reply(const Bytes& bytes) {
  FieldReader io{Reader(bytes.view())};
  ForwardReply reply;
  std::uint8_t code = 0;
  io(reply.term, reply.origin, reply.sequence, code);
  if (!io.in.done()) return fail(Code::invalid_argument, "forward reply: malformed");
  // Only refusals travel; a code that this version does not know is a refusal all the same.
  const bool known = certainly_not_applied(static_cast<Code>(code));
  reply.code = known ? static_cast<Code>(code) : Code::unavailable;
  return reply;
}

Result<Renewed> decode_renewed(const Bytes& bytes) {
  FieldReader io{Reader(bytes.view())};
  Renewed renewed;
  fields(io, renewed);
  if (!io.in.done()) return fail(Code::invalid_argument, "renewal result: malformed");
  return renewed;
}

}  // namespace aspen::wire
