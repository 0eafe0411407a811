// The facts as the rules ask about them. What is true of the membership is what a leader says that
// a majority follows; without one, nothing is concluded about members.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "operator/plan/plan.h"

namespace aspen::plan {

using Ids = std::set<std::uint64_t>;

// A wait of this length is reported as a fault.
inline constexpr std::int64_t noticed_seconds = 600;

class View {
 public:
  // `facts` outlives the view.
  explicit View(const Facts& facts);

  [[nodiscard]] const Facts& facts() const noexcept { return facts_; }
  [[nodiscard]] const api::Cluster& cluster() const noexcept { return facts_.cluster; }
  [[nodiscard]] const api::Spec& spec() const noexcept { return facts_.cluster.spec; }
  // How many of the pods vote once the specification is met: the ordinals below it.
  [[nodiscard]] int voters_wanted() const noexcept { return voters_wanted_; }

  // The report of the leader of the highest term that a majority of voters follows; null: none.
  [[nodiscard]] const api::NodeReport* leader() const noexcept { return leader_; }
  // The configuration that it says is in force; empty without one.
  [[nodiscard]] const std::vector<api::ReportedMember>& members() const noexcept;
  [[nodiscard]] bool joint() const noexcept;
  // The configuration is not joint, and a majority has it: no leader to come can take it back.
  [[nodiscard]] bool at_rest() const noexcept;
  // Members of an ordinal's name: two while a lost one is replaced.
  [[nodiscard]] std::vector<const api::ReportedMember*> members_of(int ordinal) const;
  // Null unless there is exactly one.
  [[nodiscard]] const api::ReportedMember* member_of(int ordinal) const;
  [[nodiscard]] const api::ReportedMember* find(std::uint64_t node_id) const;
  [[nodiscard]] std::optional<int> ordinal(const api::ReportedMember& member) const;

  [[nodiscard]] Ids voters() const;
  // The leader hears from it, or it leads.
  [[nodiscard]] bool active(std::uint64_t node_id) const;
  // Active, and its log is at most lag_max entries behind the commit index.
  [[nodiscard]] bool caught_up(std::uint64_t node_id) const;
  // A majority of `voters` is caught up even without `without` (a node id, 0: nobody).
  [[nodiscard]] bool safe(const Ids& voters, std::uint64_t without) const;
  // Of `among`, but not `except`, the caught-up member with the longest log; 0: there is none.
  [[nodiscard]] std::uint64_t best(const Ids& among, std::uint64_t except) const;

  // Null: there is none.
  [[nodiscard]] const Pod* pod(int ordinal) const noexcept;
  [[nodiscard]] const Claim* claim(int ordinal) const noexcept;
  [[nodiscard]] const api::NodeReport* report(int ordinal) const noexcept;
  // Whether its node has a report, and is not unreachable.
  [[nodiscard]] bool answers(int ordinal) const noexcept;
  // The StatefulSet as it was seen, with so many replicas.
  [[nodiscard]] SetReplicas scaled(int replicas) const;
  // The Node that its pod is on or, while it waits for one, that has its volume; empty: not known.
  [[nodiscard]] std::string host(int ordinal) const;
  // Whether its claim was deleted, and stays for as long as its pod.
  [[nodiscard]] bool volume_leaves(int ordinal) const noexcept;
  // How many pods may be needed to hear of a majority: those that are asked for, those of voters
  // that any node lists, and those whom an Init listed. Where nobody knows whose volumes there are,
  // also theirs.
  [[nodiscard]] int pods_needed() const;
  // How many pods read all volumes that there are.
  [[nodiscard]] int pods_of_volumes() const;
  // Why no node runs there, as Kubernetes says; empty: it says nothing.
  [[nodiscard]] std::string obstruction(int ordinal) const;
  // Such as "receiving a snapshot: 42% of 20.0 GiB"; empty if the member needs no snapshot.
  [[nodiscard]] std::string snapshot_transfer(int ordinal) const;
  // The pod is ready, and its node does not say otherwise.
  [[nodiscard]] bool ready(int ordinal) const noexcept;
  // Those of all replicas are.
  [[nodiscard]] bool all_ready() const noexcept;
  // No leader reports, but a quorum of the last known voters has ready pods, and some of those do
  // not answer: the fault may lie between the operator and the members.
  [[nodiscard]] bool unreachable() const;
  // The pod was made of another template than the present one, or has to remount its volume.
  [[nodiscard]] bool outdated(const Pod& pod) const noexcept;
  // It is on a disk of Nodes that do not exist any more, or are out of service for good.
  [[nodiscard]] bool volume_lost(const Claim& claim) const;

  // Hibernated, and its last pod has ended.
  [[nodiscard]] bool asleep() const noexcept;
  // It was hibernated, and its pods have had little time to elect a leader again.
  [[nodiscard]] bool resumes() const;
  // Its data was restored or found on the volumes a moment ago, and it has had no leader since.
  [[nodiscard]] bool starts_on_data() const;

  // Whom an Init listed that was sent and whose end is not known; empty: none was sent. Only the
  // same Init goes on where it stopped, whatever is asked for by now.
  [[nodiscard]] std::vector<int> founders() const;

  // It runs with an id that the configuration does not have, and no leader speaks to it: it was
  // removed while it was away, or added by an entry that was lost. Ids are never given twice.
  // Precondition: there is a leader.
  [[nodiscard]] bool stranger(const api::NodeReport& report) const;

  // It was made of a lost one, and its pods have had little time to elect a leader.
  [[nodiscard]] bool recovers() const;
  // It has the disk of a cluster that was lost, and that this one was made of.
  [[nodiscard]] bool given_up(const api::NodeReport& report) const;

  // Since when the status has named this operation; nothing if it names another one. Never later
  // than now: a clock that was ahead would otherwise hold up what waits for some seconds.
  [[nodiscard]] std::optional<std::int64_t> under_way(const std::string& type,
                                                      const std::string& subject) const;
  // For so long that people should know of it.
  [[nodiscard]] bool lasts(const std::string& type, const std::string& subject) const;

 private:
  [[nodiscard]] std::uint64_t match(std::uint64_t node_id) const;
  [[nodiscard]] bool follows_majority(const api::NodeReport& report) const;

  const Facts& facts_;
  const api::NodeReport* leader_ = nullptr;
  int voters_wanted_ = 1;
};

}  // namespace aspen::plan
