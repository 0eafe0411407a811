// An entity in memory: its record, the user's object, and the changes that are not committed yet.
// It runs handlers and undoes those that fail (activation.cc), and it sends, retries and gives up
// mail (activation_mail.cc). No I/O.
//
// Owner: a Host, which drops it if a commit fails.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/actors/durable/inbox.h"
#include "node/actors/durable/layout.h"
#include "node/actors/durable/receipts.h"
#include "node/actors/durable/runtime.h"
#include "node/base/error.h"
#include "node/base/prng.h"

namespace aspen::durable {

// The kind of the call that erases an entity without a handler.
inline constexpr std::uint64_t purge_kind = 1;
// Of the call that cancels the attempt of the effect whose idempotency key is its payload.
inline constexpr std::uint64_t withdraw_kind = 2;

// What all entities of a host share.
struct Environment {
  Behavior behavior;
  Layout layout;
  // Possible errors: failed_precondition (the type is unknown, or another application's).
  std::function<Result<void>(TypeTag)> may_post;
  std::function<Layout(TypeTag)> layout_of;  // of a known type
  // Possible errors: failed_precondition (the node has no actor for this effect).
  std::function<Result<EffectRunner>(const Signature&)> runner_of;
  Duration dedup_window;
  RetryPolicy retry;
  Prng prng;
  WallTime now = {};
  std::optional<std::uint64_t> attempts_epoch = {};
  // Together they make the keys of mail unique.
  HostId host = 0;
  std::uint64_t mail_count = 0;

  [[nodiscard]] std::int64_t horizon() const noexcept { return now.ns - dedup_window.count(); }
  [[nodiscard]] std::string next_id() { return hex(host) + hex(++mail_count, 8); }
};

// What an entity has to commit.
struct Changes {
  std::vector<store::Compare> conditions = {};
  std::vector<store::Operation> operations = {};
  std::vector<DeadLetter> failures = {};  // one without an id will be retried
  std::vector<std::pair<std::string, std::string>> failed_effects =
      {};  // idempotency key, new place
  // What a full store can commit in place of `operations`, if anything.
  std::vector<store::Delete> deletions = {};
  bool erases = false;  // they include the record
  enum class RecordChange : std::uint8_t { none, put, deleted };
  RecordChange record = RecordChange::none;  // by `operations`
};

class Activation {
 public:
  explicit Activation(std::string key) : key_(std::move(key)) {}

  // If either is damaged, every message but a purge fails.
  void load(const std::string* record, const std::vector<store::KeyValue>& receipt_log);

  // The answer, which may leave after the next commit. Possible errors, with nothing changed:
  // unsupported, failed_precondition (the state cannot be decoded), overloaded.
  [[nodiscard]] Result<std::string> call(const Call& call, Environment& environment);
  // Consumes the mail, or records its failure. A post that is to be retried stays in its place: the
  // result is the time of its next attempt.
  [[nodiscard]] std::optional<WallTime> deliver(Delivery& delivery, Environment& environment);

  [[nodiscard]] const std::string& key() const noexcept { return key_; }
  // It must commit before it handles another message.
  [[nodiscard]] bool full() const noexcept {
    return mail_.size() >= changes_max || mail_bytes_ >= changes_bytes_max;
  }
  [[nodiscard]] Changes take_changes(Environment& environment);
  // An estimate of its memory.
  [[nodiscard]] std::size_t bytes() const noexcept;

  // The record that Changes::deletions leaves out. The activation is spent afterwards.
  [[nodiscard]] std::string tombstone();

 private:
  // The name of the reminder that removes the record of an entity without state.
  static constexpr const char* cleanup = "";

  struct Failure {
    Code code = Code::ok;
    std::string reason;
    std::uint64_t detail = 0;
    bool final = false;  // the handler returned it
  };
  template <class T>
  using Attempt = tl::expected<T, Failure>;
  [[nodiscard]] static tl::unexpected<Failure> failure(const Error& error, bool final = false);

  // ---- activation.cc
  template <class F>
  [[nodiscard]] static auto guarded(const F& user_code) -> decltype(user_code());
  [[nodiscard]] Attempt<std::unique_ptr<Instance>> make_instance(const Behavior& behavior) const;
  [[nodiscard]] Attempt<void> prepare(const Behavior& behavior);
  [[nodiscard]] Attempt<std::string> handle(const Encoded& message, Effects& effects);
  [[nodiscard]] Attempt<void> keep(Effects& effects, Environment& environment);
  [[nodiscard]] Attempt<std::string> new_state(const Behavior& behavior) const;
  [[nodiscard]] Result<void> check(const Effects& effects, const Environment& environment) const;
  void erase(const Layout& layout);
  void list_deletions(const Layout& layout);

  // ---- activation_mail.cc
  [[nodiscard]] Attempt<void> handle_mail(const Delivery& delivery, Environment& environment);
  [[nodiscard]] std::optional<WallTime> on_failure(Delivery& delivery, const Failure& why,
                                                   Environment& environment);
  void tell_effect_failed(const Mail& effect, const std::string& reason, Environment& environment);
  void consume(const Delivery& delivery, Environment& environment);
  [[nodiscard]] bool is_pending(const Delivery& delivery) const;
  void send_all(Effects& effects, Environment& environment);
  void remind(Effects::Reminder reminder, Environment& environment);
  // The key of the mail.
  std::string send(const Layout& layout, WallTime due, const Mail& mail, Environment& environment);
  void put(const std::string& place, const Mail& mail);

  std::string key_;
  Record record_;  // without its receipts
  Receipts receipts_;
  std::unique_ptr<Instance> instance_;  // null: to be made from the record
  bool damaged_ = false;
  // Since the last take_changes():
  Changes changes_;
  std::map<std::string, std::optional<std::string>> mail_;  // none: delete
  std::size_t mail_bytes_ = 0;
  bool record_changed_ = false;
};

// Whether a handler has asked for more than a reply. A const handler can, with a mutable Context.
[[nodiscard]] bool changes_anything(const Effects& effects) noexcept;

}  // namespace aspen::durable
