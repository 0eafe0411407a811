// Why a request failed, for programs that decide by it. A node sends the name in the trailer
// `aspen-reason`, and aspenctl passes it on to the operator. Names are part of the API. Pure.
#pragma once

#include <cstdint>
#include <string_view>

namespace aspen {

enum class Reason : std::uint8_t {
  none,
  quorum_loss,       // the member does not reach a majority of the voters
  learner_behind,    // a learner has to catch up before it votes
  login_required,    // the request has no user
  token_invalid,     // a new login may help
  auth_disabled,     // there is nothing to log in to
  no_root_user,      // authentication cannot be enabled yet
  no_root_role,      // the same
  role_exists,       // of a role that was to be added
  foreign_location,  // the backup location belongs to another cluster
  retrying,          // continuous backup has failed to write, and tries again
  prefix_read_only,  // a restore or move of the key prefix is under way
  prefix_moved,      // another cluster serves the key prefix
  prefix_not_empty,  // a restore or move would replace keys
  not_primary,       // the cluster is a standby, or was demoted
  standby_behind,    // it has not reached the demotion token yet
};

// Empty for Reason::none.
[[nodiscard]] std::string_view to_string(Reason reason) noexcept;
// Reason::none for a name that this release does not know.
[[nodiscard]] Reason parse_reason(std::string_view name) noexcept;
// For a message that came without a reason: from etcd, or with a rejected watch.
[[nodiscard]] Reason reason_of_etcd_text(std::string_view message) noexcept;

}  // namespace aspen
