#include "tests/sim/cluster.h"

#include <fmt/format.h>

#include <variant>

#include "node/base/assert.h"
#include "tests/sim/promises.h"

namespace aspen::sim {

void for_each_link(const Cut& cut, const std::function<void(std::size_t, std::size_t)>& visit) {
  for (std::size_t from = 0; from < nodes_max; ++from) {
    for (std::size_t to = 0; to < nodes_max; ++to) {
      if (((cut[from] >> to) & 1U) != 0) visit(from, to);
    }
  }
}

Cluster::Cluster(const Plan& plan, const RunOptions& options, Time step)
    : Simulation(options, Prng(options.seed).split("world", options.reduction.salt).next()),
      nodes_(plan.machines()),
      step_(step) {
  ASPEN_ASSERT(plan.nodes >= 1 && nodes_ <= nodes_max);
}

bool Cluster::run_until(Time end, const std::function<bool()>& done) {
  while (!violated()) {
    observe();
    if (done()) return true;
    if (now() >= end) return false;
    sim().run_for(to_duration(step_));
  }
  return false;
}

void Cluster::cut(std::size_t from, std::size_t to) {
  if (from != to && cuts_[from][to]++ == 0) link_changed(from, to);
}

void Cluster::join(std::size_t from, std::size_t to) {
  if (from == to) return;
  ASPEN_ASSERT(cuts_[from][to] > 0);
  if (--cuts_[from][to] == 0) link_changed(from, to);
}

void Cluster::cut(const Cut& links) {
  for_each_link(links, [this](std::size_t from, std::size_t to) { cut(from, to); });
}

void Cluster::join(const Cut& links) {
  for_each_link(links, [this](std::size_t from, std::size_t to) { join(from, to); });
}

void Cluster::note_leader(std::size_t node, Term term) {
  const auto [at, fresh] = leaders_.try_emplace(term, node);
  if (fresh) count(Total::leaders_elected);
  if (at->second == node) return;
  violate("one leader in a term",
          fmt::format("n{} and n{} lead in term {}", at->second + 1, node + 1, term.value));
}

void Cluster::note_vote(std::uint64_t from, std::uint64_t to, const raft::Message& message) {
  const auto vote = vote_told(message, from, to);
  if (!vote) return;
  const Term term = std::visit([](const auto& m) { return m.term; }, message);
  const auto at = votes_.try_emplace({from, term}, *vote).first;
  if (at->second == *vote) return;
  violate("one vote in a term", fmt::format("{:x} votes for {:x} and for {:x} in term {}", from,
                                            at->second, *vote, term.value));
}

}  // namespace aspen::sim
