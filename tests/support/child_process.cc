#include "tests/support/child_process.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "node/base/assert.h"
#include "tests/support/eventually.h"

namespace aspen::support {

namespace {

// In the child, where other threads are gone with the locks they held: nothing allocates.
[[noreturn]] void become(char* const* words, const Command& command) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  const int out = ::open(command.log.c_str(), O_CREAT | O_APPEND | O_WRONLY | O_CLOEXEC, 0644);
  ::dup2(out, STDOUT_FILENO);
  ::dup2(out, STDERR_FILENO);
  const rlimit files{command.open_files_max, command.open_files_max};
  const int limited = command.open_files_max == 0 ? 0 : ::setrlimit(RLIMIT_NOFILE, &files);
  ASPEN_ASSERT(limited == 0);
  ::execvp(words[0], words);
  ::_exit(127);
}

int exit_status(int status) {
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

}  // namespace

pid_t start(const Command& command) {
  std::vector<char*> words;
  for (const std::string& word : command.words) words.push_back(const_cast<char*>(word.c_str()));
  words.push_back(nullptr);
  const pid_t pid = ::fork();
  ASPEN_ASSERT(pid >= 0);
  if (pid == 0) become(words.data(), command);
  return pid;
}

int wait_for_end(pid_t child) {
  int status = 0;
  while (::waitpid(child, &status, 0) < 0) {
    ASPEN_ASSERT(errno == EINTR);
  }
  return exit_status(status);
}

std::optional<int> wait_for_end(pid_t child, std::chrono::milliseconds patience) {
  int status = 0;
  const bool ended =
      eventually([&] { return ::waitpid(child, &status, WNOHANG) == child; }, patience);
  if (!ended) return std::nullopt;
  return exit_status(status);
}

Ended run_to_end(const std::vector<std::string>& words, std::chrono::milliseconds patience) {
  std::string log = (std::filesystem::temp_directory_path() / "aspen-run-XXXXXX").string();
  const int file = ::mkstemp(log.data());
  ASPEN_ASSERT(file >= 0);
  ::close(file);
  const pid_t child = start({words, log});
  const std::optional<int> status = wait_for_end(child, patience);
  if (!status) {
    ::kill(child, SIGKILL);
    wait_for_end(child);
  }
  Ended ended{status.value_or(-1), read_text(log)};
  std::filesystem::remove(log);
  return ended;
}

std::string read_text(const std::string& file) {
  std::ifstream in(file);
  return {std::istreambuf_iterator<char>(in), {}};
}

}  // namespace aspen::support
