// How fresh the state of this member is. It asks the leader now and then for the index of all that
// is committed; once that is applied, the state holds whatever was committed when it asked. Until
// that was so once since the process began, the state may lie behind what this member said before
// it ended: then nobody is answered from it.
//
// Owner: the RaftActor, which carries question and answer (a linearizable read without a client).
// One question at a time.
#pragma once

#include <cstdint>
#include <optional>

#include "node/base/ids.h"
#include "node/base/time.h"

namespace aspen::replica {

class Freshness {
 public:
  // A state that is older is outdated, and its member is not ready.
  static constexpr Duration age_max = std::chrono::seconds(10);

  // What a restart of the actor must not forget: the state lives on in the process.
  struct Memory {
    bool caught_up = false;
    Index applied;  // the highest ever
  };
  // `memory` outlives it.
  explicit Freshness(Memory& memory) noexcept : memory_(memory) {}

  // The state as it was found at a start of the actor. If it went back, all begins anew.
  // `applied_before`: how far the previous applier got, which a repair's snapshot may not reach.
  void start(Index applied, Index applied_before = Index()) noexcept;

  // A question is due if none is open and the last answer is a second old, or if the open one was
  // granted and is from an earlier term. If a majority has lost entries that it acknowledged, the
  // log of an idle cluster may never reach the granted index again.
  [[nodiscard]] bool due(Instant now, Term term) const noexcept;
  // Gives the number of the question, which replaces an open one. Precondition: it is due.
  [[nodiscard]] std::uint64_t ask(Instant now, Term term) noexcept;
  // Ends of questions; those of former ones change nothing.
  void refused(std::uint64_t question) noexcept;
  void granted(std::uint64_t question, Index committed) noexcept;

  // A write or a linearizable read that began in this process is answered at `index`. All that was
  // committed before the process began lies at or below it.
  void answers_at(Index index) noexcept;
  void applied(Index index) noexcept;
  // Call regularly while a leader is known.
  void check_age(Instant now) noexcept;

  // The state holds what was committed when this process began.
  [[nodiscard]] bool caught_up() const noexcept { return memory_.caught_up; }
  // All that was committed then is in the state; absent: not known since the actor started.
  [[nodiscard]] std::optional<Instant> as_of() const noexcept { return as_of_; }
  // The time since check_age() found the state outdated; zero: it has not, or as_of() has advanced.
  [[nodiscard]] Duration outdated_for(Instant now) const noexcept;
  // The index granted for the open question, if it is not applied yet; 0: none.
  [[nodiscard]] Index awaited() const noexcept;

 private:
  struct Question {
    std::uint64_t number = 0;
    Instant asked;
    Term term;
    std::optional<Index> committed;
  };

  void finish_if_applied(std::optional<Question>& question) noexcept;

  Memory& memory_;
  std::uint64_t asked_ = 0;
  std::optional<Question> open_;
  // The replaced question with the lowest index. Applying that index still counts, or frequent
  // elections would starve a slow member.
  std::optional<Question> replaced_;
  std::optional<Instant> as_of_;
  std::optional<Instant> first_check_;  // the age counts from here while as_of_ is absent
  std::optional<Instant> outdated_since_;
  std::optional<Index> first_answer_;  // the lowest index given to answers_at()
};

}  // namespace aspen::replica
