#include "node/base/reason.h"

#include <algorithm>

namespace aspen {
namespace {

struct ReasonRow {
  Reason reason;
  std::string_view name;
  std::string_view etcd_text{};  // part of etcd's message for it
};

constexpr ReasonRow reason_rows[] = {
    {Reason::quorum_loss, "quorum_loss"},
    {Reason::learner_behind, "learner_behind", "a learner member which is in sync with leader"},
    {Reason::login_required, "login_required", "etcdserver: user name is empty"},
    {Reason::token_invalid, "token_invalid", "etcdserver: invalid auth token"},
    {Reason::token_invalid, "token_invalid", "etcdserver: revision of auth store is old"},
    {Reason::auth_disabled, "auth_disabled", "etcdserver: authentication is not enabled"},
    {Reason::no_root_user, "no_root_user", "etcdserver: root user does not exist"},
    {Reason::no_root_role, "no_root_role", "etcdserver: root user does not have root role"},
    {Reason::role_exists, "role_exists", "etcdserver: role name already exists"},
    {Reason::foreign_location, "foreign_location"},
    {Reason::retrying, "retrying"},
    {Reason::prefix_read_only, "prefix_read_only"},
    {Reason::prefix_moved, "prefix_moved"},
    {Reason::prefix_not_empty, "prefix_not_empty"},
    {Reason::not_primary, "not_primary"},
    {Reason::standby_behind, "standby_behind"},
};

ReasonRow find_reason(const auto& matches) {
  const auto* const found = std::ranges::find_if(reason_rows, matches);
  return found == std::end(reason_rows) ? ReasonRow{} : *found;
}

}  // namespace

std::string_view to_string(Reason reason) noexcept {
  return find_reason([reason](const ReasonRow& row) { return row.reason == reason; }).name;
}

Reason parse_reason(std::string_view name) noexcept {
  return find_reason([name](const ReasonRow& row) { return row.name == name; }).reason;
}

Reason reason_of_etcd_text(std::string_view message) noexcept {
  const auto is_in_message = [message](const ReasonRow& row) {
    return !row.etcd_text.empty() && message.find(row.etcd_text) != std::string_view::npos;
  };
  return find_reason(is_in_message).reason;
}

}  // namespace aspen
