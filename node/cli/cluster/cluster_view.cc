#include "node/cli/cluster/cluster_view.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string_view>
#include <tuple>

#include "node/base/ids.h"

namespace aspen::cli {
namespace {

// What the client says first; the column says it already.
constexpr std::string_view cannot_connect = "cannot connect: ";

// A cluster as those say who answered with its id.
struct Cluster {
  std::uint64_t id = 0;  // 0: the nodes without one
  std::vector<const Answer*> answers{};
  const aspen::v1::StateResponse* newest = nullptr;  // knows the members; null if nobody does
};

struct Row {
  std::string name;
  std::uint64_t node_id = 0;
  std::string endpoint;
  const Answer* answer = nullptr;  // null: there is none
  std::string condition{};
};

bool was_removed(const aspen::v1::StateResponse& state) {
  return state.state() == aspen::v1::NODE_STATE_REMOVED;
}

std::string address_of(const std::string& client_address) {
  const auto endpoint = client::parse_endpoint(client_address);
  return endpoint ? endpoint->name : client_address;
}

const aspen::v1::Member* find_member(const aspen::v1::StateResponse& state, std::uint64_t id) {
  const auto found = std::ranges::find_if(
      state.members(), [id](const auto& member) { return member.node_id() == id; });
  return found == state.members().end() ? nullptr : &*found;
}

std::vector<Cluster> clusters_of(const std::vector<Answer>& answers) {
  std::vector<Cluster> clusters;
  for (const Answer& answer : answers) {
    if (!answer.state || answer.state->cluster_id() == 0) continue;
    const std::uint64_t id = answer.state->cluster_id();
    auto cluster = std::ranges::find(clusters, id, &Cluster::id);
    if (cluster == clusters.end()) cluster = clusters.insert(cluster, Cluster{id});
    cluster->answers.push_back(&answer);
    const auto& state = *answer.state;
    const bool newer = cluster->newest == nullptr ||
                       state.config_id().index() > cluster->newest->config_id().index();
    if (!was_removed(state) && state.members_size() > 0 && newer) cluster->newest = &state;
  }
  return clusters;
}

std::string condition_of(const Answer& answer) {
  if (!answer.state) {
    std::string message = answer.state.error().message;
    if (message.starts_with(cannot_connect)) message.erase(0, cannot_connect.size());
    return "unreachable" + (message.empty() ? "" : ": " + message);
  }
  const auto& state = *answer.state;
  const bool uninitialised = state.state() == aspen::v1::NODE_STATE_UNINITIALISED;
  const bool ordinary = state.awaits_init() || state.reason().empty();
  if (uninitialised && ordinary)
    return "not initialised: if it had data, check --data-dir and its volume; if it is new, run "
           "`aspenctl cluster init`";
  if (!state.reason().empty()) return "not ready: " + state.reason();
  if (!state.warning().empty()) return "ready, but " + state.warning();
  return state.disk_full() ? "ready, but the disk is full: delete keys, compact, or free disk space"
                           : "ready";
}

// Of a member whose node did not answer as this member.
Row absent(const aspen::v1::Member& member, const std::vector<Answer>& answers) {
  Row row{member.name().empty() ? "-" : member.name(), member.node_id(), "-"};
  if (member.client_addresses().empty()) {
    const bool votes = member.role() == aspen::v1::MEMBER_ROLE_VOTER;
    row.condition =
        std::string("has never started") + (votes ? ", but counts toward the quorum" : "");
    return row;
  }
  row.endpoint = address_of(member.client_addresses(0));
  const auto there = std::ranges::find_if(
      answers, [&member](const Answer& answer) { return has_address(member, answer.endpoint); });
  if (there == answers.end()) {
    row.condition = "was not queried";
    return row;
  }
  row.endpoint = there->endpoint;
  row.answer = &*there;
  row.condition = condition_of(*there);
  if (!there->state) return row;
  const std::uint64_t other = there->state->cluster_id();
  if (other != 0) {
    row.answer = nullptr;
    row.condition = "the address is in use by a node of another cluster, " + to_hex(other);
  } else if (there->state->state() == aspen::v1::NODE_STATE_UNINITIALISED) {
    row.condition =
        "not ready: the node has no data for this cluster; check its data directory, and replace "
        "the member if the data is lost";
  }
  return row;
}

Row row_of(const Answer& answer) {
  Row row{"-", 0, answer.endpoint, &answer, condition_of(answer)};
  if (!answer.state) return row;
  row.name = answer.state->name();
  row.node_id = answer.state->node_id();
  return row;
}

// Until the snapshot is prepared, only the leader knows what the member waits for.
bool awaits_snapshot(const Cluster& cluster, const aspen::v1::StateResponse& state) {
  if (state.has_snapshot() || state.reason().empty()) return false;
  const auto awaits = [&state](const aspen::v1::PeerMetrics& peer) {
    return peer.node_id() == state.node_id() && peer.needs_snapshot();
  };
  return std::ranges::any_of(cluster.answers, [&awaits](const Answer* answer) {
    return answer->metrics && std::ranges::any_of(answer->metrics->peers(), awaits);
  });
}

std::vector<Row> rows_of(const Cluster& cluster, const std::vector<Answer>& answers) {
  std::vector<Row> rows;
  std::set<std::uint64_t> present;
  for (const Answer* answer : cluster.answers) {
    // One member may be asked at several addresses.
    if (!present.insert(answer->state->node_id()).second) continue;
    Row row = row_of(*answer);
    if (awaits_snapshot(cluster, *answer->state)) {
      row.condition += "; waiting for a snapshot from the leader";
    }
    const bool member = cluster.newest == nullptr ||
                        find_member(*cluster.newest, answer->state->node_id()) != nullptr;
    if (!member && !was_removed(*answer->state)) {
      row.condition = "not ready: this member was removed from the cluster";
    }
    rows.push_back(std::move(row));
  }
  if (cluster.newest == nullptr) return rows;
  for (const auto& member : cluster.newest->members()) {
    if (!present.contains(member.node_id())) rows.push_back(absent(member, answers));
  }
  return rows;
}

// The leader that the members of the newest term know.
std::string leader_of(const Cluster& cluster) {
  const aspen::v1::StateResponse* newest = nullptr;
  for (const Answer* answer : cluster.answers) {
    const auto& state = *answer->state;
    if (was_removed(state) || !state.has_leader()) continue;
    if (newest == nullptr || state.term() > newest->term()) newest = &state;
  }
  return newest == nullptr ? "" : newest->leader().name();
}

// Adds the record of a member's link to `peer`, and returns its description.
std::string add_link(const aspen::v1::StateResponse& state, const aspen::v1::Member& peer,
                     Records& links) {
  const auto& up = state.links().up();
  const auto link = std::ranges::find(up, peer.node_id(), &aspen::v1::PeerLink::node_id);
  const char* missing = state.has_links() ? "down" : "unknown";
  std::string transport = link == up.end() ? missing : link->transport();
  links.list.push_back({{"peer", peer.name()}, {"transport", transport}});
  if (link == up.end()) return transport;
  links.list.back().emplace_back("encrypted", link->encrypted());
  return transport + (link->encrypted() ? " (encrypted)" : " (plaintext)");
}

// The summary names the peers only if their links differ.
Records links_of(const aspen::v1::StateResponse& state) {
  Records links;
  std::set<std::string> kinds;
  for (const auto& peer : state.members()) {
    if (peer.node_id() == state.node_id()) continue;
    const std::string kind = add_link(state, peer, links);
    kinds.insert(kind);
    if (!links.summary.empty()) links.summary += ", ";
    links.summary += (peer.name().empty() ? to_hex(peer.node_id()) : peer.name()) + ": " + kind;
  }
  if (kinds.size() <= 1) links.summary = kinds.empty() ? "-" : *kinds.begin();
  return links;
}

// A new learner knows its role only once it has the configuration, which may take a snapshot.
std::string role_in(const Cluster& cluster, const Answer& answer) {
  const aspen::v1::Member* listed =
      cluster.newest == nullptr ? nullptr : find_member(*cluster.newest, answer.state->node_id());
  const bool learns = listed != nullptr && listed->role() == aspen::v1::MEMBER_ROLE_LEARNER;
  return learns ? "learner" : role_of(answer);
}

std::vector<Cell> cells_of(const Cluster& cluster, const Row& row) {
  const Answer* answer = row.answer;
  const bool reachable = answer != nullptr && answer->state.has_value();
  const bool measured = reachable && answer->metrics;
  return {row.name,
          row.node_id == 0 ? std::string("-") : to_hex(row.node_id),
          row.endpoint,
          reachable ? role_in(cluster, *answer) : std::string("-"),
          std::uint64_t{reachable ? answer->state->term() : 0},
          std::uint64_t{measured ? answer->metrics->commit().index() : 0},
          std::uint64_t{measured ? answer->metrics->applied().index() : 0},
          std::int64_t{reachable && answer->status ? answer->status->dbsize() : 0},
          reachable,
          reachable ? links_of(*answer->state) : Records{"-"},
          row.condition};
}

Report report_of(const Cluster& cluster, std::vector<Row> rows) {
  std::ranges::sort(rows, {}, [](const Row& row) { return std::tie(row.name, row.endpoint); });
  Report report;
  report.facts.emplace_back("cluster_id", to_hex(cluster.id));
  report.facts.emplace_back("leader", leader_of(cluster));
  report.list = "members";
  report.columns = {"name",      "node_id",      "endpoint",      "role",
                    "term",      "commit_index", "applied_index", "db_size_bytes",
                    "reachable", "links",        "condition"};
  for (const Row& row : rows) report.rows.push_back(cells_of(cluster, row));
  return report;
}

}  // namespace

bool has_address(const aspen::v1::Member& member, const std::string& address) {
  return std::ranges::any_of(member.client_addresses(), [&address](const std::string& known) {
    return address_of(known) == address;
  });
}

std::string role_of(const Answer& answer) {
  if (answer.state->role() == aspen::v1::MEMBER_ROLE_LEARNER) return "learner";
  switch (static_cast<int>(answer.state->raft_state())) {
    case aspen::v1::RAFT_STATE_LEADER:
      return "leader";
    case aspen::v1::RAFT_STATE_FOLLOWER:
      return "follower";
    case aspen::v1::RAFT_STATE_CANDIDATE:
    case aspen::v1::RAFT_STATE_PRE_CANDIDATE:
      return "candidate";
    default:
      return "-";
  }
}

std::vector<std::vector<std::string>> not_asked(const std::vector<Answer>& answers) {
  std::set<std::uint64_t> known;
  for (const Answer& answer : answers) {
    if (answer.state) known.insert(answer.state->node_id());
  }
  std::vector<std::vector<std::string>> addresses;
  for (const Answer& answer : answers) {
    if (!answer.state) continue;
    for (const auto& member : answer.state->members()) {
      const bool asked = std::ranges::any_of(
          answers, [&member](const Answer& one) { return has_address(member, one.endpoint); });
      const auto& clients = member.client_addresses();
      if (asked || clients.empty() || !known.insert(member.node_id()).second) continue;
      addresses.emplace_back(clients.begin(), clients.end());
    }
  }
  return addresses;
}

Report describe_clusters(const std::vector<Answer>& answers) {
  std::vector<Cluster> clusters = clusters_of(answers);
  // One that was only met at the address of a former member is none that was asked for.
  std::erase_if(clusters, [](const Cluster& cluster) {
    return std::ranges::none_of(
        cluster.answers, [](const Answer* answer) { return answer->named == Named::by_user; });
  });
  if (clusters.empty()) clusters.emplace_back();
  std::vector<std::vector<Row>> rows;
  std::set<const Answer*> shown;
  for (const Cluster& cluster : clusters) {
    rows.push_back(rows_of(cluster, answers));
    for (const Row& row : rows.back()) shown.insert(row.answer);
    shown.insert(cluster.answers.begin(), cluster.answers.end());
  }
  // Those who belong to no cluster, or do not answer, stand with the first one.
  for (const Answer& answer : answers) {
    if (answer.named == Named::by_user && !shown.contains(&answer)) {
      rows.front().push_back(row_of(answer));
    }
  }
  Report report = report_of(clusters.front(), std::move(rows.front()));
  report.others = "other_clusters";
  for (std::size_t i = 1; i < clusters.size(); ++i) {
    report.reports.push_back(report_of(clusters[i], std::move(rows[i])));
  }
  if (clusters.size() > 1) {
    report.note = "The endpoints belong to " + std::to_string(clusters.size()) +
                  " different clusters, which do not share data:";
  }
  return report;
}

}  // namespace aspen::cli
