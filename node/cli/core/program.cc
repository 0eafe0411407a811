#include "node/cli/core/program.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>

#include "node/base/assert.h"
#include "node/base/text.h"
#include "node/cli/core/reaper.h"

namespace aspen::cli {
namespace {

// That get one signal. Any further ones get SIGKILL in a later round.
constexpr std::size_t descendants_max = 32'768;

// "NAME=value" of ours and of this process, each name once.
std::vector<std::string> environment_with(const Program::Variables& variables) {
  std::vector<std::string> all;
  for (const auto& [name, value] : variables) all.push_back(name + "=" + value);
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string text = *entry;
    const bool ours = std::ranges::any_of(variables, [&text](const auto& variable) {
      return text.starts_with(variable.first + "=");
    });
    if (!ours) all.push_back(text);
  }
  return all;
}

std::vector<char*> pointers_to(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

// Programs prompt on /dev/tty, whatever their standard streams are.
bool has_terminal() {
  const int terminal = ::open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (terminal >= 0) ::close(terminal);
  return terminal >= 0 || ::isatty(STDIN_FILENO) != 0;
}

void send_order(int socket, ReaperOrder order) {
  ::send(socket, &order, sizeof order, MSG_NOSIGNAL);
}

int receive_report(int socket, int if_reaper_is_gone) {
  int value = if_reaper_is_gone;
  // A reaper that exits with unread orders causes one ECONNRESET, ahead of its reports.
  while (::recv(socket, &value, sizeof value, 0) < 0 && (errno == EINTR || errno == ECONNRESET)) {
  }
  return value;
}

}  // namespace

int Program::find(const std::string& word) {
  if (word.find('/') != std::string::npos) {
    return ::access(word.c_str(), X_OK) == 0 ? 0 : errno;
  }
  const char* const path = std::getenv("PATH");
  int error = ENOENT;
  for (const std::string_view folder : split_at(path != nullptr ? path : "/bin:/usr/bin", ":")) {
    const std::string file = std::string(folder.empty() ? "." : folder) + "/" + word;
    if (::access(file.c_str(), X_OK) == 0) return 0;
    if (errno == EACCES) error = EACCES;
  }
  return error;
}

Program::Start Program::start(const std::vector<std::string>& words, const Variables& variables,
                              Duration grace) {
  ASPEN_ASSERT(!words.empty());
  std::vector<std::string> own_words = words;
  std::vector<std::string> environment = environment_with(variables);
  const std::vector<char*> argv = pointers_to(own_words);
  const std::vector<char*> envp = pointers_to(environment);
  std::vector<Descendant> buffer(descendants_max);
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return {nullptr, errno};
  }
  const pid_t reaper = ::fork();
  if (reaper == 0) {
    ::close(ends[0]);
    run_reaper({argv.data(), envp.data(), !has_terminal(), grace, ends[1], buffer});
  }
  int error = reaper < 0 ? errno : 0;
  ::close(ends[1]);
  auto program = std::make_unique<Program>(reaper, ends[0]);
  if (error == 0) error = receive_report(ends[0], ECHILD);
  if (error != 0) return {nullptr, error};
  return {std::move(program), 0};
}

Program::~Program() {
  ::close(socket_);
  if (reaper_ > 0) ::waitpid(reaper_, nullptr, 0);
}

void Program::forward(Interruption::Signal signal) const {
  // A terminal that hangs up signals only the session leader.
  const bool only_us = signal.number == SIGHUP && ::getsid(0) == ::getpid();
  using Kind = ReaperOrder::Kind;
  const Kind kind = signal.from_terminal && !only_us ? Kind::terminal_signal : Kind::signal;
  send_order(socket_, {kind, signal.number});
}

void Program::end() const {
  send_order(socket_, {ReaperOrder::Kind::end});
}

int Program::wait() const {
  return receive_report(socket_, 128 + SIGKILL);
}

bool Program::finish() {
  ASPEN_ASSERT(reaper_ > 0);
  send_order(socket_, {ReaperOrder::Kind::detach});
  int status = 0;
  TEMP_FAILURE_RETRY(::waitpid(reaper_, &status, 0));
  reaper_ = 0;
  return status == 0;
}

}  // namespace aspen::cli
