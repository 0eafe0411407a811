#include "node/cli/core/interruption.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <array>

#include "node/base/assert.h"
#include "node/port/thread_name.h"

namespace aspen::cli {

Interruption::Interruption(int output) {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction now {};
    ::sigaction(number, nullptr, &now);
    if (now.sa_handler != SIG_IGN) sigaddset(&signals, number);
  }
  ::pthread_sigmask(SIG_BLOCK, &signals, &before_);
  struct sigaction ignore {};
  ignore.sa_handler = SIG_IGN;
  ::sigaction(SIGPIPE, &ignore, &broken_pipe_before_);
  signals_ = ::signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
  done_ = ::eventfd(0, EFD_CLOEXEC);
  ASPEN_ASSERT(signals_ >= 0 && done_ >= 0);
  thread_ = std::thread([this, output] {
    name_this_thread("interruption");
    receive(output);
  });
}

Interruption::~Interruption() {
  const std::uint64_t one = 1;
  static_cast<void>(!::write(done_, &one, sizeof one));
  thread_.join();
  ::close(signals_);
  ::close(done_);
  ::sigaction(SIGPIPE, &broken_pipe_before_, nullptr);
  ::pthread_sigmask(SIG_SETMASK, &before_, nullptr);
}

void Interruption::pass_to(std::function<void(Signal)> receiver) {
  const std::lock_guard lock(mutex_);
  receiver_ = std::move(receiver);
}

void Interruption::receive(int output) {
  // Without events of its own, a pipe tells only that its reader is gone.
  std::array<pollfd, 3> sources{{{done_, POLLIN, 0}, {signals_, POLLIN, 0}, {output, 0, 0}}};
  while (true) {
    if (::poll(sources.data(), sources.size(), -1) < 0) continue;  // EINTR
    if (sources[0].revents != 0) return;
    if (sources[1].revents != 0) receive_signal();
    if (sources[2].revents != 0) {
      const std::lock_guard lock(mutex_);
      if (!receiver_) stop_.request_stop();
      sources[2].fd = -1;
    }
  }
}

void Interruption::receive_signal() {
  signalfd_siginfo received{};
  if (::read(signals_, &received, sizeof received) != sizeof received) return;
  const Signal signal{static_cast<int>(received.ssi_signo), received.ssi_code == SI_KERNEL};
  const std::lock_guard lock(mutex_);
  if (receiver_) {
    receiver_(signal);
  } else {
    stop_.request_stop();
  }
}

CleanupOnSignal::CleanupOnSignal() {
  const auto end = [this](int number) {
    stop_.request_stop();
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, number);
    ::pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
    ::raise(number);
    ::_exit(128 + number);  // process 1 of a container is immune to its own signals
  };
  interruption_.pass_to([end](Interruption::Signal signal) { end(signal.number); });
  if (interruption_.token().stop_requested()) end(SIGTERM);
}

}  // namespace aspen::cli
