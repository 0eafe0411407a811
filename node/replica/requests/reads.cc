#include "node/replica/requests/reads.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/replica/errors.h"
#include "node/replica/requests/request_ids.h"
#include "node/replica/state/read_size.h"
#include "node/replica/state/slow_reads.h"

namespace aspen::replica {

Reads::Reads(Consensus& consensus, const Place& place, Freshness::Memory& freshness, Counter& slow)
    : consensus_(consensus),
      place_(place),
      slow_(slow),
      freshness_(freshness),
      linearizable_(limits::requests_pending_max, limits::reads_bytes_max) {}

void Reads::add(Read&& message, ReadResponder&& responder) noexcept {
  const std::uint64_t bytes = size_bytes(message.operation);
  if (linearizable_.full(bytes)) return responder.fail(error_overloaded);
  const Instant deadline = message.deadline;
  const Instant now = consensus_.now();
  enter_stage(message.client.stages, RequestStage::consensus, now);
  route(linearizable_.add({Linearizable{std::move(message.operation), now, std::move(responder),
                                        std::move(message.caller), std::move(message.client),
                                        std::move(message.snapshot)},
                           deadline},
                          bytes));
}

void Reads::add_local(LocalRead&& message, ReadResponder&& responder) noexcept {
  local_.push_back({std::move(message.operation), std::move(responder), message.deadline,
                    std::move(message.caller), std::move(message.client),
                    std::move(message.snapshot)});
}

void Reads::route(std::uint64_t number) noexcept {
  Request* request = linearizable_.find(number);
  ASPEN_ASSERT(request != nullptr);
  consensus_.asked = true;
  request->given = Term();
  if (!consensus_.core.has_value()) return;
  const raft::SoftState soft = consensus_.core->soft();
  if (soft.leader.value == 0) return;
  request->given = soft.term;
  consensus_.core->step(raft::Read{request_id(RequestKind::read, number)});
}

void Reads::route_waiting() noexcept {
  for (const std::uint64_t number : linearizable_.waiting()) route(number);
}

void Reads::ask_how_fresh(Instant now) noexcept {
  ASPEN_ASSERT(consensus_.core.has_value());
  const raft::SoftState soft = consensus_.core->soft();
  if (soft.leader.value == 0) return;
  freshness_.check_age(now);
  if (!freshness_.due(now, soft.term)) return;
  const std::uint64_t question = freshness_.ask(now, soft.term);
  consensus_.core->step(raft::Read{request_id(RequestKind::freshness, question)});
}

void Reads::complete(std::uint64_t number) noexcept {
  Request* request = linearizable_.find(number);
  if (request != nullptr) request->given = Term();
}

ExecuteReads Reads::take_local() noexcept {
  return {Index(), std::exchange(local_, {}), consensus_.soft.term, place_.config};
}

ExecuteReads Reads::take_granted(const std::vector<raft::ReadGrant>& grants,
                                 Index stored) noexcept {
  ExecuteReads ready{Index(), {}, consensus_.soft.term, place_.config};
  if (grants.empty() && granted_.empty()) return ready;
  const Instant now = consensus_.now();
  for (; !granted_.empty() && granted_.begin()->first <= stored; granted_.erase(granted_.begin()))
    release(granted_.begin()->second, granted_.begin()->first, now, ready);
  for (const raft::ReadGrant& each : grants) {
    const std::uint64_t number = number_of(each.request);
    if (kind_of(each.request) == RequestKind::freshness) {
      freshness_.granted(number, each.index);
      continue;
    }
    ASPEN_ASSERT(kind_of(each.request) == RequestKind::read);
    if (each.index <= stored) {
      release(number, each.index, now, ready);
    } else {
      granted_.emplace(each.index, number);
    }
  }
  return ready;
}

void Reads::release(std::uint64_t number, Index index, Instant now, ExecuteReads& into) noexcept {
  std::optional<Request> request = linearizable_.take(number);
  if (!request.has_value()) return;  // it has ended
  Linearizable& read = request->what;
  if (now - read.arrived > slow_read) slow_.add(1);
  enter_stage(read.client.stages, RequestStage::apply, now);
  freshness_.answers_at(index);
  into.index = std::max(into.index, index);
  into.reads.push_back({std::move(read.operation), std::move(read.responder), request->deadline,
                        std::move(read.caller), std::move(read.client), std::move(read.snapshot)});
}

void Reads::expire(Instant now) noexcept {
  linearizable_.expire(now, [](Request&& request) {
    request.what.responder.fail(request.given == Term() ? error_no_leader : error_late);
  });
  std::erase_if(granted_, [this](const auto& each) { return !linearizable_.find(each.second); });
}

void Reads::fail_waiting(const Error& error) noexcept {
  linearizable_.take_if([](const Request&) { return true; },
                        [&](Request&& request) { request.what.responder.fail(error); });
}

void Reads::fail_all(const Error& error) noexcept {
  fail_waiting(error);
  for (PendingRead& read : std::exchange(local_, {})) read.responder.fail(error);
}

}  // namespace aspen::replica
