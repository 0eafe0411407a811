#include "tests/sim/node/transfers.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "tests/sim/node/operator.h"
#include "tests/sim/node/world.h"

namespace aspen::sim::node {

namespace {
constexpr std::uint64_t install_turns_max = 40;

}  // namespace

// ---- what nodes say

void Transfers::begun(std::size_t from, NodeId to, Index through, std::uint64_t bytes) {
  world_.count(Site::snapshot_sent);
  if (bytes > limits::snapshot_window_chunks * world_.plan().disk.checkpoint_file_bytes) {
    world_.count(Site::snapshot_of_many_chunks);
  }
  if (world_.is_joint_at(through)) world_.count(Site::snapshot_in_joint);
  const auto receiver = world_.machine_of(to);
  if (!receiver) return;
  Way& way = ways_[*receiver];
  const std::optional<Fault> fault = armed_ ? std::exchange(armed_, std::nullopt) : way.fault;
  way = {};
  way.from = from;
  way.open = true;
  way.fault = fault;
}

void Transfers::said(std::size_t from, NodeId to, const snapshot::Message& message) {
  const auto other = world_.machine_of(to);
  if (!other) return;
  if (const auto* offer = std::get_if<snapshot::Offer>(&message)) {
    if (ways_[*other].from == from) ways_[*other].digest = offer->digest;
  } else if (const auto* want = std::get_if<snapshot::Want>(&message)) {
    if (want->part != snapshot::Part::content) return;
    requested_content_[from] = true;  // also from a sender that retries, which logs no new transfer
    if (ways_[from].from == *other) asked(from, *want);
  } else if (const auto* piece = std::get_if<snapshot::Piece>(&message)) {
    Way& way = ways_[*other];
    if (way.from != from || piece->part != snapshot::Part::content) return;
    way.sent_bytes += piece->content.size();
    if (!way.fault || way.strike_at == 0 || way.sent_bytes < way.strike_at) return;
    // Not from within what the sender does just now.
    world_.after(0, [this, at = *other, fault = *std::exchange(way.fault, std::nullopt)] {
      if (ways_[at].open && !healed_) strike(fault, at);
    });
  }
}

void Transfers::linked(std::size_t at, NodeId peer) {
  if (world_.machine_of(peer) == ways_[at].from) ways_[at].linked_anew = true;
}

// What a receiver asks for begins behind what it has.
void Transfers::asked(std::size_t at, const snapshot::Want& want) {
  Way& way = ways_[at];
  const Asked now{way.from, world_.host(at).boots(), way.digest};
  const std::optional<Asked> before = std::exchange(asked_[at], now);
  const bool linked_anew = std::exchange(way.linked_anew, false);
  const bool has_some = !want.numbers.empty() && want.numbers.front() > 0;
  if (!has_some || !before || before->digest != now.digest) return;
  const bool other = before->from != now.from;
  const bool restarted = before->boots != now.boots;
  if (!other && !restarted && !linked_anew) return;  // just the next ones
  world_.count(Site::snapshot_resumed);
  world_.count(other       ? Site::snapshot_resumed_by_another
               : restarted ? Site::snapshot_resumed_after_restart
                           : Site::snapshot_resumed_after_break);
}

void Transfers::received(std::size_t at, std::uint64_t bytes, std::uint64_t missing) {
  if (missing < bytes && !requested_content_[at]) {
    return world_.violate("a receiver goes on with what it has", "nothing has arrived before");
  }
  Way& way = ways_[at];
  way.sent_bytes = 0;
  if (!way.fault || missing == 0) return;
  way.blow = choose_blow(*way.fault, at);
  if (way.blow == Blow::crash_after_install) {
    at_install_[at] = std::exchange(way.fault, std::nullopt);
    return;
  }
  Dice dice{Prng(way.fault->detail)};
  way.strike_at = way.blow == Blow::overtake ? missing : 1 + dice.below(missing);
}

void Transfers::installed(std::size_t at) {
  const std::optional<Fault> fault = std::exchange(at_install_[at], std::nullopt);
  if (!fault || healed_) return;
  world_.count(Site::snapshot_struck);
  world_.trace(at, "its snapshot is struck, just installed");
  Dice dice{Prng(fault->detail).split("install")};
  world_.host(at).crash_after(dice.log_uniform(1, install_turns_max), fault->duration);
}

void Transfers::taken_over(std::size_t at, Index through) {
  const bool overtaken = state_of(world_.host(at).rows()).applied.index > through;
  world_.count(overtaken ? Site::snapshot_overtaken : Site::snapshot_installed);
  ways_[at].open = false;
  // Before more of the log arrives, the configuration that it goes by is the snapshot's.
  world_.after(0, [this, at] { world_.host(at).observe(); });
}

// ---- what strikes them

// What is seldom possible is done mostly when it is.
Transfers::Blow Transfers::choose_blow(const Fault& fault, std::size_t to) {
  Dice dice{Prng(fault.detail).split("blow")};
  if (dice.percent(70) && who_reaches_back(ways_[to].from, to)) return Blow::overtake;
  constexpr std::array<Blow, 8> blows{Blow::break_links,     Blow::cut,
                                      Blow::crash_receiver,  Blow::crash_sender,
                                      Blow::stop_receiver,   Blow::move_leadership,
                                      Blow::move_leadership, Blow::crash_after_install};
  return blows[dice.below(blows.size())];
}

void Transfers::strike(const Fault& fault, std::size_t to) {
  const std::size_t from = ways_[to].from;
  if (from == to) return;
  world_.count(Site::snapshot_struck);
  Dice dice{Prng(fault.detail).split("strike")};
  const Blow blow = ways_[to].blow;
  world_.trace(to, fmt::format("its snapshot of n{} is struck, {}", from + 1,
                               static_cast<std::uint64_t>(blow)));
  const contract::Crash kind = dice.percent(50) ? contract::Crash::power : contract::Crash::process;
  switch (blow) {
    case Blow::break_links:
      return world_.network().cut(world_.host(from).name(), world_.host(to).name());
    case Blow::cut:
      return cut_for_a_while(from, to, fault.duration);
    case Blow::crash_receiver:
      return world_.host(to).crash(kind, fault.duration);
    case Blow::crash_sender:
      return world_.host(from).crash(kind, fault.duration);
    case Blow::stop_receiver:
      return world_.host(to).stop(fault.duration);
    case Blow::overtake:
      return let_log_overtake(from, to);
    case Blow::move_leadership:
      return world_.cluster_operator().act(Family::transfer, from, dice);
    case Blow::crash_after_install:
      break;
  }
  ASPEN_UNREACHABLE();
}

// Whose log has what the receiver lacks, while that of the sender has not.
std::optional<std::size_t> Transfers::who_reaches_back(std::size_t from, std::size_t to) {
  const Index held = world_.host(to).view().raft.last.index;
  for (std::size_t i = 0; i < world_.nodes(); ++i) {
    const replica::ReplicaView& view = world_.host(i).view();
    if (i == from || i == to || !view.running) continue;
    if (view.raft.purged.index <= held && view.raft.last.index > held) return i;
  }
  return std::nullopt;
}

// What has arrived waits, and by the log of another leader the receiver gets beyond it.
void Transfers::let_log_overtake(std::size_t from, std::size_t to) {
  const auto next = who_reaches_back(from, to);
  if (!next) return;
  world_.host(to).stall_snapshots(2 * world_.plan().election_max());
  world_.cluster_operator().hand_over(*next);
}

void Transfers::cut_for_a_while(std::size_t from, std::size_t to, Time duration) {
  world_.cut(from, to);
  world_.cut(to, from);
  cuts_.push_back({from, to});
  world_.after(duration, [this, place = cuts_.size() - 1] { join(place); });
}

void Transfers::join(std::size_t place) {
  Cut& cut = cuts_[place];
  if (!std::exchange(cut.closed, false)) return;
  world_.join(cut.from, cut.to);
  world_.join(cut.to, cut.from);
}

void Transfers::heal() {
  armed_.reset();
  healed_ = true;
  for (std::size_t i = 0; i < cuts_.size(); ++i) join(i);
}

}  // namespace aspen::sim::node
