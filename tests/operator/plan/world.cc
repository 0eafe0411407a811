#include "tests/operator/plan/world.h"

#include <cstdio>

namespace aspen::plan::model {

namespace {
constexpr int calm_passes_max = 600;
constexpr int exchanges_passes_max = 2000;  // volumes are exchanged one after the other
constexpr std::uint64_t volume_salt = 0x766f6c756d6573;
}  // namespace

World::World(std::uint64_t seed, Verbosity verbosity)
    : seed_(seed),
      verbosity_(verbosity),
      dice_(Prng(seed)),
      volume_dice_(Prng(seed ^ volume_salt)),
      write_dice_(Prng(seed).split("writes")),
      enlarges_(volume_dice_.percent(30)),
      raft_({dice_.below(400), dice_.between(900, 4000)}),
      kube_(raft_,
            dice_.percent(60)   ? Volumes::local
            : dice_.percent(50) ? Volumes::zonal
                                : Volumes::network,
            static_cast<int>(dice_.between(1, 6))) {
  cluster_.name = "c";
  cluster_.space = "test";
  cluster_.uid = "cluster";
  cluster_.generation = 1;
  cluster_.spec.replicas = static_cast<int>(dice_.percent(60) ? 3 : dice_.between(1, 5));
  cluster_.spec.version = "1";
  if (write_dice_.percent(50)) cluster_.spec.storage.log.emplace().size = "1Gi";
  kube_.expands = seed % 4 == 3;
  miss_percent_ = dice_.below(10);
  late_percent_ = dice_.below(60);
  drain_percent_ = dice_.percent(50) ? 0 : dice_.below(50);
  if (dice_.percent(50)) {
    cluster_.spec.replace_after = static_cast<std::int64_t>(dice_.between(15, 40));
  }
}

void World::trace(const std::string& line) const {
  if (verbosity_ == Verbosity::silent) return;
  std::printf("%lld %s\n", static_cast<long long>(now_ - 1'000'000), line.c_str());
}

Result World::run() {
  const auto steps = static_cast<int>(dice_.between(10, 60));
  const std::uint64_t fault_percent = dice_.between(5, 45);
  for (int i = 0; i < steps && raft_.violation().empty(); ++i) {
    if (dice_.percent(fault_percent)) fault();
    if (enlarges_ && volume_dice_.percent(5)) enlarge_volumes();
    while (enlarges_ && volume_dice_.percent(50)) draw_field();
    pass(Weather::rough);
    tick(static_cast<std::int64_t>(dice_.percent(80) ? dice_.between(1, 6) : dice_.between(6, 35)));
  }
  pacify();
  arrive();
  if (cluster_.spec.hibernated && raft_.violation().empty()) {
    trace("it wakes up");
    cluster_.spec.hibernated = false;
    ++cluster_.generation;
    arrive();
  }
  if (raft_.violation().empty() && dice_.percent(30)) lose_majority();
  if (raft_.violation().empty() && dice_.percent(30)) delete_repeatedly();
  std::string violation = raft_.violation();
  if (!violation.empty()) violation += " (seed " + std::to_string(seed_) + ")" + describe();
  return {violation, counts_};
}

void World::arrive() {
  bool done = false;
  const int passes_max = enlarges_ ? exchanges_passes_max : calm_passes_max;
  for (int i = 0; i < passes_max && raft_.violation().empty(); ++i) {
    // The status records a change of the class one pass before anything is done for it.
    const auto class_before = cluster_.status.storage_class;
    pass(Weather::calm);
    heed();
    choose_survivor();
    done = converged() && !acted_ && cluster_.status.storage_class == class_before;
    if (done) break;
    tick(acted_ ? 1 : static_cast<std::int64_t>(dice_.between(1, 5)));
  }
  if (!done) raft_.violated("it does not converge");
  const api::Status rest = cluster_.status;
  if (raft_.violation().empty()) {
    pass(Weather::calm);
    if (acted_ || !(cluster_.status == rest)) raft_.violated("it does not rest");
    check_notes();
  }
}

}  // namespace aspen::plan::model
