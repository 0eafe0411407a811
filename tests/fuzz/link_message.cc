// What the cluster layer itself reads of a frame's meta and payload, and the parts of bulk
// messages. The first byte chooses the decoder.
#include <array>

#include "node/actors/links/bulk_reader.h"
#include "node/actors/wire/cluster_codec.h"
#include "node/base/limits.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::link_message {
namespace {

template <class T>
void check(Result<T> (*decode)(std::string_view), std::string_view text) {
  comes_back(text, decode, [](const T& value) { return wire::encode(value); });
}

void check_cast_head(std::string_view text) {
  comes_back(text, wire::decode_cast_head, [](const wire::CastHead& head) {
    std::string out;
    wire::encode_cast_head(head, out);
    return out;
  });
}

// Parts of bulk messages, one behind the other. Whole messages are as long as they said.
void check_bulk(std::string_view text) {
  cluster::BulkReader reader;
  Reader in(text);
  while (in.ok() && in.left() > 0) {
    const auto head = wire::decode_bulk_head(in.bytes());
    const std::string_view content = in.bytes();
    if (!head || !in.ok()) return;
    const auto taken = reader.take({*head, GroupId(1), content});
    if (!taken) return;
    ASPEN_ASSERT(!*taken || (*taken)->payload.size() == head->total_bytes);
    if (reader.credit_due()) reader.credited();
  }
}

constexpr std::array<void (*)(std::string_view), 11> checks{
    [](std::string_view text) { check(wire::decode_hello, text); },
    [](std::string_view text) { check(wire::decode_proof, text); },
    [](std::string_view text) { check(wire::decode_error, text); },
    [](std::string_view text) { check(wire::decode_heartbeat, text); },
    [](std::string_view text) { check(wire::decode_bulk_head, text); },
    [](std::string_view text) { check(wire::decode_bulk_credit, text); },
    [](std::string_view text) { check(wire::decode_probe_reply, text); },
    [](std::string_view text) { check(wire::decode_assign, text); },
    [](std::string_view text) { check(wire::decode_assign_reply, text); },
    check_cast_head,
    check_bulk};

constexpr PeerId peer{NodeId(7), {1, 2}};

wire::Assign sample_assign() {
  const Member founder{
      .peer = peer, .name = "n1", .peer_address = "host:2380", .client_addresses = {"host:2379"}};
  return {ClusterId(5), peer, Config{{founder}}, true, LogId{Term(3), Index(9)}};
}

std::string bulk_parts() {
  Writer out;
  out.bytes(encode(wire::BulkHead{8, 6, 0})).bytes("abc");
  out.bytes(encode(wire::BulkHead{8, 6, 3})).bytes("def");
  return out.take();
}

std::vector<std::string> seeds() {
  wire::Hello hello;
  hello.cluster = ClusterId(5);
  hello.self = peer;
  hello.name = "n1";
  std::string cast_head;
  wire::encode_cast_head({wire::cast_raft, "echo"}, cast_head);
  return {input_of({0}, encode(hello)),
          input_of({1}, encode(wire::Proof{})),
          input_of({2}, encode(wire::ErrorFrame{wire::LinkError::self, 7, {1, 2}})),
          input_of({3}, encode(wire::Heartbeat{9})),
          input_of({4}, encode(wire::BulkHead{8, 6, 3})),
          input_of({5}, encode(wire::BulkCredit{6})),
          input_of({6}, encode(wire::ProbeReply{ClusterId(5), peer, "n1", "host:2379"})),
          input_of({7}, encode(sample_assign())),
          input_of({8}, encode(wire::AssignReply{wire::LinkError::none, peer})),
          input_of({9}, cast_head),
          input_of({10}, bulk_parts())};
}

void attempt(std::string_view input) {
  Reader in(input);
  checks[in.u8() % checks.size()](in.rest());
}

// A bulk message's memory is taken when its first part comes.
const Target target{"link_message", seeds, attempt, {64, 2 * limits::frame_payload_bytes_max}};

}  // namespace
}  // namespace aspen::fuzz::link_message
