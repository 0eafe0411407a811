#include "node/replication/standby/promotion.h"

#include <chrono>
#include <utility>

#include "node/backup/cluster_calls.h"

namespace aspen::replication {

Outcome<v1::StandbyStatus> standby_status(client::Client& cluster) {
  auto status = cluster.standby_status();
  if (status && status->timelines().empty()) return client::refused("the server sent no timeline");
  return status;
}

Outcome<v1::StandbyStatus> demote(client::Client& primary) {
  return standby_status(primary).and_then([&primary](const v1::StandbyStatus& status) {
    v1::DemoteRequest request;
    request.set_timeline(static_cast<std::uint64_t>(status.timelines_size()));
    return retry_transient([&] { return primary.demote(request); });
  });
}

Outcome<v1::StandbyStatus> promote(client::Client& standby, const std::string& token,
                                   Duration patience) {
  auto status = standby_status(standby);
  if (!status) return status;
  v1::PromoteRequest request;
  request.set_demotion_token(token);
  auto progressed_at = std::chrono::steady_clock::now();
  const auto waits = [&](Failure& failure) {
    if (failure.reason != Reason::standby_behind) return false;
    const auto now = std::chrono::steady_clock::now();
    const std::int64_t before = status->header().revision();
    if (auto later = standby_status(standby)) status = std::move(later);
    if (status->header().revision() > before) progressed_at = now;
    if (now - progressed_at < patience) return true;
    failure.message +=
        ": it stays at revision " + std::to_string(status->header().revision()) +
        ", and the token has revision " +
        std::to_string(parse_demotion_token(token).value_or(DemotionToken()).revision) +
        ". Check that `aspenctl standby follow` is running. Nothing was changed";
    return false;
  };
  const auto attempt = [&] {
    return retry_transient([&] { return standby.promote_standby(request); });
  };
  return retry(std::chrono::milliseconds(20), attempt, waits);
}

Outcome<Failover> fail_over(client::Client& standby, std::int64_t revision_bump) {
  auto before = standby_status(standby);
  if (!before) return tl::unexpected(before.error());
  if (before->role() == v1::CLUSTER_ROLE_PRIMARY && before->timelines_size() == 1) {
    return client::refused(
        "this cluster has never been a standby, so it has none of another cluster's data: check "
        "the endpoints, and the log of `aspenctl standby follow`. Nothing was changed");
  }
  v1::PromoteRequest request;
  request.mutable_failover()->set_timeline(static_cast<std::uint64_t>(before->timelines_size()));
  request.mutable_failover()->set_revision_bump(revision_bump);
  const auto attempt = [&] { return standby.promote_standby(request); };
  return retry_transient(attempt).map([&before](v1::StandbyStatus&& after) {
    return Failover{std::move(*before), std::move(after)};
  });
}

}  // namespace aspen::replication
