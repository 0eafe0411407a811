// Settings and credential sources from the environment and the profile. No test sends a request.
#include "node/backup/s3/access.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "node/backup/s3/credentials.h"

namespace aspen::backup::s3 {
namespace {

class AccessTest : public testing::Test {
 protected:
  using Variables = std::map<std::string, std::string>;

  void SetUp() override {
    ASSERT_NE(::mkdtemp(home_.data()), nullptr);
    std::filesystem::create_directory(home_ + "/.aws");
  }
  void TearDown() override { std::filesystem::remove_all(home_); }

  void write(const std::string& name, const std::string& text) {
    std::ofstream(home_ + "/.aws/" + name) << text;
  }
  tl::expected<Access, std::string> resolve(Variables variables) {
    variables.emplace("HOME", home_);
    return access_of([&variables](const char* name) { return variables[name]; });
  }
  tl::expected<Access, std::string> with_key(Variables variables) {
    variables.emplace("AWS_ACCESS_KEY_ID", "who");
    variables.emplace("AWS_SECRET_ACCESS_KEY", "secret");
    return resolve(std::move(variables));
  }
  CredentialSource source(Variables variables) {
    return resolve(std::move(variables)).value().credentials->source();
  }
  testing::AssertionResult refuses(Variables variables, const std::string& text) {
    const auto access = resolve(std::move(variables));
    if (!access && access.error().find(text) != std::string::npos)
      return testing::AssertionSuccess();
    return testing::AssertionFailure() << (access ? "accepted" : access.error());
  }

  std::string home_ = testing::TempDir() + "aws-XXXXXX";
};

TEST_F(AccessTest, ReadsTheVariables) {
  EXPECT_EQ(with_key({})->region, "us-east-1");
  EXPECT_EQ(with_key({{"AWS_DEFAULT_REGION", "b"}, {"AWS_REGION", "a"}})->region, "a");
  EXPECT_EQ(with_key({{"AWS_ENDPOINT_URL", "http://other:9000"},
                      {"AWS_ENDPOINT_URL_S3", "https://store:9000/"}})
                ->endpoint,
            "https://store:9000");
  EXPECT_EQ(with_key({{"AWS_MAX_ATTEMPTS", "9"}})->attempts_max, 9);
}

TEST_F(AccessTest, NamesTheSettingThatIsWrong) {
  EXPECT_TRUE(refuses({}, "the instance metadata service is not used"));
  EXPECT_TRUE(refuses({{"AWS_ENDPOINT_URL", "store:9000"}}, "AWS_ENDPOINT_URL: expected http"));
  EXPECT_TRUE(refuses({{"AWS_ACCESS_KEY_ID", "who"}}, "must be set together"));
  EXPECT_TRUE(refuses({{"AWS_S3_ADDRESSING_STYLE", "dns"}}, "expected auto, path or virtual"));
  EXPECT_TRUE(refuses({{"AWS_PROFILE", "absent"}}, "the profile absent is in neither"));
  EXPECT_TRUE(refuses({{"AWS_WEB_IDENTITY_TOKEN_FILE", "token"}}, "needs AWS_ROLE_ARN"));
  for (const char* const attempts : {"0", "-1", "3x", "99999999999999999999"}) {
    EXPECT_TRUE(refuses({{"AWS_MAX_ATTEMPTS", attempts}}, "AWS_MAX_ATTEMPTS: expected"));
  }
  write("config", "[default]\nregion\n");
  EXPECT_TRUE(refuses({}, "/.aws/config: line 2"));
}

TEST_F(AccessTest, AddressesTheBucketInItsPartition) {
  const auto url = [this](const char* region, const char* bucket) {
    return url_of_bucket(with_key({{"AWS_REGION", region}}).value(), bucket);
  };
  EXPECT_EQ(url("eu-central-1", "backups"), "https://backups.s3.eu-central-1.amazonaws.com");
  EXPECT_EQ(url("eu-central-1", "a.b"), "https://s3.eu-central-1.amazonaws.com/a.b");
  EXPECT_EQ(url("cn-north-1", "backups"), "https://backups.s3.cn-north-1.amazonaws.com.cn");
  EXPECT_EQ(url("eusc-de-east-1", "backups"), "https://backups.s3.eusc-de-east-1.amazonaws.eu");
  EXPECT_EQ(url("us-gov-west-1", "backups"), "https://backups.s3.us-gov-west-1.amazonaws.com");
}

TEST_F(AccessTest, UsesVirtualHostsOnRequest) {
  const auto url = [this](const char* endpoint, const char* style) {
    const auto access =
        with_key({{"AWS_ENDPOINT_URL", endpoint}, {"AWS_S3_ADDRESSING_STYLE", style}});
    return url_of_bucket(access.value(), "backups");
  };
  EXPECT_EQ(url("http://store:9000", ""), "http://store:9000/backups");
  EXPECT_EQ(url("http://store:9000", "auto"), "http://store:9000/backups");
  EXPECT_EQ(url("https://store:9000/s3", "virtual"), "https://backups.store:9000/s3");
  EXPECT_EQ(url("http://127.0.0.1:9000", "virtual"), "http://127.0.0.1:9000/backups");
  EXPECT_EQ(url("http://[::1]:9000", "virtual"), "http://[::1]:9000/backups");
  EXPECT_EQ(url("", "path"), "https://s3.us-east-1.amazonaws.com/backups");
}

TEST_F(AccessTest, TakesSettingsFromTheProfileUnlessAVariableIsSet) {
  write("config",
        "[profile b]\nregion = r\nca_bundle = ca.pem\nservices = own\ns3 =\n"
        "  addressing_style = virtual\n[services own]\ns3 =\n  endpoint_url = https://store\n");
  write("credentials", "[b]\naws_access_key_id = id\naws_secret_access_key = secret\n");
  const Access access = resolve({{"AWS_PROFILE", "b"}}).value();
  EXPECT_EQ(access.region, "r");
  EXPECT_EQ(access.ca_file, "ca.pem");
  EXPECT_EQ(url_of_bucket(access, "backups"), "https://backups.store");
  EXPECT_EQ(access.credentials->get(access).value().key_id, "id");
  EXPECT_EQ(resolve({{"AWS_PROFILE", "b"}, {"AWS_REGION", "v"}})->region, "v");
}

TEST_F(AccessTest, AKeyInTheEnvironmentIgnoresAProfileThatIsNotNamed) {
  write("config", "[default]\nregion = r\n");
  EXPECT_EQ(with_key({})->region, "us-east-1");
  EXPECT_EQ(with_key({{"AWS_PROFILE", "default"}})->region, "r");
  EXPECT_EQ(with_key({{"AWS_CONFIG_FILE", "~/.aws/config"}})->region, "r");
  EXPECT_TRUE(with_key({{"AWS_PROFILE", "absent"}}));
}

TEST_F(AccessTest, TriesTheSourcesInTheOrderOfTheSdks) {
  Variables variables{{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1:1/v1"}};
  EXPECT_EQ(std::get<ContainerEndpoint>(source(variables)).url, "http://127.0.0.1:1/v1");
  write("credentials", "[default]\naws_access_key_id = id\naws_secret_access_key = secret\n");
  EXPECT_EQ(std::get<ProfileName>(source(variables)).name, "default");
  variables.insert({{"AWS_WEB_IDENTITY_TOKEN_FILE", "token"}, {"AWS_ROLE_ARN", "role"}});
  EXPECT_EQ(std::get<WebIdentity>(source(variables)).role_arn, "role");
  variables.insert({{"AWS_ACCESS_KEY_ID", "who"}, {"AWS_SECRET_ACCESS_KEY", "secret"}});
  EXPECT_EQ(std::get<Credentials>(source(variables)).key_id, "who");
}

TEST_F(AccessTest, FindsSts) {
  write("config", "[default]\nrole_arn = role\nweb_identity_token_file = token\n");
  const auto sts = [this](Variables variables) {
    return std::get<WebIdentity>(source(std::move(variables))).sts_url;
  };
  EXPECT_EQ(sts({{"AWS_REGION", "cn-north-1"}}), "https://sts.cn-north-1.amazonaws.com.cn");
  EXPECT_EQ(sts({{"AWS_ENDPOINT_URL_S3", "http://a"}}), "https://sts.us-east-1.amazonaws.com");
  EXPECT_EQ(sts({{"AWS_ENDPOINT_URL", "http://a"}}), "http://a");
  EXPECT_EQ(sts({{"AWS_ENDPOINT_URL", "http://a"}, {"AWS_ENDPOINT_URL_STS", "http://b"}}),
            "http://b");
}

TEST_F(AccessTest, NeverFallsBackToAnotherIdentity) {
  for (const std::string name : {"role_arn", "sso_session", "credential_process"}) {
    write("config", "[default]\n" + name + " = x\n");
    EXPECT_TRUE(refuses({{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1:1/"}},
                        name + " is not supported"));
  }
}

TEST_F(AccessTest, ARelativeContainerUriCannotChangeTheHost) {
  const char* const name = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";
  EXPECT_EQ(std::get<ContainerEndpoint>(source({{name, "/v2/a"}})).url,
            "http://169.254.170.2/v2/a");
  EXPECT_TRUE(refuses({{name, "@example.com/"}}, "expected /PATH"));
  EXPECT_TRUE(refuses({{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://example.com/"}}, "loopback"));
}

TEST(ContainerUrl, IsHttpsOrLocal) {
  for (const char* const url :
       {"https://agent.example.com/v1", "http://localhost:80", "http://127.1.2.3/a?b",
        "http://[::1]:8080/", "http://169.254.170.2/v2", "http://169.254.170.23/v1/credentials",
        "http://[fd00:ec2::23]/v1/credentials"}) {
    EXPECT_TRUE(is_allowed_container_url(url)) << url;
  }
  for (const char* const url :
       {"", "http://", "http://[", "http://:", "file:///etc/passwd", "127.0.0.1",
        "http://example.com/", "http://10.0.0.1/", "http://127.0.0.1.example.com/",
        "http://127.0.0.1@example.com/", "http://localhost:80@example.com/",
        "http://example.com#@127.0.0.1/", "http://169.254.169.254/", "https://169.254.169.254/",
        "http://[fd00:ec2::254]/", "https://[fd00:ec2:0::254]/"}) {
    EXPECT_FALSE(is_allowed_container_url(url)) << url;
  }
}

}  // namespace
}  // namespace aspen::backup::s3
