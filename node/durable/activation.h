// An entity in memory: its record, the user's object, and the changes that are not committed yet.
// It runs handlers, undoes those that fail, and recognizes repeated requests. No I/O.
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

#include "node/base/error.h"
#include "node/durable/layout.h"
#include "node/durable/runtime.h"

namespace aspen::durable {

// A request from a router to a host. The reply is as that of Send. An error means that this
// attempt had no effect, unless its code says that the outcome is unknown.
struct Call {
  using Reply = std::string;
  std::string key;
  Encoded message;
  std::uint64_t client = 0;  // the router
  std::int64_t stamp = 0;    // its wall time in nanoseconds, made unique
  std::int64_t floor = 0;    // the router awaits no call to this entity with a lower stamp
  std::string id;
};

// What all entities of a host share.
struct Environment {
  Behavior behavior;
  Layout layout;
  std::function<std::optional<Layout>(TypeTag)> layout_of;
  Duration dedup_window;
  WallTime now = {};
  // Together they make the keys of mail unique.
  HostId host = 0;
  std::uint64_t mail_count = 0;
};

class Activation {
 public:
  explicit Activation(std::string key) : key_(std::move(key)) {}

  // Possible errors: failed_precondition.
  [[nodiscard]] Result<void> load(std::string_view record);

  // The answer, which may leave after the next commit. Possible errors, with nothing changed:
  // unsupported, failed_precondition (the state cannot be decoded).
  [[nodiscard]] Result<std::string> call(const Call& call, Environment& environment);
  // Consumes the mail that is stored at `place`, and gives the error that its handler returned, if
  // any. After an error of its own nothing has changed, and the mail is to be tried again.
  [[nodiscard]] Result<std::optional<Error>> deliver(const std::string& place, const Mail& mail,
                                                     Environment& environment);

  [[nodiscard]] const std::string& key() const noexcept { return key_; }
  [[nodiscard]] bool dirty() const noexcept { return dirty_; }
  // It must commit before it handles another message.
  [[nodiscard]] bool full() const noexcept {
    return changes_.size() >= changes_max || changes_bytes_ >= changes_bytes_max;
  }
  [[nodiscard]] std::vector<store::Operation> operations(const Layout& layout) const;
  void committed() noexcept;

 private:
  [[nodiscard]] Result<bool> prepare(std::uint64_t kind, const Behavior& behavior);
  [[nodiscard]] std::optional<std::string> earlier_answer(const Call& call,
                                                          const Environment& environment) const;
  [[nodiscard]] Result<std::string> run(const Encoded& message, Effects& effects, bool query,
                                        Environment& environment);
  [[nodiscard]] Result<void> check(const Effects& effects, const Environment& environment) const;
  void apply(Effects& effects, std::string state, Environment& environment);
  void remind(Effects::Reminder reminder, Environment& environment);
  std::string send(const Layout& layout, WallTime due, const Mail& mail, Environment& environment);
  void forget_old_receipts(const Environment& environment);
  void finish(Environment& environment);

  std::string key_;
  Record record_;
  std::unique_ptr<Instance> instance_;                         // null: to be made from the record
  std::map<std::string, std::optional<std::string>> changes_;  // of mail; none: delete
  std::size_t changes_bytes_ = 0;
  bool dirty_ = false;
};

}  // namespace aspen::durable
