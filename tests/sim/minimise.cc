// Shrinks a failing run.
#include <sys/mman.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <numeric>
#include <utility>

#include "node/base/assert.h"
#include "tests/sim/runner.h"

namespace aspen::sim {

namespace {

constexpr std::uint64_t salts = 3;  // that a candidate is tried with

class Minimiser {
 public:
  Minimiser(const Level& level, RunOptions options, double budget_s)
      : level_(level), best_(std::move(options)), budget_s_(budget_s) {
    void* memory =
        ::mmap(nullptr, sizeof(Begun), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    ASPEN_ASSERT(memory != MAP_FAILED);
    best_.begun = static_cast<Begun*>(memory);
    if (best_.horizon == 0) best_.horizon = level.horizon;
  }
  ~Minimiser() { ::munmap(best_.begun, sizeof(Begun)); }
  Minimiser(const Minimiser&) = delete;
  Minimiser& operator=(const Minimiser&) = delete;

  int run() {
    failure_ = attempt(best_);
    if (!failure_.failed()) {
      std::printf("seed %lu is clean\n", best_.seed);
      return 0;
    }
    std::printf("fails: %s\n", failure_.violation().c_str());
    const Begun& begun = *best_.begun;
    shorten_horizon();
    attempt(best_);
    std::vector<std::uint64_t> faults(begun.faults);
    std::iota(faults.begin(), faults.end(), 0);
    drop("faults", std::move(faults), &Reduction::faults);
    attempt(best_);
    drop("operations", {begun.operation_ids.data(), begun.operation_ids.data() + begun.operations},
         &Reduction::operations);
    shorten_horizon();
    std::printf("after %lu runs:\n\n", runs_);
    return replay(level_, best_);
  }

 private:
  // In a process of its own, because an assertion may end it.
  Report attempt(const RunOptions& options) {
    ++runs_;
    options.begun->faults = options.begun->operations = 0;
    return run_batch(level_, {.first = options.seed, .seeds = 1, .repeats = false}, options).last;
  }

  [[nodiscard]] bool in_time() const {
    const std::chrono::duration<double> spent = std::chrono::steady_clock::now() - start_;
    return budget_s_ <= 0 || spent.count() < budget_s_;
  }

  // Keeps the candidate if the same check fails with one of a few salts: what is left out shifts
  // the order of everything behind it.
  bool keep(RunOptions candidate) {
    for (std::uint64_t i = 0; i < salts; ++i, ++candidate.reduction.salt) {
      const Report found = attempt(candidate);
      if (found.check != failure_.check) continue;
      if (found.asserted() && found.text != failure_.text) continue;
      best_ = candidate;
      return true;
    }
    return false;
  }

  void shorten_horizon() {
    Time clean = 0;
    while (best_.horizon - clean > 50 * millisecond && in_time()) {
      RunOptions candidate = best_;
      candidate.horizon = std::midpoint(clean, best_.horizon) / millisecond * millisecond;
      if (!keep(candidate)) clean = candidate.horizon;
    }
    std::printf("horizon %.3f s\n", static_cast<double>(best_.horizon) / second);
  }

  // Drops pieces of the list, from halves down to single items.
  void drop(const char* what, std::vector<std::uint64_t> left,
            std::set<std::uint64_t> Reduction::*omitted) {
    const std::size_t all = left.size();
    for (std::size_t piece = (all + 1) / 2; piece > 0; piece /= 2) {
      for (std::size_t at = 0; at < left.size() && in_time();) {
        const auto first = left.begin() + static_cast<long>(at);
        const auto last = left.begin() + static_cast<long>(std::min(at + piece, left.size()));
        RunOptions candidate = best_;
        (candidate.reduction.*omitted).insert(first, last);
        if (keep(candidate)) {
          left.erase(first, last);
        } else {
          at += piece;
        }
      }
    }
    std::printf("%zu of %zu %s are needed\n", left.size(), all, what);
  }

  const Level& level_;
  RunOptions best_;
  const double budget_s_;
  const std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
  Report failure_;
  std::uint64_t runs_ = 0;
};

}  // namespace

int minimise(const Level& level, const RunOptions& options, double budget_s) {
  return Minimiser(level, options, budget_s).run();
}

}  // namespace aspen::sim
