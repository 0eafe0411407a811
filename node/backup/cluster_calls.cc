#include "node/backup/cluster_calls.h"

#include "node/client/timelines.h"

namespace aspen::backup {

Outcome<etcdserverpb::ResponseHeader> current_header(client::Client& client) {
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  const auto read = client.range(request);
  if (read) return read->header();
  if (read.error().reason != Reason::not_primary) return tl::unexpected(read.error());
  const auto status = client.standby_status();
  if (!status) return tl::unexpected(status.error());
  if (status->role() == v1::CLUSTER_ROLE_COPYING) return tl::unexpected(read.error());
  return status->header();
}

RoleHistory history_of(const v1::StandbyStatus& status) {
  return {static_cast<ClusterRole>(status.role()), client::timelines_of(status)};
}

Outcome<RoleHistory> read_history(client::Client& client) {
  return client.standby_status().map(history_of);
}

}  // namespace aspen::backup
