// How programs end, by their exit status as shells have it.
#include "node/cli/core/program.h"

#include <gtest/gtest.h>
#include <signal.h>

#include <cerrno>

namespace aspen::cli {
namespace {

std::unique_ptr<Program> shell(const std::string& script) {
  auto started =
      Program::start({"sh", "-c", script}, {{"ASPEN_TEST", "a b"}}, std::chrono::milliseconds(50));
  EXPECT_EQ(started.error, 0);
  return std::move(started.program);
}

TEST(Program, GivesItsExitStatus) {
  EXPECT_EQ(shell("exit 7")->wait(), 7);
  EXPECT_EQ(shell("kill -KILL $$")->wait(), 128 + SIGKILL);
}

TEST(Program, HasTheVariables) {
  EXPECT_EQ(shell("test \"$ASPEN_TEST\" = 'a b' && test -n \"$PATH\"")->wait(), 0);
}

TEST(Program, IsEndedWithAllThatItHasStartedWhenItsTimeIsUp) {
  const auto before = ::signal(SIGTERM, SIG_IGN);  // programs begin with what is ignored
  const auto program = shell("sleep 1000; exit 0");
  ::signal(SIGTERM, before);
  program->end();
  EXPECT_EQ(program->wait(), 128 + SIGKILL);
  EXPECT_TRUE(program->finish());
}

TEST(Program, SaysWhyItCannotBeStarted) {
  EXPECT_EQ(Program::start({"/no/such/program"}, {}, {}).error, ENOENT);
  EXPECT_EQ(Program::start({"/dev/null"}, {}, {}).error, EACCES);
  EXPECT_EQ(Program::find("/dev/null"), EACCES);
  EXPECT_EQ(Program::find("no-such-program"), ENOENT);
  EXPECT_EQ(Program::find("sh"), 0);
}

}  // namespace
}  // namespace aspen::cli
