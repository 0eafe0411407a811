#include "node/server/link_board.h"

#include <algorithm>
#include <utility>

namespace aspen {

namespace {

MetricSpec link_series(const PeerLink& link) {
  return {"aspen_peer_link_info",
          "1 for each established connection to a peer, with its transport and encryption.",
          {{"peer", link.name},
           {"transport", transport_name(link.transport)},
           {"encrypted", link.encrypted ? "true" : "false"}}};
}

}  // namespace

void LinkBoard::set(std::vector<PeerLink> links) {
  for (const PeerLink& link : links) telemetry_.gauge(link_series(link)).set(1);
  for (const PeerLink& former : get()) {
    const MetricSpec series = link_series(former);
    const auto same = [&](const PeerLink& link) {
      return link_series(link).labels == series.labels;
    };
    if (std::ranges::none_of(links, same)) telemetry_.forget(series);
  }
  const std::lock_guard lock(mutex_);
  links_ = std::move(links);
}

std::vector<PeerLink> LinkBoard::get() const {
  const std::lock_guard lock(mutex_);
  return links_;
}

}  // namespace aspen
