#include "node/actors/ractor/election.h"

#include <algorithm>

#include "node/base/assert.h"

namespace aspen::ractor {

std::vector<Candidate> elect(std::string_view self, std::string_view peer,
                             std::vector<Candidate> candidates) {
  ASPEN_ASSERT(self != peer);
  const auto count = [&candidates](Role role) {
    return std::ranges::count(candidates, role, &Candidate::role);
  };
  if (count(Role::dialler) > 0 && count(Role::acceptor) > 0) {
    const Role stays = peer > self ? Role::acceptor : Role::dialler;
    std::erase_if(candidates, [stays](const Candidate& each) { return each.role != stays; });
  }
  std::uint64_t least = 0;
  for (const Candidate& each : candidates) {
    if (each.connection != 0 && (least == 0 || each.connection < least)) least = each.connection;
  }
  std::erase_if(candidates, [least](const Candidate& each) { return each.connection != least; });
  if (candidates.size() > 1 && candidates.front().role == Role::acceptor) {
    candidates = {*std::ranges::min_element(candidates, {}, &Candidate::number)};
  }
  ASPEN_ASSERT(!candidates.empty());
  return candidates;
}

}  // namespace aspen::ractor
