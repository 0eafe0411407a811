// Facts and specification to the next single step. Pure and level-triggered: it remembers nothing
// but what stands in the status, so that an operator killed at any point goes on from the facts.
//
// What it never does, whatever the facts: a step that could leave less than a majority of voters
// healthy by its own doing; two membership steps at once; a vote for a node that has not caught up;
// Init of a cluster that was initialised; the end of a claim whose member is in the configuration,
// unless the claim is lost for good and the others are healthy; the end of a pod by force whose
// member is in the configuration.
//
// The order: heal before grow, grow before shrink, roll only a cluster that is whole.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "operator/plan/facts.h"

namespace aspen::plan {

// ---- steps. `expect` is the configuration that the step follows.
struct Nothing {};  // all is as wished, or something has to happen elsewhere first
// Written to the status before anything else is done with it.
struct ChooseClusterId {
  std::uint64_t cluster_id = 0;
  std::string survivor{};  // whose data it has, of a cluster that was lost; empty: it is none such
};
struct SetReplicas {
  int replicas = 0;  // of the StatefulSet
  // Only as it was seen: one that comes late must not undo a newer one. Empty: there was none.
  std::string uid{};
  std::string version{};
};
struct InitCluster {
  std::uint64_t cluster_id = 0;
  std::vector<int> ordinals;  // the first is asked
};
struct AddLearner {
  int ordinal = 0;
  api::LogPosition expect;
  std::uint64_t replaces = 0;  // the member of the same address whose directory is lost
};
enum class Leavers : std::uint8_t { removed, learner };
struct ChangeVoters {
  api::LogPosition expect;
  std::vector<std::uint64_t> voters;
  Leavers leavers = Leavers::removed;
};
struct RemoveMember {
  api::LogPosition expect;
  std::uint64_t node_id = 0;
  std::string name;
};
struct TransferLeadership {
  std::uint64_t to = 0;
  std::string name;
};
// What serves is evicted: the API server and the PodDisruptionBudget have their say, as with a
// drain in the same second. What does not is deleted, since a budget would protect what is broken
// from what mends it. On a Node that does not answer no pod ever ends: Kubernetes lets go of it by
// force, and its process may run on, which harms nobody once its member is out of the
// configuration.
enum class PodEnd : std::uint8_t { eviction, deletion, force };
struct DeletePod {
  std::string name;
  std::string uid;
  std::string version;  // a deletion only as it was seen: it may have come up meanwhile
  std::string why;
  PodEnd how = PodEnd::deletion;
};
struct DeleteClaim {
  std::string name;
  std::string uid;
  std::string version;  // only as it was seen
  std::string why;
};
// Of the CA's Secret, only as it was seen.
struct ExchangeAuthority {
  AuthorityStage to = AuthorityStage::single;
  std::string uid;
  std::string version;
};
using Step =
    std::variant<Nothing, ChooseClusterId, SetReplicas, InitCluster, AddLearner, ChangeVoters,
                 RemoveMember, TransferLeadership, DeletePod, DeleteClaim, ExchangeAuthority>;

struct Plan {
  Step step;
  // For the status: all but transition times and generation, which follow from the former one.
  api::Status status;
  // After how many seconds the facts are worth another look if nothing changes before.
  int again_seconds = 60;
};

[[nodiscard]] Plan plan(const Facts& facts);

// Ordinals whose volumes the step relies on: others lose their votes, or a pod lets go of its
// volume, because nobody deletes the claim, as far as was seen; or others have what is given up.
// Whoever takes the step asks the server for them first: a watch may be minutes behind without a
// sign.
[[nodiscard]] std::vector<int> volumes_relied_on(const Facts& facts, const Step& step);

// The step in a few words, for events and log lines: "AddLearner" and "c-3".
[[nodiscard]] std::string name_of(const Step& step);
[[nodiscard]] std::string subject_of(const Step& step);

// The reason of the condition Initialized while it is not known how an Init ended; its message
// names the members that were listed, parted by spaces.
inline constexpr const char* init_sent = "InitSent";

// The reason of the condition Degraded while cert-manager does not give the CA that it is asked
// for.
inline constexpr const char* ca_not_issued = "CANotIssued";

// The condition that exists, and is true, while a volume expansion is in progress.
inline constexpr const char* resizing_condition = "Resizing";

// ---- tuning, in seconds and entries
inline constexpr int confirm_seconds = 30;  // between two sights of a lost disk
inline constexpr int soak_seconds = 10;     // ready so long before the next pod is rolled
inline constexpr int certificate_warn_seconds = 14 * 86'400;  // left; renewed at twice as much
// The same of those whose CA lives shorter than they would: this part of their life.
inline constexpr int certificate_warn_part = 6;
// A certificate that came into use is shown to new connections a moment later.
inline constexpr int in_use_seconds_min = 5;
inline constexpr std::uint64_t lag_max = 1000;  // entries behind the commit index: caught up

}  // namespace aspen::plan
