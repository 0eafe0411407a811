// The failpoints of a process and their actions, in gofail's syntax. README.md lists both.
//
// Thread: any.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/error.h"

namespace aspen::failpoints {

struct Action {
  enum class Kind : std::uint8_t { off, panic, sleep, value };
  std::string text;
  Kind kind = Kind::off;
  std::uint64_t argument = 0;  // of sleep: nanoseconds
  std::uint64_t count = 0;     // executions
  std::uint64_t count_max = UINT64_MAX;
};

class Registry {
 public:
  Registry();

  // Possible errors: not_found (an unknown name), invalid_argument (a malformed action),
  // failed_precondition (the failpoint is disabled).
  [[nodiscard]] Result<void> enable(std::string_view name, std::string_view action);
  [[nodiscard]] Result<void> enable_all(std::string_view list);  // NAME=ACTION;NAME=ACTION
  [[nodiscard]] Result<void> disable(std::string_view name);
  [[nodiscard]] Result<Action> status(std::string_view name);
  // A line NAME=ACTION for each failpoint.
  [[nodiscard]] std::string list();

  // Precondition: the name is known.
  std::optional<std::uint64_t> reach(std::string_view name);
  // Held while a request is answered, so that the client that sets a panic gets its response.
  [[nodiscard]] std::unique_lock<std::mutex> defer_panics() { return std::unique_lock(panic_); }

 private:
  std::mutex panic_;
  std::mutex mutex_;
  std::map<std::string_view, std::optional<Action>> actions_;  // the keys never change
};

}  // namespace aspen::failpoints
