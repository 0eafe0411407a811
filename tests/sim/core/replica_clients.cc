// What a replica does for clients that hold leases and for those that watch, with the product's own
// objects: its LeaseClock, used as RaftActor and Proposals use it, and its Watches, fed as by the
// WatchActor.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "node/base/assert.h"
#include "node/kv/errors.h"
#include "tests/sim/core/holders.h"
#include "tests/sim/core/replica.h"
#include "tests/sim/core/slips.h"

namespace aspen::sim {

namespace {

constexpr Time page_time = 2 * millisecond;  // to read a page of history
constexpr kv::Revision page_revisions = 50;
constexpr Error node_ends{Code::shutting_down, "the node ends"};
// Small, so that many watches lag and read the disk.
constexpr replica::WatchTuning watch_tuning{.window_bytes = 4000, .recent_bytes = 8000};

// Clocks on the wall are wrong, each in its own way.
constexpr std::uint64_t wall_error_ms = 60'000;

// Nobody asks for the pairs before a change.
class NoState final : public StateView {
 public:
  [[nodiscard]] Result<std::optional<std::string>> get(std::string_view) const override {
    ASPEN_UNREACHABLE();
  }
  [[nodiscard]] std::unique_ptr<StateIterator> iterator(std::string_view,
                                                        std::string_view) const override {
    ASPEN_UNREACHABLE();
  }
};
const NoState no_state{};

}  // namespace

// ---- leases

// A monotonic clock whose start means nothing to others.
Instant Replica::clock() const noexcept {
  const Time start = (node_ + 1) * 3600 * second + boots_ * 60 * second;
  return Instant{static_cast<std::int64_t>((start + world_.now()) * 1000)};
}

void Replica::tell_applied() {
  if (!up()) return;
  lease_news_.push_back(
      {state_.leases.clock_ms, state_.leases.commands, state_.leases.first_end_ms()});
  enqueue(Lane::disk, raft::Applied{state_.applied, state_durable_.applied});
}

void Replica::note_leadership(const raft::SoftState& soft) {
  const bool leads = soft.role == raft::RoleState::leader;
  const bool led = soft_.role == raft::RoleState::leader;
  if (leads && (!led || soft.term != soft_.term)) {
    lease_clock_.lead(core_->metrics().last.index);
  }
  if (led && !leads) lease_clock_.follow();
}

bool Replica::mind_leases(raft::Input& input) {
  if (const auto* applied = std::get_if<raft::Applied>(&input)) {
    lease_clock_.applied(applied->index, lease_news_.front());
    lease_news_.pop_front();
  }
  auto* propose = std::get_if<raft::Propose>(&input);
  return propose == nullptr || stamp(*propose);
}

bool Replica::stamp(raft::Propose& propose) {
  if (core_->soft().role != raft::RoleState::leader) return true;  // the core refuses it
  const bool leases = Holders::is_own(propose.request);
  if (leases && !lease_clock_.rules()) {
    raft::Completion refused;
    refused.request = propose.request;
    refused.reason = Code::unavailable;
    world_.holders().completed(refused);
    return false;
  }
  lease_clock_.look(clock(), true);
  if (!leases) return true;
  std::optional<LeaseCommand> command = decode_lease_command(propose.payload);
  ASPEN_ASSERT(command.has_value());
  const std::uint64_t wall_ms = world_.now() / millisecond + node_ * wall_error_ms;
  command->clock_ms = slips(Slip::lease_time_of_the_wall) ? wall_ms : lease_clock_.ms();
  propose.payload = encode(*command);
  world_.record(
      {.what = What::lease,
       .node = static_cast<std::uint8_t>(node_),
       .values = {static_cast<std::uint64_t>(command->action), command->lease, command->clock_ms}});
  return true;
}

void Replica::say_lease_time() {
  const Instant now = clock();
  lease_clock_.look(now, soft_.leader.value != 0);
  if (!lease_clock_.due(now)) return;
  lease_clock_.proposed(now);
  raft::Propose propose{world_.holders().request_of_nobody(), EntryKind::command,
                        encode(LeaseCommand{})};
  if (stamp(propose)) step(std::move(propose));
}

// ---- watches

void Replica::ask_watches(const std::function<void(replica::Watches&)>& request) {
  ASPEN_ASSERT(running());
  if (!watches_) {
    watches_.emplace(no_state, watch_tuning);
    tell_watches({});
  }
  request(*watches_);
  read_for_watches();
}

void Replica::tell_watches(Changes changes) {
  if (!watches_) return;
  kv::History history;
  if (!changes.empty()) history = history_of(changes);
  const Result<void> told = watches_->changed(std::move(history), state_.revision, history_from_);
  ASPEN_ASSERT(told.has_value());
  read_for_watches();
}

void Replica::read_for_watches() {
  const bool wanted = watches_ && (page_ || watches_->behind());
  if (!wanted || page_due_) return;
  page_due_ = true;
  schedule(world_.now() + page_time, Task::page);
}

// One step: somebody lags, or the page that was asked for is here.
void Replica::on_page() {
  page_due_ = false;
  if (paused_) return;
  ASPEN_ASSERT(watches_.has_value());
  if (page_) {
    Result<kv::History> history = read_history(*page_);
    page_ = history ? watches_->read_ahead(*history) : std::nullopt;
    const Result<void> told = watches_->read(std::move(history));
    ASPEN_ASSERT(told.has_value());
  } else {
    const auto page = watches_->catch_up();
    ASPEN_ASSERT(page.has_value());
    page_ = *page;
  }
  read_for_watches();
}

Result<kv::History> Replica::read_history(replica::Watches::Page page) const {
  if (page.from < history_from_) {
    Error error = kv::errors::compacted;
    error.detail = static_cast<std::uint64_t>(history_from_);
    return tl::unexpected(error);
  }
  const kv::Revision last = std::min(page.last, page.from + page_revisions - 1);
  return history_of(world_.revisions().between(page.from, last));
}

void Replica::end_watches() {
  if (watches_) watches_->end_all(node_ends);
  watches_.reset();
  page_.reset();
  page_due_ = false;
}

}  // namespace aspen::sim
