// What of the QUIC transport can be chosen, and its maxima.
#pragma once

#include <cstddef>
#include <cstdint>

#include "node/base/time.h"

namespace aspen::net::quic {

struct QuicOptions {
  // Nothing was heard for so long: the connection is lost. The cluster's links send heartbeats and
  // give up far sooner; this is for others, and for what is left of a link.
  Duration idle_timeout = std::chrono::seconds(10);
  // Nothing was sent for so long: something is. Links with heartbeats never come to it.
  Duration keep_alive = std::chrono::seconds(3);
  Duration handshake_timeout = std::chrono::seconds(5);
  // From so many handshakes of callers on, a new caller has to prove its address first (Retry).
  std::size_t handshakes_unproved_max = 16;
};

// Ids of our connections; a reset needs a fixed length.
inline constexpr std::size_t id_bytes = 8;
// Callers whose handshake is under way; the oldest gives way.
inline constexpr std::size_t handshakes_max = 64;
// Connections that others have made; more are refused.
inline constexpr std::size_t callers_max = 512;
// Streams that a caller may have open in one connection.
inline constexpr std::size_t streams_max = 100;
// What may come before its reader has read: of a stream, and of all streams of a connection.
inline constexpr std::size_t stream_window_bytes = 1024 * 1024;
inline constexpr std::size_t connection_window_bytes = 2 * stream_window_bytes;
// Written to a stream and not sent: what follows, such as a heartbeat, waits behind no more.
inline constexpr std::size_t unsent_bytes_max = 256 * 1024;
// The largest datagram that is tried; how much the path takes is found out.
inline constexpr std::size_t datagram_bytes_max = 1452;
// Datagrams that are sent by one call.
inline constexpr std::size_t batch_bytes_max = 60 * 1024;
inline constexpr std::size_t batch_datagrams_max = 64;
// What has been written is still sent after its stream was closed, for so long.
inline constexpr Duration linger_time = std::chrono::seconds(2);
// A caller whose streams have all ended may open another one for so long.
inline constexpr Duration streamless_time = std::chrono::seconds(5);

static_assert(batch_bytes_max >= 2 * datagram_bytes_max);

}  // namespace aspen::net::quic
