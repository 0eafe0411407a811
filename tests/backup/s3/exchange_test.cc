// Which errors are retried, and after what pause.
#include "node/backup/s3/exchange.h"

#include <gtest/gtest.h>

namespace aspen::backup::s3 {
namespace {

Answer error_answer(int status, const char* word) {
  Answer answer;
  answer.status = status;
  answer.word = word;
  answer.trouble = "an error";
  return answer;
}

TEST(Retries, CoverTransientErrorsOnly) {
  for (const int status : {200, 408, 429, 500, 502, 503, 504}) {
    EXPECT_TRUE(is_transient(error_answer(status, ""))) << status;
  }
  for (const int status : {0, 301, 400, 403, 404, 412, 501}) {
    EXPECT_FALSE(is_transient(error_answer(status, ""))) << status;
  }
  for (const char* const word : {"RequestTimeout", "Throttling", "BadDigest"}) {
    EXPECT_TRUE(is_transient(error_answer(400, word))) << word;
  }
}

TEST(Retries, BackOffWithJitterUpToTwentySeconds) {
  Answer answer = error_answer(500, "InternalError");
  EXPECT_EQ(retry_pause(answer, 1, 0).count(), 200);
  EXPECT_EQ(retry_pause(answer, 1, 1).count(), 400);
  EXPECT_EQ(retry_pause(answer, 3, 1).count(), 1600);
  EXPECT_EQ(retry_pause(answer, 100, 1).count(), 20'000);
  EXPECT_EQ(retry_pause(error_answer(503, "SlowDown"), 1, 1).count(), 1000);
  answer.retry_after = std::chrono::seconds(3);
  EXPECT_EQ(retry_pause(answer, 1, 1).count(), 3000);
  answer.retry_after = std::chrono::seconds::max();
  EXPECT_EQ(retry_pause(answer, 1, 1).count(), 20'000);
}

}  // namespace
}  // namespace aspen::backup::s3
