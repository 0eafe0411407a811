#include "node/cli/coordination/lease.h"

#include "node/base/ids.h"
#include "node/base/text.h"
#include "node/port/sleep.h"

namespace aspen::cli {
namespace {

constexpr Duration renewal_retry_wait = std::chrono::milliseconds(500);

std::string hex_of(std::int64_t lease) {
  return to_hex(static_cast<std::uint64_t>(lease));
}

tl::unexpected<client::Failure> no_lease(std::int64_t id) {
  return client::refused(
      "lease " + hex_of(id) + " not found: it expired, was revoked, or never existed",
      Code::not_found);
}

}  // namespace

std::optional<std::int64_t> parse_lease(const std::string& text) {
  const auto id = parse_number<std::int64_t>(text, 16);
  return id > 0 ? id : std::nullopt;
}

client::Outcome<Report> lease_grant(client::Client& client, std::int64_t ttl_seconds) {
  etcdserverpb::LeaseGrantRequest request;
  request.set_ttl(ttl_seconds);
  const auto granted = client.grant_lease(request, client::Repeat::if_not_applied);
  if (!granted) return tl::unexpected(granted.error());
  return Report{
      .facts = {{"lease", hex_of(granted->id())}, {"ttl_seconds", std::int64_t{granted->ttl()}}}};
}

client::Outcome<Report> lease_revoke(client::Client& client, std::int64_t id) {
  const auto revoked = client.revoke_lease(id);
  if (!revoked) return tl::unexpected(revoked.error());
  return Report{.facts = {{"lease", hex_of(id)}, {"revision", revoked->header().revision()}}};
}

client::Outcome<Report> lease_list(client::Client& client) {
  const auto response = client.leases();
  if (!response) return tl::unexpected(response.error());
  Report report;
  report.list = "leases";
  report.columns = {"lease"};
  for (const auto& lease : response->leases()) report.rows.push_back({hex_of(lease.id())});
  return report;
}

client::Outcome<Report> lease_time_to_live(client::Client& client, std::int64_t id,
                                           AttachedKeys keys) {
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(id);
  request.set_keys(keys == AttachedKeys::listed);
  const auto lease = client.lease_time_to_live(request);
  if (!lease) return tl::unexpected(lease.error());
  if (lease->ttl() < 0) return no_lease(id);
  Report report;
  report.facts = {{"lease", hex_of(id)},
                  {"ttl_seconds", std::int64_t{lease->ttl()}},
                  {"granted_ttl_seconds", std::int64_t{lease->grantedttl()}}};
  if (keys == AttachedKeys::listed) {
    report.list = "keys";
    report.columns = {"key"};
    for (const std::string& key : lease->keys()) report.rows.push_back({Bytes{key}});
  }
  return report;
}

client::Outcome<int> lease_keep_alive(client::Client& client, std::int64_t id, Renewals renewals,
                                      const Live& live) {
  const std::stop_token stop = live.interruption.token();
  Duration pause{};
  bool renewed = false;
  while (sleep_unless_stopped(stop, pause)) {
    const auto lease = client.renew_lease(id);
    if (!lease) {
      // Before the first renewal its user had better know.
      const bool goes_on = renewed && client::may_pass(lease.error());
      if (!goes_on) return tl::unexpected(lease.error());
      live.progress("lease renewal failed, retrying: " + lease.error().message);
      pause = renewal_retry_wait;
      continue;
    }
    if (lease->ttl() <= 0) return no_lease(id);
    renewed = true;
    const bool read =
        live.feed.show({{"lease", hex_of(id)}, {"ttl_seconds", std::int64_t{lease->ttl()}}});
    if (!read || renewals == Renewals::once) break;
    pause = std::chrono::milliseconds(lease->ttl() * 1000 / 3);
  }
  return 0;
}

}  // namespace aspen::cli
