#include "node/actors/runtime/system.h"

#include <algorithm>
#include <iterator>
#include <system_error>

#include "node/actors/runtime/pool_options.h"
#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::actor {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t root_number = 0;  // of its cell
constexpr std::uint64_t root_id = 1;

// The supervisor of what was spawned from outside; it has no life of its own.
class Root final : public Actor<Root, Protocol<>> {};

// Tells a thread that an actor has ended.
struct ItEnded {};
class EndWatcher final : public Actor<EndWatcher, ItEnded> {
 public:
  EndWatcher(Address watched, std::shared_ptr<ThreadGate> gate)
      : watched_(watched), gate_(std::move(gate)) {}
  Result<void> pre_start(Context<EndWatcher>& context) noexcept {
    return context.watch(Ref<Protocol<>>(watched_), ItEnded{});
  }
  void on(ItEnded, Context<EndWatcher>& context) noexcept {
    gate_->open();
    context.stop();
  }

 private:
  const Address watched_;
  const std::shared_ptr<ThreadGate> gate_;
};

[[nodiscard]] Result<void> validate(const ChildOptions& options) {
  if (options.name.size() > limits::actor_name_bytes_max) {
    return fail(Code::invalid_argument, "actor name must be at most 64 bytes long");
  }
  if (options.mailbox_capacity == 0 || options.mailbox_capacity > limits::mailbox_messages_max) {
    return fail(Code::invalid_argument, "mailbox_capacity must be between 1 and 1048576");
  }
  if (options.restarts_max > limits::restarts_in_window_max) {
    return fail(Code::invalid_argument, "restarts_max must be at most 64");
  }
  if (options.backoff_min < Duration::zero() || options.backoff_max < options.backoff_min) {
    return fail(Code::invalid_argument, "backoff_min must be between 0 and backoff_max");
  }
  return {};
}

}  // namespace

struct System::SpareCells {
  ThreadLock lock;
  std::vector<std::unique_ptr<CellRoom>> blocks;

  // Never destroyed: a ref may be used until the process ends.
  [[nodiscard]] static SpareCells& of_process() {
    static SpareCells& spare = *std::make_unique<SpareCells>().release();
    return spare;
  }
  [[nodiscard]] std::unique_ptr<CellRoom> take() {
    const ThreadLockGuard guard(lock);
    if (blocks.empty()) return std::make_unique_for_overwrite<CellRoom>();
    std::unique_ptr<CellRoom> block = std::move(blocks.back());
    blocks.pop_back();
    return block;
  }
};

System::System(SystemOptions options) : options_(std::move(options)), prng_(options_.seed) {
  ASPEN_ASSERT(options_.workers >= 1 && options_.workers <= limits::workers_max);
  workers_.reserve(limits::workers_max);
  for (std::uint32_t i = 0; i < options_.workers; ++i) {
    workers_.push_back(std::make_unique<Worker>(*this, i));
  }
  homes_.resize(options_.workers);
  auto blueprint = make_blueprint_of<Root>(ChildOptions{.worker = 0});
  const Result<Address> root = create(*blueprint, *workers_[0], root_number);
  ASPEN_ASSERT(root.has_value());
  root_ = *root;
  send_control(root_, control::Start{std::move(blueprint), {}});
}

System::~System() {
  for (const Entry& entry : entries_) entry.cell->detach();
  SpareCells& spare = SpareCells::of_process();
  const ThreadLockGuard guard(spare.lock);
  std::move(rooms_.rbegin(), rooms_.rend(), std::back_inserter(spare.blocks));
}

Result<void> System::check_blocking(const Address& awaited) noexcept {
  const Worker* const caller = Worker::current();
  if (caller == nullptr) return {};
  if (!caller->may_block()) {
    return fail(Code::unsupported,
                "a handler must not block: use context.ask() or context.watch(), or run the actor "
                "with .worker = own_thread in a ThreadSystem");
  }
  if (awaited.endpoint == nullptr || !awaited.endpoint->at_home()) return {};
  return fail(Code::unsupported,
              "waiting for an actor on the caller's own thread would deadlock: use context.ask() "
              "or context.watch()");
}

Result<std::size_t> System::place(std::size_t wanted, const Worker& home) {
  if (wanted == like_pool && home.number() < options_.workers) wanted = next_worker;
  if (wanted == like_pool) {
    // A large pool leaves some threads to other actors, and its further workers share its own.
    constexpr std::size_t spare_threads = 8;
    std::size_t used = options_.workers;
    for (std::size_t i = options_.workers; i < homes_.size(); ++i)
      used += homes_[i].taken > 0 ? 1U : 0U;
    ASPEN_ASSERT(used <= limits::workers_max);
    wanted = used + spare_threads < limits::workers_max ? own_thread : parent_thread;
  }
  if (wanted == parent_thread) return home.number();
  if (wanted == next_worker) return next_worker_++ % options_.workers;
  if (wanted != own_thread) return wanted % options_.workers;
  ASPEN_ASSERT(homes_.size() >= options_.workers);
  // One whose actor has ended is used again.
  for (std::size_t i = options_.workers; i < homes_.size(); ++i) {
    if (homes_[i].taken == 0) return i;
  }
  if (homes_.size() >= limits::workers_max) {
    return fail(Code::overloaded, "too many actor threads (limit 64, including workers)",
                homes_.size());
  }
  workers_.push_back(std::make_unique<Worker>(*this, static_cast<std::uint32_t>(homes_.size())));
  homes_.emplace_back();
  ASPEN_ASSERT(workers_.size() == homes_.size());
  try {
    on_worker_made(*workers_.back());
  } catch (const std::system_error&) {
    workers_.pop_back();
    homes_.pop_back();
    return fail(Code::overloaded, "the operating system could not create a thread", homes_.size());
  }
  return homes_.size() - 1;
}

Result<System::Entry*> System::take_entry(const Blueprint& blueprint, const Worker& home,
                                          std::size_t parent) {
  const ThreadLockGuard guard(lock_);
  if (crashed_) return fail(Code::shutting_down, "the node is stopping");
  const Result<std::size_t> placed = place(blueprint.options->worker, home);
  if (!placed) return tl::unexpected<Error>(placed.error());
  const std::size_t worker_number = *placed;
  std::vector<std::size_t>& free = homes_[worker_number].free;
  if (free.empty()) {
    if (entries_.size() >= limits::actors_max) {
      return fail(Code::overloaded, "too many actors (limit 1048576)", limits::actors_max);
    }
    Entry& made = entries_.emplace_back();
    made.worker = worker_number;
    const std::size_t number = entries_.size() - 1;
    if (number % cells_of_a_room == 0) rooms_.push_back(SpareCells::of_process().take());
    made.cell = &(*rooms_.back())[number % cells_of_a_room];
    made.cell->attach(*this, *workers_[worker_number], number);
    free.push_back(number);
  }
  Entry& entry = entries_[free.back()];
  free.pop_back();
  ++homes_[worker_number].taken;
  ASPEN_ASSERT(entry.type == nullptr);
  ASPEN_ASSERT(entry.worker == worker_number);
  entry.type = &blueprint.type;
  entry.name = blueprint.options->name;
  entry.hang_after_ms = static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(blueprint.options->hang_after / 1ms, 0, UINT32_MAX));
  entry.spawn_number = spawned_++;
  entry.parent_id = entry.id() == root_id ? 0 : entries_[parent].id();
  ASPEN_ASSERT(entry.parent_id < entry.id());
  entry.address = entry.cell->open_for(*blueprint.options);
  return &entry;
}

// Under the lock.
void System::free_entry(Entry& entry) noexcept {
  ASPEN_ASSERT(homes_[entry.worker].taken > 0);
  --homes_[entry.worker].taken;
  homes_[entry.worker].free.push_back(entry.cell->number());
}

Result<Address> System::create(const Blueprint& blueprint, const Worker& home, std::size_t parent) {
  const ChildOptions& options = *blueprint.options;
  ASPEN_ASSERT(home.number() < limits::workers_max);
  const Result<void> valid = validate(options);
  if (!valid) return tl::unexpected<Error>(valid.error());
  const Result<Entry*> taken = take_entry(blueprint, home, parent);
  if (!taken) return tl::unexpected<Error>(taken.error());
  Entry* const entry = *taken;
  ASPEN_ASSERT(entry->type == &blueprint.type);
  const Address address = entry->address;
  if (options.name.empty()) return address;
  const Result<void> named = registry_.take(options.name, address, blueprint.type.protocol);
  if (named) return address;
  entry->cell->close_unused();
  {
    const ThreadLockGuard guard(lock_);
    entry->type = nullptr;
    entry->name.clear();
    free_entry(*entry);
  }
  return tl::unexpected<Error>(named.error());
}

void System::release(Cell& cell) noexcept {
  std::string name;
  Address address;
  std::vector<Notice> notices;
  {
    const ThreadLockGuard guard(lock_);
    Entry& entry = entries_[cell.number()];
    ASPEN_ASSERT(entry.cell == &cell);
    ASPEN_ASSERT(entry.type != nullptr);
    name = std::move(entry.name);
    address = entry.address;
    entry.name.clear();
    entry.type = nullptr;
    entry.last_failure.reset();
    cell.forget_load();
    entry.load.reset();
    if (std::exchange(entry.related, false)) {
      notices = monitors_.ended(address);
      groups_.ended(address, notices);
    }
  }
  if (!name.empty()) registry_.release(name, address);
  push(notices);
  const ThreadLockGuard guard(lock_);
  free_entry(entries_[cell.number()]);
}

// ---- who knows whom

System::Entry* System::find_entry(const Address& actor) noexcept {
  if (actor.endpoint == nullptr) return nullptr;
  const std::size_t number = static_cast<const Cell*>(actor.endpoint)->number();
  if (number >= entries_.size()) return nullptr;  // of another System
  Entry& entry = entries_[number];
  return entry.type != nullptr && entry.address == actor ? &entry : nullptr;
}

void System::push(const std::vector<Notice>& notices) noexcept {
  for (const Notice& notice : notices) notice.to.endpoint->push(*notice.letter);
}

Result<void> System::watch(const Address& target, const Notice& notice) {
  ASPEN_ASSERT(notice.letter != nullptr && notice.to.endpoint != nullptr);
  {
    const ThreadLockGuard guard(lock_);
    if (Entry* entry = find_entry(target)) {
      if (monitors_.add(target, notice)) {
        entry->related = true;
        return {};
      }
      drop_letter(*notice.letter, Code::overloaded);
      return fail(Code::overloaded, "an actor can watch at most 4096 other actors");
    }
  }
  push({notice});
  return {};
}

Result<void> System::join(std::string_view group, const Groups::Member& member) {
  ASPEN_ASSERT(member.protocol != nullptr);
  std::vector<Notice> notices;
  {
    const ThreadLockGuard guard(lock_);
    const Result<void> joined = groups_.join(group, member, notices);
    if (!joined) return joined;
    if (!member.actor.remote()) {
      Entry* const entry = find_entry(member.actor.address());
      ASPEN_ASSERT(entry != nullptr);
      entry->related = true;
    }
  }
  push(notices);
  return {};
}

void System::leave(std::string_view group, const AnyRef& member) {
  ASPEN_ASSERT(member.target != nullptr);
  std::vector<Notice> notices;
  {
    const ThreadLockGuard guard(lock_);
    groups_.leave(group, member, notices);
  }
  push(notices);
}

std::vector<Groups::Member> System::members(std::string_view group) const {
  const ThreadLockGuard guard(lock_);
  return groups_.members(group);
}

std::vector<std::string> System::groups(std::string_view scope) const {
  const ThreadLockGuard guard(lock_);
  return groups_.in(scope);
}

Result<void> System::watch_group(std::string_view group, Groups::Watcher watcher) {
  const ThreadLockGuard guard(lock_);
  return groups_.watch(group, std::move(watcher));
}

void System::forget_watches(const Address& watcher) noexcept {
  const ThreadLockGuard guard(lock_);
  monitors_.forget(watcher);
  groups_.forget_watches(watcher);
}

Result<Address> System::spawn_at_root(std::unique_ptr<Blueprint> blueprint) {
  ASPEN_ASSERT(blueprint != nullptr);
  const Result<Address> child = create(*blueprint, *workers_[0], root_number);
  if (child) send_control(root_, control::Adopt{std::move(blueprint), *child});
  return child;
}

void System::root_ended(const std::optional<Error>& error) noexcept {
  if (error.has_value() && options_.on_give_up) options_.on_give_up(*error);
  on_root_ended();
}

void System::note_failure(const Address& child, FailureEvent note) noexcept {
  {
    const ThreadLockGuard guard(lock_);
    Entry& entry = entries_[static_cast<const Cell*>(child.endpoint)->number()];
    ASPEN_ASSERT(entry.type != nullptr);
    ASPEN_ASSERT(entry.address == child);
    entry.last_failure = note.error;
    note.name = entry.name;
    note.type = entry.type->name;
  }
  if (options_.on_failure) options_.on_failure(note);
}

void System::note_exception(const Cell& cell, const char* what) noexcept {
  if (!options_.on_exception) return;
  std::string_view type;
  {
    const ThreadLockGuard guard(lock_);
    ASPEN_ASSERT(entries_[cell.number()].type != nullptr);
    type = entries_[cell.number()].type->name;
  }
  options_.on_exception(type, what);
}

void System::note_unhandled(const Cell* cell, const Cell::Counts& messages) noexcept {
  ASPEN_ASSERT(!messages.empty());
  if (!options_.on_unhandled) return;
  UnhandledEvent note;
  if (cell != nullptr) {
    const ThreadLockGuard guard(lock_);
    const Entry& entry = entries_[cell->number()];
    ASPEN_ASSERT(entry.type != nullptr);
    note.name = entry.name;
    note.type = entry.type->name;
  }
  for (const auto& [message, count] : messages) {
    note.message = message;
    note.count = count;
    options_.on_unhandled(note);
  }
}

std::optional<System::Resident> System::resident(std::size_t cell) const {
  const ThreadLockGuard guard(lock_);
  ASPEN_ASSERT(cell < entries_.size());
  const Entry& entry = entries_[cell];
  if (entry.type == nullptr) return std::nullopt;
  return Resident{entry.name, entry.type->name, std::chrono::milliseconds(entry.hang_after_ms)};
}

void System::stop_root() noexcept {
  send_control(root_, control::Stop{});
}

Prng System::split_prng(const Cell& cell) const {
  const ThreadLockGuard guard(lock_);
  const Entry& entry = entries_[cell.number()];
  ASPEN_ASSERT(entry.type != nullptr);
  return prng_.split("actor", entry.spawn_number);
}

std::vector<ActorStats> System::tree(SaturatedDuration recent) const {
  std::vector<ActorStats> lines;
  const Instant at = now();
  {
    const ThreadLockGuard guard(lock_);
    for (const Entry& entry : entries_) {
      if (entry.type == nullptr) continue;
      const Cell& cell = *entry.cell;
      lines.push_back({.id = entry.id(),
                       .parent = entry.parent_id,
                       .name = entry.name,
                       .type = entry.type->name,
                       .handled = cell.handled(),
                       .dropped = cell.dropped(),
                       .refused = cell.refused(),
                       .late_answers = cell.late_answers(),
                       .restarts = cell.restarts(),
                       .depth = cell.depth(),
                       .mailbox_max = cell.mailbox_max(),
                       .worker = entry.worker,
                       .state = cell.state(),
                       .last_failure = entry.last_failure});
      if (entry.load != nullptr) {
        lines.back().load = entry.load->at(at, observed_since(), recent);
      }
    }
    show_hangs(at, lines);
  }
  std::ranges::sort(lines, {}, &ActorStats::id);
  ASPEN_ASSERT(lines.empty() || lines.front().id == root_id);
  ASPEN_ASSERT(lines.size() <= limits::actors_max);
  return lines;
}

// Under the lock. A handler that hung before anybody looked was not measured.
void System::show_hangs(Instant at, std::vector<ActorStats>& lines) const {
  ASPEN_ASSERT(!workers_.empty());
  for (const auto& each : workers_) {
    const std::optional<Worker::Present> present = each->present();
    const std::optional<Instant> since = each->hangs_since();
    if (!present || !since) continue;
    ASPEN_ASSERT(present->cell < entries_.size());
    const std::uint64_t id = entries_[present->cell].id();
    const auto line = std::ranges::find(lines, id, &ActorStats::id);
    if (line == lines.end()) continue;
    line->load.turn = std::max(line->load.turn, at - *since);
    line->load.behind = std::max(line->load.behind, at - *since);
  }
}

std::vector<ActorStats> System::snapshot() const {
  std::vector<ActorStats> lines = tree();
  std::erase_if(lines, [](const ActorStats& line) { return line.id == root_id; });
  return lines;
}

void System::crash_all() noexcept {
  {
    const ThreadLockGuard guard(lock_);
    crashed_ = true;
  }
  for (auto entry = entries_.rbegin(); entry != entries_.rend(); ++entry) {
    const Worker::Scope scope(*workers_[entry->worker]);
    entry->cell->crash();
    if (!entry->name.empty()) registry_.release(entry->name, entry->address);
    entry->name.clear();
  }
  // What is dropped may answer, and an answer goes into a mailbox that was empty already. Each
  // round ends a request, and those are not renewed.
  std::size_t dropped = 1;
  while (dropped > 0) {
    dropped = 0;
    for (const Entry& entry : entries_) {
      const Worker::Scope scope(*workers_[entry.worker]);
      dropped += entry.cell->drop_all();
    }
  }
  ASPEN_ASSERT(entries_.front().type != nullptr);
}

Result<Address> System::find_actor(std::uint64_t id) const {
  const ThreadLockGuard guard(lock_);
  for (const Entry& entry : entries_) {
    if (entry.type != nullptr && entry.id() == id) return entry.address;
  }
  return fail(Code::not_found, "no such actor");
}

Result<Address> System::find_mortal(std::uint64_t id) const {
  if (id == root_id)
    return fail(Code::failed_precondition, "the root actor only stops with the node");
  return find_actor(id);
}

// ---- those who look

void System::observe(SaturatedDuration how_long) noexcept {
  ASPEN_ASSERT(how_long > Duration::zero());
  const Instant at = now();
  const ThreadLockGuard guard(lock_);
  const std::uint64_t until = observed_until_.get();
  if (until == 0) observed_since_.set(static_cast<std::uint64_t>(at.ns));
  observed_until_.set(std::max(until, static_cast<std::uint64_t>((at + how_long).ns)));
  ASPEN_ASSERT(observed_until_.get() > observed_since_.get());
}

// The first turn after the end of an observation ends the measuring.
bool System::still_observed() noexcept {
  const auto at = static_cast<std::uint64_t>(now().ns);
  if (at < observed_until_.get()) return true;
  const ThreadLockGuard guard(lock_);
  if (at >= observed_until_.get()) observed_until_.set(0);
  return false;
}

Load& System::measure(const Cell& cell, std::size_t kinds) {
  const ThreadLockGuard guard(lock_);
  Entry& entry = entries_[cell.number()];
  ASPEN_ASSERT(entry.cell == &cell);
  ASPEN_ASSERT(entry.type != nullptr);
  entry.load = std::make_unique<Load>(kinds);
  return *entry.load;
}

Result<void> System::inspect(std::uint64_t id, std::function<void(Inspection&&)> take) {
  ASPEN_ASSERT(take != nullptr);
  return find_actor(id).map(
      [&take](const Address& to) { send_control(to, control::Inspect{std::move(take)}); });
}

std::vector<std::uint64_t> System::ids_of(const std::vector<Address>& actors) noexcept {
  std::vector<std::uint64_t> ids;
  const ThreadLockGuard guard(lock_);
  for (const Address& each : actors) {
    const Entry* const entry = find_entry(each);
    ids.push_back(entry == nullptr ? 0 : entry->id());
  }
  return ids;
}

Result<void> System::fail_actor(std::uint64_t id, const Error& error) {
  return find_mortal(id).map([&](const Address& to) { send_control(to, control::Fail{error}); });
}

Result<void> System::end_and_wait(const AnyRef& actor, Leaving how, Duration timeout) {
  ASPEN_ASSERT(timeout >= Duration::zero());
  if (actor.remote()) {
    return fail(Code::unsupported, "cannot stop or wait for a remote actor; do so on its own node");
  }
  const Result<void> may_block = check_blocking(actor.address());
  if (!may_block) return may_block;
  const auto gate = std::make_shared<ThreadGate>();
  const auto watcher = spawn<EndWatcher>({.restart = Restart::temporary}, actor.address(), gate);
  if (!watcher) return tl::unexpected<Error>(watcher.error());
  if (how != Leaving::no) send_control(actor.address(), control::Leave{how});
  if (wait(*gate, timeout)) return {};
  send_control(watcher->address(), control::Leave{Leaving::now});
  return fail(Code::timed_out, "timed out waiting for the actor to terminate");
}

Result<void> System::stop_actor(std::uint64_t id) {
  return find_mortal(id).map([](const Address& to) { send_control(to, control::Quit{}); });
}

}  // namespace aspen::actor
