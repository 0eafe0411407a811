#include "tests/sim/workload.h"

#include <fmt/compile.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "tests/sim/mistakes.h"

namespace aspen::sim {

namespace {

// How long after its deadline a client still waits for the answer.
constexpr Time client_patience = 300 * millisecond;
constexpr std::uint32_t tries_max = 30;
constexpr Time backoff = 30 * millisecond;

}  // namespace

std::string key_of(std::size_t number) {
  return "key" + std::to_string(number);
}

const char* to_string(Kind kind) {
  constexpr std::array<const char*, 10> names{"put",  "pair",      "swap",     "erase", "get",
                                              "scan", "get_local", "get_past", "look",  "compact"};
  return names[static_cast<std::size_t>(kind)];
}

Workload::Workload(Cluster& cluster)
    : attempts_(1),
      cluster_(cluster),
      clients_(cluster.plan().workload.clients),
      last_seen_(cluster.plan().workload.keys),
      member_frontier_(cluster.nodes()) {}

void Workload::start() {
  for (std::size_t i = 0; i < clients_.size(); ++i) {
    clients_[i].node = i % cluster_.nodes();
    next(i, cluster_.plan().workload.think);
  }
}

void Workload::heal() {
  healing_ = true;
  for (std::size_t i = 0; i < clients_.size(); ++i) {
    clients_[i].wrote = false;
    if (clients_[i].attempt == 0) next(i, 20 * millisecond);
  }
}

void Workload::hush(Time duration) {
  hushed_until_ = std::max(hushed_until_, cluster_.now() + duration);
}

bool Workload::all_wrote() const noexcept {
  return std::all_of(clients_.begin(), clients_.end(), [](const Client& c) { return c.wrote; });
}

// ---- operations

void Workload::next(std::size_t client, Time pause) {
  Client& c = clients_[client];
  const std::uint64_t turn = ++c.turn;
  const Time mean = healing_ ? std::min<Time>(pause, 20 * millisecond) : pause;
  Dice dice(cluster_.stream("think", operation_id(client)));
  cluster_.after(dice.exponential(mean) + 1, [this, client, turn] {
    if (clients_[client].turn == turn && !stopped_) begin(client);
  });
}

void Workload::begin(std::size_t client) {
  Client& c = clients_[client];
  if (cluster_.now() < hushed_until_ && !healing_) {
    return next(client, hushed_until_ - cluster_.now());
  }
  ++c.number;
  Dice dice(cluster_.stream("operation", operation_id(client)));
  c.operation = draw(client, dice);
  if (cluster_.options().reduction.operations.contains(operation_id(client))) {
    return next(client, cluster_.plan().workload.think);
  }
  Begun* begun = cluster_.options().begun;
  if (begun != nullptr && begun->operations < begun->operation_ids.size()) {
    begun->operation_ids[begun->operations++] = operation_id(client);
  }
  const Time timeout =
      healing_ ? 4 * cluster_.plan().election_max() + second : cluster_.plan().workload.timeout;
  c.deadline = cluster_.now() + timeout;
  c.tries = 0;
  const bool wander = !cluster_.plan().workload.sticky || dice.percent(5);
  if (wander) c.node = dice.below(cluster_.nodes());
  try_once(client);
}

Workload::Operation Workload::draw(std::size_t client, Dice& dice) {
  const WorkloadPlan& plan = cluster_.plan().workload;
  Operation o;
  const std::uint64_t first = dice.below(plan.keys);
  const std::uint64_t second_key = dice.below(plan.keys);
  const std::uint64_t kind = dice.below(100);
  const bool compacts = dice.ppm(plan.compact_ppm);
  const bool reads = dice.percent(plan.read_percent);
  o.by_revision = dice.percent(50);
  o.revision = std::max<Revision>(
      1, frontier_ - static_cast<Revision>(dice.below(1 + static_cast<std::uint64_t>(30))));
  o.keys.push_back(key_of(first));
  o.expected = last_seen_[first];
  if (healing_ && !clients_[client].wrote) {
    o.kind = Kind::put;
  } else if (compacts && o.revision > 1 && o.revision <= newest_revision()) {
    o.kind = Kind::compact;
  } else if (reads) {
    constexpr std::array<Kind, 10> kinds{
        Kind::get,  Kind::get,       Kind::get,       Kind::get,      Kind::scan,
        Kind::scan, Kind::get_local, Kind::get_local, Kind::get_past, Kind::look};
    o.kind = kinds[kind / 10];
  } else {
    constexpr std::array<Kind, 10> kinds{Kind::put,   Kind::put,  Kind::put,  Kind::put,
                                         Kind::put,   Kind::swap, Kind::swap, Kind::swap,
                                         Kind::erase, Kind::pair};
    o.kind = kinds[kind / 10];
  }
  if (plan.registers_only && o.kind != Kind::swap) o.kind = writes(o.kind) ? Kind::put : Kind::get;
  const bool two = o.kind == Kind::pair || o.kind == Kind::look;
  if (two && second_key != first) o.keys.push_back(key_of(second_key));
  return o;
}

// ---- attempts

// When all heals clients know who is well. One that was removed while it was cut off, and has not
// learned of it, keeps a request until its deadline, as does one that stays cut off.
std::size_t Workload::endpoint(std::size_t node) const {
  for (std::size_t i = 0; healing_ && i < cluster_.nodes(); ++i) {
    const std::size_t at = (node + i) % cluster_.nodes();
    if (cluster_.in_core(at)) return at;
  }
  return node;
}

AttemptId Workload::add_attempt(std::size_t client) {
  const Client& c = clients_[client];
  Attempt& attempt = attempts_.emplace_back();
  attempt.operation = c.operation;
  attempt.client = static_cast<std::uint32_t>(client);
  attempt.node = static_cast<std::uint32_t>(c.node);
  attempt.retry = c.tries > 1;
  attempt.invoked = ++clock_;
  attempt.floor = frontier_;
  attempt.member_floor = member_frontier_[c.node];
  return attempts_.size() - 1;
}

void Workload::try_once(std::size_t client) {
  Client& c = clients_[client];
  c.node = endpoint(c.node);
  ++c.tries;
  const AttemptId id = c.attempt = add_attempt(client);
  cluster_.trace(c.node, fmt::format(FMT_COMPILE("c{} op {} attempt {}: {} {}"), client, c.number,
                                     id, to_string(c.operation.kind), c.operation.keys.front()));
  Dice dice(cluster_.stream("client network", id));
  ++under_way_;
  cluster_.after(dice.exponential(cluster_.plan().workload.client_delay) + 1,
                 [this, id] { arrive(id); });
  const std::uint64_t turn = ++c.turn;
  cluster_.after(c.deadline - cluster_.now() + client_patience, [this, client, turn, id] {
    if (clients_[client].turn == turn && clients_[client].attempt == id) give_up(id);
  });
}

void Workload::arrive(AttemptId id) {
  --under_way_;
  owed_.insert(id);
  if (!cluster_.serves(at(id).node)) return reply(id, {Code::unavailable, "no connection"});
  send(id, at(id).node);
}

// ---- answers

void Workload::reply(AttemptId id, Answer answer) {
  // What a process says while it ends reaches nobody.
  if (owed_.erase(id) == 0) return;
  Attempt& attempt = at(id);
  ASPEN_ASSERT(attempt.fate == Fate::open);
  const bool definite = answer.code == Code::ok || answer.code == Code::compacted ||
                        answer.code == Code::future_revision;
  attempt.fate = definite ? Fate::done : Fate::unknown;
  if (certainly_not_applied(answer.code)) attempt.fate = Fate::refused;
  if (attempt.fate == Fate::unknown && slips(ClientSlip::refusal_invented))
    attempt.fate = Fate::refused;
  attempt.answer = std::move(answer);
  Dice dice(cluster_.stream("client network", ~id));
  cluster_.after(dice.exponential(cluster_.plan().workload.client_delay) + 1,
                 [this, id] { told(id); });
}

void Workload::on_node_end(std::size_t node) {
  std::vector<AttemptId> broken;
  for (const AttemptId id : owed_) {
    if (at(id).node == node) broken.push_back(id);
  }
  for (const AttemptId id : broken) reply(id, {Code::connection_lost, "the connection broke"});
}

void Workload::told(AttemptId id) {
  Attempt& attempt = at(id);
  if (!attempt.client_waits) return cluster_.count(Total::answers_after_timeout);
  attempt.client_waits = false;
  const std::size_t client = attempt.client;
  Client& c = clients_[client];
  ASPEN_ASSERT(c.attempt == id);
  c.attempt = 0;
  attempt.returned = ++clock_;
  const Answer& answer = attempt.answer;
  cluster_.trace(attempt.node, fmt::format(FMT_COMPILE("c{} attempt {}: {}{}{} at {}"), client, id,
                                           to_string(answer.code), answer.what.empty() ? "" : ": ",
                                           answer.what, answer.revision));
  count_answer(attempt);
  if (attempt.fate == Fate::done) {
    attempt.client_knows = true;
    if (answer.code == Code::ok) succeeded(id);
    return finish(client);
  }
  const Kind kind = attempt.operation.kind;
  if (attempt.fate == Fate::refused) {
    cluster_.count(Total::requests_refused);
    return retry(client, answer.leader);
  }
  cluster_.count(Total::outcomes_unknown);
  if (writes(kind) && slips(ClientSlip::unknown_repeated)) return repeat(id);
  if (writes(kind)) return finish(client);
  retry(client, std::nullopt);
}

// An answer that comes now comes too late: the client knows nothing.
void Workload::give_up(AttemptId id) {
  Attempt& attempt = at(id);
  attempt.client_waits = false;
  Client& c = clients_[attempt.client];
  c.attempt = 0;
  cluster_.count(Total::outcomes_unknown);
  cluster_.trace(attempt.node, fmt::format("c{} attempt {}: no answer", attempt.client, id));
  c.node = (c.node + 1) % cluster_.nodes();
  finish(attempt.client);
}

void Workload::give_up_all() {
  for (const Client& client : clients_) {
    if (client.attempt != 0) give_up(client.attempt);
  }
}

void Workload::retry(std::size_t client, std::optional<std::size_t> leader) {
  Client& c = clients_[client];
  const std::uint64_t turn = ++c.turn;
  Dice dice(cluster_.stream("retry", attempts_.size()));
  if (cluster_.nodes() > 1)
    c.node = (c.node + dice.between(1, cluster_.nodes() - 1)) % cluster_.nodes();
  if (leader) c.node = *leader;
  const Time wait = dice.exponential(backoff) + 1;
  if (c.tries >= tries_max || cluster_.now() + wait >= c.deadline) return finish(client);
  cluster_.after(wait, [this, client, turn] {
    if (clients_[client].turn == turn && !stopped_) try_once(client);
  });
}

// The mistake of a client library that takes any error for a refusal.
void Workload::repeat(AttemptId id) {
  const std::size_t node = (at(id).node + 1) % cluster_.nodes();
  if (cluster_.serves(node)) send(id, node);
  finish(at(id).client);
}

void Workload::finish(std::size_t client) {
  next(client, cluster_.plan().workload.think);
}

void Workload::succeeded(AttemptId id) {
  const Attempt& attempt = at(id);
  const Answer& answer = attempt.answer;
  const Kind kind = attempt.operation.kind;
  check_floor(attempt, id);
  check_member_floor(attempt, id);
  frontier_ = std::max(frontier_, answer.revision);
  if (kind == Kind::compact) return;
  cluster_.count(writes(kind) ? Total::writes_acknowledged : Total::reads_acknowledged);
  AttemptId& last_seen = last_seen_[number_of(attempt.operation.keys.front())];
  if (writes(kind)) {
    clients_[attempt.client].wrote = true;
    last_seen = kind == Kind::erase ? 0 : id;
  }
  if (kind == Kind::get || !answer.succeeded) {
    last_seen = answer.seen.empty() ? 0 : answer.seen.front().attempt;
  }
}

// ---- checks

// Real time and revisions agree: what is acknowledged is seen by whatever begins afterwards.
void Workload::check_floor(const Attempt& attempt, AttemptId id) {
  const Kind kind = attempt.operation.kind;
  const Answer& answer = attempt.answer;
  if (kind == Kind::get_local || kind == Kind::compact) return;
  const bool changed =
      writes(kind) && answer.succeeded && (kind != Kind::erase || answer.deleted > 0);
  if (answer.revision > attempt.floor || (!changed && answer.revision == attempt.floor)) return;
  cluster_.violate(
      "revisions follow real time (witness)",
      fmt::format("attempt {} ({}) is answered at revision {}, but {} was acknowledged "
                  "before it began",
                  id, to_string(kind), answer.revision, attempt.floor));
}

// Whoever asks one member for its own state never sees it go back, whatever happened to it.
void Workload::check_member_floor(const Attempt& attempt, AttemptId id) {
  const Revision revision = attempt.answer.revision;
  Revision& frontier = member_frontier_[attempt.node];
  if (attempt.operation.kind == Kind::get_local && revision < attempt.member_floor) {
    cluster_.violate("a member's own state never goes back",
                     fmt::format("attempt {} is answered at revision {}, but {} was the answer of "
                                 "this node before it began",
                                 id, revision, attempt.member_floor));
  }
  frontier = std::max(frontier, revision);
}

std::vector<std::string> Workload::keys_of(const Operation& operation) const {
  if (operation.kind != Kind::scan) return operation.keys;
  std::vector<std::string> keys;
  keys.reserve(last_seen_.size());
  for (std::size_t i = 0; i < last_seen_.size(); ++i) keys.push_back(key_of(i));
  return keys;
}

// What a client knows of one attempt at one key.
sim::Operation Workload::to_register(AttemptId id, const std::string& key) {
  const Attempt& attempt = at(id);
  const Kind kind = attempt.operation.kind;
  sim::Operation o;
  o.client = attempt.client;
  o.key = number_of(key);
  o.action = writes(kind) ? RegisterAction::write : RegisterAction::read;
  if (kind == Kind::swap) o.action = RegisterAction::cas;
  o.value = kind == Kind::erase ? 0 : id;
  o.expected = attempt.operation.expected;
  o.invoked = attempt.invoked;
  if (!attempt.client_knows || attempt.answer.code != Code::ok) return o;
  o.answer = attempt.answer.succeeded ? sim::Answer::done : sim::Answer::mismatch;
  o.returned = attempt.returned;
  const auto& all = attempt.answer.seen;
  const auto seen =
      std::find_if(all.begin(), all.end(), [&key](const Seen& each) { return each.key == key; });
  const bool sees = !writes(kind) || !attempt.answer.succeeded;
  if (sees) o.seen = seen == all.end() ? 0 : seen->attempt;
  return o;
}

void Workload::check_linearizable_history() {
  std::vector<sim::Operation> history;
  std::set<std::uint64_t> observed{0};
  for (AttemptId id = 1; id < attempts_.size(); ++id) {
    const Attempt& attempt = at(id);
    const Kind kind = attempt.operation.kind;
    const bool timeless =
        kind == Kind::get_local || kind == Kind::get_past || kind == Kind::compact;
    if (timeless || attempt.fate == Fate::refused) continue;
    for (const std::string& key : keys_of(attempt.operation)) {
      const sim::Operation o = to_register(id, key);
      const bool known = o.answer != sim::Answer::unknown;
      if (!known && o.action == RegisterAction::read) continue;
      if (o.seen) observed.insert(*o.seen);
      if (known && o.action == RegisterAction::cas) observed.insert(o.expected);
      history.push_back(o);
    }
  }
  // A write of which nobody knows and which nobody saw may have happened after all others: values
  // are unique, so leaving it out proves the same with less work.
  std::erase_if(history, [&observed](const sim::Operation& o) {
    return o.answer == sim::Answer::unknown && !observed.contains(o.value);
  });
  const WglVerdict verdict = check_linearizable(history);
  cluster_.count(Total::wgl_steps, verdict.steps);
  if (verdict.linearizable == Linearizable::undecided) cluster_.count(Total::wgl_undecided);
  if (verdict.linearizable != Linearizable::no) return;
  std::string text = fmt::format("key{}: none of these fits:", verdict.key);
  for (const auto& o : verdict.blocked) text += "\n    " + sim::to_string(o);
  cluster_.violate("linearizable history (WGL)", text);
}

}  // namespace aspen::sim
