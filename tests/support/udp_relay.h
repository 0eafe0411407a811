// A bad network of one's own, for datagrams to one port of loopback: they are lost, overtake each
// other, or do not pass at all, and callers may appear at other addresses, as behind a router that
// has forgotten them. What is lost follows from the seed and the order of the datagrams.
//
// Owner: one test. Threads: one of its own moves the datagrams; the functions are for any. Bound:
// held_max datagrams that wait to be overtaken.
#pragma once

#include <netinet/in.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "node/base/prng.h"

namespace aspen::support {

class UdpRelay {
 public:
  enum class Way : std::uint8_t { there, back };  // from the caller, and to it
  // Whether the datagrams of a caller, known by its port, pass now. The relay's thread asks.
  using Passes = std::function<bool(std::uint16_t caller, Way way)>;

  // Takes datagrams at `port` and passes them on to `target`, and the answers back.
  UdpRelay(std::uint16_t port, std::uint16_t target, Passes passes = nullptr,
           std::uint64_t seed = 1);
  ~UdpRelay();
  UdpRelay(const UdpRelay&) = delete;
  UdpRelay& operator=(const UdpRelay&) = delete;

  // Of a thousand datagrams, in each direction.
  void lose(std::uint32_t per_mille) { lost_ = per_mille; }
  void let_overtake(std::uint32_t per_mille) { overtaken_ = per_mille; }
  void cut() { cut_ = true; }
  // What came until then is lost.
  void heal();
  // The target sees all callers at new addresses from now on.
  void move_callers() { moves_ = true; }
  [[nodiscard]] std::size_t passed() const { return passed_; }

 private:
  static constexpr std::size_t held_max = 16;
  struct Datagram {
    std::string bytes;
    int to = -1;  // a file; the caller's address if it is that of the port
    sockaddr_in caller{};
  };

  void run();
  void turn();
  void read_port();
  void read_caller(std::uint16_t caller, int file);
  void pass(Datagram datagram);
  void send(const Datagram& datagram);
  [[nodiscard]] int file_of(const sockaddr_in& caller);
  void forget_callers();

  const std::uint16_t target_;
  const Passes passes_;  // may be empty
  int port_;
  Prng prng_;
  std::map<std::uint16_t, std::pair<int, sockaddr_in>>
      callers_;  // by port: the file towards target
  std::deque<Datagram> held_;
  std::atomic<std::uint32_t> lost_{0};
  std::atomic<std::uint32_t> overtaken_{0};
  std::atomic<bool> cut_{false};
  std::atomic<std::uint64_t> turns_{0};
  std::atomic<bool> moves_{false};
  std::atomic<bool> stopping_{false};
  std::atomic<std::size_t> passed_{0};
  std::thread thread_;  // last: it uses the others
};

}  // namespace aspen::support
