#include "node/actors/durable/activation.h"

#include <algorithm>
#include <exception>
#include <set>

#include "node/actors/durable/mutants.h"
#include "node/actors/remote/words.h"
#include "node/base/assert.h"

namespace aspen::durable {

bool changes_anything(const Effects& effects) noexcept {
  return !effects.posts.empty() || !effects.reminders.empty() || !effects.external.empty() ||
         effects.erase || effects.fault;
}

tl::unexpected<Activation::Failure> Activation::failure(const Error& error, bool final) {
  const std::string_view reason = std::string_view(error.what).substr(0, remote::word_bytes_max);
  return tl::unexpected(Failure{error.code, std::string(reason), error.detail, final});
}

template <class F>
auto Activation::guarded(const F& user_code) -> decltype(user_code()) {
  std::string reason = "the entity threw an exception";
  try {
    return user_code();
  } catch (const std::exception& thrown) {
    reason.append(": ").append(thrown.what());
  } catch (...) {
    reason.append(" that is not a std::exception");
  }
  return failure({Code::failed_precondition, reason.c_str()});
}

void Activation::load(const std::string* record, const std::vector<store::KeyValue>& receipt_log) {
  Result<Record> decoded = record != nullptr ? decode_record(*record) : Record();
  const std::vector<store::KeyValue> none;
  damaged_ = !decoded ||
             !receipts_.load(*decoded, mutant_active(Mutant::no_receipt_log) ? none : receipt_log);
  if (damaged_) receipts_ = {};
  if (decoded) record_ = std::move(*decoded);
}

auto Activation::make_instance(const Behavior& behavior) const
    -> Attempt<std::unique_ptr<Instance>> {
  if (damaged_)
    return failure({Code::failed_precondition, "the entity's stored record is damaged"});
  return guarded([&]() -> Attempt<std::unique_ptr<Instance>> {
    std::unique_ptr<Instance> made = behavior.make();
    const std::string why = record_.state ? made->load(*record_.state) : std::string();
    if (!why.empty()) return failure({Code::failed_precondition, why.c_str()});
    return made;
  });
}

auto Activation::prepare(const Behavior& behavior) -> Attempt<void> {
  if (instance_ != nullptr) return {};
  Attempt<std::unique_ptr<Instance>> made = make_instance(behavior);
  if (!made) return tl::unexpected(made.error());
  instance_ = std::move(*made);
  return {};
}

Result<std::string> Activation::call(const Call& call, Environment& environment) {
  const bool checks = !mutant_active(Mutant::no_duplicate_check);
  if (auto earlier = receipts_.find(call, environment.horizon()); earlier && checks)
    return *earlier;
  const std::vector<Behavior::Handler>& handlers = environment.behavior.handlers;
  const auto handler = std::ranges::find(handlers, call.message.kind, &Behavior::Handler::kind);
  const bool purge = call.message.kind == purge_kind;
  if (handler == handlers.end() && !purge) {
    return fail(Code::unsupported,
                "the entity's host does not know this message, or knows it with other fields");
  }
  if (const auto ready = purge ? Attempt<void>() : prepare(environment.behavior); !ready) {
    return fail(ready.error().code, ready.error().reason);
  }
  Effects effects{.key = key_, .now = environment.now, .erase = purge};
  Attempt<std::string> reply;
  const auto answer = [&reply] {
    if (reply) return answer_of(std::move(*reply));
    return answer_of(fail(reply.error().code, reply.error().reason.c_str(), reply.error().detail));
  };
  if (!purge && handler->query) {
    reply = handle(call.message, effects);
    if (!changes_anything(effects)) return answer();
  }
  if (const Result<void> fresh = receipts_.admit(call, environment.horizon()); !fresh && checks) {
    if (fresh.error().code == Code::overloaded) return tl::unexpected(fresh.error());
    return answer_of(tl::unexpected(fresh.error()));
  }
  if (!purge && !handler->query) reply = handle(call.message, effects);
  if (const auto kept = reply ? keep(effects, environment) : Attempt<void>(); !kept) {
    reply = tl::unexpected(kept.error());
  }
  if (!reply) instance_.reset();  // undoes what the handler did to the state
  // An error is recorded too: otherwise a late duplicate could succeed after the asker saw it fail.
  std::string bytes = answer();
  receipts_.add(call, bytes);
  record_changed_ = true;
  return bytes;
}

auto Activation::handle(const Encoded& message, Effects& effects) -> Attempt<std::string> {
  effects.exists = record_.state.has_value();
  return guarded([&]() -> Attempt<std::string> {
    Result<std::string> reply = instance_->handle(message, effects);
    if (effects.refusal) return failure(*effects.refusal, true);
    if (!reply) return failure(reply.error());
    return std::move(*reply);
  });
}

// Adds what a handler did to the next commit; after a failure, nothing of it.
auto Activation::keep(Effects& effects, Environment& environment) -> Attempt<void> {
  if (const Result<void> sound = check(effects, environment); !sound) return failure(sound.error());
  if (effects.erase) {
    effects.reminders.clear();
    erase(environment.layout);
  } else {
    Attempt<std::string> state = new_state(environment.behavior);
    if (!state) return tl::unexpected(state.error());
    record_changed_ |= record_.state != *state;
    record_.state = std::move(*state);
  }
  send_all(effects, environment);
  return {};
}

auto Activation::new_state(const Behavior& behavior) const -> Attempt<std::string> {
  return guarded([&]() -> Attempt<std::string> {
    Result<std::string> state = instance_->save();
    if (!state) return failure(state.error());
    const auto has_grown = [&] {
      const Attempt<std::unique_ptr<Instance>> before = make_instance(behavior);
      return !before || (*before)->save().value_or("").size() < state->size();
    };
    if (state->size() > grown_state_bytes_max || (state->size() > state_bytes_max && has_grown())) {
      return failure({Code::invalid_argument,
                      "the entity's state would be too large (limit 512 KiB)", state->size()});
    }
    return std::move(*state);
  });
}

Result<void> Activation::check(const Effects& effects, const Environment& environment) const {
  if (effects.fault) return tl::unexpected(*effects.fault);
  std::size_t bytes = 0;
  for (const Effects::Post& post : effects.posts) {
    if (const Result<void> allowed = environment.may_post(post.type); !allowed) return allowed;
    if (post.key.size() > key_bytes_max) return tl::unexpected(key_too_long);
    bytes += post.message.encoded.payload.size();
  }
  for (const Message& effect : effects.external) bytes += effect.encoded.payload.size();
  std::set<std::string_view> pending;
  if (!effects.reminders.empty()) {
    for (const auto& [name, place] : record_.reminders) pending.insert(name);
    pending.erase(cleanup);
  }
  for (const Effects::Reminder& reminder : effects.reminders) {
    if (reminder.name.empty() || reminder.name.size() > name_bytes_max) {
      return fail(Code::invalid_argument, "a reminder's name must be 1 to 128 bytes long");
    }
    pending.erase(reminder.name);
    if (!reminder.message) continue;
    pending.insert(reminder.name);
    bytes += reminder.message->encoded.payload.size();
  }
  if (pending.size() > reminders_max) {
    return fail(Code::invalid_argument, "the entity has too many reminders (limit 16)");
  }
  if (effects.posts.size() + effects.reminders.size() + effects.external.size() > effects_max ||
      bytes > effects_bytes_max) {
    return fail(
        Code::invalid_argument,
        "the handler made too many posts, reminders and effects (limit 32, with 256 KiB in all)");
  }
  return {};
}

void Activation::erase(const Layout& layout) {
  if (std::exchange(damaged_, false)) {
    const std::string log = layout.receipts(key_);
    changes_.operations.emplace_back(store::Delete{log, store::prefix_end(log)});
  }
  for (const auto& [name, place] : record_.reminders) mail_[place] = std::nullopt;
  record_.reminders.clear();
  record_.state.reset();
  instance_.reset();
  record_changed_ = changes_.erases = true;
}

// ---- commits

Changes Activation::take_changes(Environment& environment) {
  std::vector<store::Operation>& operations = changes_.operations;
  changes_.erases &= !record_.state && mail_bytes_ == 0;
  if (record_changed_ && !damaged_) {
    receipts_.prune(environment.horizon());
    // The record outlives the state while it holds receipts, or the stamp of a recent post.
    const bool needed = !receipts_.empty() || mail_bytes_ > 0;
    if (!record_.state && needed && !record_.reminders.contains(cleanup)) {
      remind({cleanup, environment.dedup_window, Message{}}, environment);
    }
    if (receipts_.needs_log()) receipts_.save_log(environment.layout.receipts(key_), operations);
    receipts_.save(record_);
    if (record_.state || !record_.reminders.empty()) {
      operations.emplace_back(store::Put{environment.layout.state(key_), encode(record_)});
      changes_.record = Changes::RecordChange::put;
    } else {
      operations.emplace_back(store::Delete{environment.layout.state(key_)});
      changes_.record = Changes::RecordChange::deleted;
    }
    std::vector<Receipt>().swap(record_.receipts);
  }
  for (auto& [place, value] : std::exchange(mail_, {})) {
    if (value) {
      operations.emplace_back(store::Put{place, std::move(*value)});
    } else {
      operations.emplace_back(store::Delete{place});
    }
  }
  ASPEN_ASSERT(operations.size() < commit_operations_max);
  list_deletions(environment.layout);
  mail_bytes_ = 0;
  record_changed_ = false;
  return std::exchange(changes_, {});
}

// The state counts twice: encoded, and in the user's object.
std::size_t Activation::bytes() const noexcept {
  constexpr std::size_t reminder_bytes = 256;
  return 2 * key_.size() + (record_.state ? record_.state->capacity() + record_.state->size() : 0) +
         receipts_.bytes() + record_.reminders.size() * reminder_bytes;
}

void Activation::list_deletions(const Layout& layout) {
  const auto is_put = [](const auto& each) { return std::holds_alternative<store::Put>(each); };
  if (!changes_.erases && std::ranges::any_of(changes_.operations, is_put)) return;
  for (const store::Operation& each : changes_.operations) {
    if (!is_put(each)) changes_.deletions.push_back(std::get<store::Delete>(each));
  }
  if (!changes_.erases) return;
  changes_.deletions.push_back({layout.state(key_)});
  changes_.deletions.push_back({layout.receipts(key_), store::prefix_end(layout.receipts(key_))});
}

std::string Activation::tombstone() {
  receipts_.forget_log();
  receipts_.save(record_);
  record_.reminders.clear();
  return encode(record_);
}

}  // namespace aspen::durable
