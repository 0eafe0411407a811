// Goal: the login throttle limits guessing, and locks out nobody else. The clock stands still.
#include "node/api/security/bcrypt_hasher.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <algorithm>
#include <future>

#include "node/auth/errors.h"
#include "node/base/limits.h"
#include "node/platform/posix/entropy.h"
#include "tests/contract/clocks.h"

namespace aspen::security {
namespace {

class LoginThrottle : public testing::Test {
 protected:
  using Answer = std::future<Result<void>>;

  void SetUp() override {
    const auto hashed = std::make_shared<std::promise<std::string>>();
    hasher.hash("right", [hashed](Result<std::string>&& made) { hashed->set_value(*made); });
    hash = hashed->get_future().get();
  }

  Answer attempt(const std::string& host, const std::string& password) {
    const auto done = std::make_shared<std::promise<Result<void>>>();
    hasher.verify({host, "shop", password, hash, Instant::never()},
                  [done](Result<void>&& result) { done->set_value(result); });
    return done->get_future();
  }
  // Returns when the host's earlier attempts are judged.
  void log_in_other_user(const std::string& host) {
    const auto done = std::make_shared<std::promise<bool>>();
    hasher.verify({host, "other", "right", hash, Instant::never()},
                  [done](Result<void>&& result) { done->set_value(result.has_value()); });
    EXPECT_TRUE(done->get_future().get());
  }
  static bool is_answered(const Answer& answer) {
    return answer.wait_for(Duration::zero()) == std::future_status::ready;
  }

  ManualClock clock;
  std::string hash;
  platform::posix::PosixEntropy entropy;
  BcryptHasher hasher{{4, 1}, clock, entropy};
};

// At a much lower priority, logins time out on a busy machine.
TEST_F(LoginThrottle, HashesAtASlightlyLowerPriority) {
  const auto nice = std::make_shared<std::promise<int>>();
  hasher.hash("any",
              [nice](Result<std::string>&&) { nice->set_value(::getpriority(PRIO_PROCESS, 0)); });
  EXPECT_EQ(nice->get_future().get(), std::min(::getpriority(PRIO_PROCESS, 0) + 5, 19));
}

TEST_F(LoginThrottle, DelaysTheThirdFailure) {
  for (const char* password : {"a", "b"}) EXPECT_FALSE(attempt("nat", password).get());
  Answer third = attempt("nat", "c");
  log_in_other_user("nat");
  EXPECT_FALSE(is_answered(third));
  clock.advance(std::chrono::seconds(1));
  EXPECT_EQ(third.get().error(), auth::errors::login_failed);
}

TEST_F(LoginThrottle, OutdatedPasswordsDoNotDelayTheRightOne) {
  for (int i = 0; i < 500; ++i) attempt("nat", std::to_string(i % 20));
  Answer right = attempt("nat", "right");
  log_in_other_user("nat");
  ASSERT_TRUE(is_answered(right));
  EXPECT_TRUE(right.get());
}

TEST_F(LoginThrottle, ParallelGuessesAreNotAllChecked) {
  for (int i = 0; i < 50; ++i) attempt("guesser", std::to_string(i));
  Answer lucky = attempt("guesser", "right");
  log_in_other_user("guesser");
  EXPECT_TRUE(attempt("elsewhere", "right").get());
  clock.advance(std::chrono::seconds(3));
  EXPECT_TRUE(attempt("guesser", "right").get());
  EXPECT_FALSE(lucky.get());
}

TEST_F(LoginThrottle, AFewHostsCannotTakeAllPlaces) {
  std::promise<void> filled;
  hasher.hash("holds the thread", [until = filled.get_future().share()](auto&&) { until.wait(); });
  for (std::size_t i = 0; i < limits::logins_waiting_max; ++i) {
    attempt(std::to_string(i / limits::host_logins_waiting_max), "wrong");
  }
  Answer right = attempt("elsewhere", "right");
  filled.set_value();
  EXPECT_TRUE(right.get());
}

}  // namespace
}  // namespace aspen::security
