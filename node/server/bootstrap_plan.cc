#include "node/server/bootstrap_plan.h"

#include <algorithm>
#include <tuple>

#include "node/base/assert.h"
#include "node/crypto/sha256.h"

namespace aspen {

namespace {

using Replies = std::vector<std::optional<wire::ProbeReply>>;

constexpr const char* outdated_conversion =
    "refusing to join: this member's etcd log is newer than the one that was converted, so "
    "acknowledged writes could be lost. If the cluster has not served since the switch, start "
    "aspen-etcd on every member; then stop the members that do not log this, move their member/ "
    "away, and start them with --initial-cluster-state existing. If it has, move this member's "
    "member/ away and replace it; keep that folder, which has writes that the cluster lacks";

constexpr const char* start_every_member =
    ": start aspen-etcd on every member of the etcd cluster; if a member has lost its data, start "
    "it empty with --initial-cluster-state existing; if its host is gone, start etcd again and "
    "remove it";

bool is_newer(const LogId& log, const LogId& other) {
  return std::tie(log.term, log.index) > std::tie(other.term, other.index);
}

BootstrapStep wait_because(std::string reason) {
  return {BootstrapStep::Kind::wait, std::move(reason)};
}

std::string described(const config::InitialMember& member) {
  return (member.name.empty() ? "the member" : "member " + member.name) + " at " +
         member.peer_address;
}

BootstrapStep step_of_new_cluster(const config::InitialCluster& initial, std::size_t self,
                                  const Replies& replies) {
  const std::uint64_t group = candidacy_of(initial).group;
  for (std::size_t i = 0; i < replies.size(); ++i) {
    const wire::ProbeReply& reply = *replies[i];
    if (reply.name != initial.members[i].name) {
      return wait_because(described(initial.members[i]) + " calls itself " + reply.name +
                          ": correct --initial-cluster or its --name");
    }
    if (reply.cluster.value == 0 && reply.candidacy.group != group) {
      return wait_because(described(initial.members[i]) +
                          " has etcd's data, or another --initial-cluster, --initial-cluster-token "
                          "or --initial-cluster-state");
    }
  }
  const auto& first = *std::ranges::min_element(initial.members, {}, &config::InitialMember::name);
  if (&first == &initial.members[self]) return {BootstrapStep::Kind::found};
  return wait_because("waiting for " + described(first) + " to form the cluster");
}

BootstrapStep step_of_conversion(const config::InitialCluster& initial, std::size_t self,
                                 const Replies& replies) {
  const std::uint64_t group = candidacy_of(initial).group;
  const LogId origin = announced_origin(initial, replies);
  if (origin.index && is_newer(initial.etcd->last, origin))
    return wait_because(outdated_conversion);
  const auto rank = [&](std::size_t i) {
    const LogId& last = replies[i]->candidacy.last;
    return std::tie(last.term.value, last.index.value, initial.members[i].peer_address);
  };
  std::size_t voters = 0;
  std::size_t with_data = 0;
  std::optional<std::size_t> newest;
  for (std::size_t i = 0; i < replies.size(); ++i) {
    const std::optional<wire::ProbeReply>& reply = replies[i];
    if (reply && reply->cluster == initial.etcd->cluster) {
      return wait_because(described(initial.members[i]) +
                          " has converted etcd's data; waiting to be joined to it. If this node "
                          "was an Aspen member before, move member/ away and replace it, or "
                          "restore the snapshot on every member");
    }
    if (reply && reply->cluster.value != 0 && !initial.members[i].name.empty()) {
      return wait_because(
          described(initial.members[i]) +
          " belongs to another cluster than this member's etcd data. Keep this member's data. If "
          "that member lacks your keys, stop it and mount its volume, or move its member/ away and "
          "start it with --initial-cluster-state existing. If you are restoring a snapshot, "
          "restore it on every member. Replace this member only if that cluster has your keys");
    }
    if (initial.members[i].learner) continue;
    ++voters;
    if (!reply || reply->candidacy.group != group) continue;
    ++with_data;
    if (!newest || rank(i) > rank(*newest)) newest = i;
  }
  if (!newest || with_data <= voters / 2) {
    return wait_because(
        "fewer than a majority of the members have the data of this etcd cluster, so acknowledged "
        "writes may be missing: mount their data directories, or accept the loss with "
        "--force-new-cluster on one member only, the one that logs the highest term and index");
  }
  if (newest == self) return {BootstrapStep::Kind::convert};
  return wait_because("waiting for " + described(initial.members[*newest]) +
                      ", which has the newest etcd log, to convert it");
}

}  // namespace

wire::Candidacy candidacy_of(const config::InitialCluster& initial) {
  if (!initial.etcd && (initial.members.empty() || initial.existing)) return {};
  std::vector<std::string> lines;
  if (initial.etcd) {
    lines.push_back("etcd " + to_hex(initial.etcd->cluster.value));
  } else {
    lines.push_back("token " + initial.token);
    for (const auto& member : initial.members) {
      lines.push_back(member.name + "=" + member.peer_address);
    }
  }
  std::ranges::sort(lines);
  crypto::Sha256 hash;
  for (const std::string& line : lines) hash.update(line + "\n");
  const crypto::Digest digest = hash.finish();
  std::uint64_t group = 0;
  for (const char byte : crypto::view(digest).substr(0, sizeof(group))) {
    group = group << 8U | static_cast<unsigned char>(byte);
  }
  return {group | 1U, initial.etcd ? initial.etcd->last : LogId{}};
}

BootstrapStep next_bootstrap_step(const config::InitialCluster& initial, std::size_t self,
                                  const Replies& replies) {
  ASPEN_ASSERT(replies.size() == initial.members.size());
  ASPEN_ASSERT(self < replies.size() && replies[self].has_value());
  std::string missing;
  for (std::size_t i = 0; i < replies.size(); ++i) {
    if (replies[i] || initial.members[i].name.empty()) continue;
    missing += (missing.empty() ? "" : ", ") + described(initial.members[i]);
  }
  if (!missing.empty()) {
    return wait_because(
        "waiting for " + missing +
        (initial.etcd ? start_every_member : ": every listed member must run to form the cluster"));
  }
  return initial.etcd ? step_of_conversion(initial, self, replies)
                      : step_of_new_cluster(initial, self, replies);
}

wire::Candidacy origin_announcement(LogId origin) {
  constexpr std::uint64_t no_candidate = 2;  // the groups of candidates are odd
  return origin.index ? wire::Candidacy{no_candidate, origin} : wire::Candidacy{};
}

LogId announced_origin(const config::InitialCluster& initial, const Replies& replies) {
  ASPEN_ASSERT(initial.etcd.has_value());
  for (const std::optional<wire::ProbeReply>& reply : replies) {
    if (!reply || reply->cluster != initial.etcd->cluster) continue;
    if (reply->candidacy.last.index) return reply->candidacy.last;
  }
  return {};
}

// Safety: the origin is unknown if the assignment comes before the probe that brings it, or if no
// member has recorded it. But the configuration entry is the origin until there is a leader, and
// that needs one of the majority that acknowledged a later write in etcd.
std::string join_refusal(const config::InitialCluster& initial, const wire::Assign& assign,
                         LogId origin) {
  ASPEN_ASSERT(initial.etcd.has_value());
  if (assign.cluster != initial.etcd->cluster) {
    return "refusing to join: this member has etcd's data of another cluster. To discard it, move "
           "member/ away, then remove this member and add it again";
  }
  return is_newer(initial.etcd->last, origin.index ? origin : assign.entry) ? outdated_conversion
                                                                            : "";
}

}  // namespace aspen
