#include "node/server/config/initial_cluster.h"

#include <algorithm>

#include "node/base/limits.h"
#include "node/base/membership.h"
#include "node/base/text.h"
#include "node/base/written_address.h"

namespace aspen::config {

Result<std::vector<InitialMember>> parse_initial_cluster(std::string_view text) {
  std::vector<InitialMember> members;
  for (const std::string& item : split_list(text)) {
    const std::size_t equals = item.find('=');
    const std::string name = item.substr(0, equals);
    if (equals == std::string::npos || !valid_name(name)) {
      return fail(Code::invalid_argument,
                  "expected NAME=ADDRESS for each member, such as n1=10.0.0.1:2380,n2=...");
    }
    const Result<WrittenAddress> address = parse_written_address(item.substr(equals + 1));
    if (!address) return tl::unexpected(address.error());
    if (address->host.empty() || !valid_address(address->text())) {
      return fail(Code::invalid_argument, "each member needs a host and a port");
    }
    if (std::ranges::count(members, name, &InitialMember::name) > 0) continue;
    if (std::ranges::count(members, address->text(), &InitialMember::peer_address) > 0) {
      return fail(Code::invalid_argument, "two members have the same peer address");
    }
    members.push_back({name, address->text()});
  }
  if (members.empty() || members.size() > limits::members_max) {
    return fail(Code::invalid_argument, "expected one to seven members");
  }
  return members;
}

}  // namespace aspen::config
