#include "node/cli/core/reaper.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <utility>

namespace aspen::cli {
namespace {

// SIGKILL is repeated for processes that were forked during a scan. It never ends those of another
// user, so the rounds are limited.
constexpr int kill_rounds_max = 250;
constexpr timespec reap_interval{0, 20'000'000};

class Reaper {
 public:
  explicit Reaper(const ReaperSetup& setup) : setup_(setup) {}

  // Gives an errno, or 0.
  [[nodiscard]] int start();
  // False: detached.
  [[nodiscard]] bool serve_until_end();
  // False: a process survived.
  [[nodiscard]] bool end_all();
  void report(int value) const { ::send(setup_.socket, &value, sizeof value, MSG_NOSIGNAL); }

 private:
  enum class Scope { program_group, all };

  [[noreturn]] void exec(pid_t reaper, int failure) const;
  void signal(Scope scope, int number) const;
  bool reap();
  void serve(const timespec* timeout);

  const ReaperSetup& setup_;
  const pid_t callers_group_ = ::getpgrp();
  int orders_ = setup_.socket;  // -1 once aspenctl is gone
  pid_t program_ = 0;           // 0 once it is reaped
  bool status_reported_ = false;
  bool ending_ = false;
  bool detached_ = false;
};

void Reaper::exec(pid_t reaper, int failure) const {
  if (setup_.own_group) ::setpgid(0, 0);
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (::getppid() != reaper) ::_exit(1);  // it died before the prctl
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::signal(SIGPIPE, SIG_DFL);
  ::execvpe(setup_.words[0], setup_.words, setup_.environment);
  const int error = errno;
  static_cast<void>(!::write(failure, &error, sizeof error));
  ::_exit(1);
}

int Reaper::start() {
  sigset_t all;
  sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, nullptr);
  ::signal(SIGCHLD, [](int) {});  // interrupts ppoll()
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  ::prctl(PR_SET_NAME, "lock-reaper");
  std::array<int, 2> failure{};
  if (::pipe2(failure.data(), O_CLOEXEC) != 0) return errno;
  const pid_t self = ::getpid();
  program_ = ::fork();
  if (program_ < 0) return errno;
  if (program_ == 0) exec(self, failure[1]);
  ::setsid();  // to survive a SIGKILL for aspenctl's process group
  ::close(failure[1]);
  int error = 0;
  if (::read(failure[0], &error, sizeof error) > 0) ::waitpid(program_, nullptr, 0);
  // Copies of aspenctl's connections and pipes would keep them open.
  const auto kept = static_cast<unsigned>(setup_.socket);
  if (kept > 0) ::close_range(0, kept - 1, 0);
  ::close_range(kept + 1, ~0U, 0);
  return error;
}

// Parents come first, or a shell would see its child die and start its next command.
void Reaper::signal(Scope scope, int number) const {
  const auto deliver = [number](pid_t target) {
    ::kill(target, number);
    ::kill(target, SIGCONT);  // a stopped process handles no signal
  };
  const std::span<Descendant> descendants = find_descendants(setup_.buffer);
  const pid_t group = program_ == 0 ? 0 : ::getpgid(program_);
  const bool leads_group = group == program_;
  if (program_ != 0) deliver(leads_group ? -group : program_);
  for (const Descendant& each : descendants) {
    if (each.process == program_) continue;
    const bool in_group = ::getpgid(each.process) == group;
    if (in_group ? !leads_group : scope == Scope::all) deliver(each.process);
  }
}

// True if no descendant is left.
bool Reaper::reap() {
  siginfo_t end{};
  while (::waitid(P_ALL, 0, &end, WEXITED | WNOHANG | WNOWAIT) == 0) {
    if (end.si_pid == 0) return false;
    if (end.si_pid == program_) {
      const int status = end.si_code == CLD_EXITED ? end.si_status : 128 + end.si_status;
      if (!std::exchange(status_reported_, true)) report(status);
      // While aspenctl decides, the zombie keeps the ID of its process group from being reused.
      if (!ending_ && !detached_) return false;
      program_ = 0;
    }
    ::waitpid(end.si_pid, nullptr, 0);
  }
  return true;
}

// Waits for an order, the end of a child, or the timeout.
void Reaper::serve(const timespec* timeout) {
  sigset_t blocked;
  sigfillset(&blocked);
  sigdelset(&blocked, SIGCHLD);
  pollfd source{orders_, POLLIN, 0};
  if (::ppoll(&source, 1, timeout, &blocked) <= 0) return;
  ReaperOrder order;
  if (::recv(orders_, &order, sizeof order, 0) <= 0) orders_ = -1;
  switch (order.kind) {
    case ReaperOrder::Kind::terminal_signal:
      if (::getpgid(program_) == callers_group_) break;
      [[fallthrough]];
    case ReaperOrder::Kind::signal:
      if (program_ != 0) signal(Scope::program_group, order.signal);
      break;
    case ReaperOrder::Kind::end:
      ending_ = true;
      break;
    case ReaperOrder::Kind::detach:
      detached_ = true;
      break;
  }
}

bool Reaper::serve_until_end() {
  while (!ending_ && !detached_) {
    reap();
    serve(nullptr);
  }
  if (detached_) reap();
  return ending_;
}

bool Reaper::end_all() {
  const auto kill_at = std::chrono::steady_clock::now() + setup_.grace;
  signal(Scope::all, SIGTERM);
  while (!reap() && std::chrono::steady_clock::now() < kill_at) serve(&reap_interval);
  for (int round = 0; round < kill_rounds_max && !reap(); ++round) {
    signal(Scope::all, SIGKILL);
    ::nanosleep(&reap_interval, nullptr);
  }
  return reap();
}

}  // namespace

void run_reaper(const ReaperSetup& setup) {
  Reaper reaper(setup);
  const int error = reaper.start();
  reaper.report(error);
  const bool survivors = error == 0 && reaper.serve_until_end() && !reaper.end_all();
  ::_exit(survivors ? 1 : 0);
}

}  // namespace aspen::cli
