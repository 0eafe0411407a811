#include "node/actors/ractor/handshake.h"

#include <utility>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/crypto/sha256.h"

namespace aspen::ractor {

namespace {

using crypto::Digest;

Digest digest_of(std::uint32_t challenge, std::string_view cookie) {
  return crypto::sha256(to_big_endian(challenge, 4).append(cookie));
}

// Takes the same time whatever the digests hold.
bool equal(const Digest& ours, std::string_view theirs) {
  if (theirs.size() != ours.size()) return false;
  unsigned difference = 0;
  for (std::size_t i = 0; i < ours.size(); ++i) {
    difference |= ours[i] ^ static_cast<unsigned char>(theirs[i]);
  }
  return difference == 0;
}

}  // namespace

Handshake::Handshake(HandshakeSetup setup)
    : setup_(std::move(setup)), phase_(setup_.role == Role::dialler ? Phase::status : Phase::name) {
  ASPEN_ASSERT(!setup_.cookie.empty());
  ASPEN_ASSERT((setup_.role == Role::dialler) == (setup_.connection != 0));
}

void Handshake::start(std::string& out) const {
  ASPEN_ASSERT(phase_ == Phase::status);
  append_frame(
      wire::Name{setup_.self.name, wire::own_flags, setup_.self.address, setup_.connection}, out);
}

void Handshake::refuse(Code code, const char* what) noexcept {
  phase_ = Phase::refused;
  error_ = Error{code, what};
}

bool Handshake::meet(std::string_view name, std::string_view address) {
  if (name.empty()) {
    refuse(Code::invalid_argument, "the peer sent an empty node name");
  } else if (name == setup_.self.name || address == setup_.self.address) {
    refuse(Code::invalid_argument, "the peer has the same name or address as this node");
  } else {
    peer_ = {std::string(name), std::string(address)};
  }
  return phase_ != Phase::refused;
}

void Handshake::on_status(std::uint32_t status, std::string& out) {
  ASPEN_ASSERT(phase_ == Phase::status);
  switch (static_cast<wire::Status>(status)) {
    case wire::Status::alive:
      append_frame(wire::ClientStatus{true}, out);
      [[fallthrough]];
    case wire::Status::ok:
    case wire::Status::ok_simultaneous:
      phase_ = Phase::challenge;
      return;
    case wire::Status::not_ok:
      return refuse(Code::cancelled, "the peer already has a session with this node");
    case wire::Status::not_allowed:
      return refuse(Code::permission_denied, "the peer does not allow the connection");
  }
  refuse(Code::invalid_argument, "unknown handshake status");
}

void Handshake::admit(wire::Status status, std::string& out) {
  ASPEN_ASSERT(phase_ == Phase::verdict);
  append_frame(wire::ServerStatus{static_cast<std::uint32_t>(status)}, out);
  if (status != wire::Status::ok && status != wire::Status::ok_simultaneous) {
    return refuse(Code::cancelled, "duplicate session: keeping the other session with this peer");
  }
  append_frame(
      wire::Challenge{setup_.self.name, wire::own_flags, setup_.challenge, setup_.self.address},
      out);
  phase_ = Phase::reply;
}

void Handshake::on_message(const wire::Message& message, std::string& out) {
  ASPEN_ASSERT(phase_ < Phase::proven && phase_ != Phase::verdict);
  if (const auto* name = std::get_if<wire::Name>(&message); name && phase_ == Phase::name) {
    if (!meet(name->name, name->address)) return;
    setup_.connection = name->connection;
    phase_ = Phase::verdict;
    return;
  }
  if (const auto* reply = std::get_if<wire::ChallengeReply>(&message);
      reply && phase_ == Phase::reply) {
    if (!equal(digest_of(setup_.challenge, setup_.cookie), reply->digest)) {
      return refuse(Code::unauthenticated, "the peer's cookie does not match");
    }
    const Digest digest = digest_of(reply->challenge, setup_.cookie);
    append_frame(wire::ChallengeAck{crypto::view(digest)}, out);
    phase_ = Phase::proven;
    return;
  }
  if (const auto* status = std::get_if<wire::ServerStatus>(&message);
      status && phase_ == Phase::status) {
    return on_status(status->status, out);
  }
  if (const auto* asked = std::get_if<wire::Challenge>(&message);
      asked && phase_ == Phase::challenge) {
    if (!meet(asked->name, asked->address)) return;
    const Digest digest = digest_of(asked->challenge, setup_.cookie);
    append_frame(wire::ChallengeReply{setup_.challenge, crypto::view(digest)}, out);
    phase_ = Phase::ack;
    return;
  }
  if (const auto* ack = std::get_if<wire::ChallengeAck>(&message); ack && phase_ == Phase::ack) {
    if (equal(digest_of(setup_.challenge, setup_.cookie), ack->digest)) {
      phase_ = Phase::proven;
      return;
    }
    return refuse(Code::unauthenticated, "the peer's cookie does not match");
  }
  refuse(Code::invalid_argument, "unexpected message during the handshake");
}

}  // namespace aspen::ractor
