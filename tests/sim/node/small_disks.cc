#include "tests/sim/node/small_disks.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "node/api/pipeline/pipeline.h"
#include "tests/sim/node/operator.h"
#include "tests/sim/node/world.h"

namespace aspen::sim::node {

namespace {

// In log segments: the reserve of three and its hysteresis, the newest segment, one that waits for
// its purge, and two spares.
constexpr std::uint64_t overhead_segments = 8;
constexpr std::uint64_t disk_segments_min = 10;
constexpr std::uint64_t disk_segments_max = 28;
constexpr Time request_timeout = 3 * second;
constexpr Time progress_limit = 20 * second;
constexpr Time refusal_limit = 300 * millisecond;
constexpr Time recovery_limit = 60 * second;
constexpr Time for_ever = 3600 * second;
constexpr kv::LeaseId lease = 1'000'000'000;

std::string added_key(std::size_t number) {
  return fmt::format("large/added/{:06}", number);
}

kv::PutRequest put_of(std::string key, std::uint64_t value_bytes) {
  kv::PutRequest put;
  put.key = std::move(key);
  put.value = foreign_value + std::string(value_bytes, 'v');
  return put;
}

}  // namespace

void draw_small_disks(Plan& plan, const Prng& root) {
  Dice dice(root.split("plan.small_disks"));
  constexpr std::array<std::uint8_t, 10> sizes{1, 2, 3, 3, 3, 3, 3, 4, 5, 5};
  plan.nodes = sizes[dice.below(sizes.size())];
  plan.horizon = second;
  plan.election_timeout = dice.log_uniform(300, 1500) * millisecond;
  plan.heartbeat = plan.election_timeout / dice.between(5, 12);
  plan.network.delay_most = plan.network.delay_least + dice.log_uniform(10, 2 * millisecond);
  DiskPlan& disk = plan.disk;
  disk.log_latency = dice.log_uniform(20, 5 * millisecond);
  disk.state_latency = dice.log_uniform(5, 2 * millisecond);
  if (dice.percent(50)) disk.flush_every = dice.log_uniform(100 * millisecond, 10 * second);
  // Few runs have values of megabytes: they take 50 times as long.
  disk.segment_bytes = (dice.percent(2) ? 4096 : dice.log_uniform(16, 64) * 4) * 1024;
  disk.log_bytes_max = disk.segment_bytes * (dice.percent(70) ? 128 : dice.between(1, 8));
  disk.checkpoint_file_bytes = disk.segment_bytes / 4;
  if (dice.percent(50)) disk.snapshot_bytes_per_second = disk.segment_bytes * dice.between(4, 40);
  plan.workload.clients = 2;
  plan.workload.think = 300 * millisecond;
  plan.workload.compact_ppm = 30'000;
}

SmallDisks::SmallDisks(World& world)
    : world_(world),
      dice_(world.stream("small disks")),
      segment_bytes_(world.plan().disk.segment_bytes),
      members_(world.nodes()) {}

void SmallDisks::run() {
  for (std::size_t i = 0; i < members_.size(); ++i) {
    members_[i].boots = world_.host(i).boots();
    members_[i].disk_bytes =
        dice_.between(disk_segments_min * segment_bytes_, disk_segments_max * segment_bytes_);
    world_.host(i).resize_disk(members_[i].disk_bytes);
  }
  world_.trace(nobody, describe());
  world_.run_for(700 * millisecond);  // until each member has reported its small disk
  expect_success("a lease grant", kv::LeaseGrantRequest{lease, 3600});
  if (dice_.percent(60)) take_minority_away();
  overwrite();
  if (dice_.percent(50)) bring_back();
  fill();
  if (!world_.violated()) check_full_cluster();
  if (!world_.violated()) check_recovery();
}

// ---- the minority

void SmallDisks::take_minority_away() {
  for (std::size_t n = 0; n < (members_.size() - 1) / 2; ++n) {
    const std::size_t member = any_present();
    members_[member].absence = dice_.percent(60) ? Absence::down : Absence::cut_off;
    world_.trace(member, "goes away");
    if (members_[member].absence == Absence::down) {
      ++members_[member].boots;
      world_.host(member).crash(contract::Crash::process, for_ever);
      continue;
    }
    for (std::size_t other = 0; other < members_.size(); ++other) {
      world_.cut(member, other);
      world_.cut(other, member);
    }
  }
}

void SmallDisks::crash_and_restart() {
  for (std::size_t member = 0; member < members_.size(); ++member) {
    Host& host = world_.host(member);
    if (members_[member].absence != Absence::none) continue;
    ++members_[member].boots;
    host.crash(contract::Crash::process, for_ever);
    host.start();
  }
}

void SmallDisks::end_absences() {
  for (std::size_t member = 0; member < members_.size(); ++member) {
    const Absence absence = std::exchange(members_[member].absence, Absence::none);
    if (absence == Absence::down) world_.host(member).start();
    if (absence != Absence::cut_off) continue;
    for (std::size_t other = 0; other < members_.size(); ++other) {
      world_.join(member, other);
      world_.join(other, member);
    }
  }
}

void SmallDisks::bring_back() {
  end_absences();
  // Until it has caught up, a member that comes back is not one of a connected majority.
  const auto ready = [this] {
    for (std::size_t i = 0; i < members_.size(); ++i) {
      const replica::ReplicaView& view = world_.host(i).view();
      if (view.standing == nullptr || !view.standing->ready) return false;
    }
    return true;
  };
  world_.run_for(second);
  world_.run_until(world_.now() + progress_limit, ready);
}

// ---- puts

void SmallDisks::overwrite() {
  const auto key_for = [this](std::uint64_t) { return fmt::format("large/{}", dice_.below(2)); };
  answered_at_ = world_.now();
  for (std::uint64_t n = dice_.below(120); n > 0 && !world_.violated(); --n) {
    put_some(segment_bytes_ / 3, key_for);
    compact();
    disturb();
  }
}

void SmallDisks::fill() {
  const auto key_for = [this](std::uint64_t value_bytes) {
    added_.push_back(value_bytes);
    return added_key(added_.size() - 1);
  };
  const std::uint64_t burst_bytes = dice_.log_uniform(segment_bytes_ / 4, 4 * segment_bytes_);
  const bool all_present = std::ranges::all_of(
      members_, [](const Member& each) { return each.absence == Absence::none; });
  const bool other_files = all_present && dice_.percent(40);
  answered_at_ = world_.now();
  // The cluster is full when it has refused every put for a while.
  for (Time stored_at = world_.now(); world_.now() < stored_at + request_timeout;) {
    if (world_.violated()) return;
    const bool sudden = other_files && dice_.percent(5);
    if (sudden) add_other_files();
    const bool tight = std::ranges::any_of(members_, &Member::other_files_bytes);
    if (put_some(tight ? segment_bytes_ / 4 : burst_bytes, key_for)) {
      stored_at = world_.now();
    } else {
      world_.run_for(100 * millisecond);
    }
    // Other files have taken the reserve, which would hold the puts until the leader knows.
    if (sudden) world_.run_for(second);
    disturb();
  }
  world_.count(Site::majority_full);
}

void SmallDisks::add_other_files() {
  world_.count(Site::filled_by_other_files);
  world_.run_for(500 * millisecond);
  // Half of the voters could block the puts in flight, and could not elect a leader without them.
  const std::uint64_t least = members_.size() % 2 == 0 ? 5 * segment_bytes_ / 2 : segment_bytes_;
  for (std::size_t i = 0; i < members_.size(); ++i) {
    Member& member = members_[i];
    const std::uint64_t left = dice_.between(least, 3 * segment_bytes_);
    const std::uint64_t free = world_.host(i).free_bytes();
    if (dice_.percent(40) || free <= left) continue;
    member.other_files_bytes += free - left;
    world_.host(i).resize_disk(member.disk_bytes - member.other_files_bytes);
  }
  world_.trace(nobody, "other files come: " + describe());
}

bool SmallDisks::put_some(std::uint64_t bytes,
                          const std::function<std::string(std::uint64_t)>& key_for) {
  const std::uint64_t value_max = std::min(bytes, segment_bytes_ / 3);
  std::vector<std::pair<std::size_t, Outcome>> puts;
  std::uint64_t sent = 0;
  while (sent < bytes - value_max / 2) {
    const std::uint64_t size = dice_.percent(50) ? dice_.log_uniform(1, value_max)
                                                 : dice_.between(value_max / 2, value_max);
    const std::size_t member = any_present();
    puts.emplace_back(member, submit(member, put_of(key_for(size), size)));
    sent += size;
  }
  for (Member& member : members_) member.needed_snapshot = false;
  world_.run_until(world_.now() + 2 * request_timeout, [&] {
    note_who_needs_a_snapshot();
    return std::ranges::all_of(puts, [](const auto& each) { return each.second->has_value(); });
  });
  for (std::size_t i = 0; i < members_.size(); ++i) {
    state_peak_bytes_ = std::max(state_peak_bytes_, world_.host(i).state_bytes());
  }
  bool stored = false;
  for (const auto& [member, outcome] : puts) {
    const bool refused = *outcome == Code::no_space;
    stored = stored || *outcome == Code::ok;
    if (refused || *outcome == Code::ok) answered_at_ = world_.now();
    if (!refused || !has_space(member) || !majority_has_space()) continue;
    world_.violate("availability: puts succeed while a majority has space",
                   fmt::format("n{} refuses one; {}", member + 1, describe()));
  }
  if (world_.now() > answered_at_ + progress_limit) {
    world_.violate("availability: a put is stored or refused", "all time out; " + describe());
  }
  const auto refused = [](const auto& each) { return *each.second == Code::no_space; };
  return stored || !std::ranges::all_of(puts, refused) || majority_has_space();
}

void SmallDisks::disturb() {
  if (dice_.percent(3)) world_.cluster_operator().take_snapshots();
  if (dice_.percent(2)) world_.cluster_operator().hand_over(any_present());
}

void SmallDisks::compact() {
  const kv::Revision newest = std::max(world_.history().newest(), *acknowledged_);
  expect_success("a compaction", kv::CompactRequest{newest, true});
}

// ---- the full cluster

void SmallDisks::check_full_cluster() {
  world_.run_for(
      world_.plan().election_max());  // a new leader waits that long for members that are away
  std::size_t readable = 0;
  bool stored = false;
  bool sent_elsewhere = false;
  for (std::size_t i = 0; i < members_.size(); ++i) {
    if (members_[i].absence != Absence::none) continue;
    const Time begun = world_.now();
    const Code put = call(i, put_of("large/refused", 1));
    // A member may have freed a little since. Then one that lags sends the put to the others.
    stored = stored || put == Code::ok;
    sent_elsewhere = sent_elsewhere || put == Code::shutting_down;
    const bool refused = put == Code::no_space || put == Code::shutting_down;
    if (put != Code::ok && (!refused || world_.now() > begun + refusal_limit)) {
      return world_.violate("availability: a full cluster refuses a put at once",
                            fmt::format("n{} says {}; {}", i + 1, to_string(put), describe()));
    }
    kv::RangeRequest get;
    get.key = "large/refused";
    if (call(i, get) == Code::ok) ++readable;
  }
  if (sent_elsewhere && !stored) {
    return world_.violate("availability: a full cluster refuses a put at once",
                          "a member sends it to the others, which refuse it; " + describe());
  }
  if (2 * readable <= members_.size()) {
    return world_.violate("availability: a full cluster serves reads", describe());
  }
  expect_success("a lease revocation", kv::LeaseRevokeRequest{lease});
  const Host& changed = world_.host(any_present());
  const membership::UpdateMember update{changed.id(), changed.peer_address(), {"other:2379"}};
  expect_success("a membership change", pipeline::ChangeMembers{{update, std::nullopt}});
}

void SmallDisks::check_recovery() {
  const auto smallest = std::ranges::min_element(members_, {}, &Member::disk_bytes);
  std::uint64_t room = dice_.below(smallest->disk_bytes - (disk_segments_min - 1) * segment_bytes_);
  std::size_t kept = 0;
  for (; kept < added_.size() && added_[kept] + 200 <= room; ++kept) room -= added_[kept] + 200;
  kv::DeleteRangeRequest erase;
  erase.key = added_key(kept);
  erase.range_end = "large0";
  expect_success("a delete", erase);
  compact();
  for (std::size_t i = 0; i < members_.size(); ++i) {
    members_[i].other_files_bytes = 0;
    world_.host(i).resize_disk(members_[i].disk_bytes);
  }
  // Another minority leaves, so that nothing commits until the members that are behind catch up.
  if (dice_.percent(50)) {
    if (dice_.percent(50)) crash_and_restart();
    end_absences();
    take_minority_away();
    expect_recovered();
  }
  bring_back();
  expect_recovered();
}

void SmallDisks::expect_recovered() {
  const Time limit = world_.now() + recovery_limit;
  for (std::size_t i = 0; i < members_.size() && !world_.violated(); ++i) {
    if (members_[i].absence != Absence::none) continue;
    const Host& host = world_.host(i);
    while (host.view().disk_full || call(i, put_of("large/again", 1)) != Code::ok) {
      world_.run_for(100 * millisecond);
      if (world_.now() < limit && !world_.violated()) continue;
      return world_.violate("availability: every member recovers after a delete and a compaction",
                            fmt::format("n{} does not; {}", i + 1, describe()));
    }
    if (host.boots() != members_[i].boots) world_.violate("availability: no restart", host.name());
  }
}

// ---- requests

template <class Request>
SmallDisks::Outcome SmallDisks::submit(std::size_t member, Request request) {
  Outcome outcome = std::make_shared<std::optional<Code>>();
  if (!world_.host(member).serves())
    return std::make_shared<std::optional<Code>>(Code::unavailable);
  world_.host(member).pipeline().submit(
      std::move(request), {world_.sim().now() + to_duration(request_timeout)},
      [outcome,
       acknowledged = acknowledged_](Result<pipeline::Reply<typename Request::Response>>&& reply) {
        if (reply) *acknowledged = std::max(*acknowledged, reply->header.revision);
        *outcome = reply ? Code::ok : reply.error().code;
      });
  return outcome;
}

template <class Request>
Code SmallDisks::call(std::size_t member, Request request) {
  const Outcome outcome = submit(member, std::move(request));
  world_.run_until(world_.now() + 2 * request_timeout, [&outcome] { return outcome->has_value(); });
  return outcome->value_or(Code::timed_out);
}

template <class Request>
void SmallDisks::expect_success(const char* what, const Request& request) {
  const Time limit = world_.now() + progress_limit;
  for (std::size_t member = any_present(); !world_.violated();
       member = (member + 1) % members_.size()) {
    if (members_[member].absence != Absence::none) continue;
    const Code code = call(member, request);
    // The others say that an earlier attempt took effect.
    if (code == Code::ok || code == Code::compacted || code == Code::not_found) return;
    if (world_.now() >= limit) {
      world_.violate("availability: what frees space always works",
                     fmt::format("{} gets {}; {}", what, to_string(code), describe()));
    }
    world_.run_for(20 * millisecond);
  }
}

// ---- the oracle

bool SmallDisks::has_space(std::size_t member) const {
  const Member& own = members_[member];
  const std::uint64_t states = own.needed_snapshot ? 2 : 1;
  return own.absence == Absence::none &&
         own.other_files_bytes + states * state_peak_bytes_ + overhead_segments * segment_bytes_ <=
             own.disk_bytes;
}

bool SmallDisks::majority_has_space() const {
  std::size_t count = 0;
  for (std::size_t i = 0; i < members_.size(); ++i) count += has_space(i) ? 1U : 0U;
  return 2 * count > members_.size();
}

void SmallDisks::note_who_needs_a_snapshot() {
  Index purged;
  for (std::size_t i = 0; i < members_.size(); ++i) {
    if (world_.host(i).leads()) purged = std::max(purged, world_.host(i).view().raft.purged.index);
  }
  for (std::size_t i = 0; i < members_.size(); ++i) {
    if (world_.host(i).view().raft.last.index < purged) members_[i].needed_snapshot = true;
  }
}

std::size_t SmallDisks::any_present() {
  std::size_t member = dice_.below(members_.size());
  while (members_[member].absence != Absence::none) member = (member + 1) % members_.size();
  return member;
}

std::string SmallDisks::describe() const {
  const auto segments = [this](std::uint64_t bytes) {
    return static_cast<double>(bytes) / static_cast<double>(segment_bytes_);
  };
  std::string text = "in segments:";
  for (std::size_t i = 0; i < members_.size(); ++i) {
    const Host& host = world_.host(i);
    text += fmt::format(" n{}{} disk {:.1f}, other {:.1f}, state {:.1f}, free {:.1f};", i + 1,
                        members_[i].absence == Absence::none ? "" : " (away)",
                        segments(members_[i].disk_bytes), segments(members_[i].other_files_bytes),
                        segments(host.state_bytes()), segments(host.free_bytes()));
  }
  return text;
}

}  // namespace aspen::sim::node
