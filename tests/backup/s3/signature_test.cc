#include "node/backup/s3/signature.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace aspen::backup::s3 {
namespace {

// The key, time and signatures are the examples of the Amazon S3 API reference.
std::string example_authorization(const Request& request) {
  const Credentials example{"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", ""};
  return signature_headers(request, example, "us-east-1", *parse_time("20130524T000000Z")).back();
}

TEST(Signature, CoversHeadersInCanonicalForm) {
  for (const char* range : {"Range: bytes=0-9", "RANGE:  bytes=0-9 "}) {
    EXPECT_EQ(example_authorization(
                  {"GET", "https://examplebucket.s3.amazonaws.com/test.txt", "", {range}}),
              "Authorization: AWS4-HMAC-SHA256 "
              "Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, "
              "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, "
              "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  }
}

TEST(Signature, OmitsOnlyTheDefaultPort) {
  const std::string portless = example_authorization({"GET", "https://host/key"});
  EXPECT_EQ(example_authorization({"GET", "https://host:443/key"}), portless);
  EXPECT_EQ(example_authorization({"GET", "http://host:80/key"}), portless);
  EXPECT_NE(example_authorization({"GET", "http://host:443/key"}), portless);
}

TEST(Signature, CoversTheQuery) {
  EXPECT_THAT(
      example_authorization(
          {"GET", "https://examplebucket.s3.amazonaws.com/", "max-keys=2&prefix=J"}),
      ::testing::EndsWith("34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"));
}

}  // namespace
}  // namespace aspen::backup::s3
