#include "operator/control/job_words.h"

#include <gtest/gtest.h>

namespace aspen::control {
namespace {

JobMessage message_of_pod(const char* text) {
  Json pod;
  pod["status"]["containerStatuses"][0]["state"]["terminated"] = {
      {"finishedAt", "2031-04-01T12:30:00Z"}, {"message", text}};
  return newest_message(std::vector<Json>(1, pod));
}

TEST(JobMessages, TheReasonDecidesAndNotTheText) {
  const JobMessage typed =
      message_of_pod("aspenctl: reworded\n{\"reason\":\"foreign_location\"}\n");
  EXPECT_EQ(typed.text, "aspenctl: reworded");
  EXPECT_EQ(typed.reason, Reason::foreign_location);
  EXPECT_EQ(message_of_pod("it belongs to another cluster\n").reason, Reason::none);
}

TEST(JobMessages, ARetryOfContinuousBackupIsReportedWhileItIsRecent) {
  const char* const log = R"(1970-01-01T00:00:10Z {"reason":"retrying","error":"no room"})";
  EXPECT_EQ(read_change_log(log, 20).error, "no room");
  EXPECT_EQ(read_change_log(log, 200).error, "");
}

}  // namespace
}  // namespace aspen::control
