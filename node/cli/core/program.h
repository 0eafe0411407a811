// A program that runs as long as a condition holds, such as a lock. It has our standard streams. If
// this process dies, the program's reaper ends it with all that it has started.
//
// With a controlling terminal it stays in our process group, so that prompts, Ctrl-C and job
// control work. Without one it gets its own group.
//
// Owner: the command. Thread: one waits, any may signal.
#pragma once

#include <sys/types.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/base/time.h"
#include "node/cli/core/interruption.h"

namespace aspen::cli {

class Program {
 public:
  using Variables = std::vector<std::pair<std::string, std::string>>;

  struct Start {
    std::unique_ptr<Program> program;  // none: it could not be started
    int error = 0;                     // then: an errno
  };
  // Whether there is such a program, as shells look for it. Gives an errno, 0 if there is.
  [[nodiscard]] static int find(const std::string& word);
  // `words`: the program, and its arguments. `variables` come before those of
  // this process. `grace`: from SIGTERM to SIGKILL when it is ended.
  [[nodiscard]] static Start start(const std::vector<std::string>& words,
                                   const Variables& variables, Duration grace);

  Program(pid_t reaper, int socket) noexcept : reaper_(reaper), socket_(socket) {}
  // Ends the program, unless finish() was called.
  ~Program();
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;

  // Passes on a signal, unless the terminal has sent it to the program too.
  void forward(Interruption::Signal signal) const;
  // Starts to end the program and all its descendants. It also works after wait().
  void end() const;
  // Blocks until it ends. Its exit status, or 128 and the number of the signal that ended it.
  [[nodiscard]] int wait() const;
  // After end(), blocks until all descendants are gone; otherwise they keep running. False if some
  // could not be ended. Call it once.
  [[nodiscard]] bool finish();

 private:
  pid_t reaper_;  // 0 after finish()
  const int socket_;
};

}  // namespace aspen::cli
