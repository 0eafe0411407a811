#include <map>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/durable/host.h"
#include "node/actors/durable/mutants.h"
#include "node/base/assert.h"

namespace aspen::durable {

namespace {

constexpr Duration effect_reread_delay = std::chrono::milliseconds(50);
// The inbox may be reading a retry that is due so soon.
constexpr Duration requeue_margin = std::chrono::seconds(1);

}  // namespace

void Host::take_effect(Delivery&& effect) {
  const Mail& mail = effect.mail;
  const WallTime later = setup_.options.clock->wall() + effect_reread_delay;
  if (finish_if_known(effect)) return;
  const bool cancelled = cancelled_signature(mail).has_value();
  if (cancelled) {
    withdraw_effect(*mail.effect);
    // The cancellation may have overtaken the commit of a success.
    for (const auto& [place, known] : session_.results) {
      if (known.result && known.idempotency_key == mail.effect)
        return finish_effect(effect, known.result);
    }
  }
  const LateEffects::Entry* const late = late_.find(*mail.effect);
  if (late != nullptr && late->running_until > ticked_at_) {
    return session_.inbox.defer(effect.place, later + 4 * effect_reread_delay);
  }
  if (cancelled) return finish_effect(effect, fail(Code::cancelled, "the effect was cancelled"));
  if (mail.attempted_by.value_or(environment_.host) != environment_.host &&
      !mutant_active(Mutant::crash_not_counted)) {
    return finish_effect(effect, fail(Code::connection_lost, "the host failed during the attempt"));
  }
  EffectQueue& queue = session_.effects[mail.signature->name];
  if (queue.waiting(mail.to) >= EffectQueue::waiting_of_entity_max) {
    return session_.inbox.defer(effect.place, later);
  }
  if (queue.waiting() >= EffectQueue::waiting_max) return session_.inbox.defer_type(effect.place);
  queue.push(std::move(effect));
}

bool Host::finish_if_known(Delivery& effect) {
  LateEffects::Entry* const late = late_.find(*effect.mail.effect);
  const bool in_doubt = !view_->records_attempts_of(effect.mail) ||
                        (late != nullptr && late->unknown_outcomes > 0) ||
                        effect.mail.attempted_by.value_or(environment_.host) != environment_.host;
  if (in_doubt && !mutant_active(Mutant::doubt_forgotten)) effect.mail.outcome_unknown = true;
  if (late != nullptr && late->success) {
    session_.results[effect.place] = {*effect.mail.effect, *std::exchange(*late, {}).success};
  }
  const auto known = session_.results.find(effect.place);
  if (known == session_.results.end()) return false;
  effect.result = known->second.result;
  const std::string entity = effect.mail.to;
  enqueue(entity, std::move(effect));
  return true;
}

void Host::finish_effect(Delivery& effect, const Result<Message>& result) {
  if (!result && outcome_unknown(result.error().code))
    ++late_[*effect.mail.effect].unknown_outcomes;
  session_.results[effect.place] = {*effect.mail.effect, result};
  finish_if_known(effect);
}

// ---- starting

void Host::start_effects(const Ctx& context) {
  // A handover waits for a moment without recordings.
  if (session_.results.size() >= results_max || leaving_ ||
      (session_.rebalance && session_.recordings > 0)) {
    return;
  }
  for (auto& [name, queue] : session_.effects) {
    std::vector<std::uint64_t> attempts;
    for (std::size_t bytes = 0; !queue.recording && attempts.size() < conditions_max / 2 &&
                                bytes < commit_bytes_max / 2;) {
      std::optional<Delivery> effect = queue.pop(context.now());
      if (!effect) break;
      if (finish_if_known(*effect)) continue;
      if (const Result<EffectRunner> runner = environment_.runner_of(*effect->mail.signature)) {
        bytes += effect->mail.payload.size() + effect->mail.signature->positions.size();
        queue.reserve(attempts.emplace_back(++serials_), std::move(*effect), runner->options);
      } else {
        finish_effect(*effect, tl::unexpected(runner.error()));
      }
    }
    if (!attempts.empty()) record_attempts(queue, attempts, true, context);
  }
}

void Host::ensure_attempts_epoch(store::Txn& txn) {
  if (view_->attempts_epoch) return;
  txn.then.emplace_back(store::Put{setup_.layout.attempts(), hex(environment_.host + ++serials_)});
}

void Host::guard_effect(const Delivery& effect, store::Txn& txn) const {
  if (mutant_active(Mutant::no_effect_check)) return;
  const std::size_t shard = shard_of(effect.mail.to);
  txn.when.push_back({effect.place, store::Compare::Target::create_revision, effect.created});
  txn.when.push_back({.key = setup_.layout.owner(shard), .number = session_.shards[shard].fence});
}

// Marks the effects before they run, so that the next owner counts the attempt after a crash. In a
// full store they run without the mark, since that is how their backlog shrinks. A deletion,
// which a full store accepts, tells later owners that marks are missing.
void Host::record_attempts(EffectQueue& queue, const std::vector<std::uint64_t>& attempts,
                           bool mark, const Ctx& context) {
  store::Txn txn{.then = {store::Get{setup_.layout.host(session_.lease)}}};  // as in confirm()
  for (const std::uint64_t attempt : attempts) {
    Delivery* const effect = queue.find(attempt);
    if (effect == nullptr) continue;
    guard_effect(*effect, txn);
    if (mark && !std::exchange(effect->mail.attempted_by, environment_.host)) {
      txn.then.emplace_back(store::Put{effect->place, encode(effect->mail)});
    }
  }
  if (mark) {
    ensure_attempts_epoch(txn);
  } else if (!mutant_active(Mutant::full_store_no_trace)) {
    txn.then.emplace_back(store::Delete{setup_.layout.attempts()});
  }
  queue.recording = true;
  ++session_.recordings;
  ask(context, std::move(txn), [this, &queue, attempts, mark](auto& result, const Ctx& own) {
    queue.recording = false;
    --session_.recordings;
    if (!result && result.error().code == Code::no_space && mark) {
      return record_attempts(queue, attempts, false, own);
    }
    if (!result && !is_transient(result.error().code)) {
      warn("cannot start effects", {}, result.error(), own);
    }
    for (const std::uint64_t attempt : attempts) {
      if (queue.find(attempt) == nullptr) continue;
      result && result->succeeded ? send_attempt(queue, attempt, own)
                                  : put_back(queue.remove(attempt));
    }
  });
}

void Host::send_attempt(EffectQueue& queue, std::uint64_t attempt, const Ctx& context) {
  const Mail& mail = queue.find(attempt)->mail;
  if (!session_.shards[shard_of(mail.to)].open()) {
    return unmark(queue.remove(attempt), context);
  }
  const EffectRunner runner = environment_.runner_of(*mail.signature).value();  // none is removed
  const AttemptToken token(context.self().any(), attempt);
  // An actor that blocks would run a retry right after its slow attempt, before the host has seen
  // that succeed. So a cancelled attempt passes through its queue first.
  LateEffects::Entry* const late = late_.find(*mail.effect);
  if (late != nullptr && std::exchange(late->needs_probe, false)) token.cancel();
  queue.sent(attempt, token, context.now());
  auto answer = [host = context.self().address(), key = *mail.effect,
                 attempt](Result<Message>&& result) {
    // It must not be lost to a full mailbox: an attempt that has not started has no timeout.
    host.endpoint->push(
        actor::make_notice<HostProtocol>(host, EffectAnswered{key, attempt, std::move(result)}));
  };
  runner.start({mail.payload, *mail.effect, mail.to, mail.failures.value_or(0) + 1, token},
               actor::Responder<Message>::calling(std::move(answer)));
}

// Mutant::effect_before_commit.
void Host::start_uncommitted_effects(const store::Txn& txn) const {
  for (const store::Operation& each : txn.then) {
    const auto* put = std::get_if<store::Put>(&each);
    const Mail mail = put != nullptr ? decode_mail(put->value).value_or(Mail()) : Mail();
    if (!mail.effect || mail.failures) continue;
    environment_.runner_of(*mail.signature)->start({mail.payload, *mail.effect, mail.to}, {});
  }
}

// ---- progress

EffectQueue* Host::queue_of(std::uint64_t attempt) {
  for (auto& [name, queue] : session_.effects) {
    if (queue.find(attempt) != nullptr) return &queue;
  }
  return nullptr;
}

void Host::on(AttemptQueued queued, actor::Responder<void>&& watcher, Ctx&) {
  if (EffectQueue* const queue = queue_of(queued.attempt))
    return queue->queued(queued.attempt, std::move(watcher));
  watcher.reply();
}

void Host::on(AttemptStarted started, Ctx& context) {
  if (EffectQueue* const queue = queue_of(started.attempt))
    queue->started(started.attempt, context.now());
}

void Host::on(AttemptSkipped skipped, Ctx&) {
  late_.ended(skipped.attempt, Code::cancelled);
}

void Host::on(EffectAnswered&& answer, Ctx& context) {
  const std::string& key = answer.idempotency_key;
  if (EffectQueue* const queue = queue_of(answer.attempt)) {
    const Code code = answer.result ? Code::ok : answer.result.error().code;
    std::optional<Delivery> effect = queue->answered(answer.attempt, code, context.now());
    if (effect) finish_effect(*effect, answer.result);
  } else if (answer.result && !mutant_active(Mutant::late_success_ignored)) {
    late_[key].success = std::move(*answer.result);
    const auto slow = session_.effects.find(late_[key].timed_out_in);
    if (slow != session_.effects.end()) slow->second.succeeded_late();
    to_requeue_.insert(key);
    withdraw_effect(key);
  } else if (!answer.result) {
    late_.ended(answer.attempt, answer.result.error().code);
  }
}

void Host::expire_effects(Instant now) {
  for (auto& [name, queue] : session_.effects) {
    for (Delivery& effect : queue.expired(now)) {
      late_[*effect.mail.effect].needs_probe = !mutant_active(Mutant::no_probe);
      late_[*effect.mail.effect].timed_out_in = name;
      finish_effect(effect, fail(Code::timed_out, "the effect's actor did not answer in time"));
    }
  }
}

// An effect that has succeeded late leaves its backoff or the dead letters, to get its result.
void Host::requeue_late_successes(const Ctx& context) {
  for (const std::string& key : std::exchange(to_requeue_, {})) {
    const LateEffects::Entry* const late = late_.find(key);
    if (late == nullptr || !late->success || late->place.empty()) continue;
    const WallTime now = setup_.options.clock->wall();
    const std::optional<Layout::Slot> retry = setup_.layout.slot_of(late->place);
    if (retry && retry->due < now + requeue_margin) continue;
    const auto check = [this, key](const auto& result, const Ctx&) {
      if (!result) to_requeue_.insert(key);
    };
    ask(context, store::Get{late->place}, [=, this](auto& found, const Ctx& own) {
      if (!found || found->items.empty()) return check(found, own);
      const Result<Mail> mail = decode_mail(found->items.front().value);
      if (!mail || !session_.shards[shard_of(mail->to)].open()) return;
      ask(own, setup_.layout.requeue(found->items.front(), *mail, now), check);
    });
  }
}

// ---- withdrawing

void Host::await_attempt(const EffectQueue::Removed& removed) {
  if (removed.sent == 0 || mutant_active(Mutant::running_attempt_ignored)) return;
  LateEffects::Entry& late = late_[*removed.effect.mail.effect];
  late.running = removed.sent;
  ++late.unknown_outcomes;
  late.running_until = ticked_at_ + removed.timeout;
}

// No commit will take the result of an effect that someone else has deleted.
void Host::drop_orphaned_results() {
  std::erase_if(session_.results, [this](const auto& each) {
    const auto& [place, known] = each;
    if (!known.deleted || session_.inbox.holds_effect(place)) return false;
    if (known.result) late_[known.idempotency_key].success = *known.result;
    return true;
  });
}

// The inbox reads the effect again if it is still stored.
void Host::put_back(EffectQueue::Removed&& removed) {
  if (finish_if_known(removed.effect)) return;
  await_attempt(removed);
  session_.inbox.defer(removed.effect.place, setup_.options.clock->wall() + effect_reread_delay);
}

void Host::withdraw_effects(const EffectQueue::Filter& matches) {
  for (auto& [name, queue] : session_.effects) {
    for (EffectQueue::Removed& each : queue.remove_if(matches)) put_back(std::move(each));
  }
}

void Host::withdraw_effect(const std::string& idempotency_key) {
  withdraw_effects([&](const Delivery& each, bool) { return each.mail.effect == idempotency_key; });
}

void Host::withdraw_deleted_effects(const store::Changes& changes) {
  std::map<std::string, store::Revision> gone;
  for (const auto& [deleted, item] : changes.events) {
    if (!deleted) continue;
    if (const auto known = session_.results.find(item.key); known != session_.results.end()) {
      known->second.deleted = true;
    } else if (session_.inbox.holds_effect(item.key)) {
      gone[item.key] = item.mod_revision;
    }
  }
  if (gone.empty() || mutant_active(Mutant::deletion_ignored)) return;
  withdraw_effects([&gone](const Delivery& each, bool) {
    return gone.contains(each.place) && gone.at(each.place) > each.created;
  });
}

// The host usually gets its shards back with the next lease.
void Host::keep_effects_for_next_session() {
  for (auto& [place, known] : session_.results) {
    if (known.result) late_[known.idempotency_key].success = std::move(*known.result);
  }
  for (auto& [name, queue] : session_.effects) {
    for (const auto& each : queue.remove_if([](const Delivery&, bool) { return true; }))
      await_attempt(each);
  }
}

// A shard does not wait for its attempts. Its new owner repeats them, without counting a failure.
void Host::hand_over_effects(const Ctx& context) {
  if (session_.recordings > 0) return;
  const auto leaves = [this](const Delivery& each, bool) {
    return !session_.shards[shard_of(each.mail.to)].open();
  };
  for (auto& [name, queue] : session_.effects) {
    for (EffectQueue::Removed& each : queue.remove_if(leaves)) unmark(std::move(each), context);
  }
}

void Host::unmark(EffectQueue::Removed&& removed, const Ctx& context) {
  Delivery& effect = removed.effect;
  if (removed.sent != 0) effect.mail.outcome_unknown = true;
  if (std::exchange(effect.mail.attempted_by, std::nullopt) &&
      !mutant_active(Mutant::handover_counted)) {
    store::Txn txn{.then = {store::Put{effect.place, encode(effect.mail)}}};
    guard_effect(effect, txn);
    ++session_.recordings;
    ask(context, std::move(txn), [this](auto&, const Ctx&) { --session_.recordings; });
  }
  put_back(std::move(removed));
}

}  // namespace aspen::durable
