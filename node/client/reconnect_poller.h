// Lets connection attempts proceed while no call waits for them. For this library alone.
//
// gRPC reconnects by itself, but serves its sockets only on threads that wait in it, and otherwise
// once in five seconds. Calls to a server that cannot be reached fail without waiting. So each
// attempt would time out between two steps of its handshake, long after the server is back.
//
// Thread: any.
#pragma once

#include <memory>
#include <mutex>

namespace aspen::client {

class ReconnectPoller {
 public:
  // From now until this object ends, a thread waits in gRPC. All objects share that thread.
  void start();

 private:
  class Loop;

  std::once_flag started_;
  std::shared_ptr<Loop> loop_;
};

}  // namespace aspen::client
