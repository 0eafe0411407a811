// Which sessions of a pair of nodes stay when there are several. Both ends choose alone, by what
// both know, and choose the same; the rules are ractor's. Pure.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "node/actors/ractor/handshake.h"

namespace aspen::ractor {

// Grows with each session of a node: the smaller one is older.
using SessionNumber = std::uint64_t;

struct Candidate {
  SessionNumber number = 0;
  Role role = Role::acceptor;    // of this end
  std::uint64_t connection = 0;  // as the dialler numbered it; 0: it did not
};

// Those that stay: of sessions in both directions the ones that the node with the greater name has
// dialled, and of these the one with the least number. More than one stays only if this node
// dialled them without numbers: the other end decides then.
[[nodiscard]] std::vector<Candidate> elect(std::string_view self, std::string_view peer,
                                           std::vector<Candidate> candidates);

}  // namespace aspen::ractor
