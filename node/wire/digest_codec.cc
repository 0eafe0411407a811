#include "node/wire/digest_codec.h"

#include <string>

#include "node/base/limits.h"

namespace aspen::wire {

namespace {

constexpr std::uint8_t digest_format = 1;
// Kinds 1 and 3 are retired.
constexpr std::uint8_t kind_answer = 2;
constexpr std::uint8_t kind_wanted = 4;
constexpr std::uint8_t kind_promised = 5;
constexpr std::uint8_t kind_question = 6;
constexpr std::uint8_t kind_provenance_answer = 7;
constexpr std::uint8_t kind_outvoted = 8;
constexpr std::uint8_t kind_scrub_progress = 9;

struct PutDigestMessage {
  Writer& out;
  void operator()(const DigestQuestion& m) const {
    out.u8(kind_question).u64(m.number).u64(static_cast<std::uint64_t>(m.part.revision));
    out.varint(m.part.keys_max).varint(m.part.bytes_max).bytes(m.part.from);
  }
  void operator()(const DigestAnswer& m) const {
    const bool known = m.digest ? m.provenance != unknown_provenance : m.reached > 0;
    out.u8(known ? kind_provenance_answer : kind_answer);
    out.u64(m.number).varint(m.spent_us).u8(m.digest ? 1 : 0);
    if (m.digest) out.u64(m.digest->sum).varint(m.digest->keys).bytes(m.digest->next);
    if (known) out.u64(m.digest ? m.provenance : static_cast<std::uint64_t>(m.reached));
  }
  void operator()(const StateOutvoted&) const { out.u8(kind_outvoted); }
  void operator()(const SnapshotWanted& m) const { out.u8(kind_wanted).u64(m.at_least.value); }
  void operator()(const SnapshotPromised&) const { out.u8(kind_promised); }
  void operator()(const ScrubProgress& m) const {
    out.u8(kind_scrub_progress).u64(m.term.value).bytes(m.from);
    out.u64(static_cast<std::uint64_t>(m.revision)).u32(m.pass_s).varint(m.suspected.size());
    for (const NodeId member : m.suspected) out.u64(member.value);
    for (const ScrubProgress::States* states : {&m.confirmed, &m.verified}) {
      out.varint(states->size());
      for (const auto& [member, provenance] : *states) out.u64(member.value).u64(provenance);
    }
  }
};

// A key, or what follows one.
std::string get_key(Reader& in) {
  return std::string(in.bytes_up_to(limits::request_bytes_ceiling));
}

DigestQuestion get_question(Reader& in) {
  DigestQuestion m;
  m.number = in.u64();
  m.part.revision = static_cast<kv::Revision>(in.u64());
  m.part.keys_max = in.varint();
  m.part.bytes_max = in.varint();
  m.part.from = get_key(in);
  const bool bounded =
      m.part.keys_max <= limits::digest_keys_max && m.part.bytes_max <= limits::digest_bytes_max;
  if (!bounded) in.fail();
  return m;
}

DigestAnswer get_answer(Reader& in, std::uint8_t kind) {
  DigestAnswer m;
  m.number = in.u64();
  m.spent_us = in.varint();
  const std::uint8_t known = in.u8();
  if (known > 1) in.fail();
  if (known == 1) {
    kv::Digest& digest = m.digest.emplace();
    digest.sum = in.u64();
    digest.keys = in.varint();
    digest.next = get_key(in);
  }
  if (kind != kind_provenance_answer) return m;
  if (m.digest) {
    m.provenance = in.u64();
  } else {
    m.reached = static_cast<kv::Revision>(in.u64());
    if (m.reached <= 0) in.fail();
  }
  return m;
}

std::uint64_t get_member_count(Reader& in) {
  const std::uint64_t count = in.varint();
  if (count > limits::members_max) in.fail();
  return in.ok() ? count : 0;
}

ScrubProgress get_scrub_progress(Reader& in) {
  ScrubProgress m;
  m.term = Term(in.u64());
  m.from = get_key(in);
  m.revision = static_cast<kv::Revision>(in.u64());
  m.pass_s = in.u32();
  for (auto left = get_member_count(in); left > 0; --left) m.suspected.insert(NodeId(in.u64()));
  for (ScrubProgress::States* states : {&m.confirmed, &m.verified}) {
    for (auto left = get_member_count(in); left > 0; --left) {
      const NodeId member(in.u64());
      (*states)[member] = in.u64();
    }
  }
  return m;
}

}  // namespace

Bytes encode(const DigestMessage& message) {
  Writer out;
  out.u8(digest_format);
  std::visit(PutDigestMessage{out}, message);
  return Bytes(out.view());
}

Result<DigestMessage> decode_digest(const Bytes& bytes) {
  Reader in(bytes.view());
  const std::uint8_t format = in.u8();
  if (in.ok() && format > digest_format) {
    return fail(Code::unsupported, "digest message: newer format", format);
  }
  const std::uint8_t kind = in.u8();
  DigestMessage message;
  if (kind == kind_question) {
    message = get_question(in);
  } else if (kind == kind_answer || kind == kind_provenance_answer) {
    message = get_answer(in, kind);
  } else if (kind == kind_outvoted) {
    message = StateOutvoted{};
  } else if (kind == kind_scrub_progress) {
    message = get_scrub_progress(in);
  } else if (kind == kind_wanted) {
    message = SnapshotWanted{Index(in.u64())};
  } else if (kind == kind_promised) {
    message = SnapshotPromised{};
  } else {
    in.fail();
  }
  if (!in.done() || format != digest_format) {
    return fail(Code::invalid_argument, "digest message: malformed");
  }
  return message;
}

}  // namespace aspen::wire
