#include "node/cli/kubectl/kubectl_plugin.h"

#include <gtest/gtest.h>

#include "node/base/text.h"
#include "node/cli/grammar.h"

namespace aspen::cli {
namespace {

// The cluster, kubectl's flags and the remaining arguments.
std::string target_of(const std::string& line) {
  CLI::App app;
  Parsed parsed;
  add_grammar(app, parsed);
  std::vector<std::string> arguments = split_list(line, " ");
  const KubeTarget target = take_kube_target(app, arguments);
  return target.cluster + "|" + join_list(target.flags, " ") + "|" + join_list(arguments, " ");
}

TEST(KubectlPlugin, TheClusterIsTheFirstArgumentOfTheCommand) {
  EXPECT_EQ(target_of("status demo"), "demo||status");
  EXPECT_EQ(target_of("-n prod usage --depth 3 top /a/ -o json"),
            "top|-n prod|usage --depth 3 /a/ -o json");
  EXPECT_EQ(target_of("member list demo --context=c -nprod"),
            "demo|--context=c -nprod|member list");
  EXPECT_EQ(target_of("put demo -- -n value"), "demo||put -- -n value");
  EXPECT_EQ(target_of("top --once"), "||top --once");
  EXPECT_EQ(target_of("help top"), "||help top");
}

TEST(KubectlPlugin, AdvisesFieldsInsteadOfMembershipCommands) {
  diagnosis::Survey survey;
  survey.cluster_id = 1;
  survey.members.emplace_back().name = "demo-0";
  diagnosis::Findings findings = diagnosis::diagnose(survey);
  advise_for_kubernetes(findings);
  ASSERT_GE(findings.size(), 2U);
  EXPECT_NE(findings[0].advice.find("spec.recovery"), std::string::npos);
  EXPECT_NE(findings[1].advice.find("spec.replaceAfter"), std::string::npos);
}

}  // namespace
}  // namespace aspen::cli
