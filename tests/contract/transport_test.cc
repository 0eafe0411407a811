#include "tests/contract/transport_contract.h"

#include <chrono>

#ifndef ASPEN_WITHOUT_QUIC
#include "node/net/quic/dual_transport.h"
#include "node/net/quic/quic_transport.h"
#endif
#include "node/actors/sim/sim_transport.h"
#include "node/base/prng.h"
#include "node/net/tcp/tcp_transport.h"
#include "node/net/tls/tls_transport.h"
#include "tests/contract/given_certificates.h"
#include "tests/contract/sim_events.h"
#include "tests/support/eventually.h"

namespace aspen {
namespace {

using std::chrono::milliseconds;

// A world of real sockets, served in turns.
class PolledWorld : public TransportWorld {
 public:
  bool run_until(const std::function<bool()>& done) override {
    return support::turn_until([this] { turn(); }, done);
  }
  void run_a_while() override {
    for (int i = 0; i < 10; ++i) turn();
  }

 private:
  virtual void turn() = 0;
};

class TcpWorld final : public PolledWorld {
 public:
  Transport& left() override { return *left_; }
  Transport& right() override { return *right_; }
  std::string right_address() const override { return "127.0.0.1:0"; }
  std::string nobody() const override { return "127.0.0.1:1"; }

 private:
  void turn() override {
    left_->wait(milliseconds(1));
    right_->wait(milliseconds(1));
  }

  std::unique_ptr<net::tcp::TcpTransport> left_ = std::move(*net::tcp::TcpTransport::create());
  std::unique_ptr<net::tcp::TcpTransport> right_ = std::move(*net::tcp::TcpTransport::create());
};

class SimWorld final : public TransportWorld {
 public:
  explicit SimWorld(std::uint64_t seed) : network_(events_.schedule(), Prng(seed)) {}
  Transport& left() override { return network_.host("left"); }
  Transport& right() override { return network_.host("right"); }
  std::string right_address() const override { return "right:0"; }
  std::string nobody() const override { return "right:1"; }

  bool run_until(const std::function<bool()>& done) override { return events_.run_until(done); }
  void run_a_while() override {
    for (int i = 0; i < 1000 && events_.step(); ++i) {
    }
  }

 private:
  sim::SimEvents events_;
  sim::SimNetwork network_;
};

// Every implementation under TLS is an implementation.
template <class World>
class TlsWorld final : public TransportWorld {
 public:
  template <class... Arguments>
  explicit TlsWorld(Arguments... arguments) : world_(arguments...) {}
  Transport& left() override { return *left_; }
  Transport& right() override { return *right_; }
  std::string right_address() const override { return world_.right_address(); }
  std::string nobody() const override { return world_.nobody(); }
  bool run_until(const std::function<bool()>& done) override { return world_.run_until(done); }
  void run_a_while() override { world_.run_a_while(); }

 private:
  std::unique_ptr<net::tls::TlsTransport> over(Transport& below) {
    // Keys are renewed often, so that it happens under the test.
    return std::move(
        *net::tls::TlsTransport::create(below, certificates_, {.records_per_key = 100}));
  }

  GivenCertificates certificates_{std::vector<std::string>()};
  World world_;
  std::unique_ptr<net::tls::TlsTransport> left_ = over(world_.left());
  std::unique_ptr<net::tls::TlsTransport> right_ = over(world_.right());
};

#ifndef ASPEN_WITHOUT_QUIC
// Over both kinds of proof, and over both families of addresses.
class QuicWorld final : public PolledWorld {
 public:
  enum class Shows { keys, certificates };
  // Whether TCP is beside it, for those who speak nothing else.
  enum class Beside { nothing, tcp };
  QuicWorld(Shows shows, std::string host, Beside beside) : host_(std::move(host)) {
    for (Side* side : {&left_, &right_}) {
      side->quic = std::move(*net::quic::QuicTransport::create(
          {side->poller->events(), side->key,
           shows == Shows::certificates ? &certificates_ : nullptr}));
      if (beside == Beside::nothing) continue;
      // On a busy machine QUIC takes longer than a node would wait for it.
      side->dual = std::make_unique<net::quic::DualTransport>(side->poller->events(), *side->quic,
                                                              *side->poller, std::chrono::hours(1));
    }
  }
  Transport& left() override { return left_.transport(); }
  Transport& right() override { return right_.transport(); }
  std::string right_address() const override { return host_ + ":0"; }
  std::string nobody() const override { return host_ + ":1"; }

 private:
  struct Side {
    explicit Side(std::byte seed) : key(net::quic::NodeKey::Seed{seed}) {}
    net::quic::NodeKey key;
    std::unique_ptr<net::tcp::TcpTransport> poller = std::move(*net::tcp::TcpTransport::create());
    std::unique_ptr<net::quic::QuicTransport> quic;
    std::unique_ptr<net::quic::DualTransport> dual;
    Transport& transport() { return dual != nullptr ? *dual : static_cast<Transport&>(*quic); }
  };
  void turn() override {
    left_.poller->wait(milliseconds(1));
    right_.poller->wait(milliseconds(1));
  }

  std::string host_;
  GivenCertificates certificates_{std::vector<std::string>()};
  Side left_{std::byte{1}};
  Side right_{std::byte{2}};
};

MakeTransportWorld quic_world(QuicWorld::Shows shows, const std::string& host,
                              QuicWorld::Beside beside = QuicWorld::Beside::nothing) {
  return [=] { return std::make_unique<QuicWorld>(shows, host, beside); };
}
#endif

INSTANTIATE_TEST_SUITE_P(Tcp, TransportContract, testing::Values(MakeTransportWorld([] {
                           return std::make_unique<TcpWorld>();
                         })));
INSTANTIATE_TEST_SUITE_P(
    Sim, TransportContract,
    testing::Values(MakeTransportWorld([] { return std::make_unique<SimWorld>(1); }),
                    MakeTransportWorld([] { return std::make_unique<SimWorld>(2); })));
INSTANTIATE_TEST_SUITE_P(
    Tls, TransportContract,
    testing::Values(MakeTransportWorld([] { return std::make_unique<TlsWorld<TcpWorld>>(); }),
                    MakeTransportWorld([] { return std::make_unique<TlsWorld<SimWorld>>(3U); })));

#ifndef ASPEN_WITHOUT_QUIC
INSTANTIATE_TEST_SUITE_P(Quic, TransportContract,
                         testing::Values(quic_world(QuicWorld::Shows::keys, "127.0.0.1"),
                                         quic_world(QuicWorld::Shows::certificates, "127.0.0.1"),
                                         quic_world(QuicWorld::Shows::keys, "[::1]"),
                                         quic_world(QuicWorld::Shows::keys, "127.0.0.1",
                                                    QuicWorld::Beside::tcp)));
#endif

}  // namespace
}  // namespace aspen
