#include "node/server/config/exposure.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "node/server/config/config_flags.h"

namespace aspen::config {
namespace {

using Arguments = std::vector<std::string>;

CommandLine named_node(Arguments arguments, const Arguments& environment = {}) {
  arguments.insert(arguments.end(), {"--name=n1", "--data-dir=d"});
  return parse_command_line(arguments, environment);
}

std::string addresses_of(const CommandLine& line) {
  if (!line.config) return line.text;
  return line.config->listen_client + " " + line.config->listen_peer + " " +
         line.config->listen_http;
}

TEST(Exposure, PortsStayOnLoopbackWhateverElseIsSet) {
  for (const Arguments& arguments : {Arguments{},
                                     {"--initial-cluster=n1=127.0.0.1:2380"},
                                     {"--peer-secret-file=s"},
                                     {"--insecure-peers"}}) {
    EXPECT_EQ(addresses_of(named_node(arguments)), "127.0.0.1:2379 127.0.0.1:2380 127.0.0.1:2381");
  }
}

TEST(Exposure, TheHostCountsForPortsWithoutAnAddress) {
  const auto with = [](const std::string& flag, const Arguments& environment = {}) {
    return addresses_of(named_node({flag, "--peer-secret-file=s"}, environment));
  };
  EXPECT_EQ(with("--listen-host=10.0.0.1"), "10.0.0.1:2379 10.0.0.1:2380 10.0.0.1:2381");
  EXPECT_EQ(with("--listen-host=fd00::1"), "[fd00::1]:2379 [fd00::1]:2380 [fd00::1]:2381");
  EXPECT_EQ(with("--listen-host=[fd00::1]"), with("--listen-host=fd00::1"));
  EXPECT_EQ(with("--listen-client=127.0.0.1:1", {"ASPEN_LISTEN_HOST=*"}),
            "127.0.0.1:1 :2380 :2381");
  EXPECT_TRUE(with("--listen-host=10.0.0.1:2379").starts_with("aspen-node: --listen-host"));
  EXPECT_TRUE(named_node({"--listen-host=*"})
                  .text.starts_with("aspen-node: --listen-host implies --listen-peer ':2380': "));
}

TEST(Exposure, APeerPortBeyondLoopbackNeedsACredentialOrConsent) {
  for (const std::string flag :
       {"--listen-peer=:2380", "--listen-peer=0.0.0.0:1", "--listen-peer=[::]:1",
        "--listen-peer=10.0.0.1:1", "--listen-peer=127.example.com:1", "--listen-host=*"}) {
    const CommandLine refused = named_node({flag, "--peer-transport=quic"});
    EXPECT_EQ(refused.exit_status, 2) << flag;
    EXPECT_NE(refused.text.find("--insecure-peers"), std::string::npos) << refused.text;
    EXPECT_FALSE(named_node({flag, "--insecure-peers=false"}).config) << flag;
    EXPECT_TRUE(named_node({flag, "--insecure-peers"}).config) << flag;
    EXPECT_TRUE(named_node({flag, "--peer-secret-file=s"}).config) << flag;
    EXPECT_TRUE(
        named_node({flag, "--peer-tls-cert=c", "--peer-tls-key=k", "--peer-tls-ca=a"}).config);
  }
  for (const std::string host : {"127.0.0.2", "localhost", "[::1]"}) {
    EXPECT_TRUE(named_node({"--listen-peer=" + host + ":1"}).config) << host;
  }
}

TEST(Exposure, AnAddressThatTheDefaultCannotServeIsRefused) {
  for (const std::string flag : {"--advertise-client=10.0.0.1:2379", "--advertise-peer=n1:2380",
                                 "--initial-cluster=n1=10.0.0.1:2380,n2=10.0.0.2:2380"}) {
    const CommandLine refused = named_node({flag, "--peer-secret-file=s"});
    EXPECT_EQ(refused.exit_status, 2) << flag;
    EXPECT_NE(refused.text.find("set --listen-host"), std::string::npos) << refused.text;
    // Behind a proxy, loopback is right.
    EXPECT_TRUE(named_node({flag, "--listen-host=127.0.0.1"}).config) << flag;
  }
}

TEST(Exposure, OnlyAPodOfTheOperatorOpensItsPortsUnasked) {
  const auto opens = [](const char* file, const char* address) {
    platform::Settings settings(node_program);
    settings.offer("name", {"c-0", ""});
    settings.offer("config", {file, ""});
    settings.offer("advertise-peer", {address, ""});
    offer_listen_host(settings);
    return settings["listen-peer"] + " " + settings["insecure-peers"];
  };
  EXPECT_EQ(opens("/etc/aspen/config/aspen.toml", "c-0.c-peer.shop.svc:2380"), ":2380 true");
  EXPECT_EQ(opens("/srv/config/aspen.toml", "c-0.c-peer.shop.svc:2380"), "127.0.0.1:2380 false");
  EXPECT_EQ(opens("/etc/aspen/node.toml", "c-0.c-peer.shop.svc:2380"), "127.0.0.1:2380 false");
  EXPECT_EQ(opens("/etc/aspen/config/aspen.toml", "c-0.example.com:2380"), "127.0.0.1:2380 false");
}

}  // namespace
}  // namespace aspen::config
