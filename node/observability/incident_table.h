// The kinds of incidents. The counter, the log line and the finding of each come from its row.
#pragma once

#include <cstdint>
#include <iterator>

#include "node/port/incidents.h"

namespace aspen::observability {

struct IncidentRow {
  Incident kind;
  const char* name;    // the metric's label, and the finding's check
  const char* what;    // follows "the member"
  const char* client;  // precedes the client's name; null: the incident is no failed request
  const char* advice;
  std::uint64_t reported_from = 1;  // incidents on one member
};

// Causes come before symptoms.
inline constexpr IncidentRow incident_table[] = {
    {Incident::restart, "restart", "restarted", nullptr,
     "Unless you restarted it, read the end of its previous log, and look for OOM kills and failed "
     "liveness probes."},
    {Incident::pause, "pause", "was paused or starved of CPU", nullptr,
     "Check its machine for CPU contention, swapping and live migration."},
    {Incident::leader_change, "leader_changes", "saw the leader change", nullptr,
     "Unless you restarted members or transferred leadership, check their CPU, disks and network, "
     "or raise --election-timeout.",
     2},
    {Incident::connection_limit, "connection_limit", "refused connections at its connection limit",
     "Most connections were from",
     "Look for a connection leak in that client. Or raise --memory-limit and the open file limit."},
    {Incident::stream_limit, "stream_limit", "refused streams at its stream limit",
     "Most streams were from",
     "Look for a leak of watch or keep-alive streams in that client. Or raise --memory-limit."},
    {Incident::watch_limit, "watch_limit", "refused watches at its watch limit",
     "Most watches were from",
     "Look for a watch leak in that client, and limit it with `aspenctl role limit`. Or raise "
     "--memory-limit."},
    {Incident::size_limit, "size_limit", "refused responses beyond its size limit",
     "The last one was from",
     "Let that client read fewer keys at a time. For an unsorted range, such as the list "
     "of a Kubernetes API server, you can raise --memory-limit to eight times its size."},
    {Incident::overloaded, "overloaded", "refused requests because its memory or a queue was full",
     "The last one was from",
     "Find the heavy or stalled client with `aspenctl top`, and limit it. Or raise "
     "--memory-limit."},
    {Incident::no_space, "no_space", "refused writes for lack of space", "The last one was from",
     "See `aspenctl cluster status` for full members, and `aspenctl alarm list` for alarms."},
    {Incident::timeout, "timeout", "did not answer requests in time", "The last one was from",
     "See with `aspenctl slow` where they waited. Check the disks and the network of all members."},
    {Incident::unavailable, "unavailable",
     "failed requests because it had no leader or no usable state", "The last one was from",
     "Read its log, and check its network to the other members."},
};
static_assert(std::size(incident_table) == incident_kinds);

}  // namespace aspen::observability
