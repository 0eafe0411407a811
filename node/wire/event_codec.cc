#include "node/wire/event_codec.h"

#include <cstdint>
#include <protozero/basic_pbf_writer.hpp>
#include <protozero/buffer_fixed.hpp>
#include <string_view>
#include <utility>

namespace aspen::wire {

namespace {

using PbfBuffer = protozero::fixed_size_buffer_adaptor;
struct PbfWriter : protozero::basic_pbf_writer<PbfBuffer> {
  PbfBuffer& buffer;
  // If set, large values are left out, and this gets the offsets where they belong.
  std::vector<std::size_t>* gaps = nullptr;
};

bool is_shared(std::string_view value) {
  constexpr std::size_t shared_bytes_min = 1024;
  return value.size() >= shared_bytes_min;
}

// Counts what a PbfWriter would write. Every field number here is below 16, and takes one byte.
struct PbfSize {
  std::size_t bytes = 0;
  void add_uint64(std::uint32_t /*tag*/, std::uint64_t value) noexcept {
    bytes += 1 + static_cast<std::size_t>(protozero::length_of_varint(value));
  }
  void add_bytes(std::uint32_t tag, const char* /*text*/, std::size_t size) noexcept {
    add_uint64(tag, size);
    bytes += size;
  }
};

std::size_t size_of(const auto& fields) {
  PbfSize size;
  fields(size);
  return size.bytes;
}

// Calls `fields(out)` twice: first for the size, so that each value is copied once.
Bytes encoded(const auto& fields, std::vector<std::size_t>* gaps = nullptr,
              std::size_t gap_bytes = 0) {
  const std::size_t size = size_of(fields) - gap_bytes;
  BytesBuilder builder(size);
  PbfBuffer buffer(builder.spare().data(), size);
  PbfWriter out{protozero::basic_pbf_writer<PbfBuffer>(buffer), buffer, gaps};
  fields(out);
  builder.filled(size);
  return builder.finish();
}

void put_length(PbfWriter& out, std::uint32_t tag, std::size_t size) {
  constexpr auto wire_type = static_cast<std::uint32_t>(protozero::pbf_wire_type::length_delimited);
  protozero::add_varint_to_buffer(&out.buffer, (tag << 3U) | wire_type);
  protozero::add_varint_to_buffer(&out.buffer, size);
}

void put_value(PbfSize& out, std::uint32_t tag, std::string_view value) {
  out.add_bytes(tag, nullptr, value.size());
}
void put_value(PbfWriter& out, std::uint32_t tag, std::string_view value) {
  if (out.gaps == nullptr || !is_shared(value))
    return out.add_bytes(tag, value.data(), value.size());
  put_length(out, tag, value.size());
  out.gaps->push_back(out.buffer.size());
}

void put_message(PbfSize& out, std::uint32_t tag, const auto& fields) {
  out.add_bytes(tag, nullptr, size_of(fields));
}
// Not with a nested writer: protozero 1.7 allows one submessage of a known size for each parent.
void put_message(PbfWriter& out, std::uint32_t tag, const auto& fields) {
  put_length(out, tag, size_of(fields));
  fields(out);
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

// A KeyValue of proto/etcd/kv.proto. What is zero or empty is left out, as protobuf does.
void put_pair(auto& out, std::uint32_t tag, const Pair& pair) {
  put_message(out, tag, [&pair](auto& to) {
    const auto number = [&to](std::uint32_t field, std::int64_t value) {
      if (value != 0) to.add_uint64(field, static_cast<std::uint64_t>(value));
    };
    if (!pair.key.empty()) to.add_bytes(1, pair.key.data(), pair.key.size());
    number(2, pair.meta.create);
    number(3, pair.meta.mod);
    number(4, pair.meta.version);
    if (!pair.value.empty()) put_value(to, 5, pair.value);
    number(6, pair.meta.lease);
  });
}

auto range_pairs(std::span<const kv::KeyValue> pairs) {
  return [pairs](auto& out) {
    for (const kv::KeyValue& pair : pairs) put_pair(out, 2, view_of(pair));  // RangeResponse.kvs
  };
}

}  // namespace

Bytes encode_event(const kv::Event& event, const kv::Replaced* before) {
  const auto fields = [&event, before](auto& out) {
    if (event.erased) out.add_uint64(1, 1);  // type: DELETE
    put_pair(out, 2, {event.key, event.meta, event.value});
    if (before != nullptr) put_pair(out, 3, {before->key, before->meta, before->value.view()});
  };
  return encoded([&fields](auto& out) { put_message(out, 11, fields); });  // WatchResponse.events
}

std::vector<Bytes> encode_range_pairs(std::vector<kv::KeyValue>&& pairs) {
  if (pairs.empty()) return {};
  std::size_t gap_bytes = 0;
  for (const kv::KeyValue& pair : pairs) gap_bytes += is_shared(pair.value) ? pair.value.size() : 0;
  std::vector<std::size_t> gaps;
  const Bytes frame = encoded(range_pairs(pairs), &gaps, gap_bytes);
  std::vector<Bytes> pieces;
  pieces.reserve(2 * gaps.size() + 1);
  std::size_t from = 0;
  auto gap = gaps.begin();
  for (kv::KeyValue& pair : pairs) {
    if (!is_shared(pair.value)) continue;
    pieces.push_back(frame.slice(from, *gap - from));
    pieces.push_back(Bytes::adopt(std::move(pair.value)));
    from = *gap++;
  }
  if (from < frame.size()) pieces.push_back(frame.slice(from, frame.size() - from));
  return pieces;
}

std::size_t range_pairs_bytes(std::span<const kv::KeyValue> pairs) {
  return size_of(range_pairs(pairs));
}

}  // namespace aspen::wire
