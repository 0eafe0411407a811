#include "node/actors/wire/cluster_codec.h"

#include <algorithm>

#include "node/actors/wire/fields.h"
#include "node/actors/wire/frame.h"
#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::wire {

namespace {

void error_field(FieldWriter& io, LinkError error) {
  io(static_cast<std::uint8_t>(error));
}
// A reason of a newer node is still a reason to end the link.
void error_field(FieldReader& io, LinkError& error) {
  const std::uint8_t number = io.in.u8();
  error = number > link_error_max ? LinkError::malformed : static_cast<LinkError>(number);
}

// Those after the format range.
void hello_fields(auto& io, Is<Hello> auto& m) {
  io.choice(m.use, LinkUse::request);
  io(m.cluster, m.self, m.nonce);
  io.text(m.name, limits::node_name_bytes_max);
  // A node with a cluster has an id in it, and one without has none.
  io.require((m.cluster.value == 0) == (m.self.id.value == 0) && !m.self.incarnation.empty());
}
void link_fields(auto& io, Is<Proof> auto& m) {
  io(m.digest);
}
void link_fields(auto& io, Is<ErrorFrame> auto& m) {
  error_field(io, m.error);
  io(m.detail, m.incarnation);
  io.require(m.error != LinkError::none);
}
void link_fields(auto& io, Is<Heartbeat> auto& m) {
  io(m.time_us);
}
void link_fields(auto& io, Is<BulkHead> auto& m) {
  io(m.type, m.total_bytes, m.offset);
  io.require(m.offset < m.total_bytes && m.total_bytes <= limits::frame_payload_bytes_max);
}
void link_fields(auto& io, Is<BulkCredit> auto& m) {
  io(m.bytes);
}
void link_fields(auto& io, Is<ProbeReply> auto& m) {
  io(m.cluster, m.self);
  io.require(!m.self.incarnation.empty());
  io.text(m.name, limits::node_name_bytes_max);
  // Absent from nodes that were not told.
  if (!io.more(!m.client_address.empty() || m.candidacy.group != 0)) return;
  io.text(m.client_address, limits::address_bytes_max);
  if (!io.more(m.candidacy.group != 0)) return;
  io(m.candidacy.group, m.candidacy.last);
  io.require(m.candidacy.group != 0);
}
void link_fields(auto& io, Is<AssignReply> auto& m) {
  error_field(io, m.error);
  io(m.self);
}

std::string encode_fields(const auto& message) {
  FieldWriter io;
  link_fields(io, message);
  return io.out.take();
}

template <class M>
Result<M> decode_fields(std::string_view meta, const char* malformed) {
  FieldReader io{Reader(meta)};
  M message;
  link_fields(io, message);
  // An error frame of a newer format may say more.
  if (Is<M, ErrorFrame> ? io.in.ok() : io.in.done()) return message;
  return fail(Code::invalid_argument, malformed);
}

// What Init accepts, which the receiver's identity file has room for.
bool within_limits(const Config& config, std::size_t members_max) {
  const auto fits = [](const std::string& address) {
    return address.size() <= limits::address_bytes_max;
  };
  if (config.members.size() > members_max) return false;
  return std::ranges::all_of(config.members, [&fits](const Member& member) {
    return member.name.size() <= limits::node_name_bytes_max && fits(member.peer_address) &&
           std::ranges::all_of(member.client_addresses, fits);
  });
}

}  // namespace

Error to_error(LinkError error, std::uint64_t detail) noexcept {
  switch (error) {
    case LinkError::none:
      return Error{Code::ok, "", detail};
    case LinkError::malformed:
      return Error{Code::invalid_argument, "link: malformed or unexpected frame", detail};
    case LinkError::newer_format:
      return Error{Code::unsupported, "link: the two nodes have no frame format in common", detail};
    case LinkError::unauthenticated:
      return Error{Code::unauthenticated,
                   "link: the peer secrets differ: give all nodes the same --peer-secret-file",
                   detail};
    case LinkError::wrong_cluster:
      return Error{Code::wrong_cluster, "link: the peer belongs to another cluster", detail};
    case LinkError::wrong_incarnation:
      return Error{
          Code::wrong_incarnation,
          "link: the data directory does not hold this member's identity: replace the member",
          detail};
    case LinkError::wrong_member:
      return Error{Code::wrong_incarnation,
                   "link: a different member answers at this address: replace the member", detail};
    case LinkError::uninitialised:
      return Error{Code::uninitialised, "link: the node has no cluster yet", detail};
    case LinkError::self:
      return Error{Code::invalid_argument, "link: a node dialled itself", detail};
    case LinkError::duplicate:
      return Error{Code::cancelled, "link: duplicate connection to the same node", detail};
    case LinkError::timed_out:
      return Error{Code::connection_lost, "link: the peer stopped responding", detail};
    case LinkError::overloaded:
      return Error{Code::overloaded, "link: too many connections", detail};
    case LinkError::shutting_down:
      return Error{Code::shutting_down, "link: the node is stopping", detail};
    case LinkError::unknown_member:
      return Error{Code::unauthenticated, "link: the node is not a member of the cluster", detail};
    case LinkError::wrong_certificate:
      return Error{Code::unauthenticated,
                   "link: no SAN of the certificate matches the member's host or name", detail};
  }
  ASPEN_UNREACHABLE();
}

std::string encode(const Hello& hello) {
  ASPEN_ASSERT(hello.format_min <= hello.format_max);
  ASPEN_ASSERT(hello.name.size() <= limits::node_name_bytes_max);
  FieldWriter io;
  io(hello.format_min, hello.format_max);
  hello_fields(io, hello);
  return io.out.take();
}

Result<Hello> decode_hello(std::string_view meta) {
  FieldReader io{Reader(meta)};
  Hello hello;
  io(hello.format_min, hello.format_max);
  io.require(hello.format_min != 0 && hello.format_min <= hello.format_max);
  if (hello.format_min <= frame_format) hello_fields(io, hello);
  // A node that also speaks a newer format may say more.
  if (hello.format_max > frame_format ? io.in.ok() : io.in.done()) return hello;
  return fail(Code::invalid_argument, "hello: malformed");
}

std::string encode(const Proof& proof) {
  return encode_fields(proof);
}
Result<Proof> decode_proof(std::string_view meta) {
  return decode_fields<Proof>(meta, "proof: malformed");
}

std::string encode(const ErrorFrame& error) {
  return encode_fields(error);
}
Result<ErrorFrame> decode_error(std::string_view meta) {
  return decode_fields<ErrorFrame>(meta, "error frame: malformed");
}

std::string encode(const Heartbeat& heartbeat) {
  return encode_fields(heartbeat);
}
Result<Heartbeat> decode_heartbeat(std::string_view meta) {
  return decode_fields<Heartbeat>(meta, "heartbeat: malformed");
}

std::string encode(const BulkHead& head) {
  ASPEN_ASSERT(head.offset < head.total_bytes);
  ASPEN_ASSERT(head.total_bytes <= limits::frame_payload_bytes_max);
  return encode_fields(head);
}
Result<BulkHead> decode_bulk_head(std::string_view meta) {
  return decode_fields<BulkHead>(meta, "bulk: malformed");
}

std::string encode(const BulkCredit& credit) {
  return encode_fields(credit);
}
Result<BulkCredit> decode_bulk_credit(std::string_view meta) {
  return decode_fields<BulkCredit>(meta, "bulk credit: malformed");
}

std::string encode(const ProbeReply& reply) {
  return encode_fields(reply);
}
Result<ProbeReply> decode_probe_reply(std::string_view meta) {
  return decode_fields<ProbeReply>(meta, "probe reply: malformed");
}

std::string encode(const AssignReply& reply) {
  return encode_fields(reply);
}
Result<AssignReply> decode_assign_reply(std::string_view meta) {
  return decode_fields<AssignReply>(meta, "assignment reply: malformed");
}

std::string encode(const Assign& assign) {
  FieldWriter io;
  io(assign.cluster, assign.self);
  io.out.bytes(encode(assign.config));
  // Absent in what Init assigns.
  if (assign.joining) io(std::uint8_t{1}, assign.entry);
  if (assign.standby) io(std::uint8_t{2});
  return io.out.take();
}

Result<Assign> decode_assign(std::string_view payload) {
  FieldReader io{Reader(payload)};
  Assign assign;
  io(assign.cluster, assign.self);
  const std::string_view config_bytes = io.in.bytes();
  assign.standby = io.in.left() == 1;
  if (assign.standby) io.require(io.in.u8() == 2);
  assign.joining = io.in.left() > 0;
  if (assign.joining) {
    io.require(io.in.u8() == 1);
    io(assign.entry);
  }
  if (!io.in.done() || !assign.cluster || !assign.self.id || assign.self.incarnation.empty()) {
    return fail(Code::invalid_argument, "assignment: malformed");
  }
  Result<Config> config = decode_config(config_bytes);
  if (!config) return fail(Code::invalid_argument, "assignment: malformed membership");
  if (!within_limits(*config, assign.joining ? limits::members_max : limits::voters_max)) {
    return fail(Code::invalid_argument,
                "assignment: up to seven members with names of up to 255 "
                "and addresses of up to 300 bytes are accepted");
  }
  assign.config = std::move(*config);
  return assign;
}

void encode_cast_head(const CastHead& head, std::string& out) {
  ASPEN_ASSERT(head.target.size() <= limits::cast_target_bytes_max);
  out.clear();
  out.push_back(static_cast<char>(head.type));
  out.push_back(static_cast<char>(head.type >> 8U));
  out.append(head.target);
}

Result<CastHead> decode_cast_head(std::string_view meta) {
  Reader in(meta);
  CastHead head;
  head.type = in.u16();
  head.target = in.rest();
  if (!in.ok() || head.target.size() > limits::cast_target_bytes_max) {
    return fail(Code::invalid_argument, "cast: malformed");
  }
  return head;
}

}  // namespace aspen::wire
