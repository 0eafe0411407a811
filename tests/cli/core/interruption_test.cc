// What ends a command that goes on. Each test has a process of its own: others leave threads behind
// that do not block signals.
#include "node/cli/core/interruption.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <future>

#include "node/port/sleep.h"

namespace aspen::cli {
namespace {

constexpr Duration patience = std::chrono::seconds(20);

// `body` says whether all was right.
void in_own_process(bool (*body)()) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_EXIT(::_exit(body() ? 0 : 1), ::testing::ExitedWithCode(0), "");
}

bool is_interrupted(const Interruption& interruption) {
  return !sleep_unless_stopped(interruption.token(), patience);
}

TEST(Interruption, ASignalIsOne) {
  in_own_process([] {
    bool all = true;
    for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
      const Interruption interruption(-1);
      ::kill(::getpid(), number);
      all = all && is_interrupted(interruption);
    }
    return all;
  });
}

TEST(Interruption, AReaderThatIsGoneIsOne) {
  in_own_process([] {
    std::array<int, 2> pipe{};
    if (::pipe(pipe.data()) != 0) return false;
    const Interruption interruption(pipe[1]);
    const bool early = interruption.token().stop_requested();
    ::close(pipe[0]);
    return !early && is_interrupted(interruption);
  });
}

TEST(Interruption, AReceiverGetsTheSignalsInstead) {
  in_own_process([] {
    Interruption interruption(-1);
    std::promise<Interruption::Signal> received;
    interruption.pass_to([&received](Interruption::Signal signal) { received.set_value(signal); });
    ::kill(::getpid(), SIGTERM);
    const Interruption::Signal signal = received.get_future().get();
    return signal.number == SIGTERM && !signal.from_terminal &&
           !interruption.token().stop_requested();
  });
}

// As under nohup.
TEST(Interruption, ASignalThatWasIgnoredStaysSo) {
  in_own_process([] {
    ::signal(SIGHUP, SIG_IGN);
    std::promise<int> received;
    Interruption interruption(-1);
    interruption.pass_to(
        [&received](Interruption::Signal signal) { received.set_value(signal.number); });
    ::kill(::getpid(), SIGHUP);
    ::kill(::getpid(), SIGTERM);
    return received.get_future().get() == SIGTERM;
  });
}

}  // namespace
}  // namespace aspen::cli
