#include "node/wire/raft_codec.h"

#include "node/actors/wire/fields.h"
#include "node/base/limits.h"

namespace aspen::wire {

namespace {

constexpr std::size_t varint_bytes_max = 10;
constexpr std::size_t fields_bytes_max = 1 + 8 * varint_bytes_max;
constexpr std::size_t entry_head_bytes_max = 2 * varint_bytes_max + 1;
constexpr std::size_t shared_entry_bytes_min = std::size_t{32} * 1024;
// Of terms, indexes and the like. Nobody gets there by counting; a message that says so would make
// the next number wrap.
constexpr std::uint64_t number_max = std::uint64_t{1} << 62U;

static_assert(
    std::same_as<raft::Message, std::variant<raft::PreVote, raft::PreVoteReply, raft::Vote,
                                             raft::VoteReply, raft::Append, raft::AppendReply,
                                             raft::Heartbeat, raft::HeartbeatReply, raft::ReadIndex,
                                             raft::ReadIndexReply, raft::TimeoutNow>>,
    "a message's position, from 1, is its kind on the wire");

// These two are like FieldWriter and FieldReader, but numbers are varints, and payloads are copied
// at most once.
struct Encoder {
  BytesBuilder out;
  const Entry* omitted = nullptr;  // its payload is left out

  void operator()(const auto&... each) { (put(each), ...); }
  static void require(bool /*condition*/) {}

  void put(std::uint64_t value) {
    char bytes[varint_bytes_max];
    std::size_t count = 0;
    for (; value >= 0x80U; value >>= 7U) bytes[count++] = static_cast<char>(value | 0x80U);
    bytes[count++] = static_cast<char>(value);
    out.append({bytes, count});
  }
  void put(bool flag) { put(std::uint64_t{flag}); }
  void put(const auto& id) { id_fields(*this, id); }

  void entries(const raft::Append& m) {
    ASPEN_ASSERT(m.entries.size() <= limits::append_entries_max);
    put(m.entries.size());
    Index expected = m.prev.index;
    for (const Entry& entry : m.entries) {
      expected = expected + 1;
      ASPEN_ASSERT(entry.id.index == expected);
      ASPEN_ASSERT(entry.payload.size() <= limits::entry_bytes_max);
      (*this)(entry.id.term, static_cast<std::uint64_t>(entry.kind), entry.payload.size());
      if (&entry != omitted) out.append(entry.payload.view());
    }
  }
};

struct Decoder {
  const Bytes& whole;
  Reader in{whole.view()};

  void operator()(auto&... each) { (get(each), ...); }
  void require(bool condition) {
    if (!condition) in.fail();
  }

  void get(std::uint64_t& value) { value = in.varint(); }
  void get(bool& flag) {
    const std::uint8_t number = in.u8();
    require(number <= 1);
    flag = number == 1;
  }
  void get(LogId& id) { (*this)(id.term, id.index); }
  template <class Tag>
  void get(Id<Tag>& id) {
    id.value = in.varint();
    require(id.value <= number_max);
  }

  // Their payloads share the memory of the input.
  void entries(raft::Append& m) {
    constexpr std::size_t entry_bytes_min = 3;
    const std::uint64_t count = in.varint();
    require(count <= limits::append_entries_max && count <= in.left() / entry_bytes_min);
    if (in.ok()) m.entries.reserve(count);
    LogId previous = m.prev;
    while (in.ok() && m.entries.size() < count) {
      Entry& entry = m.entries.emplace_back();
      get(entry.id.term);
      entry.id.index = previous.index + 1;
      entry.kind = static_cast<EntryKind>(in.u8());
      require(entry.id.term >= previous.term && entry.id.term && entry.kind <= EntryKind::config);
      const std::size_t size = in.bytes_up_to(limits::entry_bytes_max).size();
      if (size > 0) entry.payload = whole.slice(whole.size() - in.left() - size, size);
      previous = entry.id;
    }
    require(previous.term <= m.term);
  }
};

// No leader or candidate has term 0.
void sender_term(auto& io, auto& term) {
  io(term);
  io.require(term.value != 0);
}

void raft_fields(auto& io, Is<raft::PreVote> auto& m) {
  sender_term(io, m.term);
  io(m.last);
}
void raft_fields(auto& io, Is<raft::PreVoteReply> auto& m) {
  io(m.term, m.granted);
}
void raft_fields(auto& io, Is<raft::Vote> auto& m) {
  sender_term(io, m.term);
  io(m.last, m.transfer);
}
void raft_fields(auto& io, Is<raft::VoteReply> auto& m) {
  io(m.term, m.granted);
}
void raft_fields(auto& io, Is<raft::Append> auto& m) {
  sender_term(io, m.term);
  io(m.prev, m.commit, m.epoch);
  io.entries(m);
}
void raft_fields(auto& io, Is<raft::AppendReply> auto& m) {
  io(m.term, m.epoch, m.accepted, m.match, m.conflict_term, m.last);
}
void raft_fields(auto& io, Is<raft::Heartbeat> auto& m) {
  sender_term(io, m.term);
  io(m.commit, m.read, m.epoch, m.held);
}
void raft_fields(auto& io, Is<raft::HeartbeatReply> auto& m) {
  io(m.term, m.epoch, m.read, m.match);
}
void raft_fields(auto& io, Is<raft::ReadIndex> auto& m) {
  io(m.term, m.context);
}
void raft_fields(auto& io, Is<raft::ReadIndexReply> auto& m) {
  io(m.term, m.context, m.granted, m.index);
}
void raft_fields(auto& io, Is<raft::TimeoutNow> auto& m) {
  sender_term(io, m.term);
}

std::size_t encoded_bytes_max(const raft::Message& message) {
  std::size_t bytes = fields_bytes_max;
  if (const auto* append = std::get_if<raft::Append>(&message)) {
    for (const Entry& entry : append->entries) bytes += entry_head_bytes_max + entry.payload.size();
  }
  return bytes;
}

Bytes encode_without(const raft::Message& message, const Entry* omitted) {
  const std::size_t omitted_bytes = omitted != nullptr ? omitted->payload.size() : 0;
  Encoder io{BytesBuilder(encoded_bytes_max(message) - omitted_bytes), omitted};
  io(message.index() + 1);
  std::visit([&io](const auto& m) { raft_fields(io, m); }, message);
  ASPEN_ASSERT(io.out.size() + omitted_bytes <= limits::frame_payload_bytes_max);
  return io.out.finish();
}

}  // namespace

Bytes encode(const raft::Message& message) {
  return encode_without(message, nullptr);
}

SplitMessage encode_split(const raft::Message& message) {
  const auto* append = std::get_if<raft::Append>(&message);
  if (append == nullptr || append->entries.empty() ||
      append->entries.back().payload.size() < shared_entry_bytes_min) {
    return {encode(message), {}};
  }
  return {encode_without(message, &append->entries.back()), append->entries.back().payload};
}

Result<raft::Message> decode_raft(const Bytes& bytes) {
  if (bytes.empty()) return fail(Code::invalid_argument, "raft message: empty");
  Decoder io{bytes};
  const std::uint8_t kind = io.in.u8();
  raft::Message message;
  if (!choose_alternative(message, kind - 1U)) {
    return fail(Code::unsupported, "raft message: unknown kind", kind);
  }
  std::visit([&io](auto& m) { raft_fields(io, m); }, message);
  if (!io.in.done()) return fail(Code::invalid_argument, "raft message: malformed", kind);
  return message;
}

}  // namespace aspen::wire
