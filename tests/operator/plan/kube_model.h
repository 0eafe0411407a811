// The part of Kubernetes that a cluster lives in: Nodes, the StatefulSet with its controller
// (Parallel, OnDelete), pods, claims and their volumes, as they behave from tick to tick.
//
// Owner and thread: one world.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "operator/plan/plan.h"
#include "tests/operator/plan/raft_model.h"

namespace aspen::plan::model {

// On a disk of one Node, usable in one zone, or anywhere.
enum class Volumes { local, zonal, network };
inline constexpr int zones = 3;  // Node i is in zone i % zones

struct HostModel {
  bool exists = true;
  bool powered = true;
  bool cut = false;  // from every other one and from the API server
  bool cordoned = false;
  bool out_of_service = false;
  bool unlabelled = false;  // its labels are gone for a while, its disks are not
  int silent = 0;           // ticks since the kubelet was heard of
  [[nodiscard]] bool alive() const { return exists && powered && !cut; }
  [[nodiscard]] bool gone() const { return !exists || out_of_service; }
};

struct PodModel {
  std::uint64_t uid = 0;
  std::string revision;
  int host = -1;
  bool terminating = false;
  int grace = 0;
  bool ready = false;
  std::int64_t ready_since = 0;
  std::string waiting;
};

struct ClaimModel {
  std::uint64_t uid = 0;
  bool terminating = false;
  bool owned = false;  // by the resource, so that it is deleted with it
  int host = -1;       // of a local volume
  int zone = -1;       // of a zonal one
  int last = -1;       // where its pod ran last
  std::string request;
  std::string size;          // of its volume
  bool own_request = false;  // the operator set it from storage.size
  std::string storage_class;
  bool outgrown = false;  // only a new volume can have the size or class that is asked for
  std::string origin;     // as the operator noted it, like the next
  std::string layout;
  bool log_ends = false;  // its log claim was deleted; the two are made and collected together
  std::optional<Disk> disk;
  std::string recovery;  // what became of making a new cluster of it
};

class KubeModel {
 public:
  KubeModel(RaftModel& raft, Volumes volumes, int hosts) : raft_(raft), volumes_(volumes) {
    hosts_.resize(static_cast<std::size_t>(hosts));
  }

  void tick(sim::Dice& dice, std::int64_t now);

  // ---- the API
  // Over that version alone, if one is given; false: it is another one by now.
  bool set_replicas(const SetReplicas& step, const std::string& revision);
  void set_template(const std::string& revision);
  // As when the next StatefulSet takes over the pods. The class may be empty, for the default one.
  void set_new_claims(const std::string& size, const std::string& storage_class);
  bool expands = false;         // volumes can grow
  bool evicts_unready = false;  // the budget has unhealthyPodEvictionPolicy AlwaysAllow
  // What the specification asks for stands on the object, so that its version is another one then.
  // False: it is not the one of `version` any more.
  bool want(int replicas, const std::string& version);
  void delete_pod(int ordinal, std::uint64_t uid);
  // As a drain does; nothing happens if the PodDisruptionBudget refuses it.
  void evict_pod(int ordinal, std::uint64_t uid);
  // Its Node is not asked, where its process may run on.
  void force_pod(int ordinal, std::uint64_t uid);
  [[nodiscard]] bool budget_allows() const;
  void delete_claim(int ordinal, std::uint64_t uid);

  // Where its pod is, or its disk while the pod waits for it; null: nowhere.
  [[nodiscard]] const HostModel* host_of(int ordinal) const;
  [[nodiscard]] std::deque<HostModel>& hosts() { return hosts_; }
  [[nodiscard]] std::map<int, PodModel>& pods() { return pods_; }
  [[nodiscard]] std::map<int, ClaimModel>& claims() { return claims_; }
  [[nodiscard]] const std::map<int, PodModel>& pods() const { return pods_; }
  [[nodiscard]] const std::map<int, ClaimModel>& claims() const { return claims_; }
  [[nodiscard]] const std::optional<Workload>& workload() const { return workload_; }
  // Images of this revision cannot be pulled; empty: all can.
  void set_bad_revision(std::string revision) { bad_revision_ = std::move(revision); }

  // ---- faults
  // The container starts anew, in the same pod.
  void crash(int ordinal);
  void wipe(int ordinal);
  // The StatefulSet is deleted, and its pods with it.
  void end_workload();
  // The machine behind it will never come back with what is on its disks.
  [[nodiscard]] bool volume_lost(const ClaimModel& claim) const;
  // Its kubelet is in touch with the API server.
  [[nodiscard]] bool heard(const PodModel& pod) const {
    return pod.host >= 0 && hosts_.at(static_cast<std::size_t>(pod.host)).alive();
  }
  // Runs, as far as the pod knows.
  [[nodiscard]] bool running(int ordinal) const { return raft_.node(ordinal).disk != nullptr; }

 private:
  void control(sim::Dice& dice);
  void collect_claims();
  void run_pod(int ordinal, PodModel& pod, sim::Dice& dice);
  void schedule(int ordinal, PodModel& pod, sim::Dice& dice);
  [[nodiscard]] bool fits(const ClaimModel& claim, int host) const;
  void probe(int ordinal, PodModel& pod, std::int64_t now) const;
  [[nodiscard]] bool end_pod(int ordinal, PodModel& pod, sim::Dice& dice);
  [[nodiscard]] std::uint64_t fresh() { return ++next_; }
  void touch_workload() { workload_->version = std::to_string(fresh()); }

  RaftModel& raft_;
  Volumes volumes_;
  std::deque<HostModel> hosts_;  // one more moves none
  std::optional<Workload> workload_;
  int wanted_ = 0;  // replicas, as the object says
  std::map<int, PodModel> pods_;
  std::map<int, ClaimModel> claims_;
  std::string volume_size_;  // of new claims, as the next
  std::string class_;
  std::string bad_revision_;
  std::uint64_t next_ = 0;
};

}  // namespace aspen::plan::model
