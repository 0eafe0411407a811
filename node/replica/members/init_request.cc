#include "node/replica/members/init_request.h"

#include <set>
#include <string>

#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::replica {

namespace {

Result<void> validate_member(const membership::Founder& member) {
  if (!valid_name(member.name)) {
    return fail(Code::invalid_argument,
                "init: every member needs a name of 1 to 255 bytes of UTF-8, without control "
                "characters");
  }
  if (!valid_address(member.peer_address)) {
    return fail(Code::invalid_argument, "init: a member's peer address must be HOST:PORT");
  }
  if (member.client_addresses.empty() ||
      member.client_addresses.size() > limits::member_addresses_max) {
    return fail(Code::invalid_argument, "init: every member needs 1 to 16 client addresses");
  }
  for (const std::string& address : member.client_addresses) {
    if (!valid_address(address)) {
      return fail(Code::invalid_argument, "init: a member's client address must be HOST:PORT");
    }
  }
  return {};
}

}  // namespace

Result<void> validate(const InitCluster& request) {
  if (request.members.empty() || request.members.size() > limits::voters_max) {
    return fail(Code::invalid_argument, "init: expected one to seven members");
  }
  if (request.cluster && request.cluster->value == 0) {
    return fail(Code::invalid_argument, "init: the cluster id must not be 0");
  }
  std::set<std::string> names;
  std::set<std::string> addresses;
  for (const membership::Founder& member : request.members) {
    if (Result<void> valid = validate_member(member); !valid) return valid;
    if (!names.insert(member.name).second) {
      return fail(Code::invalid_argument, "init: two members have the same name");
    }
    if (!addresses.insert(member.peer_address).second) {
      return fail(Code::invalid_argument, "init: two members have the same peer address");
    }
  }
  ASPEN_ASSERT(names.size() == request.members.size());
  return {};
}

Result<std::size_t> find_self(const InitCluster& request, std::string_view name) {
  for (std::size_t i = 0; i < request.members.size(); ++i) {
    if (request.members[i].name == name) return i;
  }
  return fail(
      Code::invalid_argument,
      "init: the node that received the request is not among the members: names must equal --name");
}

bool same_cluster(const InitCluster& request, ClusterId cluster, const Config& config) {
  if (request.cluster && *request.cluster != cluster) return false;
  if (request.members.size() != config.members.size()) return false;
  for (const membership::Founder& asked : request.members) {
    bool found = false;
    for (const Member& member : config.members) {
      found = found || (member.name == asked.name && member.peer_address == asked.peer_address &&
                        member.client_addresses == asked.client_addresses);
    }
    if (!found) return false;
  }
  return true;
}

}  // namespace aspen::replica
