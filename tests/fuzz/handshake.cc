// The handshake of a link, against a peer that says anything. Choices: who this side is, and what
// the peer's certificate names; then frames follow. The laws: only a right proof ends it well, and
// then the peer is a member as the membership has it; what this side says is well-formed.
#include "node/actors/links/handshake.h"

#include <algorithm>

#include "node/base/limits.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::handshake {
namespace {

using cluster::Handshake;
using cluster::LinkRole;
using wire::FrameType;

constexpr int dials = 1;
constexpr int requests = 2;   // the link is for a request
constexpr int homeless = 4;   // this node has no cluster
constexpr int certified = 8;  // the stream has an identity,
constexpr int misnamed = 16;  // which names somebody else

constexpr ClusterId the_cluster{0xc1};

Member member(std::uint64_t number) {
  return {.peer = {NodeId(number), {0xd1, number}},
          .name = "n" + std::to_string(number),
          .peer_address = "host:" + std::to_string(number),
          .client_addresses = {}};
}

// Takes each proof that begins with an odd byte, so that mutations get past it.
class OddProofs final : public Authenticator {
 public:
  [[nodiscard]] Digest mac(std::string_view /*message*/) const override { return {1}; }
  [[nodiscard]] bool equal(const Digest& a, const Digest& /*b*/) const override {
    taken = (a[0] & 1U) != 0;
    return taken;
  }
  [[nodiscard]] bool secret() const override { return true; }

  mutable bool taken = false;
};

class Certified final : public Stream, private StreamIdentity {
 public:
  explicit Certified(int choice) : choice_(choice) {}
  void set_sink(StreamSink* /*sink*/) override {}
  Result<std::size_t> read(std::span<char> /*space*/) override { return 0; }
  Result<std::size_t> write(std::span<const std::string_view> /*parts*/) override { return 0; }
  [[nodiscard]] std::string peer_address() const override { return "host:9"; }
  [[nodiscard]] const StreamIdentity* identity() const override {
    return (choice_ & certified) != 0 ? this : nullptr;
  }

 private:
  [[nodiscard]] const std::string& binding() const override { return binding_; }
  [[nodiscard]] bool names(std::string_view name) const override {
    return (choice_ & misnamed) == 0 && !name.empty();
  }
  [[nodiscard]] std::string describe() const override { return "somebody"; }

  const int choice_;
  const std::string binding_ = "binding";
};

struct Framed {
  std::string bytes;
  wire::Frame frame;
};

// Precondition: the meta is within its limit.
void put_frame(FrameType type, std::string_view meta, std::string_view payload, Framed& out) {
  wire::encode_frame_head({type, GroupId(), meta, payload}, out.bytes);
  out.bytes.append(payload);
  const auto header =
      wire::decode_frame_header(std::string_view(out.bytes).substr(0, wire::frame_header_bytes));
  ASPEN_ASSERT(header.has_value());
  out.frame = wire::open_frame(*header, out.bytes).value();
}

// One step of the peer: a frame, or bytes that are none.
void step(Reader& in, Handshake& handshake, std::string& said) {
  const std::uint8_t type = in.u8();
  const std::string_view meta = in.bytes();
  if (meta.size() > limits::frame_meta_bytes_max) return;
  if (type == 0 || type > 2 * wire::frame_type_max) {
    return handshake.on_malformed({Code::invalid_argument, "frame: malformed"}, said);
  }
  const bool heavy = type > wire::frame_type_max;
  Framed framed;
  put_frame(static_cast<FrameType>(heavy ? type - wire::frame_type_max : type), meta,
            heavy ? "payload" : "", framed);
  handshake.on_frame(framed.frame, said);
}

void check_said(std::string_view said) {
  while (!said.empty()) {
    const auto header = wire::decode_frame_header(said.substr(0, wire::frame_header_bytes));
    ASPEN_ASSERT(header.has_value());
    const std::size_t size_bytes = wire::frame_header_bytes + header->body_bytes();
    const auto frame = wire::open_frame(*header, said.substr(0, size_bytes));
    ASPEN_ASSERT(frame.has_value());
    if (header->type == FrameType::hello) ASPEN_ASSERT(wire::decode_hello(frame->meta));
    if (header->type == FrameType::proof) ASPEN_ASSERT(wire::decode_proof(frame->meta));
    if (header->type == FrameType::error) ASPEN_ASSERT(wire::decode_error(frame->meta));
    said.remove_prefix(size_bytes);
  }
}

void check_proven(const Handshake& handshake, const Config& members) {
  ASPEN_ASSERT(handshake.peer().has_value());
  ASPEN_ASSERT(handshake.format() ==
               std::min(handshake.peer()->format_max, wire::understood_format));
  if (handshake.use() == wire::LinkUse::request) return;
  const wire::Hello& peer = *handshake.peer();
  const Member* const known = members.find(peer.self.id);
  ASPEN_ASSERT(known != nullptr);
  ASPEN_ASSERT(peer.cluster == the_cluster);
  ASPEN_ASSERT(peer.self == known->peer);
}

void attempt(std::string_view text) {
  Reader in(text);
  int choice = in.u8();
  if ((choice & dials) != 0 && (choice & requests) == 0) choice &= ~homeless;
  const bool placed = (choice & homeless) == 0;
  const cluster::LocalIdentity self{placed ? the_cluster : ClusterId(),
                                    {NodeId(placed ? 1 : 0), member(1).peer.incarnation},
                                    "n1"};
  const Config members{{member(1), member(2), member(3)}};
  const OddProofs authenticator;
  const Certified stream(choice);
  cluster::HandshakeSetup setup;
  setup.address = "host:2";
  if ((choice & requests) != 0) setup.use = wire::LinkUse::request;
  if ((choice & dials) != 0) setup.role = LinkRole::dialler;
  if (setup.role == LinkRole::dialler && setup.use == wire::LinkUse::member) {
    setup.expected = NodeId(2);
  }
  Handshake handshake({self, members, authenticator, &stream}, setup);
  std::string said;
  if (setup.role == LinkRole::dialler) handshake.start(said);
  while (!handshake.over() && in.ok() && in.left() > 0) step(in, handshake, said);
  if (!handshake.over()) handshake.expire(said);
  check_said(said);
  if (handshake.phase() == Handshake::Phase::proven) {
    ASPEN_ASSERT(authenticator.taken);
    check_proven(handshake, members);
  } else {
    ASPEN_ASSERT(handshake.refusal().reason.code != Code::ok);
  }
}

std::string frame_text(FrameType type, std::string_view meta) {
  Writer out;
  out.u8(static_cast<std::uint8_t>(type)).bytes(meta);
  return out.take();
}

std::vector<std::string> seeds() {
  wire::Hello hello;
  hello.cluster = the_cluster;
  hello.self = member(2).peer;
  hello.name = "n2";
  wire::Hello asking = hello;
  asking.use = wire::LinkUse::request;
  asking.cluster = {};
  asking.self.id = {};
  const std::string proof = frame_text(FrameType::proof, encode(wire::Proof{{1}}));
  const std::string good = frame_text(FrameType::hello, encode(hello)) + proof;
  const std::string request = frame_text(FrameType::hello, encode(asking)) + proof;
  const std::string error = frame_text(
      FrameType::error, encode(wire::ErrorFrame{wire::LinkError::uninitialised, 0, {9, 9}}));
  return {input_of({0}, good),           input_of({dials}, good),
          input_of({homeless}, request), input_of({dials | requests | certified}, request),
          input_of({dials}, error),      input_of({certified | misnamed}, good)};
}

const Target target{"handshake", seeds, attempt};

}  // namespace
}  // namespace aspen::fuzz::handshake
