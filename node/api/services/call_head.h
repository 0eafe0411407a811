// What a server reads from the head of a call, and what it means for every service.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "node/api/pipeline/caller.h"
#include "node/base/time.h"

namespace aspen::services {

// Implemented by the server. Thread: the one that begins the call. It lasts until the call's
// constructor returns.
class CallHead {
 public:
  virtual ~CallHead() = default;
  // `name` is in small letters. The value is valid as long as the head.
  [[nodiscard]] virtual std::optional<std::string_view> metadata(std::string_view name) const = 0;
  // How much longer the client waits; absent: for ever.
  [[nodiscard]] virtual std::optional<Duration> time_left() const = 0;
  // Outlives the call.
  [[nodiscard]] virtual std::shared_ptr<const pipeline::Connection> connection() const = 0;
};

// `latest` is the gateway's own limit for what is asked `now`.
struct Times {
  Instant now;
  Instant latest;
};
[[nodiscard]] pipeline::Caller caller_of(const CallHead& head, Times times);

// etcd's metadata `hasleader: true`: the client wants no service without a leader.
[[nodiscard]] bool requires_leader(const CallHead& head);

// etcd's client for Go, which reads more from the text of a status than others do.
[[nodiscard]] bool is_go_client(const CallHead& head);

}  // namespace aspen::services
