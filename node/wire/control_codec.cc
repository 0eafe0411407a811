#include "node/wire/control_codec.h"

#include <utility>

#include "node/actors/wire/fields.h"
#include "node/base/limits.h"

namespace aspen::wire {

namespace {

using membership::AddMember;
using membership::Change;
using membership::ControlRefusal;

// The kind of a change, and of a reply, is its position in its variant, from 1.
static_assert(std::same_as<decltype(Change::what),
                           std::variant<AddMember, membership::ChangeVoters,
                                        membership::RemoveMember, membership::UpdateMember,
                                        membership::PromoteMember, membership::BindMember>>);
static_assert(
    std::same_as<decltype(ControlReply::what),
                 std::variant<ControlRefusal, membership::Changed, membership::TransferResult>>);
constexpr std::uint8_t kind_transfer = 7;
constexpr std::uint8_t kind_replace = 8;  // an AddMember that names whom it replaces

void address_fields(auto& io, auto& m) {
  io.text(m.peer_address, limits::address_bytes_max);
  io.list(m.client_addresses, limits::member_addresses_max,
          [&io](auto& address) { io.text(address, limits::address_bytes_max); });
}

void control_fields(auto& io, Is<AddMember> auto& m) {
  io.text(m.name, limits::node_name_bytes_max);
  address_fields(io, m);
  io.choice(m.role, Role::learner);
  io.choice(m.binding, membership::Binding::later);
  io(m.incarnation);
}
void control_fields(auto& io, Is<membership::ChangeVoters> auto& m) {
  io.choice(m.leaving, membership::Leaving::learner);
  io.list(m.voters, limits::members_max, [&io](auto& id) { io(id); });
}
void control_fields(auto& io, Is<membership::RemoveMember> auto& m) {
  io(m.id);
}
void control_fields(auto& io, Is<membership::UpdateMember> auto& m) {
  io(m.id);
  address_fields(io, m);
}
void control_fields(auto& io, Is<membership::PromoteMember> auto& m) {
  io(m.id);
}
void control_fields(auto& io, Is<membership::BindMember> auto& m) {
  io(m.id, m.incarnation);
  io.text(m.name, limits::node_name_bytes_max);
  io.text(m.client_address, limits::address_bytes_max);
}
void control_fields(auto& io, Is<membership::TransferResult> auto& m) {
  io(m.leader, m.term);
}

void control_fields(FieldWriter& io, const membership::Changed& m) {
  io(m.config.id, m.subject);
  io.out.bytes(encode(m.config.config));
}
void control_fields(FieldReader& io, membership::Changed& m) {
  io(m.config.id, m.subject);
  Result<Config> config = decode_config(io.in.bytes());
  io.require(config.has_value());
  if (config) m.config.config = std::move(*config);
}

void control_fields(FieldWriter& io, const ControlRefusal& m) {
  io(static_cast<std::uint8_t>(m.refusal), static_cast<std::uint8_t>(m.objection));
}
// A reason of a newer node is still a refusal, and nothing is known about its effect.
void control_fields(FieldReader& io, ControlRefusal& m) {
  m.refusal = static_cast<raft::Refusal>(io.in.u8());
  m.objection = static_cast<membership::Objection>(io.in.u8());
  io.require(m != ControlRefusal{});
  const bool known = m.refusal <= raft::Refusal::no_target &&
                     static_cast<std::uint8_t>(m.objection) <= membership::objection_max;
  if (!known) m = {raft::Refusal::none, membership::Objection::outcome_unknown};
}

Change take_change(FieldReader& io, std::uint8_t kind) {
  Change change;
  io.require(kind == kind_replace || choose_alternative(change.what, kind - 1U));
  std::visit([&io](auto& m) { control_fields(io, m); }, change.what);
  if (kind == kind_replace) {
    NodeId& replaces = std::get<AddMember>(change.what).replaces;
    io(replaces);
    io.require(replaces.value != 0);
  }
  bool expects = false;
  io.choice(expects, true);
  if (expects) io(change.expect.emplace());
  return change;
}

}  // namespace

Bytes encode(const Control& control) {
  FieldWriter io;
  io(control.origin, control.sequence, control.wait_ms);
  if (const auto* change = std::get_if<Change>(&control.what)) {
    const auto* add = std::get_if<AddMember>(&change->what);
    const bool replaces = add != nullptr && add->replaces;
    io(replaces ? kind_replace : static_cast<std::uint8_t>(change->what.index() + 1));
    std::visit([&io](const auto& m) { control_fields(io, m); }, change->what);
    if (replaces) io(add->replaces);
    io.choice(change->expect.has_value(), true);
    if (change->expect) io(*change->expect);
  } else {
    io(kind_transfer, std::get<membership::TransferRequest>(control.what).to);
  }
  if (control.authorized) io.out.u8(1);
  ASPEN_ASSERT(io.out.size() <= limits::frame_payload_bytes_max);
  return Bytes(io.out.view());
}

Bytes encode(const ControlReply& reply) {
  FieldWriter io;
  io(reply.origin, reply.sequence, static_cast<std::uint8_t>(reply.what.index() + 1));
  std::visit([&io](const auto& m) { control_fields(io, m); }, reply.what);
  ASPEN_ASSERT(io.out.size() <= limits::frame_payload_bytes_max);
  return Bytes(io.out.view());
}

Result<Control> decode_control(const Bytes& bytes) {
  FieldReader io{Reader(bytes.view())};
  Control control;
  io(control.origin, control.sequence, control.wait_ms);
  if (const std::uint8_t kind = io.in.u8(); kind == kind_transfer) {
    control.what = membership::TransferRequest{NodeId(io.in.u64())};
  } else {
    control.what = take_change(io, kind);
  }
  control.authorized = io.in.left() > 0;
  if (control.authorized) io.require(io.in.u8() == 1);
  if (!io.in.done()) return fail(Code::invalid_argument, "control: malformed", bytes.size());
  return control;
}

Result<ControlReply> decode_control_reply(const Bytes& bytes) {
  FieldReader io{Reader(bytes.view())};
  ControlReply reply;
  io(reply.origin, reply.sequence);
  io.require(choose_alternative(reply.what, io.in.u8() - 1U));
  std::visit([&io](auto& m) { control_fields(io, m); }, reply.what);
  if (!io.in.done()) return fail(Code::invalid_argument, "control reply: malformed", bytes.size());
  return reply;
}

}  // namespace aspen::wire
