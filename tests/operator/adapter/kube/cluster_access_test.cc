// What is read from the files that kubectl, kubeadm and kind write, and from a pod's environment.
#include "operator/adapter/kube/cluster_access.h"

#include <gtest/gtest.h>

#include <fstream>
#include <string>
#include <vector>

#include "tests/support/temporary_folder.h"

namespace aspen::adapter::kube {
namespace {

std::string config(const std::string& cluster, const std::string& user) {
  return "apiVersion: v1\nkind: Config\nclusters:\n- cluster:\n" + cluster +
         "  name: kind-a\n- cluster:\n    server: https://other:1\n  name: other\ncontexts:\n"
         "- context:\n    cluster: kind-a\n    namespace: blue\n    user: admin\n  name: one\n"
         "current-context: one\npreferences: {}\nusers:\n- name: admin\n  user:\n" +
         user;
}

constexpr const char* server_line = "    server: https://127.0.0.1:36443\n";

TEST(ClusterAccess, ReadsWhatKindWrites) {
  const auto access = parse_kubeconfig(
      config("    certificate-authority-data: Q0EgcGVt\n" + std::string(server_line),
             "    client-certificate-data: Y2VydA==\n    client-key-data: a2V5\n"),
      "");
  ASSERT_TRUE(access) << access.error();
  EXPECT_EQ(access->server, "https://127.0.0.1:36443");
  EXPECT_EQ(access->authorities.text, "CA pem");
  EXPECT_EQ(access->certificate.text, "cert");
  EXPECT_EQ(access->key.text, "key");
  EXPECT_EQ(access->space, "blue");
  EXPECT_EQ(access->trust, ServerTrust::authorities);
  EXPECT_FALSE(access->token.given());
}

TEST(ClusterAccess, ReadsJsonAsWell) {
  const auto access = parse_kubeconfig(
      R"({"current-context":"x","contexts":[{"name":"x","context":{"cluster":"c","user":"u"}}],
          "clusters":[{"name":"c","cluster":{"server":"http://127.0.0.1:8001"}}],
          "users":[{"name":"u","user":{"token":"secret"}}]})",
      "");
  ASSERT_TRUE(access) << access.error();
  EXPECT_EQ(access->server, "http://127.0.0.1:8001");
  EXPECT_EQ(access->token.text, "secret");
}

TEST(ClusterAccess, FilesAreRelativeToTheConfig) {
  const auto access =
      parse_kubeconfig(config("    certificate-authority: pki/ca.crt\n" + std::string(server_line),
                              "    tokenFile: /run/token\n    token: older\n"),
                       "/etc/kube");
  ASSERT_TRUE(access) << access.error();
  EXPECT_EQ(access->authorities.file, "/etc/kube/pki/ca.crt");
  EXPECT_EQ(access->token.file, "/run/token");
  EXPECT_EQ(access->token.text, "") << "the file is what is renewed";
}

TEST(ClusterAccess, SkipsVerificationOnlyWhenAskedTo) {
  const auto access = parse_kubeconfig(
      config("    insecure-skip-tls-verify: true\n" + std::string(server_line), "    {}\n"), "");
  ASSERT_TRUE(access) << access.error();
  EXPECT_EQ(access->trust, ServerTrust::anyone);
}

// Each message names what is wrong.
TEST(ClusterAccess, RefusesWhatItCannotDo) {
  struct Case {
    std::string text;
    std::string expected;
  };
  const std::string user = "    token: t\n";
  const std::vector<Case> cases{
      {"", "not a YAML map"},
      {"a: [", "yaml-cpp"},
      {"apiVersion: v1\n", "current-context is not set"},
      {"current-context: gone\n", "no context 'gone'"},
      {"current-context: a\ncontexts: [{name: a, context: {cluster: c}}]\n", "no cluster 'c'"},
      {config("    server: ftp://x\n", user), "https://"},
      {config("    server: https://[::1]:6443\n", user), "IPv6"},
      {config(std::string(server_line) + "    proxy-url: http://p\n", user), "proxy-url"},
      {config(std::string(server_line) + "    certificate-authority-data: '***'\n", user),
       "certificate-authority-data is not base64"},
      {config(server_line, "    exec:\n      command: aws\n"), "exec"},
      {config(server_line, "    username: u\n"), "username"},
      {config(server_line, "    client-certificate: c.pem\n"), "must be set together"},
  };
  for (const Case& each : cases) {
    const auto access = parse_kubeconfig(each.text, "");
    ASSERT_FALSE(access) << each.text;
    EXPECT_NE(access.error().find(each.expected), std::string::npos)
        << access.error() << "\nexpected: " << each.expected;
  }
}

class PodFiles : public testing::Test {
 protected:
  void write(const std::string& name, const std::string& text) {
    std::ofstream(folder_.path() + "/" + name) << text;
  }
  PodEnvironment pod(const std::string& host) {
    PodEnvironment out;
    out.service_host = host;
    out.service_port = "443";
    out.account_folder = folder_.path();
    return out;
  }
  support::TemporaryFolder folder_;
};

TEST_F(PodFiles, APodKnowsItsServer) {
  write("token", "t1");
  write("ca.crt", "ca");
  write("namespace", "aspen-system\n");
  const auto access = in_cluster_access(pod("10.96.0.1"));
  ASSERT_TRUE(access) << access.error();
  EXPECT_EQ(access->server, "https://10.96.0.1:443");
  EXPECT_EQ(access->space, "aspen-system");
  EXPECT_EQ(access->token.read(), "t1");
  write("token", "t2");
  EXPECT_EQ(access->token.read(), "t2") << "the file is read again each time";
}

TEST_F(PodFiles, APodOfAnIpv6ClusterUsesTheName) {
  write("token", "t1");
  write("ca.crt", "ca");
  const auto access = in_cluster_access(pod("fd00::1"));
  ASSERT_TRUE(access) << access.error();
  EXPECT_EQ(access->server, "https://kubernetes.default.svc:443");
}

TEST_F(PodFiles, OutsideOfAPodItSaysWhatToDo) {
  const auto nowhere = in_cluster_access(PodEnvironment{});
  ASSERT_FALSE(nowhere);
  EXPECT_NE(nowhere.error().find("--kubeconfig"), std::string::npos);
  const auto tokenless = in_cluster_access(pod("10.96.0.1"));
  ASSERT_FALSE(tokenless);
  EXPECT_NE(tokenless.error().find(folder_.path()), std::string::npos);
}

}  // namespace
}  // namespace aspen::adapter::kube
