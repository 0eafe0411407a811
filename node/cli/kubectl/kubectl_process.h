// One run of kubectl, whose output is read through a pipe. It ends with this object, and with this
// process.
//
// Owner: the command, which starts it on the main thread before any other thread runs.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "node/base/time.h"

namespace aspen::cli {

class KubectlProcess {
 public:
  // Its stderr stays ours, so that a credential plugin can prompt, unless `errors` is `dropped`.
  enum class Errors { shown, dropped };
  KubectlProcess(std::vector<std::string> arguments, Errors errors);
  ~KubectlProcess();
  KubectlProcess(const KubectlProcess&) = delete;
  KubectlProcess& operator=(const KubectlProcess&) = delete;

  // All of its output. Nothing if it failed.
  [[nodiscard]] std::optional<std::string> output();
  // Nothing if it ends or stays silent first.
  [[nodiscard]] std::optional<std::string> first_line(Duration timeout);

 private:
  // False at the end, or after the timeout; -1 is none.
  [[nodiscard]] bool read_more(std::string& text, int timeout_ms) const;

  pid_t pid_ = -1;
  int pipe_ = -1;
};

}  // namespace aspen::cli
