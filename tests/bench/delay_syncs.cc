// delay-syncs FILE COMMAND...: becomes COMMAND, whose every fsync and fdatasync first waits for as
// many milliseconds as FILE says. A change of FILE also applies to the syncs that wait already.
// It intercepts the system calls with seccomp, so it also works on Go programs, which use no libc.
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <deque>
#include <fstream>

namespace {

using Clock = std::chrono::steady_clock;

struct Sync {
  std::uint64_t id = 0;
  Clock::time_point began;
};

// The descriptor on which this process's syncs are reported, or -1.
int intercept_syncs() {
  auto rules = std::to_array<sock_filter>({
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 1, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  });
  const sock_fprog filter{.len = rules.size(), .filter = rules.data()};
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return -1;
  // Only a fatal signal interrupts the wait, as with a real disk.
  const auto flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
  return static_cast<int>(::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter));
}

std::chrono::milliseconds delay_in(const char* file) {
  std::int64_t milliseconds = 0;
  std::ifstream(file) >> milliseconds;
  return std::chrono::milliseconds(milliseconds);
}

// Until the command has ended.
void supervise(int listener, const char* file) {
  std::deque<Sync> waiting;
  const pid_t command = ::getppid();
  while (::getppid() == command) {
    pollfd watched{.fd = listener, .events = POLLIN, .revents = 0};
    seccomp_notif call{};
    if (::poll(&watched, 1, waiting.empty() ? 1000 : 1) > 0 &&
        ::ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) == 0) {
      waiting.push_back({.id = call.id, .began = Clock::now()});
    }
    const Clock::time_point due = Clock::now() - delay_in(file);
    for (; !waiting.empty() && waiting.front().began <= due; waiting.pop_front()) {
      seccomp_notif_resp answer{};
      answer.id = waiting.front().id;
      answer.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
      ::ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &answer);  // fails if the thread was killed
    }
  }
}

}  // namespace

int main(int count, char** arguments) {
  if (count < 3) {
    std::fputs("usage: delay-syncs FILE COMMAND...\n", stderr);
    return 2;
  }
  const int listener = intercept_syncs();
  const pid_t child = listener < 0 ? -1 : ::fork();
  if (child == 0) {
    supervise(listener, arguments[1]);
    return 0;
  }
  if (child > 0) ::execvp(arguments[2], arguments + 2);  // closes the listener
  std::perror("delay-syncs");
  return 1;
}
