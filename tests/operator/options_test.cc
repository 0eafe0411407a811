#include "operator/options.h"

#include <gtest/gtest.h>

#include "node/version.h"

namespace aspen {
namespace {

const Surroundings pod{.environment = {"POD_NAME=aspen-operator-7d", "POD_NAMESPACE=aspen-system"},
                       .namespace_file = "from-file\n",
                       .host_name = "host",
                       .random = 0xabc};

OperatorCommand parse(const std::vector<std::string>& arguments,
                      const Surroundings& surroundings = pod) {
  return parse_operator_command(arguments, surroundings);
}

std::string refusal(const std::vector<std::string>& arguments,
                    const Surroundings& surroundings = pod) {
  const OperatorCommand command = parse(arguments, surroundings);
  EXPECT_FALSE(command.options.has_value());
  EXPECT_EQ(command.exit_status, 2);
  return command.text;
}

TEST(OperatorOptions, DefaultsAreThoseOfAPod) {
  const OperatorCommand command = parse({});
  ASSERT_TRUE(command.options) << command.text;
  EXPECT_EQ(command.options->verb, OperatorVerb::run);
  EXPECT_EQ(command.options->kubeconfig, "");
  EXPECT_TRUE(command.options->watch_namespaces.empty());
  EXPECT_EQ(command.options->own_namespace, "aspen-system");
  EXPECT_EQ(command.options->identity, "aspen-operator-7d_0000000000000abc");
  EXPECT_EQ(command.options->listen_http, "[::]:8080");
  EXPECT_EQ(command.options->node_image, std::string("aspen/node:") + version);
  EXPECT_EQ(command.options->log_format, OperatorLogFormat::json);
  EXPECT_EQ(command.options->log_level, "info");
}

TEST(OperatorOptions, TheNamespaceIsTheFlagsThenThePodsThenTheFilesThenTheDefault) {
  Surroundings around = pod;
  EXPECT_EQ(parse({"--namespace=mine"}, around).options->own_namespace, "mine");
  around.environment = {"ASPEN_OPERATOR_NAMESPACE=theirs", "POD_NAMESPACE=aspen-system"};
  EXPECT_EQ(parse({}, around).options->own_namespace, "theirs");
  around.environment = {};
  EXPECT_EQ(parse({}, around).options->own_namespace, "from-file");
  around.namespace_file = "";
  EXPECT_EQ(parse({"--kubeconfig=/k"}, around).options->own_namespace, "default");
  EXPECT_NE(refusal({}, around).find("--kubeconfig"), std::string::npos);
}

TEST(OperatorOptions, PodsHaveAUserOrWhoeverAdmitsThemGivesThemOne) {
  EXPECT_EQ(parse({}).options->pod_user, 65532);
  EXPECT_EQ(parse({"--pod-user=1000680000"}).options->pod_user, 1000680000);
  EXPECT_EQ(parse({"--pod-user=none"}).options->pod_user, std::nullopt);
  for (const char* const wrong : {"0", "-1", "root", "65532x", "4294967296"}) {
    EXPECT_NE(refusal({std::string("--pod-user=") + wrong}).find("a number from 1 to 2147483647"),
              std::string::npos)
        << wrong;
  }
}

TEST(OperatorOptions, IdentitiesOfTwoProcessesDiffer) {
  Surroundings other = pod;
  other.random = 1;
  EXPECT_NE(parse({}).options->identity, parse({}, other).options->identity);
  other.environment = {"POD_NAMESPACE=a"};
  EXPECT_EQ(parse({}, other).options->identity, "host_0000000000000001");
  EXPECT_EQ(parse({"--identity", "me"}, other).options->identity, "me");
}

TEST(OperatorOptions, TheProcessesOfOnePodHaveOneIdentity) {
  Surroundings first = pod;
  first.environment.emplace_back("POD_UID=5e-6f");
  Surroundings next = first;
  next.random = 1;
  EXPECT_EQ(parse({}, first).options->identity, "aspen-operator-7d_5e-6f");
  EXPECT_EQ(parse({}, next).options->identity, parse({}, first).options->identity);
}

TEST(OperatorOptions, TheCommandLineWinsOverTheEnvironment) {
  Surroundings around = pod;
  around.environment.emplace_back("ASPEN_OPERATOR_LOG_LEVEL=debug");
  around.environment.emplace_back("ASPEN_OPERATOR_WATCH_NAMESPACES=prod,test,prod");
  around.environment.emplace_back("ASPEN_OPERATOR_LISTEN_HTTP=");
  const OperatorCommand fromEnvironment = parse({}, around);
  ASSERT_TRUE(fromEnvironment.options) << fromEnvironment.text;
  EXPECT_EQ(fromEnvironment.options->log_level, "debug");
  EXPECT_EQ(fromEnvironment.options->watch_namespaces, (std::vector<std::string>{"prod", "test"}));
  EXPECT_EQ(fromEnvironment.options->listen_http, "[::]:8080") << "an empty one is absent";
  EXPECT_EQ(parse({"--log-level=warn"}, around).options->log_level, "warn");
  EXPECT_TRUE(parse({"--watch-namespaces="}, around).options->watch_namespaces.empty());
}

TEST(OperatorOptions, ValuesMayBeWrittenInOtherWays) {
  const auto command = parse(
      {"--watch-namespaces=prod, test", "--listen-http=http://[::]:8080", "--ca-grace=1h 30m"});
  ASSERT_TRUE(command.options) << command.text;
  EXPECT_EQ(command.options->watch_namespaces, (std::vector<std::string>{"prod", "test"}));
  EXPECT_EQ(command.options->listen_http, "[::]:8080");
  EXPECT_EQ(command.options->ca_grace_seconds, 5400);
}

TEST(OperatorOptions, SelfcheckTakesFlagsBeforeAndBehind) {
  EXPECT_EQ(parse({"selfcheck"}).options->verb, OperatorVerb::selfcheck);
  EXPECT_EQ(parse({"--kubeconfig", "/k", "selfcheck"}).options->kubeconfig, "/k");
  const OperatorCommand behind = parse({"selfcheck", "--kubeconfig=/k"});
  ASSERT_TRUE(behind.options) << behind.text;
  EXPECT_EQ(behind.options->kubeconfig, "/k");
  EXPECT_EQ(behind.options->verb, OperatorVerb::selfcheck);
}

TEST(OperatorOptions, WhatIsUnknownIsRefusedWithTheNearestKnown) {
  EXPECT_NE(refusal({"--kube-config=/k"}).find("did you mean 'kubeconfig'"), std::string::npos);
  EXPECT_NE(refusal({"--log-levle", "info"}).find("did you mean 'log-level'"), std::string::npos);
  EXPECT_NE(refusal({"self-check"}).find("did you mean 'selfcheck'"), std::string::npos);
  EXPECT_NE(refusal({"--kubeconfig"}).find("kubeconfig"), std::string::npos) << "without a value";
}

TEST(OperatorOptions, WrongValuesAreRefusedWithWhatIsAccepted) {
  EXPECT_NE(refusal({"--log-level=loud"}).find("debug, info"), std::string::npos);
  EXPECT_NE(refusal({"--log-format=xml"}).find("text or json"), std::string::npos);
  EXPECT_NE(refusal({"--listen-http=8080"}).find("host:port"), std::string::npos);
  EXPECT_NE(refusal({"--listen-http=a:99999"}).find("host:port"), std::string::npos);
  for (const char* list : {"A", "a,,b", "a b", "-a", ","}) {
    EXPECT_NE(refusal({std::string("--watch-namespaces=") + list}).find("namespace names"),
              std::string::npos)
        << list;
  }
  EXPECT_EQ(parse({}).options->ca_grace_seconds, 86'400);
  EXPECT_EQ(parse({"--ca-grace=0s"}).options->ca_grace_seconds, 0);
  EXPECT_EQ(parse({"--ca-grace=7d"}).options->ca_grace_seconds, 7 * 86'400);
  for (const char* time : {"24", "h", "-1h", "1 month", "400d", "99999999999999999999d"}) {
    EXPECT_NE(refusal({std::string("--ca-grace=") + time}).find("such as 90s"), std::string::npos)
        << time;
  }
  EXPECT_NE(refusal({"--listen-http=https://a:1"}).find("no TLS"), std::string::npos);
  EXPECT_NE(refusal({"--kubeconfig", "--log-level", "warn"}).find("not the flag --log-level"),
            std::string::npos);
  Surroundings around = pod;
  around.environment.emplace_back("ASPEN_OPERATOR_LOG_LEVEL=loud");
  EXPECT_NE(refusal({}, around).find("ASPEN_OPERATOR_LOG_LEVEL 'loud'"), std::string::npos);
  EXPECT_NE(refusal({"--namespace=Not Ok"}).find("the name of a namespace"), std::string::npos);
}

TEST(OperatorOptions, MistypedVariablesAreRefusedAndServiceLinksAreNot) {
  Surroundings around = pod;
  around.environment.emplace_back("ASPEN_OPERATOR_SERVICE_HOST=10.0.0.1");
  around.environment.emplace_back("ASPEN_OPERATOR_PORT_8080_TCP=tcp://10.0.0.1:8080");
  EXPECT_TRUE(parse({}, around).options);
  around.environment.emplace_back("ASPEN_OPERATOR_WATCH_NAMESPACE=shop");
  EXPECT_NE(refusal({}, around).find("ASPEN_OPERATOR_WATCH_NAMESPACES?"), std::string::npos);
}

TEST(OperatorOptions, AnImageIsARepositoryAndATag) {
  const auto parts = [](const std::string& image) {
    const ImageName name = split_image(image);
    return name.repository + " " + name.tag;
  };
  EXPECT_EQ(parts("aspen/node:1.2"), "aspen/node 1.2");
  EXPECT_EQ(parts("host:5000/aspen/node:1.2"), "host:5000/aspen/node 1.2");
  EXPECT_EQ(parts("host:5000/aspen/node"), "host:5000/aspen/node ");
  EXPECT_EQ(parts("node"), "node ");
  EXPECT_NE(refusal({"--node-image=:1"}).find("aspen/node:"), std::string::npos);
  EXPECT_NE(refusal({"--node-image=a@sha256:1"}).find("aspen/node:"), std::string::npos);
}

TEST(OperatorOptions, HelpAndVersionEndWithZero) {
  for (const char* flag : {"--help", "--version"}) {
    const OperatorCommand command = parse({flag});
    EXPECT_FALSE(command.options);
    EXPECT_EQ(command.exit_status, 0);
    EXPECT_NE(command.text.find("aspen-operator"), std::string::npos);
  }
  EXPECT_NE(parse({"--help"}).text.find("--watch-namespaces"), std::string::npos);
}

}  // namespace
}  // namespace aspen
