// The responses of STS and of container endpoints. Renewal is in
// tests/interop/backup/aspenctl_s3_test.py.
#include "node/backup/s3/credentials.h"

#include <gtest/gtest.h>

namespace aspen::backup::s3 {
namespace {

constexpr std::string_view sts_response =
    "<AssumeRoleWithWebIdentityResponse xmlns='https://sts.amazonaws.com/doc/2011-06-15/'>"
    "<AssumeRoleWithWebIdentityResult><Credentials><SessionToken>\n token\n</SessionToken>"
    "<SecretAccessKey>secret</SecretAccessKey><Expiration>1970-01-02T00:00:00.123Z</Expiration>"
    "<AccessKeyId>id</AccessKeyId></Credentials></AssumeRoleWithWebIdentityResult>"
    "</AssumeRoleWithWebIdentityResponse>";
constexpr std::string_view container_response =
    R"({"AccessKeyId":"id","SecretAccessKey":"secret","Token":"token",)"
    R"("Expiration":"1970-01-02T01:00:00+01:00"})";

TEST(CredentialResponses, AreParsed) {
  const Credentials expected{"id", "secret", "token",
                             std::chrono::sys_seconds(std::chrono::days(1))};
  EXPECT_EQ(parse_sts_response(sts_response).value(), expected);
  EXPECT_EQ(parse_container_response(container_response).value(), expected);
}

TEST(CredentialResponses, AreErrorsWhenTruncated) {
  for (std::size_t size = 0; size < sts_response.size(); ++size) {
    EXPECT_FALSE(parse_sts_response(sts_response.substr(0, size))) << size;
  }
  for (std::size_t size = 0; size < container_response.size(); ++size) {
    EXPECT_FALSE(parse_container_response(container_response.substr(0, size))) << size;
  }
}

TEST(CredentialResponses, AreErrorsWhenMalformed) {
  for (const char* const json :
       {"[]", "null", "{}", R"({"AccessKeyId":1,"SecretAccessKey":{}})",
        R"({"AccessKeyId":"a","SecretAccessKey":"b","Token":"c\r\nHost: d"})",
        R"({"AccessKeyId":"a","SecretAccessKey":"b","Expiration":"2031-04-01T12:30:00.1"})",
        R"({"AccessKeyId":"a","SecretAccessKey":"b","Expiration":"soon"})"}) {
    EXPECT_FALSE(parse_container_response(json)) << json;
  }
  EXPECT_FALSE(parse_container_response(std::string(200'000, '[') + std::string(200'000, ']')));
}

}  // namespace
}  // namespace aspen::backup::s3
