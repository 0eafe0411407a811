// Requests that one node sends on to the leader, and the answers: changes of the membership,
// transfers of the leadership, and clients' proposals; also the leader's questions for a digest of
// the data, and reports of disk space. The first byte chooses the decoder.
#include "node/wire/control_codec.h"

#include <array>

#include "node/wire/digest_codec.h"
#include "node/wire/forward_codec.h"
#include "node/wire/space_codec.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::control_message {
namespace {

template <class T>
void check(Result<T> (*decode)(const Bytes&), const Bytes& bytes) {
  comes_back(bytes, decode, [](const T& value) { return wire::encode(value); });
}

// A refusal always has words for the client.
void check_reply(const Bytes& bytes) {
  check(wire::decode_control_reply, bytes);
  const auto reply = wire::decode_control_reply(bytes);
  if (!reply) return;
  const auto* const refusal = std::get_if<membership::ControlRefusal>(&reply->what);
  if (refusal != nullptr) ASPEN_ASSERT(membership::error_of(*refusal).code != Code::ok);
}

constexpr std::array<void (*)(const Bytes&), 7> checks{
    [](const Bytes& bytes) { check(wire::decode_control, bytes); },
    check_reply,
    [](const Bytes& bytes) { check(wire::decode_forward, bytes); },
    [](const Bytes& bytes) { check(wire::decode_forward_reply, bytes); },
    [](const Bytes& bytes) { check(wire::decode_digest, bytes); },
    [](const Bytes& bytes) { check(wire::decode_space, bytes); },
    [](const Bytes& bytes) { check(wire::decode_renewed, bytes); }};

std::vector<std::string> control_seeds() {
  const std::vector<std::string> clients{"host:2379", "[::1]:2379"};
  const membership::AddMember add{"n4", "host:2380", clients, Role::learner, {}, {1, 2}, {}};
  membership::AddMember replace = add;
  replace.replaces = NodeId(3);
  const std::vector<decltype(membership::Change::what)> changes{
      add,
      replace,
      membership::ChangeVoters{{NodeId(1), NodeId(2)}, membership::Leaving::learner},
      membership::RemoveMember{NodeId(3)},
      membership::UpdateMember{NodeId(3), "host:2380", clients},
      membership::PromoteMember{NodeId(4)},
      membership::BindMember{NodeId(4), {1, 2}, "n4", "host:2379"}};
  std::vector<std::string> made;
  for (const auto& change : changes) {
    const membership::Change request{change, LogId{Term(2), Index(8)}};
    made.push_back(input_of({0}, encode(wire::Control{1, 2, 3, request}).view()));
  }
  made.push_back(
      input_of({0}, encode(wire::Control{1, 2, 3, membership::TransferRequest{NodeId(2)}}).view()));
  return made;
}

std::vector<std::string> seeds() {
  const Member founder{.peer = {NodeId(1), {1, 2}},
                       .name = "n1",
                       .peer_address = "host:2380",
                       .client_addresses = {}};
  membership::Changed result;
  result.config = {LogId{Term(2), Index(9)}, Config{{founder}}};
  std::vector<std::string> made = control_seeds();
  for (const auto& reply :
       {wire::ControlReply{
            1, 2, membership::ControlRefusal{raft::Refusal::none, membership::Objection::busy}},
        wire::ControlReply{1, 2, result},
        wire::ControlReply{1, 2, membership::TransferResult{NodeId(2), Term(3)}}}) {
    made.push_back(input_of({1}, encode(reply).view()));
  }
  made.push_back(input_of({2}, encode(wire::Forward{Term(2), 3, 4, Bytes("request")}).view()));
  made.push_back(input_of({3}, encode(wire::ForwardReply{Term(2), 3, 4, Code::no_space}).view()));
  made.push_back(input_of(
      {5}, encode(wire::SpaceReport{wire::SpaceLevel::full, 1, Index(2), Index(3), 4}).view()));
  made.push_back(input_of({6}, encode(wire::Renewed{3, 4, 5, {60, 0}}).view()));
  wire::DigestQuestion question;
  question.part.from = "key";
  for (const wire::DigestMessage& message : std::vector<wire::DigestMessage>{
           question, wire::DigestAnswer{1, 2, kv::Digest{3, 4, "next"}}, wire::StateOutvoted{},
           wire::SnapshotWanted{Index(5)}, wire::SnapshotPromised{},
           wire::ScrubProgress{
               Term(2), "m", 9, {NodeId(1)}, {{NodeId(2), 0}}, {{NodeId(3), 7}}, 60}}) {
    made.push_back(input_of({4}, encode(message).view()));
  }
  return made;
}

void attempt(std::string_view input) {
  Reader in(input);
  const std::size_t choice = in.u8();
  checks[choice % checks.size()](Bytes(in.rest()));
}

const Target target{"control_message", seeds, attempt};

}  // namespace
}  // namespace aspen::fuzz::control_message
