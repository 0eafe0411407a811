// The invariants and the coverage that a Host takes from its node's state, messages and log.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#include "node/kv/layout.h"
#include "node/kv/read_state.h"
#include "tests/sim/node/host_process.h"
#include "tests/sim/node/transfers.h"
#include "tests/sim/node/world.h"

namespace aspen::sim::node {

void Host::observe() {
  if (auto wrong = world_.history().observe(disk_->state->rows(), cursor_)) {
    world_.violate("all nodes apply one history", name_ + ": " + *wrong);
  }
  if (!up() || ending_ || process_->system == nullptr || process_->system->paused()) return;
  process_->raft.ask_from_outside(replica::GetView{},
                                  [this, life = boots_](Result<replica::ReplicaView>&& view) {
                                    if (life == boots_ && view) take(std::move(*view));
                                  });
}

void Host::take(replica::ReplicaView&& view) {
  if (view.config.joint()) world_.count(Site::joint_configuration);
  const bool removed = view.standing->phase == replica::NodePhase::removed;
  if (removed && !sealed_) world_.count(Site::node_sealed);
  sealed_ = sealed_ || removed;
  const auto unfounded = [this](const kv::Alarm& each) {
    const auto machine = world_.machine_of(each.member);
    return each.kind == kv::AlarmKind::corrupt && machine && !world_.host(*machine).ever_damaged_;
  };
  if (std::ranges::any_of(view.standing->alarms, unfounded)) {
    world_.violate("no alarm while all members have the same data", name_ + " knows of one");
  }
  view_ = std::move(view);
  if (view_.running && !foreign()) world_.note_config(number_, view_.raft.config, view_.config);
}

// Before it leaves.
void Host::hear(NodeId to, const raft::Message& message) {
  if (foreign()) return;
  OnDisk disk = process_->on_disk;
  world_.note_vote(disk.node, to.value, message);
  if (!broken_promise(message, to.value, disk)) return;
  // Behind a snapshot the log is taken up where the state stands, whatever a crash leaves of it.
  const auto row = disk_->state->get_durable(kv::layout::state_row);
  if (row && *row) disk.last = std::max(disk.last, kv::parse_state(**row)->applied.index);
  const auto broken = broken_promise(message, to.value, disk);
  if (broken) world_.violate(broken->check, name_ + ": " + broken->text);
}

void Host::note_link(NodeId peer) {
  world_.transfers().linked(number_, peer);
  const auto other = world_.machine_of(peer);
  if (!other || world_.host(*other).foreign() == foreign()) return;
  // Who stood still still reads what the other one said before its disk was exchanged.
  if (stood_still_lately()) return;
  // What a machine sent just before it lost power arrives when its network is back.
  if (world_.now() < world_.host(*other).started_at_ + 100 * millisecond && !foreign()) return;
  world_.violate("nodes of two clusters have nothing to say to each other",
                 fmt::format("{} has a link with {}", name_, world_.host(*other).name()));
}

// What only the log tells.
void Host::note(std::string_view message, std::initializer_list<LogField> fields) {
  const auto value = [&fields](std::string_view name) -> std::string {
    for (const LogField& field : fields) {
      if (field.name == name) return field.value;
    }
    return {};
  };
  const auto number = [&value](const char* name, int base) {
    return std::strtoull(value(name).c_str(), nullptr, base);
  };
  const Index through(number("index", 10));
  if (message == "sending a snapshot") {
    world_.transfers().begun(number_, NodeId(number("to", 16)), through, number("bytes", 10));
  } else if (message == "receiving a snapshot") {
    world_.transfers().received(number_, number("bytes", 10), number("missing_bytes", 10));
  } else if (message == "installed a snapshot") {
    world_.transfers().taken_over(number_, through);
  } else if (message == "connected to a member") {
    note_link(NodeId(number("peer", 16)));
  } else if (message == "transferring leadership: this node's disk is slow") {
    world_.count(Site::slow_disk_handed_over);
  } else if (message.starts_with("waiting for disk space for the log")) {
    world_.count(Site::full_disk_at_start);
  } else if (message.starts_with("deleting this member's outdated state")) {
    world_.count(Site::state_replaced_for_space);
    ever_damaged_ = true;  // after a crash, the deleted state is damage
  } else if (message == "transferring leadership: this node's disk is full") {
    world_.count(Site::full_leader_replaced);
  } else if (message.starts_with("replaced the damaged state")) {
    world_.count(Site::state_repaired);
  } else if (message.starts_with("the state of this member is damaged") && !ever_damaged_) {
    world_.violate("a sound state is never taken for damaged", name_ + ": " + value("damage"));
  } else if (message == "replica started" && end_lost_) {
    world_.violate("a log that lost its end is refused (P13)", name_ + " goes on");
  }
}

void Host::write(LogLevel level, std::string_view component, std::string_view message,
                 std::initializer_list<LogField> fields) {
  if (message == "replica started" && ++replicas_started_ > 1) {
    world_.count(Site::replica_restarted);
  }
  note(message, fields);
  constexpr std::array<const char*, 4> levels{"debug", "info", "warn", "error"};
  std::string text =
      fmt::format("{} {}: {}", levels[static_cast<std::size_t>(level)], component, message);
  for (const LogField& field : fields) text += fmt::format(" {}={}", field.name, field.value);
  world_.trace(number_, std::move(text));
}

}  // namespace aspen::sim::node
