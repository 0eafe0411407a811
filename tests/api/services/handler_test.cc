#include "node/api/services/handler.h"

#include <gtest/gtest.h>

#include <string>

namespace aspen::services {
namespace {

etcdserverpb::PutRequest sample() {
  etcdserverpb::PutRequest request;
  request.set_key("a key");
  request.set_value(std::string(300, 'v'));
  request.set_lease(77);
  return request;
}

TEST(Messages, WithoutBytesAreEmpty) {
  etcdserverpb::PutRequest read = sample();
  EXPECT_TRUE(parse({}, read));
  EXPECT_EQ(read.ByteSizeLong(), 0U);
}

TEST(Messages, ThatEndEarlyAreMalformed) {
  const std::string text = sample().SerializeAsString();
  const std::string_view half = std::string_view(text).substr(0, text.size() / 2);
  etcdserverpb::PutRequest read;
  EXPECT_FALSE(parse(half, read));
}

TEST(Messages, ForStreamsAreTheirBytes) {
  EXPECT_EQ(to_bytes(sample()).view(), sample().SerializeAsString());
  EXPECT_TRUE(to_bytes(etcdserverpb::PutRequest()).empty());
}

}  // namespace
}  // namespace aspen::services
