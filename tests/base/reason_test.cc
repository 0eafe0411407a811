#include "node/base/reason.h"

#include <gtest/gtest.h>

namespace aspen {
namespace {

TEST(Reason, NamesAreReadAsTheyAreWritten) {
  for (auto i = static_cast<std::uint8_t>(Reason::prefix_not_empty); i > 0; --i) {
    EXPECT_EQ(parse_reason(to_string(static_cast<Reason>(i))), static_cast<Reason>(i));
  }
  EXPECT_EQ(parse_reason("of_a_later_release"), Reason::none);
}

TEST(Reason, OnlyEtcdsMessagesAreRecognised) {
  EXPECT_EQ(reason_of_etcd_text("etcdserver: invalid auth token"), Reason::token_invalid);
  EXPECT_EQ(reason_of_etcd_text("aspenctl: s3://b belongs to another cluster"), Reason::none);
}

}  // namespace
}  // namespace aspen
