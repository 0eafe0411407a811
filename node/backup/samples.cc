#include "node/backup/samples.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <thread>
#include <vector>

#include "node/backup/cluster_calls.h"
#include "node/history/mutants.h"
#include "node/platform/posix/clock.h"

namespace aspen::backup {

Outcome<Sample> sample_revision(client::Client& client) {
  const auto status = client.standby_status();
  if (!status) return tl::unexpected(status.error());
  const bool has_keys = status->role() != v1::CLUSTER_ROLE_COPYING;
  const auto header = has_keys ? status->header() : current_header(client);
  if (!header) return tl::unexpected(header.error());
  const std::int64_t now_ms = platform::posix::PosixClock().wall().ns / 1'000'000;
  const bool primary =
      status->role() == v1::CLUSTER_ROLE_PRIMARY || mutant_active(history::Mutant::demoted_vouches);
  return Sample{ClusterId(header->cluster_id()),
                {primary ? now_ms : status->synced_unix_ms(), header->revision()},
                primary || status->lag_revisions() == 0};
}

bool fetch_ttls(client::Client& client, std::span<snapshot::Lease> leases) {
  // Each answer takes a round through the cluster, and thousands may be new within a second.
  const std::size_t workers = std::min<std::size_t>(leases.size(), 16);
  std::atomic<bool> all = true;
  const auto fetch = [&](std::size_t worker) {
    for (std::size_t i = worker; i < leases.size(); i += workers) {
      etcdserverpb::LeaseTimeToLiveRequest request;
      request.set_id(leases[i].id);
      const auto known = client.lease_time_to_live(request);
      if (!known) all = false;
      if (known && known->ttl() >= 0)
        leases[i].ttl_s = std::max<std::int64_t>(known->grantedttl(), 0);
    }
  };
  std::vector<std::jthread> others;
  for (std::size_t worker = 1; worker < workers; ++worker) others.emplace_back(fetch, worker);
  fetch(0);
  others.clear();  // joins them
  return all;
}

}  // namespace aspen::backup
