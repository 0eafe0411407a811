#include "node/server/config/foreign_flags.h"

#include <gtest/gtest.h>

#include <utility>

#include "node/server/config/config.h"

namespace aspen::config {
namespace {

using Arguments = std::vector<std::string>;

bool mentions(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

TEST(ForeignFlags, AHintKeepsTheMeaningOfTheValue) {
  const std::pair<Arguments, const char*> hints[] = {
      {{"--auto-compaction-retention=1"}, "--auto-compaction 1h"},
      {{"--auto-compaction-mode", "periodic", "--auto-compaction-retention", "8"},
       "--auto-compaction 8h"},
      {{"--auto-compaction-retention=30m"}, "--auto-compaction 30m"},
      {{"--auto-compaction-retention=1000", "--auto-compaction-mode=revision"},
       "--auto-compaction 1000, "},
      {{"--auto-compaction-retention=0"}, "remove the setting"},
      {{"--auto-compaction-mode=periodic"}, "as hours"},
      {{"--quota-backend-bytes=0"}, "--quota-bytes 2GiB"},
      {{"--quota-backend-bytes", "-1"}, "remove the setting"},
      {{"--election-timeout=1000"}, "write 1000ms"},
      {{"--heartbeat-interval=100"}, "write 100ms"},
      {{"--client-cert-auth=false"}, "remove the setting"},
      {{"--client-cert-auth"}, "--client-tls-ca"},
      {{"--auto-tls"}, "plaintext"},
      {{"--force-new-cluster"}, "aspenctl recover"},
      {{"--feature-gates=a=true"}, "no equivalent"}};
  for (const auto& [flags, hint] : hints) {
    Arguments arguments{"--name=n1", "--data-dir=d"};
    arguments.insert(arguments.end(), flags.begin(), flags.end());
    const CommandLine line = parse_command_line(arguments, {});
    EXPECT_EQ(line.exit_status, 2) << flags.front();
    EXPECT_TRUE(mentions(line.text, hint)) << line.text;
  }
}

TEST(ForeignFlags, ANodeStartsWithEtcdVariablesAndWarnsOfEach) {
  const CommandLine line = parse_command_line(
      {"--name=n1", "--data-dir=d"},
      {"ETCD_CERT_FILE=tls.crt", "ETCD_AUTO_COMPACTION_RETENTION=2", "ETCD_ROOT_PASSWORD=hunter2"});
  ASSERT_TRUE(line.config) << line.text;
  EXPECT_FALSE(line.config->client_tls.on());
  ASSERT_EQ(line.warnings.size(), 3U);
  EXPECT_TRUE(mentions(line.warnings[0], "ETCD_CERT_FILE: use --client-tls-cert"));
  EXPECT_TRUE(mentions(line.warnings[1], "--auto-compaction 2h"));
  EXPECT_TRUE(mentions(line.warnings[2], "ETCD_ROOT_PASSWORD"));
  EXPECT_FALSE(mentions(line.warnings[2], "hunter2"));
}

TEST(ForeignFlags, ARefusalNamesTheEtcdVariables) {
  const CommandLine line = parse_command_line({}, {"ETCD_NAME=n1"});
  EXPECT_EQ(line.exit_status, 2);
  EXPECT_TRUE(mentions(line.text, "ETCD_NAME: use --name")) << line.text;
}

TEST(ForeignFlags, ServiceLinksAndEmptyVariablesCauseNoWarning) {
  EXPECT_EQ(etcd_variable_warnings({"ETCD_SERVICE_HOST=h", "ETCD_CLIENT_SERVICE_PORT_GRPC=1",
                                    "ETCD_PORT=tcp://h:1", "ETCD_PORT_2379_TCP_ADDR=h",
                                    "ETCD_LOCK_KEY=k", "ETCD_NAME=", "ETCDCTL_API=3"}),
            Arguments{});
  EXPECT_EQ(etcd_variable_warnings({"ETCD_SOCKET_REUSE_PORT=true"}).size(), 1U);
}

}  // namespace
}  // namespace aspen::config
