// The snapshots that are on their way between nodes, as the nodes' own words tell, and faults that
// strike one in the middle. What a receiver asks for tells how a transfer goes on: behind a broken
// link, after its restart, or with another sender that has the same bytes.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "node/base/ids.h"
#include "node/storage/snapshot/message.h"
#include "tests/sim/dice.h"
#include "tests/sim/node/plan.h"

namespace aspen::sim::node {

class Host;
class World;

class Transfers {
 public:
  explicit Transfers(World& world) : world_(world) {}

  // The next transfer that begins is struck. Until then another fault replaces this one.
  void arm(const Fault& fault) { armed_ = fault; }
  // None is struck any more, and no cut of these is left.
  void heal();

  // ---- what nodes say
  void begun(std::size_t from, NodeId to, Index through, std::uint64_t bytes);
  void said(std::size_t from, NodeId to, const snapshot::Message& message);
  void linked(std::size_t at, NodeId peer);
  // The receiver knows what it lacks.
  void received(std::size_t at, std::uint64_t bytes, std::uint64_t missing);
  // The state has become that of the snapshot.
  void installed(std::size_t at);
  void taken_over(std::size_t at, Index through);

 private:
  enum class Blow : std::uint8_t {
    break_links,
    cut,
    crash_receiver,
    crash_sender,
    stop_receiver,
    move_leadership,
    overtake,
    crash_after_install,
  };
  // The newest transfer to a machine.
  struct Way {
    std::size_t from = 0;
    snapshot::Digest digest{};
    bool open = false;
    bool linked_anew = false;
    std::uint64_t sent_bytes = 0;     // of content, since the receiver knows what it lacks
    std::uint64_t strike_at = 0;      // so many of them
    std::optional<Fault> fault = {};  // that strikes it
    Blow blow = Blow::break_links;    // and how
  };
  // Whom a receiver asked last, and in which life.
  struct Asked {
    std::size_t from = 0;
    std::uint32_t boots = 0;
    snapshot::Digest digest{};
  };
  struct Cut {
    std::size_t from = 0;
    std::size_t to = 0;
    bool closed = true;
  };

  void asked(std::size_t at, const snapshot::Want& want);
  [[nodiscard]] Blow choose_blow(const Fault& fault, std::size_t to);
  [[nodiscard]] std::optional<std::size_t> who_reaches_back(std::size_t from, std::size_t to);
  void strike(const Fault& fault, std::size_t to);
  void let_log_overtake(std::size_t from, std::size_t to);
  void cut_for_a_while(std::size_t from, std::size_t to, Time duration);
  void join(std::size_t place);

  World& world_;
  std::optional<Fault> armed_;
  std::vector<Cut> cuts_;
  bool healed_ = false;
  std::array<std::optional<Fault>, nodes_max> at_install_{};  // a crash a little later
  std::array<Way, nodes_max> ways_{};                         // by receiver
  std::array<std::optional<Asked>, nodes_max> asked_{};
  std::array<bool, nodes_max> requested_content_{};
};

}  // namespace aspen::sim::node
