// The profile node-disk: each member has a small disk of its own size, and the run checks the
// availability promise of docs/guarantees.md. A minority may be down or cut off. Clients overwrite
// a few keys for longer than any disk could hold the log, then add keys until the cluster is full,
// then delete them.
//
// Whether a member has space is judged from its disk's size and the size of the data alone, never
// from what the product says.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/base/error.h"
#include "node/kv/types.h"
#include "tests/sim/dice.h"
#include "tests/sim/node/plan.h"

namespace aspen::sim::node {

class World;

// Turns a plan without faults into one of this profile.
void draw_small_disks(Plan& plan, const Prng& root);

class SmallDisks {
 public:
  explicit SmallDisks(World& world);

  // Precondition: there is a leader.
  void run();

 private:
  enum class Absence : std::uint8_t { none, down, cut_off };
  struct Member {
    std::uint64_t disk_bytes = 0;
    std::uint64_t other_files_bytes = 0;
    Absence absence = Absence::none;
    std::uint32_t boots = 0;       // that this profile has caused
    bool needed_snapshot = false;  // during the last puts
  };
  using Outcome = std::shared_ptr<std::optional<Code>>;  // empty until the answer

  void take_minority_away();
  void crash_and_restart();
  void end_absences();
  void bring_back();
  void overwrite();
  void fill();
  void add_other_files();
  void check_full_cluster();
  void check_recovery();
  void expect_recovered();

  // Concurrent puts of about so many bytes. False if one was refused for lack of space.
  bool put_some(std::uint64_t bytes, const std::function<std::string(std::uint64_t)>& key_for);
  void disturb();
  void compact();
  template <class Request>
  [[nodiscard]] Outcome submit(std::size_t member, Request request);
  template <class Request>
  [[nodiscard]] Code call(std::size_t member, Request request);
  // At one member after the other, until one succeeds.
  template <class Request>
  void expect_success(const char* what, const Request& request);

  // A burst can outrun a short log.
  void note_who_needs_a_snapshot();
  // For the state, and for a second one if it needed a snapshot.
  [[nodiscard]] bool has_space(std::size_t member) const;
  [[nodiscard]] bool majority_has_space() const;
  [[nodiscard]] std::size_t any_present();
  [[nodiscard]] std::string describe() const;

  World& world_;
  Dice dice_;
  const std::uint64_t segment_bytes_;
  std::vector<Member> members_;
  std::vector<std::uint64_t> added_;  // the size of each value that fill() has tried to put
  std::uint64_t state_peak_bytes_ = 0;
  Time answered_at_ = 0;  // the last put that was stored or refused
  // The newest revision in a reply. The history may see it one step later.
  std::shared_ptr<kv::Revision> acknowledged_ = std::make_shared<kv::Revision>(0);
};

}  // namespace aspen::sim::node
