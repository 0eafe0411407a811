#include "node/server/etcd/settings.h"

#include <gtest/gtest.h>

#include <chrono>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "node/server/config/etcd_flags.h"
#include "tests/support/temporary_folder.h"

namespace aspen::etcd {
namespace {

using Words = std::vector<std::string>;
using std::chrono::milliseconds;

tl::expected<EtcdSettings, std::string> read(const Words& arguments, const Words& variables = {}) {
  return read_flags(arguments, variables).and_then([&variables](const Flags& flags) {
    return settings_of(flags, variables);
  });
}

std::string error_of(const Words& arguments, const Words& variables = {}) {
  const auto settings = read(arguments, variables);
  return settings ? "accepted" : settings.error();
}

TEST(EtcdSettings, TheDefaultsAreThoseOfEtcd) {
  const auto settings = read({});
  ASSERT_TRUE(settings) << settings.error();
  const config::NodeConfig& node = settings->node;
  EXPECT_EQ(node.name, "default");
  EXPECT_EQ(node.data_dir, "default.etcd");
  EXPECT_EQ(node.listeners.value_or(config::Listeners{}).client, Words{"http://localhost:2379"});
  EXPECT_EQ(node.quota_bytes, std::uint64_t{2} << 30U);
  EXPECT_EQ(node.auth.token_ttl, std::chrono::minutes(5));
  EXPECT_TRUE(node.initial_cluster.implied);
  EXPECT_EQ(settings->notes, Words{});
}

TEST(EtcdSettings, FlagsAndVariablesHaveTheSyntaxAndUnitsOfEtcd) {
  const auto settings =
      read({"-name", "a", "-election-timeout=2000", "--force-new-cluster", "--name=b",
            "--quota-backend-bytes", "-1", "--experimental-watch-progress-notify-interval=5s"},
           {"ETCD_HEARTBEAT_INTERVAL=250", "ETCD_MAX_TXN_OPS=0x400", "ETCD_DATA_DIR="});
  ASSERT_TRUE(settings) << settings.error();
  EXPECT_EQ(settings->node.data_dir, "b.etcd");
  EXPECT_EQ(settings->node.election_timeout, milliseconds(2000));
  EXPECT_EQ(settings->node.heartbeat_interval, milliseconds(250));
  EXPECT_EQ(settings->node.txn_operations_max, 1024U);
  EXPECT_EQ(settings->node.quota_bytes, 0U);
  EXPECT_TRUE(settings->force_new_cluster);
}

TEST(EtcdSettings, AVariableMustNotBeShadowedByAFlag) {
  EXPECT_TRUE(error_of({"--name=a"}, {"ETCD_NAME=b"}).starts_with("conflicting environment"));
}

TEST(EtcdSettings, TheFileReplacesFlagsAndVariables) {
  const support::TemporaryFolder folder;
  const std::string path = folder.path() + "/etcd.yml";
  std::ofstream(path) << "name: 'filed'\nwal-dir:\nenable-v2: no\n"
                         "listen-client-urls: https://127.0.0.1:1\n"
                         "advertise-client-urls: https://127.0.0.1:1\n"
                         "client-transport-security:\n"
                         "  cert-file: c\n  key-file: k\n  trusted-ca-file: ca\n"
                         "  allowed-hostname: [x, y]\n";
  const auto settings = read({"--name=flag", "--config-file", path}, {"ETCD_DATA_DIR=variable"});
  ASSERT_TRUE(settings) << settings.error();
  EXPECT_EQ(settings->node.data_dir, "filed.etcd");
  EXPECT_EQ(settings->node.client_tls.ca, "ca");
  EXPECT_EQ(settings->node.client_tls.policy.allowed_hostnames, (Words{"x", "y"}));

  for (const char* text : {"name: [", "- a", "client-transport-security: on",
                           "a: &a {<<: *a}\n<<: *a", "max-txn-ops: 1.5"}) {
    std::ofstream(path) << text;
    EXPECT_TRUE(error_of({"--config-file", path}).starts_with("--config-file")) << text;
  }
}

TEST(EtcdSettings, ASecondYamlDocumentIsRefused) {
  const support::TemporaryFolder folder;
  const std::string path = folder.path() + "/etcd.yml";
  std::ofstream(path) << "---\nname: a\n---\n# nothing\n";
  EXPECT_TRUE(read({"--config-file", path}));
  std::ofstream(path) << "name: a\n---\nclient-transport-security: {client-cert-auth: true}\n";
  const auto settings = read({"--config-file", path});
  ASSERT_FALSE(settings);
  EXPECT_NE(settings.error().find("several YAML documents"), std::string::npos);
}

TEST(EtcdSettings, NumbersHaveTheSpellingsOfGoAndYaml) {
  const support::TemporaryFolder folder;
  const std::string path = folder.path() + "/etcd.yml";
  for (const char* text :
       {"max-txn-ops: 1_024", "max-txn-ops: 02000", "max-txn-ops: 0o2000", "max-txn-ops: 0X400",
        "max-txn-ops: 1.024e+03", "Max-Txn-Ops: 1024.0", "max-txn-ops: x\nmax-txn-ops: 1024",
        "<<: [{max-txn-ops: 1024}, {max-txn-ops: 1}]", "<<: {max-txn-ops: 1}\nmax-txn-ops: 1024",
        "max-txn-ops: 1024\nexperimental-max-txn-ops: 1"}) {
    std::ofstream(path) << text;
    const auto settings = read({"--config-file", path});
    ASSERT_TRUE(settings) << settings.error();
    EXPECT_EQ(settings->node.txn_operations_max, 1024U) << text;
  }
}

TEST(EtcdSettings, AValueOutOfRangeIsReplacedWithAWarning) {
  const auto settings = read({"--max-request-bytes=33554432", "--bcrypt-cost=1",
                              "--auth-token-ttl=0", "--auto-compaction-retention=87600"});
  ASSERT_TRUE(settings) << settings.error();
  EXPECT_EQ(settings->notes.size(), 4U);
  EXPECT_EQ(settings->node.request_bytes_max, limits::request_bytes_ceiling);
  EXPECT_EQ(settings->node.auth.bcrypt_cost, 10U);
  EXPECT_EQ(settings->node.auth.token_ttl, std::chrono::minutes(5));
  EXPECT_EQ(settings->node.history_age, Duration::zero()) << "a shorter age would delete history";
}

TEST(EtcdSettings, ABadValueIsRefusedWithItsFlag) {
  const std::pair<Words, const char*> cases[] = {
      {{"--nmae=a"}, "did you mean name"},
      {{"--name"}, "needs an argument"},
      {{"--auto-tls", "false"}, "--NAME=false"},
      {{"--auto-tls=maybe"}, "true or false"},
      {{"--listen-client-urls=localhost:2379"}, "--listen-client-urls"},
      {{"--listen-client-urls=https://localhost:2379"}, "--cert-file"},
      {{"--max-request-bytes=-1"}, "--max-request-bytes"},
      {{"--auto-compaction-mode=daily"}, "periodic or revision"},
      {{"--cipher-suites=ROT13"}, "--cipher-suites"},
      {{"--tls-min-version=TLS1.3", "--tls-max-version=TLS1.2"}, "below"},
      {{"--auth-token=opaque"}, "simple"},
      {{"--initial-cluster-state=old"}, "new or existing"}};
  for (const auto& [arguments, part] : cases) {
    const std::string error = error_of(arguments);
    EXPECT_NE(error.find(part), std::string::npos) << arguments.back() << ": " << error;
  }
}

TEST(EtcdSettings, ATlsFlagWithoutEffectIsRefusedBeyondLoopback) {
  struct Case {
    std::string listen;
    std::string flag;
    std::string beside = "--name=default";
  };
  const Case cases[] = {
      {"--listen-client-urls=http", "--client-cert-auth"},
      {"--listen-client-urls=http", "--trusted-ca-file=ca"},
      {"--listen-client-urls=http", "--cert-file=c"},
      {"--listen-client-urls=https", "--client-cert-auth", "--auto-tls"},
      {"--listen-client-urls=https", "--client-crl-file=r", "--auto-tls"},
      {"--listen-client-urls=https", "--client-cert-allowed-hostname=a", "--auto-tls"},
      {"--listen-peer-urls=http", "--peer-client-cert-auth"},
      {"--listen-peer-urls=http", "--peer-auto-tls"},
      {"--listen-peer-urls=https", "--peer-trusted-ca-file=ca", "--peer-auto-tls"},
      {"--listen-peer-urls=https", "--peer-cert-allowed-cn=a", "--peer-auto-tls"}};
  for (const auto& [listen, flag, beside] : cases) {
    const std::string name = flag.substr(0, flag.find('='));
    const std::string open = listen + "://0.0.0.0:1";
    EXPECT_TRUE(error_of({open, beside, flag}).starts_with(name)) << open << " " << flag;
    EXPECT_EQ(error_of({open, beside, name + (name == flag ? "=false" : "=")}), "accepted");
    const auto local = read({listen + "://localhost:1", beside, flag});
    ASSERT_TRUE(local) << local.error();
    EXPECT_TRUE(local->notes.at(0).starts_with(name)) << local->notes.at(0);
  }
}

TEST(EtcdSettings, TheFileDropsNoProtectionOfAFlagOrVariable) {
  const support::TemporaryFolder folder;
  const std::string path = folder.path() + "/etcd.yml";
  std::ofstream(path) << "client-transport-security: {client-cert-auth: true}\n";
  const std::string file = "--config-file=" + path;
  EXPECT_TRUE(error_of({file, "--peer-client-cert-auth"}).starts_with("--peer-client-cert-auth"));
  EXPECT_TRUE(error_of({file}, {"ETCD_MAX_TXN_OPS=x", "ETCD_TRUSTED_CA_FILE=ca"})
                  .starts_with("ETCD_TRUSTED_CA_FILE"));
  EXPECT_EQ(error_of({file, "--client-cert-auth"}, {"ETCD_AUTO_TLS=false"}), "accepted");
}

TEST(EtcdSettings, ASecurityVariableOfAspenHasItsEffectOrIsRefused) {
  const Words tls{"--listen-client-urls=https://localhost:1", "--auto-tls"};
  EXPECT_TRUE(error_of(tls, {"ASPEN_CLIENT_TLS_CA=ca"}).starts_with("ASPEN_CLIENT_TLS_CA"));
  EXPECT_TRUE(error_of({}, {"ASPEN_PEER_SECRET=s"}).ends_with("ASPEN_PEER_SECRET_FILE?"));
  EXPECT_EQ(read({}, {"ASPEN_PEER_SECRET_FILE=s"}).value().node.peer_secret_file, "s");
}

TEST(EtcdSettings, AMisnamedSecurityVariableIsRefusedWithTheNameThatWorks) {
  const Words tls{"--listen-client-urls=https://localhost:1", "--cert-file=c", "--key-file=k"};
  const std::pair<std::string, std::string> wrong[] = {
      {"ASPEN_TRUSTED_CA_FILE", "--trusted-ca-file or ETCD_TRUSTED_CA_FILE"},
      {"ASPEN_CLIENT_CERT_AUTH", "ETCD_CLIENT_CERT_AUTH"},
      {"ASPEN_PEER_CERT_ALLOWED_CN", "ETCD_PEER_CERT_ALLOWED_CN"},
      {"ASPEN_TLS_MIN_VERSION", "ETCD_TLS_MIN_VERSION"},
      {"ASPEN_CIPHER_SUITES", "ETCD_CIPHER_SUITES"},
      {"ASPEN_AUTH_TOKEN", "ETCD_AUTH_TOKEN"},
      {"ASPEN_AUTH_TOKEN_TTL", "ETCD_AUTH_TOKEN_TTL"},
      {"ASPEN_CLIENT_CA", "ETCD_TRUSTED_CA_FILE"},
      {"ASPEN_PEER_TLS_CRL", "ETCD_PEER_CRL_FILE"},
      {"ASPEN_CLIENT_CERTIFICATE", "ETCD_TRUSTED_CA_FILE"},
      {"ASPEN_DATA_DIR", "ETCD_DATA_DIR"},
      {"ASPEN_LISTEN_HOST", "ETCD_LISTEN_CLIENT_URLS"},
      {"ASPEN_LISTEN_CLIENT", "ETCD_LISTEN_CLIENT_URLS"},
      {"ASPEN_LISTEN_PEER", "ETCD_LISTEN_PEER_URLS"},
      {"ASPEN_LISTEN_HTTP", "ETCD_LISTEN_METRICS_URLS"},
      {"ASPEN_CONFIG", "ETCD_CONFIG_FILE"},
      {"ASPEN_CONFIG_FILE", "ETCD_CONFIG_FILE"}};
  for (const auto& [name, advice] : wrong) {
    const std::string error = error_of(tls, {name + "=hunter2"});
    EXPECT_TRUE(error.starts_with(name) && error.ends_with(advice)) << error;
    EXPECT_EQ(error.find("hunter2"), std::string::npos);
    EXPECT_EQ(error_of(tls, {name + "="}), "accepted");
  }
  // A start script passes these on to flags.
  EXPECT_EQ(error_of(tls, {"ASPEN_CERT_FILE=c", "ASPEN_CERT_DIR=d"}), "accepted");
  Words mutual = tls;
  mutual.emplace_back("--trusted-ca-file=a");
  EXPECT_EQ(error_of(mutual, {"ASPEN_CLIENT_CERTIFICATE=required"}), "accepted");
}

TEST(EtcdSettings, VariablesOfServicesAndOtherProgramsAreAccepted) {
  EXPECT_EQ(error_of({}, {"ASPEN_TLS_SERVICE_HOST=10.0.0.1", "ASPEN_CA_PORT=tcp://h:443",
                          "ASPEN_CLIENT_SERVICE_PORT_TLS=1", "ASPEN_CONFIG_PORT_80_TCP_ADDR=h",
                          "ASPEN_BACKUP_KEY_FILE=k", "ASPEN_ENDPOINTS=h:1",
                          "ASPEN_CLIENT_CERT_AUTH=false"}),
            "accepted");
}

TEST(EtcdSettings, EachFlagThatIsNotHonouredIsLoggedOrRefused) {
  for (const config::Flag& flag : config::all_flags()) {
    if (flag.treatment == config::Treatment::honoured) continue;
    const std::string name = "--" + std::string(flag.name);
    const char* value = flag.type == config::FlagType::duration ? "=1s" : "=1";
    const auto settings = read({name + value});
    ASSERT_EQ(settings.has_value(), flag.name != "proxy") << name;
    const Words said = settings ? settings->notes : Words{settings.error()};
    ASSERT_EQ(said.size(), 1U) << name;
    EXPECT_NE(said.front().find(name), std::string::npos);
    EXPECT_TRUE(said.front().ends_with(flag.note));
  }
}

}  // namespace
}  // namespace aspen::etcd
