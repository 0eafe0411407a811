#include "node/cli/coordination/alarm.h"

#include "node/base/ids.h"
#include "node/base/text.h"

namespace aspen::cli {
namespace {

std::string kind_of(etcdserverpb::AlarmType alarm) {
  const std::string& name = etcdserverpb::AlarmType_Name(alarm);
  if (name.empty()) return std::to_string(static_cast<int>(alarm));
  return lower_case(name);
}

client::Outcome<etcdserverpb::AlarmResponse> raised_alarms(client::Client& client) {
  etcdserverpb::AlarmRequest request;
  request.set_action(etcdserverpb::AlarmRequest::GET);
  return client.alarm(request);
}

client::Outcome<Report> describe(client::Client& client,
                                 const etcdserverpb::AlarmResponse& raised) {
  const auto members = client.member_list();
  if (!members) return tl::unexpected(members.error());
  Report report;
  report.list = "alarms";
  report.columns = {"alarm", "node_id", "member"};
  for (const auto& alarm : raised.alarms()) {
    std::string name;
    for (const auto& member : members->members()) {
      if (member.id() == alarm.memberid()) name = member.name();
    }
    report.rows.push_back({kind_of(alarm.alarm()), to_hex(alarm.memberid()), name});
  }
  return report;
}

}  // namespace

client::Outcome<Report> alarm_list(client::Client& client) {
  const auto raised = raised_alarms(client);
  if (!raised) return tl::unexpected(raised.error());
  return describe(client, *raised);
}

client::Outcome<Report> alarm_disarm(client::Client& client) {
  const auto raised = raised_alarms(client);
  if (!raised) return tl::unexpected(raised.error());
  for (const auto& alarm : raised->alarms()) {
    etcdserverpb::AlarmRequest request;
    request.set_action(etcdserverpb::AlarmRequest::DEACTIVATE);
    request.set_memberid(alarm.memberid());
    request.set_alarm(alarm.alarm());
    const auto disarmed = client.alarm(request);
    if (!disarmed) return tl::unexpected(disarmed.error());
  }
  return describe(client, *raised);
}

}  // namespace aspen::cli
