#include "node/durable/activation.h"

#include <algorithm>
#include <exception>
#include <set>

#include "node/base/assert.h"
#include "node/base/checksum.h"
#include "node/durable/mutants.h"
#include "node/remote/message_kind.h"
#include "node/remote/words.h"

namespace aspen::durable {

namespace {

constexpr Error undecodable_state{
    Code::failed_precondition,
    "the entity's stored state cannot be decoded: a field has another type, or it is damaged"};
// The name of the reminder that removes the record of an entity without state.
constexpr const char* cleanup = "";
constexpr Duration reminder_delay_max = std::chrono::hours(24 * 365 * 100);

std::string answer_of(const Result<std::string>& reply) {
  if (reply) return '\0' + *reply;
  std::string answer;
  remote::Encoder out(answer);
  remote::write_error(out, reply.error());
  return answer;
}

Error error_of(const std::exception& thrown) {
  return {Code::failed_precondition,
          remote::kept_words(std::string("the entity threw an exception: ") + thrown.what())};
}

std::uint64_t fingerprint_of(const Call& call) noexcept {
  return checksum64(call.message.payload, call.message.kind);
}

std::size_t bytes_of(const Receipt& receipt) noexcept {
  return 40 + receipt.id.size() + receipt.answer.size();
}

}  // namespace

Result<void> Activation::load(std::string_view record) {
  Result<Record> decoded = decode_record(record);
  if (!decoded) return tl::unexpected(undecodable_state);
  record_ = std::move(*decoded);
  return {};
}

// Whether the message is a query.
Result<bool> Activation::prepare(std::uint64_t kind, const Behavior& behavior) {
  const auto handler = std::ranges::find(behavior.handlers, kind, &Behavior::Handler::kind);
  if (handler == behavior.handlers.end()) {
    return fail(Code::unsupported,
                "the entity's host does not know this message, or knows it with other fields");
  }
  if (instance_ != nullptr) return handler->query;
  try {
    std::unique_ptr<Instance> made = behavior.make();
    if (record_.state && !made->load(*record_.state)) return tl::unexpected(undecodable_state);
    instance_ = std::move(made);
  } catch (const std::exception& thrown) {
    return tl::unexpected(error_of(thrown));
  }
  return handler->query;
}

Result<std::string> Activation::call(const Call& call, Environment& environment) {
  const Result<bool> query = prepare(call.message.kind, environment.behavior);
  if (!query) return tl::unexpected(query.error());
  if (!*query && !mutant_active(Mutant::no_duplicate_check)) {
    if (auto earlier = earlier_answer(call, environment)) return std::move(*earlier);
  }
  Effects effects{key_, environment.now};
  Result<std::string> reply = run(call.message, effects, *query, environment);
  if (effects.refusal) reply = tl::unexpected(*effects.refusal);
  std::string answer = answer_of(reply);
  if (*query) return answer;
  // An error is recorded too: otherwise a late duplicate could succeed after the asker saw it fail.
  std::erase_if(record_.receipts, [&call](const Receipt& each) {
    return each.client == call.client && each.stamp < call.floor && each.id.empty();
  });
  record_.receipts.push_back(
      {call.client, call.stamp, call.floor, call.id, fingerprint_of(call), answer});
  finish(environment);
  return answer;
}

// A receipt is removed only if what remains proves that its call is old: a higher floor of the same
// client, or `forgotten`. The test of the clock covers an entity whose record was removed.
std::optional<std::string> Activation::earlier_answer(const Call& call,
                                                      const Environment& environment) const {
  bool old = call.stamp <= record_.forgotten ||
             call.stamp < environment.now.ns - environment.dedup_window.count();
  for (const Receipt& receipt : record_.receipts) {
    if (receipt.client == call.client && receipt.stamp == call.stamp) return receipt.answer;
    if (!call.id.empty() && receipt.id == call.id) {
      if (receipt.fingerprint == fingerprint_of(call)) return receipt.answer;
      return answer_of(fail(Code::invalid_argument, "the request id was used for another message"));
    }
    old |= receipt.client == call.client && receipt.floor > call.stamp;
  }
  if (!old) return std::nullopt;
  return answer_of(fail(Code::timed_out,
                        "the request is older than what the entity remembers: if it is new, check "
                        "the clocks of the nodes"));
}

Result<std::optional<Error>> Activation::deliver(const std::string& place, const Mail& mail,
                                                 Environment& environment) {
  const auto is_pending = [&] {
    const auto found = record_.reminders.find(*mail.reminder);
    return found != record_.reminders.end() && found->second == place;
  };
  Effects effects{key_, environment.now};
  // A reminder may have been cancelled since the host read it.
  if (!mail.reminder || (is_pending() && *mail.reminder != cleanup)) {
    const Result<bool> query = prepare(mail.kind, environment.behavior);
    if (!query) return tl::unexpected(query.error());
    const Result<std::string> reply = run({mail.kind, mail.payload}, effects, *query, environment);
    if (!reply) return tl::unexpected(reply.error());
  }
  if (mail.reminder && is_pending()) record_.reminders.erase(*mail.reminder);
  changes_[place] = std::nullopt;
  finish(environment);
  return effects.refusal;
}

Result<std::string> Activation::run(const Encoded& message, Effects& effects, bool query,
                                    Environment& environment) {
  Result<std::string> reply;
  Result<std::string> state;
  try {
    reply = instance_->handle(message, effects);
    if (query) return reply;
    if (reply && !effects.refusal && !effects.erase) state = instance_->save();
  } catch (const std::exception& thrown) {
    reply = tl::unexpected(error_of(thrown));
  }
  if (!state) {
    reply = tl::unexpected(state.error());
  } else if (state->size() > state_bytes_max) {
    reply = fail(Code::invalid_argument, "the entity's state would be too large (limit 512 KiB)",
                 state->size());
  } else if (const Result<void> sound = check(effects, environment); !sound && !effects.refusal) {
    reply = tl::unexpected(sound.error());
  }
  if (reply && !effects.refusal) {
    apply(effects, std::move(*state), environment);
  } else {
    instance_.reset();  // undoes what the handler did to the state
  }
  return reply;
}

Result<void> Activation::check(const Effects& effects, const Environment& environment) const {
  if (effects.fault) return tl::unexpected(*effects.fault);
  std::size_t bytes = 0;
  for (const Effects::Post& post : effects.posts) {
    if (!environment.layout_of(post.type)) return tl::unexpected(unknown_type);
    if (post.key.size() > key_bytes_max) return tl::unexpected(key_too_long);
    bytes += post.message.payload.size();
  }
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
    bytes += reminder.message->payload.size();
  }
  if (pending.size() > reminders_max) {
    return fail(Code::invalid_argument, "the entity has too many reminders (limit 16)");
  }
  if (effects.posts.size() + effects.reminders.size() > effects_max || bytes > effects_bytes_max) {
    return fail(Code::invalid_argument,
                "the handler made too many posts and reminders (limit 32, with 256 KiB in all)");
  }
  return {};
}

void Activation::apply(Effects& effects, std::string state, Environment& environment) {
  for (Effects::Post& post : effects.posts) {
    const Mail mail{std::move(post.key), post.message.kind, std::move(post.message.payload), {}};
    send(environment.layout_of(post.type).value(), WallTime{}, mail, environment);
  }
  if (effects.erase) {
    for (const auto& [name, place] : record_.reminders) changes_[place] = std::nullopt;
    record_.reminders.clear();
    record_.state.reset();
    instance_.reset();
    return;
  }
  for (Effects::Reminder& reminder : effects.reminders) remind(std::move(reminder), environment);
  record_.state = std::move(state);
}

void Activation::remind(Effects::Reminder reminder, Environment& environment) {
  if (const auto former = record_.reminders.extract(reminder.name)) {
    changes_[former.mapped()] = std::nullopt;
  }
  if (!reminder.message) return;
  const WallTime due =
      environment.now + std::clamp(reminder.delay, Duration(0), reminder_delay_max);
  const Mail mail{key_, reminder.message->kind, std::move(reminder.message->payload),
                  reminder.name};
  record_.reminders[reminder.name] = send(environment.layout, due, mail, environment);
}

// The stamps of one sender increase, also across hosts with different clocks, and order its posts.
std::string Activation::send(const Layout& layout, WallTime due, const Mail& mail,
                             Environment& environment) {
  record_.stamp = std::max(record_.stamp + 1, environment.now.ns);
  std::string place = layout.mail({shard_of(mail.to), due}, record_.stamp,
                                  hex(environment.host) + hex(++environment.mail_count, 8));
  std::string value = encode(mail);
  changes_bytes_ += place.size() + value.size();
  changes_[place] = std::move(value);
  return place;
}

void Activation::forget_old_receipts(const Environment& environment) {
  std::vector<Receipt>& receipts = record_.receipts;
  const std::int64_t horizon = environment.now.ns - environment.dedup_window.count();
  std::size_t bytes = 0;
  for (const Receipt& receipt : receipts) bytes += bytes_of(receipt);
  auto kept = receipts.begin();
  for (std::size_t count = receipts.size(); count > 0; --count, ++kept) {
    if (count <= receipts_max && bytes <= receipts_bytes_max && kept->stamp >= horizon) break;
    record_.forgotten = std::max(record_.forgotten, kept->stamp);
    bytes -= bytes_of(*kept);
  }
  receipts.erase(receipts.begin(), kept);
}

void Activation::finish(Environment& environment) {
  dirty_ = true;
  forget_old_receipts(environment);
  // The record outlives the state while it holds receipts, or the stamp of a recent post.
  const bool needed = !record_.receipts.empty() || changes_bytes_ > 0;
  if (!record_.state && needed && !record_.reminders.contains(cleanup)) {
    remind({cleanup, environment.dedup_window, Encoded{}}, environment);
  }
}

std::vector<store::Operation> Activation::operations(const Layout& layout) const {
  std::vector<store::Operation> all;
  if (!dirty_) return all;
  if (record_.state || !record_.reminders.empty()) {
    all.emplace_back(store::Put{layout.state(key_), encode(record_)});
  } else {
    all.emplace_back(store::Delete{layout.state(key_)});
  }
  for (const auto& [place, value] : changes_) {
    if (value) {
      all.emplace_back(store::Put{place, *value});
    } else {
      all.emplace_back(store::Delete{place});
    }
  }
  ASPEN_ASSERT(all.size() <= commit_operations_max);
  return all;
}

void Activation::committed() noexcept {
  changes_.clear();
  changes_bytes_ = 0;
  dirty_ = false;
}

}  // namespace aspen::durable
