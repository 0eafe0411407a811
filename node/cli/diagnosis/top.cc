#include "node/cli/diagnosis/top.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include "node/base/timestamp.h"
#include "node/cli/auth/users.h"
#include "node/diagnosis/survey.h"
#include "node/diagnosis/wording.h"
#include "node/observability/activity.h"
#include "node/observability/stages.h"
#include "node/port/sleep.h"

namespace aspen::cli {
namespace {

using Counters = std::array<std::uint64_t, 4>;
using ClientName = std::pair<std::string, std::string>;  // principal, address
struct ClientLoad {
  Counters during{};
  std::uint64_t waiting = 0;
};

Counters counters_of(const aspen::v1::ClientUsage& use) {
  return {use.requests(), use.refused(), use.received_bytes(), use.sent_bytes()};
}

void add_load(const aspen::v1::UsageResponse& before, const aspen::v1::UsageResponse& after,
              std::map<ClientName, ClientLoad>& loads) {
  std::map<ClientName, Counters> earlier;
  for (const auto& use : before.clients()) {
    earlier[{use.principal(), use.address()}] = counters_of(use);
  }
  for (const auto& use : after.clients()) {
    const ClientName name{use.principal(), use.address()};
    const Counters now = counters_of(use);
    const Counters& then = earlier[name];
    ClientLoad& load = loads[name];
    for (std::size_t i = 0; i < now.size(); ++i) {
      load.during[i] += now[i] >= then[i] ? now[i] - then[i] : now[i];
    }
    load.waiting += use.waiting();
  }
}

Report client_table(const std::map<ClientName, ClientLoad>& loads) {
  std::vector<std::pair<ClientName, ClientLoad>> sorted(loads.begin(), loads.end());
  std::ranges::stable_sort(sorted, std::greater(),
                           [](const auto& each) { return each.second.during; });
  Report report;
  report.list = "clients";
  report.columns = {"principal",      "address",    "requests", "refused",
                    "received_bytes", "sent_bytes", "waiting"};
  for (const auto& [name, load] : sorted) {
    const auto& [requests, refused, received, sent] = load.during;
    report.rows.push_back(
        {Bytes{name.first}, name.second, requests, refused, received, sent, load.waiting});
  }
  return report;
}

// Each member once, and why the others are left out.
struct Sources {
  std::vector<Answer> members;
  std::vector<client::Failure> left_out;

  // The responses of those that give one, by endpoint. Fails if none does.
  template <class Response, class Ask>
  client::Outcome<std::map<std::string, Response>> ask(const Ask& ask_one) {
    std::map<std::string, Response> responses;
    for (const Answer& member : members) {
      client::Outcome<Response> response = ask_one(*member.connection, member.index);
      if (response) responses.emplace(member.endpoint, std::move(*response));
      if (!response) leave_out(response.error());
    }
    if (responses.empty()) return tl::unexpected(client::joined(left_out));
    return responses;
  }
  void leave_out(const client::Failure& failure) {
    if (std::ranges::count(left_out, failure.endpoint, &client::Failure::endpoint) == 0)
      left_out.push_back(failure);
  }
  void note_in(Report& report) const {
    if (left_out.empty()) return;
    std::vector<std::string> lines;
    lines.reserve(left_out.size());
    for (const client::Failure& each : left_out)
      lines.push_back(each.endpoint + ": " + each.message);
    report.facts.emplace_back("not_included", std::move(lines));
  }
};

client::Outcome<Sources> find_sources(const ClusterAccess& access) {
  return ask_cluster(access).map([](const std::vector<Answer>& answers) {
    Sources sources;
    std::set<std::string> seen;
    for (const Answer& answer : answers) {
      if (!answer.state) sources.leave_out(answer.state.error());
      if (answer.state && seen.insert(answer.state->incarnation()).second)
        sources.members.push_back(answer);
    }
    return sources;
  });
}

using MemberActivity = std::map<std::string, v1::ActivityResponse>;

client::Outcome<MemberActivity> ask_activity(Sources& sources, Duration window) {
  return sources.ask<v1::ActivityResponse>(
      [window](client::Client& client, std::size_t i) { return client.activity(i, window); });
}

v1::ActivityResponse sum_of(const MemberActivity& members) {
  std::vector<v1::ActivityResponse> all;
  for (const auto& [endpoint, activity] : members) all.push_back(activity);
  return diagnosis::sum_activity(all);
}

Report traffic_table(const char* list, const char* column,
                     const google::protobuf::RepeatedPtrField<v1::Traffic>& traffic, int rows_max) {
  Report report;
  report.list = list;
  report.columns = {column, "access", "operations", "bytes", "main_client"};
  for (int i = 0; i < std::min(traffic.size(), rows_max); ++i) {
    const v1::Traffic& each = traffic[i];
    report.rows.push_back({Bytes{each.name()}, std::string(observability::name_of(each.access())),
                           each.count(), Size{each.bytes()}, Bytes{each.client()}});
  }
  return report;
}

Report watch_table(const v1::ActivityResponse& activity, int rows_max) {
  Report report;
  report.list = "lagging_watches";
  report.columns = {"watcher", "keys", "lag_revisions", "unread_bytes", "stalled_seconds"};
  for (int i = 0; i < std::min(activity.lagging_watches_size(), rows_max); ++i) {
    const v1::LaggingWatch& watch = activity.lagging_watches(i);
    report.rows.push_back({diagnosis::requester_text(watch.principal(), watch.address()),
                           diagnosis::range_text(watch.key(), watch.range_end()),
                           watch.lag_revisions(), Size{watch.unread_bytes()},
                           watch.stalled_seconds()});
  }
  return report;
}

client::Outcome<Report> sample_top(Sources sources, const TopArguments& arguments) {
  const auto ask_usage = [](client::Client& client, std::size_t i) { return client.usage(i); };
  // These counters need a quorum, and the activity does not.
  const auto before = sources.ask<v1::UsageResponse>(ask_usage);
  if (!sleep_unless_stopped(arguments.stop, arguments.interval)) return Report{};
  const auto after = before ? sources.ask<v1::UsageResponse>(ask_usage) : before;
  const auto traffic = ask_activity(sources, arguments.view.window);
  if (!after && !traffic) return tl::unexpected(after.error());
  std::map<ClientName, ClientLoad> loads;
  if (after) {
    for (const auto& [endpoint, usage] : *after) {
      if (before->contains(endpoint)) add_load(before->at(endpoint), usage, loads);
    }
  }
  const int rows_max = arguments.view.rows_max;
  if (arguments.redraw) {
    std::erase_if(loads, [](const auto& each) {
      return each.second.during == Counters{} && each.second.waiting == 0;
    });
  }
  Report report = client_table(loads);
  if (arguments.redraw || arguments.limits_clients)
    report.rows.resize(std::min(report.rows.size(), static_cast<std::size_t>(rows_max)));
  const v1::ActivityResponse activity = sum_of(traffic.value_or(MemberActivity()));
  report.facts = {{"interval_ms", std::int64_t{arguments.interval / std::chrono::milliseconds(1)}},
                  {"window_seconds", static_cast<std::int64_t>(activity.seconds())}};
  sources.note_in(report);
  report.sections = {traffic_table("prefixes", "prefix", activity.prefixes(), rows_max),
                     traffic_table("keys", "key", activity.keys(), rows_max),
                     watch_table(activity, rows_max)};
  report.others = "limits";
  Report roles = after ? role_table(after->begin()->second) : Report();
  if (!roles.rows.empty()) report.reports.push_back(std::move(roles));
  return report;
}

std::vector<Cell> slow_row(const std::string& endpoint, const v1::RequestSummary& request,
                           Format format) {
  constexpr std::uint64_t nanos_per_ms = 1'000'000;
  std::vector<Cell> row{time_text(request.start_unix_nanos() / 1'000'000'000),
                        endpoint,
                        request.operation(),
                        diagnosis::range_text(request.key(), request.range_end()),
                        Size{request.request_bytes()},
                        Size{request.response_bytes()},
                        diagnosis::requester_text(request.principal(), request.address()),
                        request.status(),
                        request.nanos() / nanos_per_ms};
  if (format == Format::table) {
    row.emplace_back(diagnosis::stages_text(request.stages()));
    return row;
  }
  for (const Duration time : observability::times_of(request.stages())) {
    row.emplace_back(static_cast<std::uint64_t>(time.count()) / nanos_per_ms);
  }
  return row;
}

}  // namespace

client::Outcome<Report> top(const ClusterAccess& access, const TopArguments& arguments) {
  const client::Outcome<Sources> sources = find_sources(access);
  if (!sources) return tl::unexpected(sources.error());
  while (true) {
    client::Outcome<Report> report = sample_top(*sources, arguments);
    if (!report || !arguments.redraw || arguments.stop.stop_requested()) return report;
    if (!arguments.redraw(std::move(*report))) return Report{};
  }
}

client::Outcome<Report> slow_requests(const ClusterAccess& access, const TrafficView& view,
                                      Format format) {
  client::Outcome<Sources> sources = find_sources(access);
  if (!sources) return tl::unexpected(sources.error());
  const auto members = ask_activity(*sources, view.window);
  if (!members) return tl::unexpected(members.error());
  std::vector<std::pair<std::string, v1::RequestSummary>> slow;
  for (const auto& [endpoint, activity] : *members) {
    for (const v1::RequestSummary& request : activity.slow()) slow.emplace_back(endpoint, request);
  }
  std::ranges::stable_sort(slow, std::greater(),
                           [](const auto& each) { return each.second.nanos(); });
  slow.resize(std::min(slow.size(), static_cast<std::size_t>(view.rows_max)));
  const v1::ActivityResponse sum = sum_of(*members);
  Report report;
  report.facts = {{"window_seconds", static_cast<std::int64_t>(sum.seconds())},
                  {"slow_requests", sum.slow_count()}};
  sources->note_in(report);
  report.list = "requests";
  report.columns = {"start",          "endpoint", "operation", "keys",   "request_bytes",
                    "response_bytes", "client",   "status",    "took_ms"};
  if (format == Format::table) {
    report.columns.emplace_back("stages");
  } else {
    for (const char* stage : observability::stage_names)
      report.columns.push_back(std::string(stage) + "_ms");
  }
  for (const auto& [endpoint, request] : slow)
    report.rows.push_back(slow_row(endpoint, request, format));
  return report;
}

}  // namespace aspen::cli
