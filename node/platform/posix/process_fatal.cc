#include "node/platform/posix/process_fatal.h"

#include <unistd.h>

#include <optional>
#include <utility>

#include "node/base/start_failure.h"

namespace aspen::platform::posix {

void ProcessFatal::note(LogDamage found) {
  const std::lock_guard lock(mutex_);
  found_ = std::move(found);
}

void ProcessFatal::watch(const std::shared_ptr<const LogStore>& store) {
  const std::lock_guard lock(mutex_);
  found_ = {};
  store_ = store;
}

void ProcessFatal::advise(std::string remedy) {
  const std::lock_guard lock(mutex_);
  remedy_ = std::move(remedy);
}

std::string ProcessFatal::describe_damage() const {
  const std::lock_guard lock(mutex_);
  if (!found_.file.empty()) return describe(found_) + remedy_;
  const std::shared_ptr<const LogStore> store = store_.lock();
  const std::optional<LogDamage> damage = store == nullptr ? std::nullopt : store->damage();
  return damage ? describe(*damage) + remedy_ : std::string();
}

void ProcessFatal::fail(std::string_view component, const Error& error) noexcept {
  log_.error(component, "unrecoverable error; exiting",
             {{"error", error}, {"where", describe_damage()}});
  ::_exit(exit_status_of(error.code));
}

}  // namespace aspen::platform::posix
