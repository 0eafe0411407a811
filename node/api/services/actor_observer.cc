#include "node/api/services/actor_observer.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"

namespace aspen::services {

namespace {

constexpr Error error_too_many{Code::overloaded, "too many concurrent actor inspection requests"};
// Whoever looks again within it sees what was measured in between.
constexpr Duration observed_on = std::chrono::seconds(10);
constexpr Duration answer_time = std::chrono::milliseconds(200);

[[nodiscard]] std::uint64_t rank(const ActorWork& work, ActorOrder by) noexcept {
  switch (by) {
    case ActorOrder::busy:
      return static_cast<std::uint64_t>(work.busy.count());
    case ActorOrder::messages:
      return work.messages;
    case ActorOrder::mailbox:
      return work.line.depth;
    case ActorOrder::restarts:
      return work.line.restarts;
  }
  ASPEN_UNREACHABLE();
}

}  // namespace

void ActorObserver::on(FindBusiest&& message, actor::Responder<FindBusiest::Reply>&& responder,
                       Context& context) {
  if (full()) return responder.fail(error_too_many);
  const Duration interval = message.options.interval;
  ASPEN_ASSERT(interval > Duration::zero());
  system_.observe(interval + observed_on);
  const std::uint64_t number = ++last_number_;
  Measuring& measuring = measuring_[number];
  measuring.options = message.options;
  measuring.responder = std::move(responder);
  for (actor::ActorStats& line : system_.tree()) measuring.before.emplace(line.id, std::move(line));
  measuring.end = context.after(interval, LookEnds{number});
}

void ActorObserver::on(LookAt&& message, actor::Responder<LookAt::Reply>&& responder,
                       Context& context) {
  if (full()) return responder.fail(error_too_many);
  system_.observe(observed_on);
  const std::uint64_t number = ++last_number_;
  Asking& asking = asking_[number];
  asking.responder = std::move(responder);
  for (actor::ActorStats& line : system_.tree()) {
    const bool wanted = message.ids.empty() ? asking.seen.size() < message.limit
                                            : std::ranges::contains(message.ids, line.id);
    if (wanted) asking.seen.emplace(line.id, ActorDetail{std::move(line), std::nullopt});
  }
  for (const auto& [id, _] : asking.seen) {
    const auto take = [to = context.self(), number, id = id](actor::Inspection&& inspection) {
      ASPEN_MAYBE(to.tell(ActorSays{number, id, std::move(inspection)}).has_value());
    };
    if (system_.inspect(id, take)) ++asking.silent;
  }
  asking.end = context.after(answer_time, LookEnds{number});
  if (asking.silent == 0) answer(number);
}

void ActorObserver::on(ActorSays&& message, Context&) {
  const auto asking = asking_.find(message.number);
  if (asking == asking_.end()) return;  // it took too long
  ASPEN_ASSERT(asking->second.silent > 0);
  ASPEN_ASSERT(asking->second.seen.contains(message.id));
  asking->second.seen.at(message.id).says = std::move(message.inspection);
  if (--asking->second.silent == 0) answer(message.number);
}

void ActorObserver::on(LookEnds&& message, Context&) {
  if (asking_.contains(message.number)) return answer(message.number);
  const auto node = measuring_.extract(message.number);
  ASPEN_ASSERT(!node.empty());
  Measuring& measured = node.mapped();
  std::vector<ActorWork> all;
  for (actor::ActorStats& line : system_.tree(measured.options.interval)) {
    const auto before = measured.before.find(line.id);
    const bool known = before != measured.before.end();
    ActorWork work{{}, line.handled, line.load.busy};
    if (known) work.messages -= before->second.handled;
    if (known) work.busy -= before->second.load.busy;
    work.line = std::move(line);
    all.push_back(std::move(work));
  }
  const ActorOrder by = measured.options.by;
  std::ranges::stable_sort(all, std::ranges::greater(),
                           [by](const ActorWork& work) { return rank(work, by); });
  all.resize(std::min(all.size(), measured.options.limit));
  measured.responder.reply(std::move(all));
}

void ActorObserver::answer(std::uint64_t number) {
  const auto node = asking_.extract(number);
  ASPEN_ASSERT(!node.empty());
  std::vector<ActorDetail> seen;
  for (auto& [_, detail] : node.mapped().seen) seen.push_back(std::move(detail));
  node.mapped().responder.reply(std::move(seen));
}

}  // namespace aspen::services
