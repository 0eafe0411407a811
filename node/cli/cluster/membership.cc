#include "node/cli/cluster/membership.h"

#include <grpcpp/support/status_code_enum.h>

#include <chrono>
#include <utility>

#include "node/base/ids.h"
#include "node/port/retry.h"

namespace aspen::cli {
namespace {

// What passes by itself is tried again so often, and after so long.
constexpr int attempts_max = 20;
constexpr Duration retry_interval = std::chrono::milliseconds(500);

// Nothing took effect, and the same request may succeed soon: the node asked knew an older
// membership, another change is under way, or a leader is being elected.
bool passes(const client::Failure& failure) {
  if (failure.conclusion != client::Conclusion::refused) return false;
  return failure.status == ::grpc::StatusCode::ABORTED ||
         (failure.status == ::grpc::StatusCode::UNAVAILABLE &&
          (failure.code == Code::unavailable || failure.code == Code::no_leader));
}

// The name if it has one, else the id.
std::string called(const aspen::v1::Member& member) {
  return member.name().empty() ? to_hex(member.node_id()) : member.name();
}

// While one member replaces another, both may have one name.
client::Outcome<aspen::v1::Member> find(const aspen::v1::StateResponse& state,
                                        const std::string& who) {
  const aspen::v1::Member* found = nullptr;
  for (const auto& member : state.members()) {
    if (to_hex(member.node_id()) == who) return member;
    if (member.name() != who) continue;
    if (found != nullptr) {
      return client::refused("several members are named '" + who + "': specify the member ID");
    }
    found = &member;
  }
  if (found != nullptr) return *found;
  return client::refused("no member has the name or ID '" + who + "'; see `aspenctl member list`");
}

// Of a node that knows the members. One that starts will know them soon.
client::Outcome<aspen::v1::StateResponse> known_state(client::Client& client) {
  auto state = client.any_state();
  if (!state || state->members_size() > 0) return state;
  const bool starts = state->state() == aspen::v1::NODE_STATE_STARTING;
  client::Failure failure{client::Conclusion::refused, state->reason(), "", Code::uninitialised};
  if (starts) failure.code = Code::unavailable;
  if (starts) failure.status = ::grpc::StatusCode::UNAVAILABLE;
  return tl::unexpected(std::move(failure));
}

// `attempt(state)` builds its request on the state it is given.
auto on_newest_state(client::Client& client, const Progress& progress, const auto& attempt) {
  std::string told;
  int attempts = 0;
  const auto call = [&] { return known_state(client).and_then(attempt); };
  return retry(retry_interval, call, [&](const client::Failure& failure) {
    if (!passes(failure) || ++attempts == attempts_max) return false;
    if (std::exchange(told, failure.message) != failure.message) progress("waiting: " + told);
    return true;
  });
}

Report report_of(std::uint64_t node_id, const std::string& name, const std::string& role) {
  return Report{.facts = {{"node_id", to_hex(node_id)}, {"name", name}, {"role", role}}};
}

// A learner that lags is waited for.
client::Outcome<Report> promote(client::Client& client, const aspen::v1::Member& member,
                                const CatchUp& catch_up, const Progress& progress) {
  const auto until = std::chrono::steady_clock::now() + catch_up.wait;
  std::string told;
  const auto call = [&] { return client.promote(member.node_id()); };
  const auto promoted = retry(retry_interval, call, [&](client::Failure& failure) {
    const bool waits = failure.reason == Reason::learner_behind;
    if (!waits && !passes(failure)) return false;
    if (std::chrono::steady_clock::now() >= until) {
      failure.message = called(member) + " did not catch up in time and remains a learner; " +
                        "run `aspenctl member promote " + called(member) + "` later";
      return false;
    }
    const std::string line =
        waits ? "waiting for " + called(member) + " to catch up" : "waiting: " + failure.message;
    if (std::exchange(told, line) != line) progress(line);
    catch_up.observe(client, member);
    return true;
  });
  if (!promoted) return tl::unexpected(promoted.error());
  progress(called(member) + " is a voter");
  return report_of(member.node_id(), member.name(), "voter");
}

// The member that `who` stands for beside `fresh`, which may have the same name.
client::Outcome<aspen::v1::Member> find_replaced(aspen::v1::StateResponse state,
                                                 const std::string& who, std::uint64_t fresh) {
  auto& members = *state.mutable_members();
  for (int i = 0; i < members.size(); ++i) {
    if (members[i].node_id() == fresh) members.DeleteSubrange(i, 1);
  }
  return find(state, who);
}

// One joint change from the voters with the lost member to those with the new one.
client::Outcome<aspen::v1::ChangeMembershipResponse> exchange(client::Client& client,
                                                              const aspen::v1::Member& lost,
                                                              const aspen::v1::Member& fresh,
                                                              const Progress& progress) {
  return on_newest_state(client, progress, [&](const aspen::v1::StateResponse& state) {
    aspen::v1::ChangeMembershipRequest request;
    *request.mutable_expect() = state.config_id();
    request.set_leaving(aspen::v1::ChangeMembershipRequest::LEAVING_REMOVED);
    for (const auto& member : state.members()) {
      const bool votes = member.role() == aspen::v1::MEMBER_ROLE_VOTER;
      if (votes && member.node_id() != lost.node_id()) request.add_voters(member.node_id());
    }
    request.add_voters(fresh.node_id());
    return client.change_membership(request);
  });
}

std::vector<std::string> without_scheme(
    const google::protobuf::RepeatedPtrField<std::string>& urls) {
  std::vector<std::string> addresses;
  for (const std::string& url : urls) {
    const std::size_t at = url.find("://");
    addresses.push_back(at == std::string::npos ? url : url.substr(at + 3));
  }
  return addresses;
}

// A learner whose place is taken has no vote to hand on: it is removed, and the new one learns.
client::Outcome<Report> finish_replacing(client::Client& client, const aspen::v1::Member& fresh,
                                         const AddArguments& arguments, const Progress& progress) {
  const auto state = known_state(client);
  if (!state) return tl::unexpected(state.error());
  const auto lost = find_replaced(*state, arguments.replaces, fresh.node_id());
  if (!lost) return tl::unexpected(lost.error());
  if (lost->role() != aspen::v1::MEMBER_ROLE_VOTER) {
    auto removed = member_remove(client, to_hex(lost->node_id()), progress);
    if (!removed) return removed;
    return report_of(fresh.node_id(), fresh.name(), "learner");
  }
  const auto until = std::chrono::steady_clock::now() + arguments.catch_up.wait;
  bool told = false;
  const auto call = [&] { return exchange(client, *lost, fresh, progress); };
  const auto exchanged = retry(retry_interval, call, [&](client::Failure& failure) {
    if (failure.reason != Reason::learner_behind) return false;
    if (std::chrono::steady_clock::now() >= until) {
      failure.message =
          called(fresh) + " did not catch up in time: run the same command again later";
      return false;
    }
    if (!std::exchange(told, true)) progress("waiting for " + called(fresh) + " to catch up");
    arguments.catch_up.observe(client, fresh);
    return true;
  });
  if (!exchanged) return tl::unexpected(exchanged.error());
  progress(called(fresh) + " replaced " + to_hex(lost->node_id()) + " as a voter");
  return report_of(fresh.node_id(), fresh.name(), "voter");
}

// 0: nobody.
client::Outcome<std::uint64_t> replaced_id(const aspen::v1::StateResponse& state,
                                           const AddArguments& arguments) {
  if (arguments.replaces.empty()) return 0;
  // After a try that was left half done two members have the address; the one that votes is older.
  for (const auto& member : state.members()) {
    const bool meant = member.name() == arguments.replaces &&
                       member.peer_address() == arguments.member.peer_address &&
                       member.role() == aspen::v1::MEMBER_ROLE_VOTER;
    if (meant) return member.node_id();
  }
  const auto found = find(state, arguments.replaces);
  if (!found) return tl::unexpected(found.error());
  return found->node_id();
}

}  // namespace

tl::expected<Member, std::string> parse_member(const std::string& text) {
  Member member;
  for (const std::string& part : client::split_endpoints(text)) {
    const std::size_t equals = part.find('=');
    const std::string key = part.substr(0, equals);
    const std::string value = equals == std::string::npos ? "" : part.substr(equals + 1);
    if (value.empty()) return tl::unexpected("'" + part + "' has no value");
    const auto address = client::parse_endpoint(value);
    const bool named = address && valid_address(address->name);
    if ((key == "peer" || key == "client") && !named) {
      return tl::unexpected("'" + part + "' is not HOST:PORT");
    }
    if (key == "name") {
      if (!valid_name(value)) {
        return tl::unexpected<std::string>("the name must be text of at most 255 bytes");
      }
      member.name = value;
    } else if (key == "peer") {
      member.peer_address = address->name;
    } else if (key == "client") {
      member.client_addresses.push_back(address->name);
    } else {
      return tl::unexpected("'" + key + "' is not one of name, peer, client");
    }
  }
  std::string absent;
  if (member.client_addresses.empty()) absent = "client= is missing";
  if (member.peer_address.empty()) absent = "peer= is missing";
  if (member.name.empty()) absent = "name= is missing";
  if (!absent.empty()) return tl::unexpected(absent);
  return member;
}

client::Outcome<Report> cluster_init(client::Client& client, const InitArguments& arguments) {
  aspen::v1::InitRequest request;
  if (arguments.cluster_id != 0) request.set_cluster_id(arguments.cluster_id);
  for (const Member& member : arguments.members) {
    auto& spec = *request.add_members();
    spec.set_name(member.name);
    spec.set_peer_address(member.peer_address);
    for (const auto& address : member.client_addresses) spec.add_client_addresses(address);
  }
  request.set_standby(arguments.standby);
  const auto response = client.init(0, request);
  if (!response) return tl::unexpected(response.error());
  Report report;
  report.facts.emplace_back("cluster_id", to_hex(response->cluster_id()));
  report.list = "members";
  report.columns = {"name", "node_id", "peer_address", "client_addresses"};
  for (const auto& member : response->members()) {
    const auto& addresses = member.client_addresses();
    report.rows.push_back({member.name(), to_hex(member.node_id()), member.peer_address(),
                           std::vector<std::string>(addresses.begin(), addresses.end())});
  }
  return report;
}

client::Outcome<Report> member_list(client::Client& client) {
  const auto response = client.member_list();
  if (!response) return tl::unexpected(response.error());
  Report report;
  report.facts.emplace_back("cluster_id", to_hex(response->header().cluster_id()));
  report.list = "members";
  report.columns = {"name", "node_id", "peer_addresses", "client_addresses", "role"};
  for (const auto& member : response->members()) {
    report.rows.push_back({member.name(), to_hex(member.id()), without_scheme(member.peerurls()),
                           without_scheme(member.clienturls()),
                           std::string(member.islearner() ? "learner" : "voter")});
  }
  return report;
}

client::Outcome<Report> member_add(client::Client& client, const AddArguments& arguments,
                                   const Progress& progress) {
  aspen::v1::AddLearnerRequest request;
  auto& spec = *request.mutable_member();
  spec.set_name(arguments.member.name);
  spec.set_peer_address(arguments.member.peer_address);
  for (const auto& address : arguments.member.client_addresses) spec.add_client_addresses(address);
  progress("adding " + arguments.member.name + " as a learner");
  const auto added = on_newest_state(
      client, progress,
      [&](const aspen::v1::StateResponse& state) -> client::Outcome<aspen::v1::AddLearnerResponse> {
        const auto replaced = replaced_id(state, arguments);
        if (!replaced) return tl::unexpected(replaced.error());
        *request.mutable_expect() = state.config_id();
        request.set_replaces(*replaced);
        return client.add_learner(request);
      });
  if (!added) return tl::unexpected(added.error());
  const auto& member = added->member();
  if (member.role() == aspen::v1::MEMBER_ROLE_VOTER) {
    progress(called(member) + " is already a voter");
    return report_of(member.node_id(), member.name(), "voter");
  }
  progress(called(member) + " is a learner with ID " + to_hex(member.node_id()));
  if (arguments.joining == Joining::learner) {
    return report_of(member.node_id(), member.name(), "learner");
  }
  if (!arguments.replaces.empty()) return finish_replacing(client, member, arguments, progress);
  return promote(client, member, arguments.catch_up, progress);
}

client::Outcome<Report> member_promote(client::Client& client, const std::string& who,
                                       const CatchUp& catch_up, const Progress& progress) {
  const auto state = known_state(client);
  if (!state) return tl::unexpected(state.error());
  const auto member = find(*state, who);
  if (!member) return tl::unexpected(member.error());
  return promote(client, *member, catch_up, progress);
}

client::Outcome<Report> member_remove(client::Client& client, const std::string& who,
                                      const Progress& progress) {
  aspen::v1::Member member;
  const auto removed = on_newest_state(
      client, progress,
      [&](const aspen::v1::StateResponse& state) -> client::Outcome<aspen::v1::RemoveNodeResponse> {
        const auto found = find(state, who);
        if (!found) return tl::unexpected(found.error());
        member = *found;
        aspen::v1::RemoveNodeRequest request;
        *request.mutable_expect() = state.config_id();
        request.set_node_id(member.node_id());
        return client.remove_node(request);
      });
  if (!removed) return tl::unexpected(removed.error());
  progress(called(member) + " was removed from the cluster");
  return report_of(member.node_id(), member.name(), "removed");
}

client::Outcome<Report> transfer_leader(client::Client& client, const std::string& who) {
  std::uint64_t to = 0;
  if (!who.empty()) {
    const auto state = known_state(client);
    if (!state) return tl::unexpected(state.error());
    const auto member = find(*state, who);
    if (!member) return tl::unexpected(member.error());
    to = member->node_id();
  }
  const auto response = client.transfer_leadership(to);
  if (!response) return tl::unexpected(response.error());
  return Report{.facts = {{"leader", response->leader().name()},
                          {"node_id", to_hex(response->leader().node_id())},
                          {"term", std::uint64_t{response->term()}}}};
}

client::Outcome<Report> node_drain(client::Client& client) {
  const auto before = client.state(0);
  if (!before) return tl::unexpected(before.error());
  const auto drained = client.drain(0);
  if (!drained) return tl::unexpected(drained.error());
  return report_of(before->node_id(), before->name(), "drained");
}

}  // namespace aspen::cli
