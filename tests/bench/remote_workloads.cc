#include "tests/bench/remote_workloads.h"

#include <algorithm>
#include <cstring>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "node/actors/links/node_server.h"
#include "node/actors/runtime/thread_system.h"
#include "node/net/tcp/tcp_transport.h"
#include "node/net/tls/hmac_authenticator.h"
#include "node/platform/posix/clock.h"
#include "node/platform/posix/entropy.h"
#include "tests/support/ports.h"

namespace aspen::bench {
namespace {

constexpr wire::CastType parcel_cast = 77;

// ---- what travels

struct Parcel {
  std::uint64_t number;
  Bytes payload;  // begins with the number
};
using ParcelProtocol = actor::Protocol<Parcel>;

Parcel make_parcel(std::uint64_t number, std::size_t payload_bytes) {
  BytesBuilder payload(payload_bytes);
  const std::span<char> memory = payload.spare();
  std::memcpy(memory.data(), &number, sizeof(number));
  std::memset(memory.data() + sizeof(number), 'p', payload_bytes - sizeof(number));
  payload.filled(payload_bytes);
  return {number, payload.finish()};
}

Parcel decode_parcel(Bytes payload) {
  std::uint64_t number = 0;
  check(payload.size() >= sizeof(number), "a parcel's size");
  std::memcpy(&number, payload.data(), sizeof(number));
  return {number, std::move(payload)};
}

// ---- two nodes

class RemoteNode {
 public:
  explicit RemoteNode(std::uint64_t number) : authenticator_("0123456789abcdef") {
    const std::string address = "127.0.0.1:" + std::to_string(support::free_port());
    member = {.peer = {NodeId(number), {0xd15c, number}},
              .name = "n" + std::to_string(number),
              .peer_address = address,
              .client_addresses = {}};
    memory_.identity = {ClusterId(0xc1), member.peer, member.name};
    memory_.subscribers.push_back([this](const cluster::NodeEvent& event) {
      if (event.kind == cluster::NodeEvent::Kind::ready) linked.add(0);
    });
    actor::ThreadOptions threads;
    threads.system.seed = number;
    threads.pollers = {transport_.get()};
    system = std::make_unique<actor::ThreadSystem>(std::move(threads), clock_);
    cluster::NodeServerOptions options;
    options.listen_address = address;
    const cluster::NodeServerDeps deps{*transport_, authenticator_, entropy_,
                                       log_,        telemetry_,     memory_};
    server =
        system->spawn<cluster::NodeServer>({.mailbox_capacity = 65'536}, deps, options).value();
    system->start();
  }
  ~RemoteNode() { stop(); }
  RemoteNode(const RemoteNode&) = delete;
  RemoteNode& operator=(const RemoteNode&) = delete;

  // Once, before the first parcel is sent to this node.
  void deliver_to(actor::Ref<ParcelProtocol> addressee) {
    const cluster::CastHandler handler = [addressee](const PeerId&, GroupId, Bytes payload) {
      // The last answer may arrive while the node stops.
      static_cast<void>(addressee.tell(decode_parcel(std::move(payload))));
    };
    check(server.tell(cluster::SetCastHandler{parcel_cast, handler}).has_value(), "a handler");
    // The reply shows that the handler is set.
    server.ask_from_outside(cluster::GetStatus{}, [this](Result<cluster::NodeStatus>&& reply) {
      check(reply.has_value(), "a status");
      delivers_.add(0);
    });
    delivers_.wait();
  }

  // Before anything goes that its actors refer to.
  void stop() {
    if (system == nullptr) return;
    check(system->stop(std::chrono::seconds(5)).has_value(), "a node's stop");
    system.reset();
  }

  Member member;
  Tally linked{1};
  std::unique_ptr<actor::ThreadSystem> system;
  cluster::NodeRef server;

 private:
  Tally delivers_{1};
  platform::posix::PosixClock clock_;
  platform::posix::PosixEntropy entropy_;
  net::tls::HmacAuthenticator authenticator_;
  NullLog log_;
  NullTelemetry telemetry_;
  cluster::NodeMemory memory_;
  std::unique_ptr<net::tcp::TcpTransport> transport_ = std::move(*net::tcp::TcpTransport::create());
};

struct Pair {
  Pair() {
    const Config both{{one.member, other.member}};
    for (RemoteNode* node : {&one, &other}) {
      check(node->server.tell(cluster::SetMembers{both}).has_value(), "the members");
    }
    one.linked.wait();
    other.linked.wait();
  }
  void stop() {
    one.stop();
    other.stop();
  }
  RemoteNode one{1};
  RemoteNode other{2};
};

// Stands for the actor that another node delivers to.
class RemoteParcels final : public actor::RemoteActor<ParcelProtocol> {
 public:
  RemoteParcels(const RemoteNode& from, const RemoteNode& at)
      : server_(from.server), to_(at.member.peer.id) {}

  using actor::RemoteActor<ParcelProtocol>::send;
  Result<void> send(Parcel&& parcel) noexcept override {
    return server_.tell(cluster::Cast{to_, {}, the_group, parcel_cast, parcel.payload});
  }

 private:
  cluster::NodeRef server_;
  NodeId to_;
};

// ---- one way

// The receiver answers each of these with the number, so that no more than two of them are under
// way: a link refuses what its queue does not hold.
constexpr std::uint64_t window = 1024;

class Receiver final : public actor::Actor<Receiver, ParcelProtocol> {
 public:
  Receiver(actor::Ref<ParcelProtocol> sender, Tally& tally) : sender_(sender), tally_(tally) {}
  void on(Parcel parcel) noexcept {
    tally_.add(parcel.number);
    if (parcel.number % window != 0) return;
    check(sender_.tell(make_parcel(parcel.number, sizeof(parcel.number))).has_value(), "an answer");
  }

 private:
  actor::Ref<ParcelProtocol> sender_;
  Tally& tally_;
};

// Sends the numbers from 1 to `last` as they are answered, beginning with the first parcel.
class Shipper final : public actor::Actor<Shipper, ParcelProtocol> {
 public:
  struct Load {
    std::uint64_t last;
    std::size_t payload_bytes;
  };
  Shipper(actor::Ref<ParcelProtocol> receiver, Load load) : receiver_(receiver), load_(load) {}
  void on(Parcel answer) noexcept {
    const std::uint64_t end = std::min(answer.number + 2 * window, load_.last);
    while (sent_ < end) {
      const auto told = receiver_.tell(make_parcel(++sent_, load_.payload_bytes));
      check(told.has_value(), "a remote tell");
    }
  }

 private:
  actor::Ref<ParcelProtocol> receiver_;
  Load load_;
  std::uint64_t sent_ = 0;
};

double remote_tell(std::size_t payload_bytes) {
  constexpr std::uint64_t count = 200 * window;
  Tally tally(count);
  Pair nodes;
  RemoteParcels to_receiver(nodes.one, nodes.other);
  RemoteParcels to_shipper(nodes.other, nodes.one);
  const auto receiver =
      nodes.other.system->spawn<Receiver>({.name = "receiver", .mailbox_capacity = 4 * window},
                                          actor::Ref<ParcelProtocol>(to_shipper), std::ref(tally));
  const auto shipper =
      nodes.one.system->spawn<Shipper>({.name = "shipper"}, actor::Ref<ParcelProtocol>(to_receiver),
                                       Shipper::Load{count, payload_bytes});
  check(receiver.has_value() && shipper.has_value(), "a spawn");
  nodes.other.deliver_to(*receiver);
  nodes.one.deliver_to(*shipper);
  const Stopwatch watch;
  check(shipper->tell(make_parcel(0, sizeof(std::uint64_t))).has_value(), "a tell");
  tally.wait();
  const double result = watch.ns_per(count);
  nodes.stop();
  check(tally.sum() == sum_up_to(count), "the sum");
  return result;
}

// ---- there and back

class Returner final : public actor::Actor<Returner, ParcelProtocol> {
 public:
  explicit Returner(actor::Ref<ParcelProtocol> partner) : partner_(partner) {}
  void on(Parcel parcel) noexcept {
    check(partner_.tell(std::move(parcel)).has_value(), "a remote tell");
  }

 private:
  actor::Ref<ParcelProtocol> partner_;
};

// Sends as many more as there is to count, one for each that comes back.
class Caller final : public actor::Actor<Caller, ParcelProtocol> {
 public:
  Caller(actor::Ref<ParcelProtocol> partner, Tally& tally, std::uint64_t last)
      : partner_(partner), tally_(tally), last_(last) {}
  void on(Parcel parcel) noexcept {
    if (parcel.number > 0) tally_.add(parcel.number);
    if (sent_ == last_) return;
    check(partner_.tell(make_parcel(++sent_, 40)).has_value(), "a remote tell");
  }

 private:
  actor::Ref<ParcelProtocol> partner_;
  Tally& tally_;
  std::uint64_t last_;
  std::uint64_t sent_ = 0;
};

double remote_ask(std::uint64_t in_flight) {
  const std::uint64_t count = in_flight == 1 ? 10'000 : 200'000;
  Tally tally(count);
  Pair nodes;
  RemoteParcels to_returner(nodes.one, nodes.other);
  RemoteParcels to_caller(nodes.other, nodes.one);
  const auto returner = nodes.other.system->spawn<Returner>({.name = "returner"},
                                                            actor::Ref<ParcelProtocol>(to_caller));
  const auto caller = nodes.one.system->spawn<Caller>(
      {.name = "caller"}, actor::Ref<ParcelProtocol>(to_returner), std::ref(tally), count);
  check(returner.has_value() && caller.has_value(), "a spawn");
  nodes.other.deliver_to(*returner);
  nodes.one.deliver_to(*caller);
  const Stopwatch watch;
  for (std::uint64_t i = 0; i < in_flight; ++i) {
    check(caller->tell(make_parcel(0, sizeof(std::uint64_t))).has_value(), "a tell");
  }
  tally.wait();
  const double result = watch.ns_per(count);
  nodes.stop();
  check(tally.sum() == sum_up_to(count), "the sum");
  return result;
}

}  // namespace

std::vector<Workload> remote_workloads() {
  return {
      {"cast_tell", [] { return remote_tell(40); }},
      {"cast_tell_1k", [] { return remote_tell(1024); }},
      {"cast_ask", [] { return remote_ask(1); }},
      {"cast_asks", [] { return remote_ask(256); }},
  };
}

}  // namespace aspen::bench
