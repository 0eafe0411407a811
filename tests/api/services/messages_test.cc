#include "node/api/services/messages.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace aspen::services {
namespace {

etcdserverpb::PutRequest sample() {
  etcdserverpb::PutRequest request;
  request.set_key("a key");
  request.set_value(std::string(300, 'v'));
  request.set_lease(77);
  return request;
}

// A server reads a message in whatever pieces the network gives it.
TEST(Messages, AreReadWhereverTheyAreCut) {
  const etcdserverpb::PutRequest request = sample();
  const std::string text = request.SerializeAsString();
  for (std::size_t size = 1; size <= text.size(); ++size) {
    std::vector<std::string_view> parts;
    for (std::size_t at = 0; at < text.size(); at += size) {
      parts.push_back(std::string_view(text).substr(at, size));
    }
    etcdserverpb::PutRequest read;
    ASSERT_TRUE(parse(parts, read)) << size;
    ASSERT_EQ(read.SerializeAsString(), text) << size;
  }
}

TEST(Messages, WithoutBytesAreEmpty) {
  etcdserverpb::PutRequest read = sample();
  EXPECT_TRUE(parse({}, read));
  EXPECT_EQ(read.ByteSizeLong(), 0U);
}

TEST(Messages, ThatEndEarlyAreMalformed) {
  const std::string text = sample().SerializeAsString();
  const std::string_view half = std::string_view(text).substr(0, text.size() / 2);
  const std::vector<std::string_view> parts{half.substr(0, 10), half.substr(10)};
  etcdserverpb::PutRequest read;
  EXPECT_FALSE(parse({&half, 1}, read));
  EXPECT_FALSE(parse(parts, read));
}

TEST(Messages, ForStreamsAreTheirBytes) {
  EXPECT_EQ(to_bytes(sample()).view(), sample().SerializeAsString());
  EXPECT_TRUE(to_bytes(etcdserverpb::PutRequest()).empty());
}

}  // namespace
}  // namespace aspen::services
