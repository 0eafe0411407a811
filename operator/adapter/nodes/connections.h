// Clients of nodes, one for each endpoint and the credentials it is spoken to with, kept for as
// long as they are used.
//
// Owner: GrpcNodeControl. Thread: any; connecting is the client's. Bound:
// `count_max`; the one that was not used for the longest time gives way.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "node/base/time.h"
#include "node/client/client.h"
#include "node/port/clock.h"
#include "operator/port/node_control.h"

namespace aspen::adapter::nodes {

// Whether the connection may lead to where the node was.
[[nodiscard]] inline bool is_stale(const client::Failure& failure) {
  return failure.conclusion == client::Conclusion::unreachable || failure.code == Code::ok;
}

class Connections {
 public:
  // `clock` outlives it. A client is let go of `unused_max` after its last use.
  Connections(const Clock& clock, Duration unused_max, std::size_t count_max)
      : clock_(clock), unused_max_(unused_max), count_max_(count_max) {}

  using Client = std::shared_ptr<client::Client>;
  // Fails if the credentials cannot be used.
  [[nodiscard]] client::Outcome<Client> get(const std::string& endpoint,
                                            const NodeCredentials& credentials);
  // It did not answer: whoever asks next gets another one.
  void drop(const Client& client);
  [[nodiscard]] std::size_t count() const;

 private:
  struct Kept {
    Client client;
    NodeCredentials credentials;  // a renewed certificate is a new connection
    Instant used;
  };
  void let_go(Instant now);

  const Clock& clock_;
  const Duration unused_max_;
  const std::size_t count_max_;
  mutable std::mutex mutex_;  // guards what follows
  std::multimap<std::string, Kept> kept_;
};

}  // namespace aspen::adapter::nodes
