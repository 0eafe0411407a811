// Ends the process for what no retry heals, with a line in the log that says what it was and, of a
// damaged log, where: the file and the offset.
//
// Owner: the assembly. Thread: any.
#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "node/port/fatal.h"
#include "node/port/log.h"
#include "node/port/log_store.h"

namespace aspen::platform::posix {

class ProcessFatal : public Fatal {
 public:
  explicit ProcessFatal(LogSink& log) : log_(log) {}

  // What the log that could not be opened was found to be.
  void note(LogDamage found);
  // The log in use: asked for what its reads found.
  void watch(const std::shared_ptr<const LogStore>& store);

  // The text is appended to the message about a damaged log.
  void advise(std::string remedy);

  void fail(std::string_view component, const Error& error) noexcept override;

  // Empty if no log is known to be damaged.
  [[nodiscard]] std::string describe_damage() const;

 private:
  LogSink& log_;
  mutable std::mutex mutex_;
  LogDamage found_;  // at the opening; no file: nothing
  std::string remedy_;
  std::weak_ptr<const LogStore> store_;  // its actors own it
};

}  // namespace aspen::platform::posix
