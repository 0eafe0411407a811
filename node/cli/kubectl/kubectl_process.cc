#include "node/cli/kubectl/kubectl_process.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <utility>

namespace aspen::cli {

KubectlProcess::KubectlProcess(std::vector<std::string> arguments, Errors errors) {
  arguments.insert(arguments.begin(), "kubectl");
  std::vector<char*> words;
  words.reserve(arguments.size() + 1);
  for (std::string& each : arguments) words.push_back(each.data());
  words.push_back(nullptr);
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return;
  const pid_t parent = ::getpid();
  pid_ = ::fork();
  if (pid_ == 0) {
    if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || ::getppid() != parent) ::_exit(1);
    ::dup2(ends[1], STDOUT_FILENO);
    if (errors == Errors::dropped) ::dup2(::open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO);
    ::execvp(words[0], words.data());
    ::_exit(1);
  }
  ::close(ends[1]);
  pipe_ = ends[0];
}

KubectlProcess::~KubectlProcess() {
  if (pid_ > 0) {
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }
  if (pipe_ >= 0) ::close(pipe_);
}

bool KubectlProcess::read_more(std::string& text, int timeout_ms) const {
  pollfd readable{pipe_, POLLIN, 0};
  if (pid_ <= 0 || ::poll(&readable, 1, timeout_ms) <= 0) return false;
  std::array<char, 4096> space{};
  const ssize_t got = ::read(pipe_, space.data(), space.size());
  if (got > 0) text.append(space.data(), static_cast<std::size_t>(got));
  return got > 0;
}

std::optional<std::string> KubectlProcess::output() {
  std::string text;
  while (read_more(text, -1)) {
  }
  int status = 1;
  if (pid_ > 0) ::waitpid(std::exchange(pid_, -1), &status, 0);
  return status == 0 ? std::optional(std::move(text)) : std::nullopt;
}

std::optional<std::string> KubectlProcess::first_line(Duration timeout) {
  std::string text;
  while (text.find('\n') == std::string::npos) {
    if (!read_more(text, static_cast<int>(timeout / std::chrono::milliseconds(1))))
      return std::nullopt;
  }
  return text.substr(0, text.find('\n'));
}

}  // namespace aspen::cli
