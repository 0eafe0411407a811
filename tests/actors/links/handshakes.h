// What tests of the handshake share: members of a cluster, and a wire between two sides.
#pragma once

#include <string>
#include <string_view>

#include "node/actors/links/handshake.h"
#include "node/actors/wire/frame.h"
#include "node/base/ids.h"

namespace aspen::cluster {

inline Incarnation disk(std::uint64_t n) {
  return {0xd15c, n};
}

inline Member member(std::uint64_t n) {
  return {.peer = {NodeId(n), disk(n)},
          .name = "n" + std::to_string(n),
          .peer_address = "host" + std::to_string(n) + ":2380",
          .client_addresses = {}};
}

// Cuts `bytes` into frames and gives them to `to`; what it answers is the result.
inline std::string deliver(std::string_view bytes, Handshake& to) {
  std::string out;
  while (bytes.size() >= wire::frame_header_bytes && !to.over()) {
    const auto header = wire::decode_frame_header(bytes.substr(0, wire::frame_header_bytes));
    if (!header) {
      to.on_malformed(header.error(), out);
      break;
    }
    const std::size_t size_bytes = wire::frame_header_bytes + header->body_bytes();
    if (bytes.size() < size_bytes) break;
    const auto frame = wire::open_frame(*header, bytes.substr(0, size_bytes));
    if (!frame) {
      to.on_malformed(frame.error(), out);
      break;
    }
    to.on_frame(*frame, out);
    bytes.remove_prefix(size_bytes);
  }
  return out;
}

}  // namespace aspen::cluster
