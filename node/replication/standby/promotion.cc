#include "node/replication/standby/promotion.h"

#include <chrono>
#include <utility>

#include "node/backup/cluster_calls.h"
#include "node/history/failover_pause.h"
#include "node/history/revision_bump.h"
#include "node/kv/replication.h"
#include "node/platform/posix/clock.h"

namespace aspen::replication {
namespace {

// A server of 0.4.0 would add a constant. Pauses the follower, and updates `status`.
Outcome<std::int64_t> choose_bump(client::Client& standby, v1::StandbyStatus& status) {
  const platform::posix::PosixClock clock;
  // Without a pause the revision may jump. The server then chooses the bump, or refuses.
  constexpr std::int64_t servers_default = 0;
  if (status.role() != v1::CLUSTER_ROLE_STANDBY && status.role() != v1::CLUSTER_ROLE_DEMOTED)
    return servers_default;
  v1::FollowRequest pause;
  pause.set_session(history::failover_session(clock.wall().ns));
  pause.set_source(status.source());
  pause.set_timeline(static_cast<std::uint64_t>(status.timelines_size()));
  auto paused = standby.follow(pause);
  if (paused) {
    status = std::move(*paused);
  } else if (client::may_pass(paused.error())) {  // the promotion reports the other errors
    return tl::unexpected(paused.error());
  }
  const std::int64_t revision = status.header().revision();
  const std::int64_t known = revision + status.lag_revisions();
  return std::min(history::bumped_revision(known, clock.wall()) - revision, kv::failover_bump_max);
}

}  // namespace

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
  const auto attempt = [&] {
    const auto bump = revision_bump != 0 ? revision_bump : choose_bump(standby, *before);
    return bump.and_then([&](std::int64_t chosen) {
      request.mutable_failover()->set_revision_bump(chosen);
      return standby.promote_standby(request);
    });
  };
  return retry_transient(attempt).map([&before](v1::StandbyStatus&& after) {
    return Failover{std::move(*before), std::move(after)};
  });
}

}  // namespace aspen::replication
