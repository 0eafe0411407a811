// An established connection to another member, as status and metrics show it.
#pragma once

#include <string>

#include "node/base/ids.h"
#include "node/port/transport.h"

namespace aspen {

struct PeerLink {
  NodeId peer;
  std::string name;
  StreamKind transport = StreamKind::custom;
  bool encrypted = false;
};

[[nodiscard]] constexpr const char* transport_name(StreamKind kind) noexcept {
  switch (kind) {
    case StreamKind::tcp:
      return "tcp";
    case StreamKind::tls:
      return "tls";
    case StreamKind::quic:
      return "quic";
    case StreamKind::custom:
      break;
  }
  return "custom";
}

}  // namespace aspen
