#include <algorithm>

#include "node/actors/durable/activation.h"
#include "node/actors/durable/mail_type.h"
#include "node/actors/durable/mutants.h"
#include "node/base/backoff.h"

namespace aspen::durable {

namespace {

constexpr Duration reminder_delay_max = std::chrono::hours(24 * 365 * 100);

Mail mail_of(std::string to, Message message) {
  Mail mail{std::move(to), message.encoded.kind, std::move(message.encoded.payload)};
  if (message.schema != nullptr) mail.signature = message.schema->signature;
  return mail;
}

}  // namespace

// ---- receiving

std::optional<WallTime> Activation::deliver(Delivery& delivery, Environment& environment) {
  // Another host may have sent it, and a restore of the store may have undone that.
  if (!delivery.mail.reminder && !mutant_active(Mutant::no_mail_check)) {
    changes_.conditions.push_back(
        {delivery.place, store::Compare::Target::create_revision, delivery.created});
  }
  const Attempt<void> handled = handle_mail(delivery, environment);
  if (!handled) return on_failure(delivery, handled.error(), environment);
  consume(delivery, environment);
  return std::nullopt;
}

auto Activation::handle_mail(const Delivery& delivery, Environment& environment) -> Attempt<void> {
  const Mail& mail = delivery.mail;
  if (mail.effect) {
    if (const auto signature = cancelled_signature(mail); signature && !delivery.result) {
      if (mail.outcome_unknown) return failure(delivery.result.error(), true);
      Mail effect = mail;
      effect.signature = signature;
      tell_effect_failed(effect, delivery.result.error().what, environment);
      return {};
    }
    if (!delivery.result) return failure(delivery.result.error());
    if (delivery.result->schema != nullptr) {
      send(environment.layout, {}, mail_of(key_, *delivery.result), environment);
    }
    return {};
  }
  // A reminder may have been cancelled since the host read it.
  if (mail.reminder == cleanup || (mail.reminder && !damaged_ && !is_pending(delivery))) return {};
  const Result<Behavior::Handler> handler = handler_for(mail, environment.behavior);
  if (!handler) return failure(handler.error());
  if (Attempt<void> ready = prepare(environment.behavior); !ready) return ready;
  Effects effects{.key = key_, .now = environment.now, .stored = true};
  Attempt<void> done = handle({handler->kind, mail.payload}, effects).and_then([&](const auto&) {
    return handler->query && !changes_anything(effects) ? Attempt<void>()
                                                        : keep(effects, environment);
  });
  if (!done) instance_.reset();  // undoes what the handler did to the state
  return done;
}

std::optional<WallTime> Activation::on_failure(Delivery& delivery, const Failure& why,
                                               Environment& environment) {
  Mail& mail = delivery.mail;
  if (const auto signature = cancelled_signature(mail)) mail.signature = signature;
  RetryPolicy policy = environment.retry;
  MessageType type;
  if (!mail.effect) {
    type = handler_for(mail, environment.behavior).value_or(Behavior::Handler()).type;
  } else if (const Result<EffectRunner> runner = environment.runner_of(*mail.signature)) {
    type = runner->type;
    policy = runner->options.retry;
  }
  mail.failures = mail.failures.value_or(0) + 1;
  mail.attempted_by.reset();
  Mail dead = mail;
  dead.death = {type_name_of(mail, environment.behavior), {}, why.reason, environment.now};
  if (mail.outcome_unknown) dead.death->reason += outcome_unknown_suffix;
  // A damaged record cannot follow its reminder to another key.
  if (why.final || *mail.failures >= policy.attempts || (mail.reminder && damaged_)) {
    const std::string id =
        hex(static_cast<std::uint64_t>(environment.now.ns)) + environment.next_id();
    if (type.print != nullptr) dead.death->text = type.print(mail.payload);
    if (!mutant_active(Mutant::no_dead_letter)) put(environment.layout.dead(id), dead);
    changes_.failures.push_back(environment.layout.dead_letter(id, dead));
    if (mail.effect) {
      tell_effect_failed(mail, dead.death->reason, environment);
      changes_.failed_effects.emplace_back(*mail.effect, environment.layout.dead(id));
    }
    consume(delivery, environment);
    return std::nullopt;
  }
  changes_.failures.push_back(environment.layout.dead_letter({}, dead));
  const BackoffOptions backoff{policy.delay_min, policy.delay_max};
  const WallTime next = environment.now + backoff.draw(*mail.failures - 1, environment.prng);
  if (mail_kind(mail) == MessageKind::post) {
    put(delivery.place, mail);
    return next;
  }
  mail_[delivery.place] = std::nullopt;
  if (mail.effect && mutant_active(Mutant::unstable_effect_key))
    mail.effect = environment.next_id();
  if (mail.effect && mutant_active(Mutant::effect_not_retried)) return std::nullopt;
  const std::string place = send(environment.layout, next, mail, environment);
  if (mail.effect) changes_.failed_effects.emplace_back(*mail.effect, place);
  return std::nullopt;
}

void Activation::tell_effect_failed(const Mail& effect, const std::string& reason,
                                    Environment& environment) {
  for (const Behavior::Handler& handler : environment.behavior.handlers) {
    const bool wanted = handler.effect != nullptr &&
                        handler.effect->signature.name == effect.signature->name &&
                        check_message(*handler.effect, *effect.signature).empty();
    if (!wanted) continue;
    Message notice = handler.effect_failed({effect.payload, *effect.effect, key_}, reason);
    if (notice.schema == nullptr) continue;
    send(environment.layout, {}, mail_of(key_, std::move(notice)), environment);
    return;
  }
}

void Activation::consume(const Delivery& delivery, Environment& environment) {
  mail_[delivery.place] = std::nullopt;
  if (!is_pending(delivery)) return;  // its handler may have cancelled or replaced it
  record_.reminders.erase(*delivery.mail.reminder);
  record_changed_ = true;
  if (!delivery.mail.period) return;
  Mail next = delivery.mail;
  next.failures.reset();
  auto& [length, due] = *next.period;
  length = std::clamp(length, Duration(1), reminder_delay_max);
  due = std::clamp(due, WallTime{}, environment.now);
  due = due + length * ((environment.now - due) / length + 1);
  send(environment.layout, due, next, environment);
}

bool Activation::is_pending(const Delivery& delivery) const {
  if (!delivery.mail.reminder || damaged_) return false;
  const auto found = record_.reminders.find(*delivery.mail.reminder);
  return found != record_.reminders.end() && found->second == delivery.place;
}

// ---- sending

void Activation::send_all(Effects& effects, Environment& environment) {
  record_changed_ |= !effects.posts.empty();  // for the stamp
  for (Effects::Post& post : effects.posts) {
    send(environment.layout_of(post.type), {},
         mail_of(std::move(post.key), std::move(post.message)), environment);
  }
  for (Effects::Reminder& reminder : effects.reminders) remind(std::move(reminder), environment);
  for (Message& effect : effects.external) {
    Mail mail = mail_of(key_, std::move(effect));
    mail.effect = hex(environment.host) + hex(++environment.mail_count);
    mail.attempts_epoch = environment.attempts_epoch;
    send(environment.layout, {}, mail, environment);
  }
}

void Activation::remind(Effects::Reminder reminder, Environment& environment) {
  if (const auto former = record_.reminders.extract(reminder.name)) {
    mail_[former.mapped()] = std::nullopt;
    record_changed_ = true;
  }
  if (!reminder.message) return;
  const WallTime due =
      environment.now + std::clamp(reminder.delay, Duration(0), reminder_delay_max);
  Mail mail = mail_of(key_, std::move(*reminder.message));
  mail.reminder = reminder.name;
  if (reminder.period > Duration::zero()) mail.period = {reminder.period, due};
  send(environment.layout, std::max(due, WallTime{1}), mail, environment);
}

// The stamps of one sender increase, also across hosts with different clocks, and order its posts.
std::string Activation::send(const Layout& layout, WallTime due, const Mail& mail,
                             Environment& environment) {
  record_.stamp = std::max(record_.stamp + 1, environment.now.ns);
  std::string place = layout.mail({shard_of(mail.to), due, mail.effect.has_value()}, record_.stamp,
                                  environment.next_id());
  if (mail.reminder) record_.reminders[*mail.reminder] = place;
  record_changed_ |= mail.reminder.has_value();
  put(place, mail);
  return place;
}

void Activation::put(const std::string& place, const Mail& mail) {
  mail_bytes_ += place.size() + mail_[place].emplace(encode(mail)).size();
}

}  // namespace aspen::durable
