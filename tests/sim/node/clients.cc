#include "tests/sim/node/clients.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/replica/errors.h"
#include "tests/sim/node/level.h"
#include "tests/sim/node/world.h"

namespace aspen::sim::node {

namespace {

std::size_t padding_of(AttemptId attempt, std::uint32_t most) {
  return attempt * 7919 % (most + 1);
}

}  // namespace

Clients::Clients(World& world) : Workload(world), world_(world) {}

Revision Clients::newest_revision() const {
  return world_.history().newest();
}

// ---- requests

pipeline::RequestContext Clients::caller_of(AttemptId id) const {
  return {Instant{} + to_duration(deadline_of(id))};
}

template <class T>
pipeline::Done<T> Clients::taking(AttemptId id) {
  return [this, id](Result<pipeline::Reply<T>>&& result) {
    Answer answer;
    if (!result) {
      answer.code = result.error().code;
      answer.what = result.error().what;
    } else {
      answer.revision = result->header.revision;
      read_into(answer, result->body);
    }
    reply(id, std::move(answer));
  };
}

void Clients::send(AttemptId id, std::size_t node) {
  pipeline::Pipeline& entry = world_.host(node).pipeline();
  if (writes(at(id).operation.kind)) return send_write(id, entry);
  if (at(id).operation.kind != Kind::compact) return send_read(id, entry);
  kv::CompactRequest request;
  request.revision = at(id).operation.revision;
  entry.submit(request, caller_of(id), taking<kv::CompactResponse>(id));
}

void Clients::send_write(AttemptId id, pipeline::Pipeline& entry) {
  const Operation operation = at(id).operation;
  const pipeline::RequestContext caller = caller_of(id);
  const std::uint32_t most = world_.plan().workload.payload_bytes;
  const auto put = [&](const std::string& key) {
    kv::PutRequest request;
    request.key = key;
    request.value = value_of(id, padding_of(id, most));
    return request;
  };
  const std::string& key = operation.keys.front();
  if (operation.kind == Kind::put) {
    return entry.submit(put(key), caller, taking<kv::PutResponse>(id));
  }
  if (operation.kind == Kind::erase) {
    return entry.submit(kv::DeleteRangeRequest{key, {}, false}, caller,
                        taking<kv::DeleteRangeResponse>(id));
  }
  kv::TxnRequest txn;
  for (const std::string& each : operation.keys) txn.success.emplace_back().request = put(each);
  if (operation.kind == Kind::swap) {
    kv::Compare compare;
    compare.key = key;
    compare.target = kv::CompareTarget::value;
    compare.value = value_of(operation.expected, padding_of(operation.expected, most));
    if (operation.expected == 0) compare.target = kv::CompareTarget::create;
    const Revision applied = world_.history().applied_at(operation.expected);
    if (operation.by_revision && operation.expected != 0 && applied != 0) {
      compare.target = kv::CompareTarget::mod;
      compare.number = applied;
    }
    txn.compare.push_back(compare);
    kv::RangeRequest get;
    get.key = key;
    txn.failure.push_back({get});
  }
  entry.submit(std::move(txn), caller, taking<kv::TxnResponse>(id));
}

void Clients::send_read(AttemptId id, pipeline::Pipeline& entry) {
  const Operation operation = at(id).operation;
  const pipeline::RequestContext caller = caller_of(id);
  const auto range = [](const std::string& key) {
    kv::RangeRequest request;
    request.key = key;
    return request;
  };
  if (operation.kind == Kind::look) {
    kv::TxnRequest txn;
    for (const std::string& each : operation.keys) txn.success.push_back({range(each)});
    return entry.submit(std::move(txn), caller, taking<kv::TxnResponse>(id));
  }
  kv::RangeRequest request = range(operation.keys.front());
  if (operation.kind == Kind::scan) {
    request.key = "key";
    request.range_end = "kez";
  }
  const bool local = operation.kind == Kind::get_local || slips(Slip::local_linearizable);
  request.serializable = local;
  if (operation.kind == Kind::get_past) request.revision = operation.revision;
  entry.submit(std::move(request), caller, taking<kv::RangeResponse>(id));
}

void Clients::read_into(Answer& answer, const kv::RangeResponse& response) const {
  for (const kv::KeyValue& each : response.kvs) {
    answer.seen.push_back(
        {each.key, attempt_of(each.value), each.mod_revision, each.create_revision, each.version});
  }
}

void Clients::read_into(Answer& answer, const kv::DeleteRangeResponse& response) const {
  answer.deleted = response.deleted;
}

void Clients::read_into(Answer& answer, const kv::TxnResponse& response) const {
  answer.succeeded = response.succeeded;
  for (const kv::ResponseOp& each : response.responses) {
    if (const auto* range = std::get_if<kv::RangeResponse>(&each.response)) {
      read_into(answer, *range);
    }
  }
}

// ---- coverage

void Clients::count_answer(const Attempt& attempt) {
  const Answer& answer = attempt.answer;
  const Kind kind = attempt.operation.kind;
  const auto count_if = [this](bool reached, Site site) { world_.count(site, reached ? 1 : 0); };
  count_if(answer.code == Code::compacted, Site::read_compacted);
  if (attempt.fate == Fate::refused) {
    const Error said{answer.code, answer.what.c_str()};
    count_if(writes(kind), Site::write_refused);
    count_if(said.code == Code::no_leader, Site::refused_no_leader);
    count_if(said.code == Code::overloaded, Site::refused_overloaded);
    count_if(said.code == Code::no_space, Site::refused_no_space);
    count_if(said.code == Code::shutting_down, Site::refused_stopping);
    count_if(said == replica::error_stale || said == replica::error_stale_without_leader,
             Site::refused_stale);
  }
  if (answer.code != Code::ok) return;
  const bool led = world_.leader() == attempt.node;
  count_if(writes(kind) && !led, Site::write_through_follower);
  count_if(writes(kind) && attempt.retry, Site::write_retried);
  count_if(kind == Kind::swap && !answer.succeeded, Site::swap_failed);
  count_if(kind == Kind::pair && attempt.operation.keys.size() > 1, Site::pair_written);
  count_if(answer.deleted > 0, Site::key_deleted);
  count_if(kind == Kind::compact, Site::compacted);
  count_if(kind == Kind::get && !led, Site::read_at_follower);
  count_if(kind == Kind::get_past, Site::read_at_revision);
  count_if(kind == Kind::get_local, Site::read_local);
  count_if(kind == Kind::get_local && answer.revision < attempt.floor, Site::read_local_stale);
}

// ---- checks

void Clients::check_end() {
  for (AttemptId id = 1; id < attempts_.size() && !world_.violated(); ++id) {
    const Attempt& attempt = at(id);
    const Revision applied = world_.history().applied_at(id);
    if (attempt.fate == Fate::refused && applied != 0) {
      world_.violate("what is refused is never applied",
                     fmt::format("attempt {} was refused ({}), and is revision {}", id,
                                 attempt.answer.what, applied));
    }
    const bool named = writes(attempt.operation.kind) && attempt.operation.kind != Kind::erase;
    if (attempt.fate == Fate::unknown && named) {
      world_.count(applied != 0 ? Site::write_unknown_applied : Site::write_unknown_lost);
    }
    if (attempt.fate != Fate::done || attempt.answer.code != Code::ok) continue;
    if (attempt.operation.kind == Kind::compact) continue;
    if (attempt.answer.revision > world_.history().newest()) {
      world_.violate("what is acknowledged is applied",
                     fmt::format("attempt {} was answered at revision {}, the last one is {}", id,
                                 attempt.answer.revision, world_.history().newest()));
      return;
    }
    writes(attempt.operation.kind) ? check_write(id) : check_seen(id);
  }
  if (!world_.violated()) check_linearizable_history();
}

void Clients::check_write(AttemptId id) {
  const Attempt& attempt = at(id);
  if (attempt.operation.kind == Kind::erase) return check_erase(id);
  if (attempt.operation.kind == Kind::swap) check_swap(id);
  const Revision expected = attempt.answer.succeeded ? attempt.answer.revision : 0;
  const Revision applied = world_.history().applied_at(id);
  if (applied == expected) return;
  world_.violate("what is acknowledged is applied where it was said",
                 fmt::format("attempt {} ({}) should be revision {}, and is {}", id,
                             to_string(attempt.operation.kind), expected, applied));
}

void Clients::check_erase(AttemptId id) {
  const Attempt& attempt = at(id);
  const History& history = world_.history();
  const std::string& key = attempt.operation.keys.front();
  const Revision revision = attempt.answer.revision;
  const bool absent = history.at(key, revision) == nullptr;
  const bool was_there = history.at(key, revision - 1) != nullptr;
  const bool right =
      attempt.answer.deleted > 0 ? absent && was_there && history.changed(key, revision) : absent;
  if (right) return;
  world_.violate("what is acknowledged is applied where it was said",
                 fmt::format("attempt {} deleted {} of {} at revision {}, which is not so", id,
                             attempt.answer.deleted, key, revision));
}

void Clients::check_swap(AttemptId id) {
  const Attempt& attempt = at(id);
  const std::string& key = attempt.operation.keys.front();
  const bool swapped = attempt.answer.succeeded;
  const Revision before = swapped ? attempt.answer.revision - 1 : attempt.answer.revision;
  const Version* found = world_.history().at(key, before);
  const bool equal = (found == nullptr ? 0 : found->attempt) == attempt.operation.expected;
  if (equal != swapped) {
    world_.violate(
        "a swap compares what is there",
        fmt::format("attempt {} expected {} in {} and {}, there was {}", id,
                    attempt.operation.expected, key, swapped ? "swapped" : "did not swap",
                    found == nullptr ? 0 : found->attempt));
  }
  if (!swapped) check_seen(id);
}

bool Clients::is_seen(const Seen* seen, const std::string& key, Revision revision) {
  const Version* there = world_.history().at(key, revision);
  if (there == nullptr || seen == nullptr) return there == nullptr && seen == nullptr;
  return there->attempt == seen->attempt && there->revision == seen->mod &&
         there->create == seen->create && there->version == seen->version;
}

void Clients::check_seen(AttemptId id) {
  const Attempt& attempt = at(id);
  Revision revision = attempt.answer.revision;
  if (attempt.operation.kind == Kind::get_past) revision = attempt.operation.revision;
  for (const std::string& key : keys_of(attempt.operation)) {
    const auto& all = attempt.answer.seen;
    const auto seen =
        std::find_if(all.begin(), all.end(), [&key](const Seen& each) { return each.key == key; });
    if (is_seen(seen == all.end() ? nullptr : &*seen, key, revision)) continue;
    const Version* there = world_.history().at(key, revision);
    return world_.violate(
        "a read sees the state of its revision (witness)",
        fmt::format("attempt {} ({}) saw {} in {} at revision {}, there was {}", id,
                    to_string(attempt.operation.kind), seen == all.end() ? 0 : seen->attempt, key,
                    revision, there == nullptr ? 0 : there->attempt));
  }
}

}  // namespace aspen::sim::node
