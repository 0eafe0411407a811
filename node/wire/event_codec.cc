#include "node/wire/event_codec.h"

#include <algorithm>
#include <string_view>

namespace aspen::wire {

namespace {

// Numbers of the fields, as proto/etcd/kv.proto gives them.
enum class KeyValueField : std::uint8_t {
  key = 1,
  create = 2,
  mod = 3,
  version = 4,
  value = 5,
  lease = 6
};
enum class EventField : std::uint8_t { type = 1, kv = 2, prev_kv = 3 };
constexpr std::int64_t type_delete = 1;
// `repeated mvccpb.Event events` of WatchResponse.
constexpr std::uint8_t events_field = 11;
// `repeated mvccpb.KeyValue kvs` of RangeResponse.
constexpr std::uint8_t kvs_field = 2;

constexpr std::uint8_t varint_tag = 0;
constexpr std::uint8_t bytes_tag = 2;

template <class Field>
std::uint8_t tag(Field field, std::uint8_t kind) {
  return static_cast<std::uint8_t>(static_cast<unsigned>(field) << 3U | kind);
}

// Counts what an Appender would write.
struct Sizer {
  std::size_t size = 0;
  void varint(std::uint64_t number) noexcept {
    for (++size; number >= 0x80U; number >>= 7U) ++size;
  }
  void raw(std::string_view text) noexcept { size += text.size(); }
};

struct Appender {
  char* at;
  void varint(std::uint64_t number) noexcept {
    for (; number >= 0x80U; number >>= 7U) *at++ = static_cast<char>(number | 0x80U);
    *at++ = static_cast<char>(number);
  }
  void raw(std::string_view text) noexcept { at = std::copy(text.begin(), text.end(), at); }
};

// Calls `fields(out)` twice: first for the size, so that each value is copied once.
template <class Fields>
Bytes encoded(const Fields& fields) {
  Sizer sizer;
  fields(sizer);
  BytesBuilder builder(sizer.size);
  Appender appender{builder.spare().data()};
  fields(appender);
  builder.filled(sizer.size);
  return builder.finish();
}

template <class Out, class Field, class Fields>
void put_message(Out& out, Field field, const Fields& fields) {
  Sizer sizer;
  fields(sizer);
  out.varint(tag(field, bytes_tag));
  out.varint(sizer.size);
  fields(out);
}

// What is zero or empty is left out, as protobuf does.
template <class Out, class Field>
void put(Out& out, Field field, std::int64_t number) {
  if (number == 0) return;
  out.varint(tag(field, varint_tag));
  out.varint(static_cast<std::uint64_t>(number));
}
template <class Out>
void put(Out& out, KeyValueField field, std::string_view text) {
  if (!text.empty()) put_message(out, field, [text](auto& to) { to.raw(text); });
}

struct Pair {
  std::string_view key;
  kv::layout::Meta meta;
  std::string_view value;
};

Pair view_of(const kv::KeyValue& pair) {
  return {
      pair.key, {pair.create_revision, pair.mod_revision, pair.version, pair.lease}, pair.value};
}

template <class Out, class Field>
void put(Out& out, Field field, const Pair& pair) {
  put_message(out, field, [&pair](auto& to) {
    put(to, KeyValueField::key, pair.key);
    put(to, KeyValueField::create, pair.meta.create);
    put(to, KeyValueField::mod, pair.meta.mod);
    put(to, KeyValueField::version, pair.meta.version);
    put(to, KeyValueField::value, pair.value);
    put(to, KeyValueField::lease, pair.meta.lease);
  });
}

}  // namespace

Bytes encode_event(const kv::Event& event, const kv::KeyValue* before) {
  const auto fields = [&event, before](auto& out) {
    if (event.erased) put(out, EventField::type, type_delete);
    put(out, EventField::kv, Pair{event.key, event.meta, event.value});
    if (before != nullptr) put(out, EventField::prev_kv, view_of(*before));
  };
  return encoded([&fields](auto& out) { put_message(out, events_field, fields); });
}

Bytes encode_range_pairs(std::span<const kv::KeyValue> pairs) {
  return encoded([pairs](auto& out) {
    for (const kv::KeyValue& pair : pairs) put(out, kvs_field, view_of(pair));
  });
}

std::size_t range_pairs_bytes(std::span<const kv::KeyValue> pairs) {
  Sizer sizer;
  for (const kv::KeyValue& pair : pairs) put(sizer, kvs_field, view_of(pair));
  return sizer.size;
}

}  // namespace aspen::wire
