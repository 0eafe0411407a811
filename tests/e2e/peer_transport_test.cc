// Real clusters whose nodes speak to each other in each way that there is: what is killed, cut off,
// stopped or moved heals in the same way, whatever carries the links.
#include <fmt/format.h>
#include <signal.h>

#include <filesystem>

#include "tests/e2e/peer_network.h"
#include "tests/e2e/test_cluster.h"
#include "tests/support/certificates.h"

namespace aspen::e2e {
namespace {

using std::chrono::seconds;

enum class Speaks : std::uint8_t { tcp, mutual_tls, quic, quic_with_certificates, quic_or_tcp };

std::string name_of(Speaks speaks) {
  switch (speaks) {
    case Speaks::tcp:
      return "Tcp";
    case Speaks::mutual_tls:
      return "MutualTls";
    case Speaks::quic:
      return "Quic";
    case Speaks::quic_with_certificates:
      return "QuicWithCertificates";
    case Speaks::quic_or_tcp:
      return "QuicOrTcp";
  }
  return "";
}

// A cluster and what lies between its nodes.
class Linked {
 public:
  void configure(std::size_t node, Speaks speaks) {
    std::vector<std::string> flags;
    if (speaks == Speaks::quic || speaks == Speaks::quic_with_certificates) {
      flags.emplace_back("--peer-transport=quic");
    }
    if (speaks == Speaks::quic_or_tcp) flags.emplace_back("--peer-transport=quic-or-tcp");
    if (speaks == Speaks::mutual_tls || speaks == Speaks::quic_with_certificates) {
      support::add_tls_flags(flags, "peer", certificates(node));
    }
    cluster.set_flags(node, flags);
  }
  void start_node(std::size_t node, Speaks speaks) {
    configure(node, speaks);
    cluster.start(node);
  }
  void start(Speaks speaks) {
    for (std::size_t i = 0; i < TestCluster::node_count; ++i) configure(i, speaks);
    cluster.start();
  }
  // Some keys that must be there in the end.
  void write(const std::string& when) {
    for (int i = 0; i < 10; ++i) {
      const std::string key = fmt::format("{}/{}", when, i);
      ASSERT_TRUE(cluster.eventually_put(cluster.await_leader(), key, when)) << cluster.log(0);
      written.push_back(key);
    }
  }
  void expect_whole() {
    ASSERT_TRUE(eventually([this] { return cluster.all_ready() && cluster.hashes_equal(); }))
        << cluster.log(0) << cluster.log(1) << cluster.log(2);
    for (const std::string& key : written) {
      EXPECT_TRUE(cluster.get(0, key, Consistency::linearizable).has_value()) << key;
    }
  }

  TestCluster cluster;
  PeerNetwork network{cluster};
  std::vector<std::string> written;

 private:
  // Writes a certificate that names the node, and returns its folder.
  std::string certificates(std::size_t node) {
    std::string folder = cluster.node(node).directory + "-tls";
    std::filesystem::create_directories(folder);
    support::CertificateSpec spec;
    spec.hosts = {cluster.node(node).name};
    const support::Issued issued = authority_.issue(spec);
    support::replace_file(folder + "/tls.crt", issued.certificate);
    support::replace_file(folder + "/tls.key", issued.key);
    support::replace_file(folder + "/ca.crt", authority_.certificate());
    return folder;
  }

  support::CertificateAuthority authority_{"nodes"};
};

class PeerTransport : public testing::TestWithParam<Speaks> {};

TEST_P(PeerTransport, HealsAfterKillsCutsAndStops) {
  const Speaks speaks = GetParam();
  const bool quic = speaks == Speaks::quic || speaks == Speaks::quic_with_certificates;
  Linked linked;
  TestCluster& cluster = linked.cluster;
  ASSERT_NO_FATAL_FAILURE(linked.start(speaks));
  EXPECT_EQ(linked.network.datagrams() > 0, quic);
  ASSERT_NO_FATAL_FAILURE(linked.write("first"));

  const std::size_t killed = cluster.await_leader();
  cluster.kill(killed);
  ASSERT_NO_FATAL_FAILURE(linked.write("leader killed"));
  linked.start_node(killed, speaks);
  ASSERT_NO_FATAL_FAILURE(linked.expect_whole());

  const std::size_t cut_off = cluster.await_leader();
  for (std::size_t other = 0; other < TestCluster::node_count; ++other) {
    if (other == cut_off) continue;
    linked.network.silence(cut_off, other);
    linked.network.silence(other, cut_off);
  }
  ASSERT_TRUE(eventually([&] {
    const std::optional<std::size_t> leader = cluster.leader();
    return leader.has_value() && *leader != cut_off;
  }));
  ASSERT_NO_FATAL_FAILURE(linked.write("leader cut off"));
  linked.network.heal();
  ASSERT_NO_FATAL_FAILURE(linked.expect_whole());

  const std::size_t stopped = (cluster.await_leader() + 1) % TestCluster::node_count;
  ASSERT_EQ(::kill(cluster.node(stopped).pid, SIGSTOP), 0);
  ASSERT_NO_FATAL_FAILURE(linked.write("follower stopped"));
  ASSERT_EQ(::kill(cluster.node(stopped).pid, SIGCONT), 0);
  ASSERT_NO_FATAL_FAILURE(linked.expect_whole());
}

INSTANTIATE_TEST_SUITE_P(OverTcp, PeerTransport, testing::Values(Speaks::tcp, Speaks::mutual_tls),
                         [](const auto& speaks) { return name_of(speaks.param); });

#ifdef ASPEN_WITHOUT_QUIC
TEST(PeerTransportQuic, ABuildWithoutQuicRejectsTheFlag) {
  Linked linked;
  linked.start_node(0, Speaks::quic);
  EXPECT_EQ(linked.cluster.wait_end(0, seconds(30)), exit_usage);
  EXPECT_NE(linked.cluster.log(0).find("built without QUIC"), std::string::npos);
}
#else
INSTANTIATE_TEST_SUITE_P(OverQuic, PeerTransport,
                         testing::Values(Speaks::quic, Speaks::quic_with_certificates),
                         [](const auto& speaks) { return name_of(speaks.param); });

TEST(PeerTransportQuic, LossReorderingAndNewAddressesStopNobody) {
  Linked linked;
  ASSERT_NO_FATAL_FAILURE(linked.start(Speaks::quic));
  const std::size_t leader = linked.cluster.await_leader();
  const auto term = [&] { return linked.cluster.status(leader)->raftterm(); };
  const std::uint64_t before = term();
  linked.network.spoil_datagrams(30, 50);
  ASSERT_NO_FATAL_FAILURE(linked.write("lossy"));
  linked.network.spoil_datagrams(0, 0);
  linked.network.move_callers();
  ASSERT_NO_FATAL_FAILURE(linked.write("moved"));
  ASSERT_NO_FATAL_FAILURE(linked.expect_whole());
  fmt::print("term {} before, {} after\n", before, term());
}

// Goal: neighbours of different settings work together, in both directions. Method: one node after
// the other is started anew with the other setting, while the cluster is written to.
TEST(PeerTransportQuic, AClusterGoesFromTcpToQuicAndBackNodeByNode) {
  Linked linked;
  TestCluster& cluster = linked.cluster;
  ASSERT_NO_FATAL_FAILURE(linked.start(Speaks::tcp));
  for (const Speaks next : {Speaks::quic_or_tcp, Speaks::quic, Speaks::quic_or_tcp, Speaks::tcp}) {
    for (std::size_t node = 0; node < TestCluster::node_count; ++node) {
      EXPECT_EQ(cluster.terminate(node), 0);
      linked.start_node(node, next);
      ASSERT_NO_FATAL_FAILURE(
          linked.write(fmt::format("{} {}", name_of(next), linked.written.size())));
      ASSERT_NO_FATAL_FAILURE(linked.expect_whole());
    }
    const std::size_t datagrams = linked.network.datagrams();
    EXPECT_TRUE(next != Speaks::quic ||
                eventually([&] { return linked.network.datagrams() > datagrams; }));
  }
}
#endif

}  // namespace
}  // namespace aspen::e2e
