// Accepts connections on a thread of its own, on an EventLoop, and hands them to a callback. It is
// part of the installed library; Aspen's own servers accept on their own loops.
//
// Owner: the server, which destroys the loop before its connections.
#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <memory>
#include <thread>
#include <vector>

#include "node/base/error.h"
#include "node/net/tcp/acceptor.h"
#include "node/net/tcp/event_loop.h"
#include "node/net/tcp/file.h"

namespace aspen::net::tcp {

class AcceptLoop {
 public:
  // What comes in at these sockets is served there, from the loop's thread. A client whose machine
  // is gone is found by the system after a minute of silence.
  struct Door {
    std::vector<Acceptor> acceptors;
    std::function<void(File connection, int listening)> serve;
  };

  // Possible errors: unavailable (out of files; detail: errno).
  [[nodiscard]] static Result<std::unique_ptr<AcceptLoop>> start(std::vector<Door> doors);
  // Nobody is accepted any more, and the addresses are free.
  ~AcceptLoop();
  AcceptLoop(const AcceptLoop&) = delete;
  AcceptLoop& operator=(const AcceptLoop&) = delete;

 private:
  struct Socket;
  AcceptLoop(std::vector<Door> doors, std::unique_ptr<EventLoop> events);

  std::vector<Door> doors_;
  const std::unique_ptr<EventLoop> events_;
  std::list<Socket> sockets_;
  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

}  // namespace aspen::net::tcp
