#include "node/api/services/call_head.h"

#include <algorithm>
#include <string>

namespace aspen::services {
namespace {

// etcd's clients send it as `token`, and those that come through its JSON gateway as
// `authorization`.
std::optional<std::string> token_of(const CallHead& head) {
  for (const char* name : {"token", "authorization"}) {
    if (const auto value = head.metadata(name)) return std::string(*value);
  }
  return std::nullopt;
}

}  // namespace

pipeline::Caller caller_of(const CallHead& head, Times times) {
  const std::optional<Duration> left = head.time_left();
  const Instant deadline = left ? std::min(times.latest, times.now + *left) : times.latest;
  return {deadline, head.connection(), token_of(head)};
}

bool requires_leader(const CallHead& head) {
  return head.metadata("hasleader") == "true";
}

bool is_go_client(const CallHead& head) {
  const std::optional<std::string_view> agent = head.metadata("user-agent");
  return agent && agent->find("grpc-go/") != std::string_view::npos;
}

}  // namespace aspen::services
