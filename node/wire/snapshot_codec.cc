#include "node/wire/snapshot_codec.h"

#include "node/actors/wire/fields.h"
#include "node/base/limits.h"

namespace aspen::wire {
namespace {

constexpr std::uint8_t snapshot_format = 1;
static_assert(
    std::same_as<snapshot::Message, std::variant<snapshot::Offer, snapshot::Want, snapshot::Piece,
                                                 snapshot::Verdict, snapshot::Withdrawn>>,
    "a message's position, from 1, is its kind on the wire");
static_assert(limits::snapshot_window_chunks < 0x80, "the count of a Want takes one byte");

void snapshot_fields(auto& io, Is<snapshot::Offer> auto& m) {
  io(m.transfer, m.term, m.id, m.digest, m.manifest_bytes);
  io.require(m.manifest_bytes <= limits::snapshot_manifest_bytes_max);
}
void snapshot_fields(auto& io, Is<snapshot::Want> auto& m) {
  io(m.transfer);
  io.choice(m.part, snapshot::Part::content);
  io.list(m.numbers, limits::snapshot_window_chunks, [&io](auto& number) { io(number); });
}
// The content is the rest of the message.
void snapshot_fields(auto& io, Is<snapshot::Piece> auto& m) {
  io(m.transfer);
  io.choice(m.part, snapshot::Part::content);
  io(m.number);
}
void snapshot_fields(auto& io, Is<snapshot::Verdict> auto& m) {
  io(m.transfer);
  io.choice(m.outcome, snapshot::Outcome::failed);
}
void snapshot_fields(auto& io, Is<snapshot::Withdrawn> auto& m) {
  io(m.transfer);
}

}  // namespace

Bytes encode(const snapshot::Message& message) {
  FieldWriter io;
  io(snapshot_format, static_cast<std::uint8_t>(message.index() + 1));
  std::visit([&io](const auto& m) { snapshot_fields(io, m); }, message);
  const auto* piece = std::get_if<snapshot::Piece>(&message);
  if (piece == nullptr) return Bytes(io.out.view());
  ASPEN_ASSERT(piece->content.size() <= limits::snapshot_chunk_bytes);
  BytesBuilder whole(io.out.size() + piece->content.size());
  whole.append(io.out.view());
  whole.append(piece->content.view());
  return whole.finish();
}

Result<snapshot::Message> decode_snapshot(const Bytes& bytes) {
  FieldReader io{Reader(bytes.view())};
  const std::uint8_t format = io.in.u8();
  if (format > snapshot_format) {
    return fail(Code::unsupported, "snapshot message: newer format", format);
  }
  snapshot::Message message;
  io.require(format == snapshot_format && choose_alternative(message, io.in.u8() - 1U));
  std::visit([&io](auto& m) { snapshot_fields(io, m); }, message);
  if (auto* piece = std::get_if<snapshot::Piece>(&message)) {
    const std::size_t size = io.in.raw(io.in.left()).size();
    io.require(size <= limits::snapshot_chunk_bytes);
    piece->content = bytes.slice(bytes.size() - size, size);
  }
  if (!io.in.done()) return fail(Code::invalid_argument, "snapshot message: malformed");
  return message;
}

}  // namespace aspen::wire
