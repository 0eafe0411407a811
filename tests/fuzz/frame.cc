// Frames as a link cuts them out of a stream. Choices: what is done, and how many bytes a read
// gives. The laws: however the stream is cut, the same frames come out; each is, byte for byte, the
// one that its parts make.
#include <cstring>

#include "node/actors/links/frame_reader.h"
#include "node/actors/wire/frame.h"
#include "node/base/limits.h"
#include "tests/fuzz/pieces.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::frame {
namespace {

constexpr int sealed = 1;    // each frame gets the checksum that it should have
constexpr int admitted = 2;  // the peer may send large frames
constexpr std::size_t checksum_offset = 16;

std::string encoded(const wire::FrameParts& parts) {
  std::string frame;
  wire::encode_frame_head(parts, frame);
  return frame.append(parts.payload);
}

// The frames that the bytes seem to hold, with right checksums.
std::string seal(std::string_view bytes) {
  std::string out(bytes);
  std::string_view rest = bytes;
  while (rest.size() >= wire::frame_header_bytes) {
    Reader in(rest);
    const std::size_t payload_bytes = in.u32();
    const std::size_t meta_bytes = in.u16();
    static_cast<void>(in.u8());
    const auto type = static_cast<wire::FrameType>(in.u8());
    const GroupId group(in.u64());
    const std::size_t size_bytes = wire::frame_header_bytes + meta_bytes + payload_bytes;
    if (meta_bytes > limits::frame_meta_bytes_max || size_bytes > rest.size()) break;
    const std::string_view body = rest.substr(wire::frame_header_bytes);
    const std::string frame =
        encoded({type, group, body.substr(0, meta_bytes), body.substr(meta_bytes, payload_bytes)});
    std::memcpy(out.data() + (bytes.size() - rest.size()) + checksum_offset,
                frame.data() + checksum_offset, sizeof(std::uint64_t));
    rest.remove_prefix(size_bytes);
  }
  return out;
}

// What comes out of a stream, as text.
std::string read_all(std::string_view bytes, std::size_t piece_bytes, bool large) {
  cluster::FrameReader reader;
  if (large) reader.set_body_max(limits::frame_meta_bytes_max + limits::frame_payload_bytes_max);
  Pieces stream(bytes, piece_bytes);
  Writer seen;
  while (true) {
    wire::Frame frame;
    const auto next = reader.next(frame);
    if (next == cluster::FrameReader::Next::failed) {
      seen.bytes(reader.error().what);
      return seen.take();
    }
    if (next == cluster::FrameReader::Next::frame) {
      const wire::FrameHeader& header = frame.header;
      ASPEN_ASSERT(encoded({header.type, header.group, frame.meta, frame.payload}) == frame.whole);
      ASPEN_ASSERT(frame.take_payload().view() == frame.payload);
      seen.bytes(frame.whole);
      continue;
    }
    const auto filled = reader.fill(stream);
    ASPEN_ASSERT(filled.has_value());
    if (filled->bytes == 0) break;
  }
  seen.u8(reader.amid_frame() ? 1 : 0);
  return seen.take();
}

std::vector<std::string> seeds() {
  const std::string hello = encoded({wire::FrameType::hello, GroupId(), "meta", ""});
  const std::string cast = encoded({wire::FrameType::cast, GroupId(1), "\x01", "payload"});
  const std::string large = encoded(
      {wire::FrameType::bulk, GroupId(1), "m", std::string(limits::link_large_frame_bytes, 'x')});
  return {input_of({0, 255}, hello + cast), input_of({sealed, 3}, cast + hello),
          input_of({sealed | admitted, 200}, cast + large + hello)};
}

void attempt(std::string_view input) {
  Reader in(input);
  const int choice = in.u8();
  const std::size_t piece_bytes = std::size_t{in.u8()} + 1;
  const std::string bytes = (choice & sealed) != 0 ? seal(in.rest()) : std::string(in.rest());
  const bool large = (choice & admitted) != 0;
  ASPEN_ASSERT(read_all(bytes, piece_bytes, large) == read_all(bytes, SIZE_MAX, large));
}

// A frame may announce as much as it is allowed to have; memory for it is taken at once.
const Target target{"frame", seeds, attempt, {64, 2 * wire::frame_bytes_max}};

}  // namespace
}  // namespace aspen::fuzz::frame
