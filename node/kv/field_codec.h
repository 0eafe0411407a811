// Writes and reads the fields of a request. Both classes have the same calls, so one generic
// function per request lists its fields for both directions, and the two cannot drift apart.
//
// Owner: one call of the codec. A FieldReader takes hostile bytes: after a failure it reads zeros,
// and its caller checks the Reader once, at the end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "node/base/bytes.h"
#include "node/base/ids.h"
#include "node/base/limits.h"
#include "node/kv/messages.h"

namespace aspen::kv {

struct FieldWriter {
  Writer& out;
  static constexpr std::size_t operations_max = limits::txn_operations_ceiling;

  void text(const std::string& v) { out.bytes(v); }
  void value(const PutRequest& put) { out.bytes(put.value_view()); }
  void id(NodeId v) { out.varint(v.value); }
  void byte(auto v) { out.u8(static_cast<std::uint8_t>(v)); }
  // A signed integer or enumeration, in zigzag encoding: small numbers of either sign stay short.
  void number(auto v) {
    const auto wide = static_cast<std::int64_t>(v);
    out.varint((static_cast<std::uint64_t>(wide) << 1U) ^ static_cast<std::uint64_t>(wide >> 63U));
  }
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
  void require(bool /*condition*/) {}
};

struct FieldReader {
  Reader& in;
  std::size_t depth = 0;  // of lists within lists
  std::size_t operations_max = limits::txn_operations_max;
  const Bytes* source =
      nullptr;  // ends where the input ends; values share it. Null: they are copied

  void text(std::string& v) { v = in.bytes(); }
  void value(PutRequest& put) {
    if (source == nullptr) return text(put.value);
    const std::size_t size = in.bytes().size();
    if (size > 0) put.shared_value = source->slice(source->size() - in.left() - size, size);
  }
  void id(NodeId& v) { v = NodeId(in.varint()); }
  template <class T>
  void byte(T& v) {
    v = static_cast<T>(in.u8());
  }
  template <class T>
  void number(T& v) {
    const std::uint64_t bits = in.varint();
    const auto wide = static_cast<std::int64_t>((bits >> 1U) ^ (~(bits & 1U) + 1U));
    v = static_cast<T>(wide);
    require(static_cast<std::int64_t>(v) == wide);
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
  void require(bool condition) {
    if (!condition) in.fail();
  }
};

}  // namespace aspen::kv
