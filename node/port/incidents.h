// Where a member records the requests that it fails, and the events that explain failures.
// node/observability/incident_table.h describes each kind.
//
// Owner: the assembly; it outlives its users. Any thread may call; no call waits for I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace aspen {

enum class Incident : std::uint8_t {
  restart,
  pause,
  leader_change,
  connection_limit,
  stream_limit,
  watch_limit,
  size_limit,
  overloaded,
  no_space,
  timeout,
  unavailable,
};
inline constexpr std::size_t incident_kinds = static_cast<std::size_t>(Incident::unavailable) + 1;

class IncidentSink {
 public:
  virtual ~IncidentSink() = default;
  // `client`: HOST or PRINCIPAL@HOST; empty if it concerns none.
  virtual void record(Incident kind, std::string_view client) = 0;
  // The client has taken or released a part of what that limit bounds. An incident of the kind
  // names the client that holds most.
  virtual void hold(Incident limit, std::string_view client, std::int64_t change) = 0;
};

}  // namespace aspen
