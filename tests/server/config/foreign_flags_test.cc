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
      {"--name=n1", "--data-dir=d", "--client-tls-cert=c", "--client-tls-key=k"},
      {"ETCD_CERT_FILE=tls.crt", "ETCD_AUTO_COMPACTION_RETENTION=2", "ETCD_ROOT_PASSWORD=hunter2"});
  ASSERT_TRUE(line.config) << line.text;
  EXPECT_EQ(line.config->client_tls.cert, "c");
  ASSERT_EQ(line.warnings.size(), 3U);
  EXPECT_TRUE(mentions(line.warnings[0], "ETCD_CERT_FILE: use --client-tls-cert"));
  EXPECT_TRUE(mentions(line.warnings[1], "--auto-compaction 2h"));
  EXPECT_TRUE(mentions(line.warnings[2], "ETCD_ROOT_PASSWORD"));
  EXPECT_FALSE(mentions(line.warnings[2], "hunter2"));
}

CommandLine start_with_variable(const std::string& variable) {
  return parse_command_line({"--name=n1", "--data-dir=d"}, {variable});
}

TEST(ForeignFlags, ANodeDoesNotStartWithoutTheProtectionOfAnEtcdVariable) {
  for (const std::string name : {"ETCD_CERT_FILE", "ETCD_CLIENT_CERT_AUTH", "ETCD_CLIENT_CRL_FILE",
                                 "ETCD_PEER_AUTO_TLS", "ETCD_PEER_CERT_ALLOWED_CN"}) {
    const CommandLine line = start_with_variable(name + "=true");
    EXPECT_EQ(line.exit_status, 2) << name;
    EXPECT_TRUE(mentions(line.text, "without the protection of " + name)) << line.text;
    EXPECT_TRUE(start_with_variable(name + "=").config) << name;
  }
  EXPECT_TRUE(start_with_variable("ETCD_CLIENT_CERT_AUTH=False").config);
}

TEST(ForeignFlags, AMistypedVariableThatShouldProtectTheNodeIsRefused) {
  const std::pair<std::string, std::string> typos[] = {
      {"ASPEN_PEER_SECRET", "ASPEN_PEER_SECRET_FILE"},
      {"ASPEN_CLIENT_TLS_CA_FILE", "ASPEN_CLIENT_TLS_CA"},
      {"ASPEN_CLINET_TLS_CRL", "ASPEN_CLIENT_TLS_CRL"},
      {"ASPEN_AUDITLOG", "ASPEN_AUDIT_LOG"},
      {"ASPEN_audit_log", "ASPEN_AUDIT_LOG"},
      {"ASPEN_INITIAL_CLUSTER_STAT", "ASPEN_INITIAL_CLUSTER_STATE"},
      {"ASPEN_DATADIR", "ASPEN_DATA_DIR"}};
  for (const auto& [typo, meant] : typos) {
    const CommandLine line = start_with_variable(typo + "=hunter2");
    EXPECT_EQ(line.exit_status, 2) << typo;
    EXPECT_TRUE(mentions(line.text, typo) && mentions(line.text, meant + "?")) << line.text;
    EXPECT_FALSE(mentions(line.text, "hunter2"));
  }
  for (const char* foreign : {"ASPEN_NODE=/bin/aspen-node", "ASPEN_AUDIT_SERVICE_HOST=h",
                              "ASPEN_OIDC_PORT_443_TCP=tcp://h:443", "ASPEN_PEER_SECRET="}) {
    EXPECT_TRUE(start_with_variable(foreign).config) << foreign;
  }
}

TEST(ForeignFlags, AMisnamedVariableThatShouldProtectTheNodeIsRefused) {
  const std::pair<std::string, std::string> wrong[] = {
      {"ASPEN_TRUSTED_CA_FILE", "use --client-tls-ca"},
      {"ASPEN_CLIENT_CERT_AUTH", "use --client-tls-ca"},
      {"ASPEN_KEY_FILE", "use --client-tls-key"},
      {"ASPEN_LISTEN_CLIENT_URLS", "use --listen-client"},
      {"ASPEN_CIPHER_SUITES", "no equivalent"},
      {"ASPEN_CONFIG_FILE", "use --config"},
      {"ASPEN_CONFIGFILE", "use --config"},
      {"ASPEN_CLIENT_CA", "use --client-tls-ca"},
      {"ASPEN_CLIENT_CRL", "use --client-tls-crl"},
      {"ASPEN_PEER_CAFILE", "use --peer-tls-ca"},
      {"ASPEN_TLS_CERT", "use --client-tls-cert"},
      {"ASPEN_SSL_KEY", "use --client-tls-key"}};
  for (const auto& [name, advice] : wrong) {
    const CommandLine line = start_with_variable(name + "=hunter2");
    EXPECT_EQ(line.exit_status, 2) << name;
    EXPECT_TRUE(mentions(line.text, name) && mentions(line.text, advice)) << line.text;
    EXPECT_FALSE(mentions(line.text, "hunter2"));
    EXPECT_TRUE(start_with_variable(name + "=").config) << name;
    EXPECT_TRUE(start_with_variable(name + "=false").config) << name;
  }
}

TEST(ForeignFlags, AVariableOfAStartScriptIsAcceptedIfTheNodeHasThatSetting) {
  EXPECT_TRUE(parse_command_line({"--client-tls-cert=a", "--client-tls-key=b"},
                                 {"ASPEN_CERT_DIR=/certificates"})
                  .config);
}

TEST(ForeignFlags, ACertificateOfTheNodeDoesNotMeetAVariableThatRestrictsClients) {
  for (const std::string name : {"ASPEN_CLIENT_CERT_AUTH", "ASPEN_CLIENT_CERT_ALLOWED_HOSTNAME"}) {
    const CommandLine line =
        parse_command_line({"--client-tls-cert=a", "--client-tls-key=b"}, {name + "=true"});
    EXPECT_TRUE(!line.config && mentions(line.text, name)) << line.text;
  }
}

TEST(ForeignFlags, VariablesOfOtherProgramsAreNotRefused) {
  for (const std::string name :
       {"ASPEN_BACKUP_KEY_FILE", "ASPEN_LOCK_KEY", "ASPEN_ENDPOINTS", "ASPEN_FROM_PASSWORD",
        "ASPEN_OPERATOR_TLS_CERT", "ASPEN_TEST_KUBECONFIG", "ASPEN_CERT_MANAGER", "ASPEN_CCACHE",
        "ASPEN_DEBUG", "ASPEN_CLIENT_PORT_2379_TCP", "ASPEN_CLIENT_SERVICE_PORT_TLS",
        "ASPEN_CONFIG_SERVICE_HOST", "ASPEN_CA_PORT", "ASPEN_ENV_ASPEN_CONFIG"}) {
    EXPECT_TRUE(start_with_variable(name + "=x").config) << name;
  }
}

TEST(ForeignFlags, AnEmptyValueOfASecurityFlagIsRefused) {
  for (const std::string flag : {"--client-tls-ca", "--client-tls-cert", "--peer-tls-crl",
                                 "--oidc-ca", "--audit-log", "--config"}) {
    for (const CommandLine& line :
         {parse_command_line({flag, ""}, {}), parse_command_line({flag + "="}, {})}) {
      EXPECT_EQ(line.exit_status, 2) << flag;
      EXPECT_TRUE(mentions(line.text, flag + " '': the value is empty")) << line.text;
    }
  }
  EXPECT_TRUE(parse_command_line({"--wal-dir="}, {"ASPEN_CLIENT_TLS_CA="}).config);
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
