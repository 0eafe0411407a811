// NodeServers over real sockets and threads; also the test for ThreadSanitizer.
#include <gtest/gtest.h>

#include <thread>

#include "tests/actors/links/tcp_cluster.h"
#include "tests/support/eventually.h"

namespace aspen::cluster {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using support::eventually;

// Carries bytes between a node and whoever dials it here, until it is told to stop reading: the
// connections stay open and silent, as behind a broken switch.
class Proxy final : public ListenerSink {
 public:
  explicit Proxy(std::string target) : target_(std::move(target)) {
    listener_ = std::move(*transport_->listen("127.0.0.1:0", *this));
    address = listener_->address();
    thread_ = std::thread([this] {
      while (!stopped_) {
        transport_->wait(milliseconds(1));
        if (!stalled) carry();
      }
    });
  }
  ~Proxy() override {
    stopped_ = true;
    thread_.join();
  }
  void on_accept(std::unique_ptr<Stream> stream) override {
    auto pair = std::make_unique<Pair>();
    pair->ends[0] = std::move(stream);
    pair->ends[1] = std::move(*transport_->connect(target_));
    pairs_.push_back(std::move(pair));
  }

  std::string address;
  std::atomic<bool> stalled{false};

 private:
  struct Pair {
    std::unique_ptr<Stream> ends[2];
    std::string towards[2];
    bool broken = false;
  };
  void carry() {
    char space[16 * 1024];
    for (const auto& pair : pairs_) {
      for (int from = 0; from < 2 && !pair->broken; ++from) {
        std::string& text = pair->towards[1 - from];
        if (text.size() < 1024 * 1024) {
          const auto bytes = pair->ends[from]->read(space);
          pair->broken = !bytes;
          if (bytes) text.append(space, *bytes);
        }
        const std::string_view parts[] = {text};
        const auto taken = pair->ends[1 - from]->write(parts);
        if (taken) text.erase(0, *taken);
      }
    }
    std::erase_if(pairs_, [](const auto& pair) { return pair->broken; });
  }

  std::string target_;
  std::unique_ptr<net::tcp::TcpTransport> transport_ = std::move(*net::tcp::TcpTransport::create());
  std::vector<std::unique_ptr<Pair>> pairs_;
  std::unique_ptr<Listener> listener_;
  std::atomic<bool> stopped_{false};
  std::thread thread_;
};

TEST(NodeServerTcp, ThreeNodesLinkAndEachReachesEachInOrder) {
  TcpNode one(1);
  TcpNode two(2);
  TcpNode three(3);
  const std::vector<TcpNode*> nodes{&one, &two, &three};
  std::map<std::pair<const TcpNode*, NodeId>, std::uint64_t> last;
  std::atomic<std::uint64_t> out_of_order{0};
  for (TcpNode* node : nodes) {
    node->on_cast = [&, seen = std::map<NodeId, std::uint64_t>()](const PeerId& from,
                                                                  const Bytes& payload) mutable {
      Reader in(payload.view());
      if (in.u64() != seen[from.id]++) ++out_of_order;
    };
  }
  link_all(nodes);
  constexpr std::uint64_t casts = 20'000;
  std::vector<std::thread> senders;
  for (TcpNode* node : nodes) {
    senders.emplace_back([node, &nodes] {
      for (std::uint64_t i = 0; i < casts; ++i) {
        Casts both;
        for (TcpNode* to : nodes) {
          if (to == node) continue;
          Writer out;
          out.u64(i).raw(std::string(i % 1000 == 0 ? 50'000 : i % 64, 'x'));
          both.list.push_back({to->member().peer.id, {}, the_group, tcp_cast, Bytes(out.view())});
        }
        while (!node->server.tell(std::move(both))) std::this_thread::yield();
      }
    });
  }
  for (std::thread& sender : senders) sender.join();
  for (TcpNode* node : nodes) {
    EXPECT_TRUE(eventually([node] { return node->received == 2 * casts; }, seconds(60)));
  }
  EXPECT_EQ(out_of_order, 0u);
}

// node_server_test.cc checks how soon, in virtual time.
TEST(NodeServerTcp, HalfOpenConnectionIsNoticed) {
  TcpNode one(1);
  TcpNode two(2);
  Proxy proxy(two.address);
  Config config{{one.member(), two.member()}};
  config.members[1].peer_address = proxy.address;
  ASSERT_TRUE(one.server.tell(SetMembers{config}));
  config.members[0].peer_address = "127.0.0.1:1";
  ASSERT_TRUE(two.server.tell(SetMembers{config}));
  ASSERT_TRUE(one.wait_ready(2, seconds(30)));
  ASSERT_TRUE(two.wait_ready(1, seconds(30)));
  proxy.stalled = true;
  EXPECT_TRUE(one.wait_gone(2, seconds(30)));
  EXPECT_TRUE(two.wait_gone(1, seconds(30)));
  proxy.stalled = false;
  EXPECT_TRUE(one.wait_ready(2, seconds(30)));
  EXPECT_TRUE(two.wait_ready(1, seconds(30)));
}

TEST(NodeServerTcp, StoppedPeerIsGoneAtOnceAndItsAddressIsDialledAgain) {
  TcpNode one(1);
  auto two = std::make_unique<TcpNode>(2);
  link_all({&one, two.get()});
  two.reset();
  EXPECT_TRUE(one.wait_gone(2, seconds(30)));
  two = std::make_unique<TcpNode>(2);
  link_all({&one, two.get()});
}

TEST(NodeServerTcp, WrongSecretIsNeverReady) {
  TcpNode one(1);
  TcpNode two(2, "another secret of 16");
  Config config{{one.member(), two.member()}};
  ASSERT_TRUE(one.server.tell(SetMembers{config}));
  ASSERT_TRUE(two.server.tell(SetMembers{config}));
  EXPECT_TRUE(eventually(
      [&] { return one.status().peers.at(0).last_error.find("secret") != std::string::npos; },
      seconds(30)));
  EXPECT_NE(one.status().peers.at(0).state, PeerStatus::State::ready);
}

// A name is resolved away from the actor's thread.
TEST(NodeServerTcp, HostNamesAreResolved) {
  TcpNode one(1);
  TcpNode two(2);
  Config config{{one.member(), two.member()}};
  const std::string port = two.address.substr(two.address.rfind(':'));
  config.members[1].peer_address = "localhost" + port;
  ASSERT_TRUE(one.server.tell(SetMembers{config}));
  config.members[0].peer_address = "no.such.host.invalid:2380";
  ASSERT_TRUE(two.server.tell(SetMembers{config}));
  EXPECT_TRUE(one.wait_ready(2, seconds(20)));
}

}  // namespace
}  // namespace aspen::cluster
