#include "node/server/config/config.h"

#include <gtest/gtest.h>

#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <fstream>

namespace aspen::config {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

const std::vector<std::string> minimal{"--name=n1", "--data-dir=/tmp/x"};

CommandLine parse(std::vector<std::string> more, const std::vector<std::string>& environment = {}) {
  std::vector<std::string> arguments = minimal;
  arguments.insert(arguments.end(), more.begin(), more.end());
  return parse_command_line(arguments, environment);
}

// A configuration file that is gone at the end of the test.
class ConfigFile {
 public:
  explicit ConfigFile(const std::string& content)
      : path_(testing::TempDir() + "aspen-config-" + std::to_string(::getpid()) + ".toml") {
    std::ofstream(path_) << content;
  }
  ~ConfigFile() { std::filesystem::remove(path_); }
  [[nodiscard]] std::string flag() const { return "--config=" + path_; }

 private:
  std::string path_;
};

TEST(Config, TlsFilesAreTakenForBothPortsAndPlaintextIsTheDefault) {
  const CommandLine plain = parse({});
  ASSERT_TRUE(plain.config.has_value()) << plain.text;
  EXPECT_FALSE(plain.config->client_tls.on());
  EXPECT_FALSE(plain.config->peer_tls.on());
  const CommandLine line =
      parse({"--client-tls-cert=/c", "--client-tls-key=/k", "--peer-tls-cert=/pc",
             "--peer-tls-key=/pk", "--peer-tls-ca=/pa"});
  ASSERT_TRUE(line.config.has_value()) << line.text;
  EXPECT_TRUE(line.config->client_tls.on());
  EXPECT_EQ(line.config->client_tls.key, "/k");
  EXPECT_EQ(line.config->client_tls.ca, "");
  EXPECT_TRUE(line.config->peer_tls.on());
  EXPECT_EQ(line.config->peer_tls.ca, "/pa");
  EXPECT_FALSE(parse({"--peer-tls-cert=/pc", "--peer-tls-key=/pk"}).config.has_value());
}

TEST(Config, DefaultsAreThoseOfTheContract) {
  const CommandLine line = parse({});
  ASSERT_TRUE(line.config.has_value()) << line.text;
  EXPECT_EQ(line.config->listen_client, "127.0.0.1:2379");
  EXPECT_EQ(line.config->listen_peer, "127.0.0.1:2380");
  EXPECT_EQ(line.config->listen_http, "127.0.0.1:2381");
  EXPECT_EQ(line.config->election_timeout, seconds(1));
  EXPECT_EQ(line.config->heartbeat_interval, milliseconds(100));
  EXPECT_EQ(line.config->hang_after, seconds(60));
  EXPECT_EQ(line.config->watch_progress_interval, seconds(600));
  EXPECT_EQ(line.config->segment_bytes, 64U << 20U);
  EXPECT_TRUE(line.config->segments_grow);
  EXPECT_FALSE(parse({"--segment-bytes=64MiB"}).config->segments_grow);
  EXPECT_EQ(line.config->log_keep_bytes, 512U << 20U);
  EXPECT_EQ(line.config->snapshot_bytes_per_second, 64U << 20U);
}

TEST(Config, TheLogThatIsKeptGrowsWithTheSegmentsUnlessItIsGiven) {
  const CommandLine grown = parse({"--segment-bytes=16MiB"});
  ASSERT_TRUE(grown.config.has_value()) << grown.text;
  EXPECT_EQ(grown.config->log_keep_bytes, 128U << 20U);
  const CommandLine given = parse({}, {"ASPEN_LOG_KEEP_BYTES=2GiB"});
  ASSERT_TRUE(given.config.has_value()) << given.text;
  EXPECT_EQ(given.config->log_keep_bytes, std::uint64_t{2} << 30U);
  EXPECT_TRUE(parse({"--segment-bytes=16MiB", "--log-keep-bytes=32MiB"}).config.has_value());
}

TEST(Config, DiagnosticsHaveEtcdsThresholdsAndRefuseBadValues) {
  const observability::Options usual = parse({}).config->diagnostics;
  EXPECT_EQ(usual.slow_request, milliseconds(300));
  EXPECT_EQ(usual.slow_apply, milliseconds(100));
  EXPECT_EQ(usual.tracing_url, "");
  EXPECT_EQ(parse({"--slow-request-threshold=0"}).config->diagnostics.slow_request, seconds(0));
  EXPECT_EQ(parse({"--tracing-endpoint=otel:4317"}).config->diagnostics.tracing_url,
            "http://otel:4317");
  for (const char* flag :
       {"--slow-apply-threshold=5", "--log-keys=some", "--prefix-depth=0", "--prefix-metrics=101",
        "--tracing-endpoint=otel", "--tracing-sampling-rate=0.5"}) {
    EXPECT_EQ(parse({flag}).exit_status, 2) << flag;
  }
}

TEST(Config, ShownSettingsHideTheClusterToken) {
  const auto shown = parse({"--initial-cluster-token=sesame"}).config->shown_settings;
  EXPECT_EQ(std::ranges::count(shown, "sesame", &ShownSetting::value), 0);
  EXPECT_TRUE(std::ranges::find(shown, "data-dir", &ShownSetting::name)->identifying);
  EXPECT_FALSE(std::ranges::find(shown, "election-timeout", &ShownSetting::name)->identifying);
}

TEST(Config, FlagBeatsEnvironmentBeatsFile) {
  const ConfigFile file(
      "election-timeout = \"2s\"\nlog-level = \"warn\"\nsegment-bytes = \"32MiB\"\n");
  const CommandLine line =
      parse({file.flag(), "--election-timeout=500ms"},
            {"ASPEN_ELECTION_TIMEOUT=3s", "ASPEN_LOG_LEVEL=error", "PATH=/bin"});
  ASSERT_TRUE(line.config.has_value()) << line.text;
  EXPECT_EQ(line.config->election_timeout, milliseconds(500));
  EXPECT_EQ(line.config->log_level, "error");
  EXPECT_EQ(line.config->segment_bytes, 32U << 20U);
}

// An empty variable is an absent one, as an unset value of a deployment's template is.
TEST(Config, EmptyVariablesAreAbsent) {
  const CommandLine line =
      parse_command_line({"--peer-secret-file=/s", "--name=n1", "--data-dir=/tmp/x"},
                         {"ASPEN_NAME=", "ASPEN_GRPC_REFLECTION=", "ASPEN_LOG_LEVEL="});
  ASSERT_TRUE(line.config.has_value()) << line.text;
  EXPECT_EQ(line.config->name, "n1");
  EXPECT_EQ(line.config->peer_secret_file, "/s");
  EXPECT_EQ(line.config->log_level, "info");
  EXPECT_FALSE(line.config->grpc_reflection);
}

// An empty value is the flag's, and never swallows the argument behind it.
TEST(Config, EmptyValuesOfFlagsAreTheirOwn) {
  const CommandLine line = parse({"--heartbeat-interval=", "--peer-secret-file=/s"});
  ASSERT_TRUE(line.config.has_value()) << line.text;
  EXPECT_EQ(line.config->peer_secret_file, "/s");
  EXPECT_EQ(line.config->heartbeat_interval, milliseconds(100));
  const CommandLine nameless =
      parse_command_line({"--name=", "--peer-secret-file=/s", "--data-dir=/tmp/x"}, {});
  EXPECT_FALSE(nameless.config.has_value());
  EXPECT_NE(nameless.text.find("--name: expected"), std::string::npos) << nameless.text;
}

TEST(Config, GrpcReflectionIsTrueOrFalse) {
  EXPECT_TRUE(parse({"--grpc-reflection"}).config->grpc_reflection);
  EXPECT_TRUE(parse({}, {"ASPEN_GRPC_REFLECTION=true"}).config->grpc_reflection);
  EXPECT_FALSE(parse({}, {"ASPEN_GRPC_REFLECTION=false"}).config->grpc_reflection);
  EXPECT_FALSE(
      parse({"--grpc-reflection=false"}, {"ASPEN_GRPC_REFLECTION=true"}).config->grpc_reflection);
  const CommandLine empty = parse({"--grpc-reflection="});
  EXPECT_FALSE(empty.config.has_value());
  EXPECT_NE(empty.text.find("true or false"), std::string::npos) << empty.text;
}

TEST(Config, LinksRunOverTcpUnlessQuicIsAskedFor) {
  EXPECT_EQ(parse({}).config->peer_transport, PeerTransport::tcp);
  EXPECT_EQ(parse({"--peer-transport=QUIC"}).config->peer_transport, PeerTransport::quic);
  EXPECT_EQ(parse({"--peer-transport=quic-or-tcp"}).config->peer_transport,
            PeerTransport::quic_or_tcp);
  const ConfigFile file("peer-transport = \"quic\"\n");
  EXPECT_EQ(parse({file.flag()}).config->peer_transport, PeerTransport::quic);
}

TEST(Config, HistoryStaysForAnAgeOrANumberOfRevisions) {
  EXPECT_EQ(parse({"--auto-compaction=90m"}).config->history_age, std::chrono::minutes(90));
  EXPECT_EQ(parse({"--auto-compaction=10000"}).config->history_revisions, 10'000);
  EXPECT_EQ(parse({}).config->history_revisions, 0);
}

TEST(Config, UnknownKeysAreRefusedWithTheNearestKnownOne) {
  const CommandLine flag = parse({"--election-timout=1s"});
  EXPECT_FALSE(flag.config.has_value());
  EXPECT_EQ(flag.exit_status, 2);
  EXPECT_NE(flag.text.find("did you mean 'election-timeout'"), std::string::npos) << flag.text;

  const ConfigFile file("segment-byte = \"8MiB\"\n");
  const CommandLine key = parse({file.flag()});
  EXPECT_FALSE(key.config.has_value());
  EXPECT_EQ(key.exit_status, 2);
  EXPECT_NE(key.text.find("did you mean 'segment-bytes'"), std::string::npos) << key.text;
}

TEST(Config, BadValuesNameTheFlagAndWhatIsAccepted) {
  const struct {
    std::string flag;
    std::string says;
  } cases[] = {
      {"--election-timeout=5", "expected a duration"},
      {"--hang-after=100ms", "from 1s to 24h"},
      {"--watch-progress-interval=10ms", "from 100ms to 24h"},
      {"--watch-progress-notify-interval=5s", "--watch-progress-interval"},
      {"--experimental-watch-progress-notify-interval=5s", "--watch-progress-interval"},
      {"--election-timeout=1ms", "from 100ms to 50s"},
      {"--heartbeat-interval=900ms", "a third of the election timeout"},
      {"--segment-bytes=64MB", "expected a size"},
      {"--segment-bytes=-1", "expected a size"},
      {"--segment-bytes=15MiB", "from 16MiB to 256MiB"},
      {"--segment-bytes=257MiB", "from 16MiB to 256MiB"},
      {"--memory-limit=1MiB", "at least 256MiB"},
      {"--quota-bytes=1MiB", "at least 16MiB"},
      {"--auto-compaction=0", "an age from 1s"},
      {"--auto-compaction=1h or so", "an age from 1s"},
      {"--log-keep-bytes=127MiB", "two segments (134217728)"},
      {"--log-keep-bytes=2TiB", "to 1024GiB"},
      {"--snapshot-rate=64", "bytes per second from 1MiB"},
      {"--log-keep-bytes=much", "expected a size"},
      {"--listen-client=2379", "expected host:port"},
      {"--listen-peer=:99999", "expected host:port"},
      {"--log-format=xml", "text or json"},
      {"--peer-transport=udp", "expected tcp, quic or quic-or-tcp"},
      {"--log-level=loud", "debug, info, warn or error"},
      {"--client-tls-cert=/x", "--client-tls-key must be set together"},
      {"--client-tls-key=/x", "--client-tls-key must be set together"},
      {"--client-tls-ca=/x", "--client-tls-ca requires both"},
      {"--client-certificate=required", "need --client-tls-ca"},
      {"--peer-tls-cert=/x", "--peer-tls-ca must be set together"},
      {"--peer-tls-ca=/x", "--peer-tls-ca must be set together"},
      {"--config=/does/not/exist", "no such file"},
      {"--name=", "--name"},
  };
  for (const auto& each : cases) {
    const CommandLine line = parse({each.flag});
    EXPECT_FALSE(line.config.has_value()) << each.flag;
    EXPECT_EQ(line.exit_status, 2) << each.flag;
    EXPECT_NE(line.text.find(each.says), std::string::npos) << each.flag << ": " << line.text;
  }
}

TEST(Config, TheFileIsAFileAndMeansWhatItSays) {
  const CommandLine folder = parse({"--config=" + testing::TempDir()});
  EXPECT_FALSE(folder.config.has_value());
  EXPECT_NE(folder.text.find("it is a directory"), std::string::npos) << folder.text;
  for (const char* wrong : {"\"ture\"", "\"yes\"", "1"}) {
    const ConfigFile file(std::string("grpc-reflection = ") + wrong + "\n");
    const CommandLine line = parse({file.flag()});
    EXPECT_FALSE(line.config.has_value()) << wrong;
    EXPECT_NE(line.text.find("true or false"), std::string::npos) << line.text;
  }
  const ConfigFile file("grpc-reflection = true\n");
  EXPECT_TRUE(parse({file.flag()}).config->grpc_reflection);
}

TEST(Config, AVariableThatLooksMistypedIsWarnedOf) {
  const CommandLine line = parse({}, {"ASPEN_ELECTION_TIMOUT=1s", "ASPEN_SERVICE_HOST=10.0.0.1",
                                      "ASPEN_ENDPOINTS=a:1", "ASPEN_NAME=n2", "PATH=/bin"});
  ASSERT_TRUE(line.config.has_value()) << line.text;
  ASSERT_EQ(line.warnings.size(), 1U);
  EXPECT_NE(line.warnings[0].find("ASPEN_ELECTION_TIMOUT"), std::string::npos);
  EXPECT_NE(line.warnings[0].find("ASPEN_ELECTION_TIMEOUT?"), std::string::npos);
}

TEST(Config, AnAuditLevelNeedsAnAuditLog) {
  EXPECT_NE(parse({"--audit-level=writes"}).text.find("needs --audit-log"), std::string::npos);
  EXPECT_TRUE(parse({"--audit-level=writes", "--audit-log=-"}).config.has_value());
}

TEST(Config, HelpAndVersionAreNoErrors) {
  const CommandLine help = parse_command_line({"--help"}, {});
  EXPECT_EQ(help.exit_status, 0);
  EXPECT_NE(help.text.find("--election-timeout"), std::string::npos);
  EXPECT_EQ(parse_command_line({"--version"}, {}).exit_status, 0);
}

// etcd's way of writing addresses. What the scheme says has to be true.
TEST(Config, AddressesMayBeUrls) {
  const CommandLine plain = parse({"--advertise-client=http://10.0.0.1:2379", "--listen-peer=:::1",
                                   "--listen-host=*", "--insecure-peers"});
  ASSERT_TRUE(plain.config.has_value()) << plain.text;
  EXPECT_EQ(plain.config->advertise_client, "10.0.0.1:2379");
  EXPECT_EQ(plain.config->listen_peer, "[::]:1");
  const std::vector<std::string> tls{"--client-tls-cert=/c", "--client-tls-key=/k"};
  const auto with_tls = [&tls](const std::string& flag) {
    std::vector<std::string> flags = tls;
    flags.push_back(flag);
    return parse(flags);
  };
  EXPECT_TRUE(with_tls("--listen-client=https://10.0.0.1:2379").config.has_value());
  EXPECT_NE(with_tls("--listen-client=http://10.0.0.1:2379").text.find("uses TLS"),
            std::string::npos);
  EXPECT_NE(parse({"--advertise-client=https://a:1"}).text.find("does not use TLS"),
            std::string::npos);
}

TEST(Config, AnAddressThatNobodyCanConnectToIsWarnedOf) {
  const CommandLine line = parse({"--advertise-client=0.0.0.0:2379", "--listen-client=:2379"});
  ASSERT_TRUE(line.config.has_value()) << line.text;
  ASSERT_EQ(line.warnings.size(), 1U);
  EXPECT_NE(line.warnings[0].find("--advertise-client '0.0.0.0:2379'"), std::string::npos);
}

TEST(Config, FlagsOfEtcdGetTheirCounterpart) {
  const std::pair<const char*, const char*> cases[] = {
      {"--client-crl-file=a", "use --client-tls-crl"},
      {"--listen-client-urls=http://a:1", "use --listen-client"},
      {"--max-wals=5", "remove the setting"},
      {"--experimental-anything", "remove the setting"},
  };
  for (const auto& [flag, says] : cases) {
    const CommandLine line = parse({flag});
    EXPECT_NE(line.text.find(says), std::string::npos) << line.text;
    EXPECT_EQ(line.text.find("did you mean"), std::string::npos) << line.text;
  }
}

TEST(Config, WordsThatAreNoFlagAndValueAreExplained) {
  const std::pair<std::vector<std::string>, const char*> cases[] = {
      {{"--peer-secret-file", "--log-level", "warn"}, "not the flag --log-level"},
      {{"--log-level"}, "--log-level: a value is required"},
      {{"-log-level", "debug"}, "two dashes: expected --log-level"},
      {{"start"}, "'start' is not a flag"},
  };
  for (const auto& [flags, says] : cases) {
    const CommandLine line = parse(flags);
    EXPECT_EQ(line.exit_status, 2);
    EXPECT_NE(line.text.find(says), std::string::npos) << line.text;
  }
}

// Who reads "log-level 'loud'" has to find it.
TEST(Config, AWrongValueIsSaidWithWhereItStands) {
  EXPECT_NE(parse({}, {"ASPEN_LOG_LEVEL=loud"}).text.find("ASPEN_LOG_LEVEL 'loud'"),
            std::string::npos);
  const ConfigFile file("# mine\nlog-level = \"loud\"\n");
  EXPECT_NE(parse({file.flag()}).text.find(".toml, line 2: log-level 'loud'"), std::string::npos);
}

TEST(Config, AFileIsTheSameHoweverItWasSaved) {
  const ConfigFile file("\xef\xbb\xbflog-level = \"warn\"\r\nsegment-bytes = 33554432\r\n\r\n");
  const CommandLine line = parse({file.flag()});
  ASSERT_TRUE(line.config.has_value()) << line.text;
  EXPECT_EQ(line.config->log_level, "warn");
  EXPECT_EQ(line.config->segment_bytes, 32U << 20U);
  EXPECT_TRUE(line.warnings.empty());
  EXPECT_EQ(parse({"--log-level=WARN"}).config->log_level, "warn");
}

}  // namespace
}  // namespace aspen::config
