// Accepts connections on a thread of its own and hands them to whoever serves them.
//
// Owner: a port, which ends it before it ends what serves the connections.
#pragma once

#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "node/base/error.h"
#include "node/net/tcp/acceptor.h"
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
  AcceptLoop(std::vector<Door> doors, File event);
  void run();

  std::vector<Door> doors_;
  File event_;
  std::thread thread_;  // last: it uses the others
};

}  // namespace aspen::net::tcp
