// What lies between the nodes of a cluster of real processes: every link of a node to another one
// goes through here, over TCP or over QUIC, and each direction of each pair can be cut by itself.
//
// Owner: one test. Threads: one of its own moves the bytes; the functions may be called from any.
// Bound: one buffer for each direction of a connection; a cut takes effect within milliseconds.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <thread>
#include <vector>

#include "tests/support/cluster.h"
#include "tests/support/udp_relay.h"

namespace aspen::e2e {

class PeerNetwork {
 public:
  static constexpr std::size_t nodes_max = 8;

  // The nodes are to be known to each other by ports of this network: it is made before Init.
  explicit PeerNetwork(support::Cluster& cluster);
  ~PeerNetwork();
  PeerNetwork(const PeerNetwork&) = delete;
  PeerNetwork& operator=(const PeerNetwork&) = delete;

  // What `from` sends does not arrive at `to`, and neither is told: as behind a link that loses
  // every packet, bytes wait, and arrive late when the network heals. Connections stay.
  void silence(std::size_t from, std::size_t to);
  // Connections of the two are reset, and new ones too.
  void refuse(std::size_t a, std::size_t b);
  void heal();
  // Of a thousand datagrams, so many are lost, and so many overtaken by others. TCP has none here.
  void spoil_datagrams(std::uint32_t lost, std::uint32_t overtaken);
  // All nodes are seen at other addresses from now on by those whom they have dialled by QUIC.
  void move_callers();
  [[nodiscard]] std::size_t datagrams() const;
  // A bit of so many of the next big reads from `from` to `to` is turned over.
  void damage(std::size_t from, std::size_t to, std::size_t times);
  // How much of that is still to come.
  [[nodiscard]] std::size_t damage_left(std::size_t from, std::size_t to) const;

 private:
  enum class Way : std::uint8_t { open, silent, refused };
  // Bytes of one direction of a connection.
  struct Flow {
    std::size_t from = 0;
    std::size_t to = 0;
    int source = -1;
    int sink = -1;
    std::vector<char> waiting;
    bool ended = false;      // the source has no more
    bool told = false;       // and the sink knows
    bool sink_gone = false;  // what comes is dropped
  };
  struct Connection {
    Flow there;  // from the node that dialled
    Flow back;
    bool broken = false;
  };
  template <class T>
  using Pairs = std::array<std::array<std::atomic<T>, nodes_max>, nodes_max>;

  void run();
  void accept_one(std::size_t to);
  void dial(Connection& connection);
  // One look at everything; waits for a few milliseconds if there is nothing to do.
  void turn();
  void pull(Flow& flow, Flow& opposite, Connection& connection);
  void push(Flow& flow, Flow& opposite, Connection& connection);
  static void close(Connection& connection);
  // Datagrams to a node, and back.
  [[nodiscard]] std::unique_ptr<support::UdpRelay> relay(std::size_t to, std::uint16_t port);
  [[nodiscard]] bool passes(const Flow& flow) const { return way(flow.from, flow.to) == Way::open; }
  [[nodiscard]] Way way(std::size_t from, std::size_t to) const { return ways_[from][to].load(); }

  std::vector<int> listeners_;         // by node
  std::vector<std::uint16_t> ports_;   // of the nodes themselves
  std::list<Connection> connections_;  // the thread's
  Pairs<Way> ways_{};
  Pairs<std::size_t> damages_{};
  std::vector<std::unique_ptr<support::UdpRelay>> relays_;  // by node
  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

}  // namespace aspen::e2e
