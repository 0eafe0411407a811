#include "node/net/http/health_pages.h"

#include <algorithm>
#include <string>
#include <vector>

#include "node/base/assert.h"
#include "node/base/text.h"
#include "node/platform/json/json_text.h"

namespace aspen::net::http {
namespace {

constexpr std::string_view livez_path = "/livez";
constexpr std::string_view readyz_path = "/readyz";
constexpr std::string_view health_path = "/health";
constexpr std::string_view corruption_check = "data_corruption";
constexpr std::string_view ready_check = "ready";

// The values of each parameter called `name`; an empty one for a parameter without a value.
std::vector<std::string_view> query_values(std::string_view query, std::string_view name) {
  std::vector<std::string_view> values;
  for (const std::string_view part : split_at(query, "&")) {
    if (part.substr(0, part.find('=')) == name) {
      values.push_back(part.substr(std::min(name.size() + 1, part.size())));
    }
  }
  return values;
}

bool query_has(std::string_view query, std::string_view name, std::string_view value) {
  return std::ranges::contains(query_values(query, name), value);
}

struct Check {
  std::string_view name;
  bool passed = false;
  std::string_view reason;  // if it failed
};
using Checks = std::vector<Check>;

// Liveness must not depend on a leader or on catching up: a restart helps with neither.
Checks liveness_checks(const Health& health, Versions versions) {
  Checks checks{{"live", health.live, health.reason}};
  if (versions == Versions::of_node)
    checks.push_back({"serializable_read", health.live, health.reason});
  return checks;
}

// A ready member passes all of them. `ready` comes last and has the full reason.
Checks readiness_checks(const Health& health, Versions versions) {
  const Check live{"live", health.live, health.reason};
  const Check ready{ready_check, health.ready, health.reason};
  if (versions != Versions::of_node) return {live, ready};
  const MemberHealth& member = health.member;
  return {live,
          {corruption_check, health.ready || !member.corrupt, "alarm activated: CORRUPT"},
          {"serializable_read", health.ready || (health.live && member.serializable),
           "this member cannot serve local reads"},
          {"linearizable_read", health.ready || (health.live && member.linearizable),
           member.leaderless ? "etcdserver: no leader" : "this member is behind the cluster"},
          ready};
}

// `ready` sums up the other checks, so it must not fail for a cause that the caller excluded.
template <class Excluded>
void exclude_checks(Checks& checks, const Health& health, const Excluded& excluded) {
  const auto excused = [&](const Check& check) { return !check.passed && excluded(check.name); };
  const auto fails = [&](const Check& check) {
    return !check.passed && !excluded(check.name) && check.name != ready_check;
  };
  if (checks.back().name == ready_check && health.member.in_service &&
      std::ranges::any_of(checks, excused) && std::ranges::none_of(checks, fails)) {
    checks.back().passed = true;
  }
  std::erase_if(checks, [&](const Check& check) { return excluded(check.name); });
}

// Empty if there is no such page.
Checks checks_at(const HttpRequest& request, const Health& health, Versions versions) {
  const std::string_view root = request.path.substr(0, request.path.find('/', 1));
  if (root != livez_path && root != readyz_path) return {};
  Checks checks =
      root == livez_path ? liveness_checks(health, versions) : readiness_checks(health, versions);
  if (request.path == root) return checks;
  // Not part of /readyz: a learner serves clients, and its pod must become ready.
  if (root == readyz_path && versions == Versions::of_node) {
    checks.push_back({"non_learner", !health.member.learner, "not supported for learner"});
  }
  const std::string_view name = request.path.substr(root.size() + 1);
  std::erase_if(checks, [name](const Check& check) { return check.name != name; });
  return checks;
}

// The checks are listed when asked for, and always when one of them failed, as etcd does.
HttpResponse checked(const Checks& checks, std::string_view query) {
  constexpr const char* text_type = "text/plain; charset=utf-8";
  std::string lines;
  for (const Check& check : checks) {
    lines.append(check.passed ? "[+]" : "[-]").append(check.name);
    if (check.passed) lines.append(" ok\n");
    if (!check.passed) lines.append(" failed: ").append(check.reason).append("\n");
  }
  if (!std::ranges::all_of(checks, &Check::passed)) return {503, text_type, lines};
  return {200, text_type, query_values(query, "verbose").empty() ? "ok\n" : lines + "ok\n"};
}

// In etcd's order: alarms, the leader, reads. `serializable=true` is how liveness probes ask.
Check etcd_health(const Health& health, std::string_view query, Versions versions) {
  const MemberHealth& member = health.member;
  if (member.no_space && !query_has(query, "exclude", "NOSPACE"))
    return {{}, false, "ALARM NOSPACE"};
  if (member.corrupt && !query_has(query, "exclude", "CORRUPT"))
    return {{}, false, "ALARM CORRUPT"};
  if (!health.live || query_has(query, "serializable", "true"))
    return {{}, health.live, health.reason};
  if (member.leaderless) return {{}, false, "RAFT NO LEADER"};
  Checks checks = readiness_checks(health, versions);
  exclude_checks(checks, health, [](std::string_view name) { return name == corruption_check; });
  return checks.back();
}

}  // namespace

bool is_health_page(std::string_view path, Versions versions) {
  return path == health_path || !checks_at({"GET", path, {}}, Health(), versions).empty();
}

HttpResponse health_page(const HttpRequest& request, const Health& health, Versions versions) {
  if (request.path == health_path) {
    const Check check = etcd_health(health, request.query, versions);
    const std::string fields =
        check.passed ? R"("health":"true","reason":"")"
                     : R"("health":"false","reason":)" + platform::quote_json(check.reason);
    return {check.passed ? 200 : 503, "application/json", "{" + fields + "}\n"};
  }
  Checks checks = checks_at(request, health, versions);
  ASPEN_ASSERT(!checks.empty());
  if (request.path == livez_path || request.path == readyz_path) {
    exclude_checks(checks, health, [&request](std::string_view name) {
      return query_has(request.query, "exclude", name);
    });
  }
  return checked(checks, request.query);
}

}  // namespace aspen::net::http
