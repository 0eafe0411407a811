// One cluster's errands as the operator runs them by Jobs: backups, and an etcd that is taken over.
// Jobs end as they please, the operator dies between any two steps, its requests are lost or arrive
// late, its sight of the cluster is old, and the user changes his mind. Everything follows from the
// seed.
//
// Owner and thread: one run.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "operator/plan/backups.h"
#include "operator/plan/takeover.h"
#include "tests/sim/dice.h"

namespace aspen::plan::model {

class Errands {
 public:
  struct Counts {
    std::uint64_t backups = 0;   // that succeeded
    std::uint64_t failures = 0;  // of Jobs
    std::uint64_t switched = 0;
    std::uint64_t stopped = 0;
  };

  explicit Errands(std::uint64_t seed);

  // Faults for a while, then peace until all is done. Empty: no law was broken.
  [[nodiscard]] std::string run();
  [[nodiscard]] const Counts& counts() const noexcept { return counts_; }

 private:
  struct Job {
    std::uint64_t uid = 0;
    std::int64_t ends = 0;
    BackupJob::State state = BackupJob::State::running;
  };
  struct Import {
    std::uint64_t uid = 0;
    std::int64_t equal_at = 0;  // when both sides are equal
    std::int64_t ends = 0;      // 0: it follows
    bool succeeded = false;
    bool suspended = true;
    bool over = false;
    bool managed = true;  // it can write only behind the fence
    std::uint64_t version = 0;
    std::string wish{};
  };

  void tick();
  void change_mind();
  void pass();
  void look_after_backups(const api::Cluster& seen);
  void look_after_takeover(const api::Cluster& seen);
  void take(const BackupStep& step);
  // `version`: of the Job as it was seen.
  void take(TakeoverStep step, std::uint64_t version);
  // The cluster as the operator sees it.
  [[nodiscard]] const api::Cluster& cached();
  // False: the request is lost, or arrives later.
  [[nodiscard]] bool arrives(std::function<void()> request);
  // The cluster changes, and gets another version.
  void touch() { cluster_.resource_version = std::to_string(++last_uid_); }
  void check();
  [[nodiscard]] bool done() const;
  void violated(const std::string& law);

  sim::Dice dice_;
  bool rough_ = true;
  std::int64_t settled_ = 0;  // since then all that was begun in rough weather has ended
  std::int64_t now_ = 2'000'000'000;
  std::uint64_t last_uid_ = 0;
  api::Cluster cluster_;
  std::deque<api::Cluster> past_;
  std::size_t seen_ = 0;  // of past_: sight never goes back
  std::vector<api::Backup> backups_;
  std::map<std::string, Job> jobs_;
  std::optional<Import> import_;
  api::MigrationTarget target_ = api::MigrationTarget::open;
  // Somebody else writes here: an import would delete it.
  bool others_write_ = false;
  struct Late {
    std::int64_t due;
    std::function<void()> request;
  };
  std::vector<Late> late_;
  std::string violation_;
  Counts counts_;
};

}  // namespace aspen::plan::model
