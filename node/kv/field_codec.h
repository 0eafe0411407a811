// The field codec of commands, journal entries and replication batches.
//
// Owner: one call of the codec.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "node/base/bytes.h"
#include "node/base/fields.h"
#include "node/base/ids.h"
#include "node/base/limits.h"
#include "node/kv/messages.h"

namespace aspen::kv {

// Integers and enumerations in zigzag encoding: small numbers of either sign stay short.
struct Zigzag {
  static void put(Writer& out, auto v) {
    const auto wide = static_cast<std::int64_t>(v);
    out.varint((static_cast<std::uint64_t>(wide) << 1U) ^ static_cast<std::uint64_t>(wide >> 63U));
  }
  template <class T>
  static void get(Reader& in, T& v) {
    const std::uint64_t bits = in.varint();
    const auto wide = static_cast<std::int64_t>((bits >> 1U) ^ (~(bits & 1U) + 1U));
    v = static_cast<T>(wide);
    if (static_cast<std::int64_t>(v) != wide) in.fail();
  }
};

struct FieldWriter : BasicFieldWriter<Zigzag> {
  static constexpr std::size_t operations_max = limits::txn_operations_ceiling;

  void value(const PutRequest& request) { out.bytes(request.value_view()); }
  void id(NodeId v) { out.varint(v.value); }
  void byte(auto v) { out.u8(static_cast<std::uint8_t>(v)); }
  // One byte; the first flag is its lowest bit.
  void flags(auto... each) {
    unsigned bits = 0;
    unsigned next = 0;
    ((bits |= unsigned{each} << next++), ...);
    byte(bits);
  }
  template <class T, class Fields>
  void list(const std::vector<T>& items, std::size_t /*count_max*/, Fields fields) {
    out.varint(items.size());
    for (const T& item : items) fields(*this, item);
  }
};

struct FieldReader : BasicFieldReader<Zigzag> {
  std::size_t depth = 0;  // of lists within lists
  std::size_t operations_max = limits::txn_operations_max;
  const Bytes* source =
      nullptr;  // ends where the input ends; values share it. Null: they are copied

  void value(PutRequest& request) {
    if (source == nullptr) return get(request.value);
    const std::size_t size = in.bytes().size();
    if (size > 0) request.shared_value = source->slice(source->size() - in.left() - size, size);
  }
  void id(NodeId& v) { v = NodeId(in.varint()); }
  template <class T>
  void byte(T& v) {
    v = static_cast<T>(in.u8());
  }
  void flags(auto&... each) {
    unsigned bits = in.u8();
    ((each = (bits & 1U) != 0, bits >>= 1U), ...);
    require(bits == 0);
  }
  // A few bytes must not become objects or stack frames without bound. An item takes at least one.
  template <class T, class Fields>
  void list(std::vector<T>& items, std::size_t count_max, Fields fields) {
    const std::uint64_t count = in.varint();
    require(count <= count_max && count <= in.left() && depth < limits::txn_depth_max);
    ++depth;
    for (std::uint64_t i = 0; i < count && in.ok(); ++i) fields(*this, items.emplace_back());
    --depth;
  }
};

}  // namespace aspen::kv
