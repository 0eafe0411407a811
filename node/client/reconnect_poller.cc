#include "node/client/reconnect_poller.h"

#include <grpcpp/completion_queue.h>

#include <thread>

#include "node/base/assert.h"
#include "node/port/thread_name.h"

namespace aspen::client {

// gRPC has one epoll set, so a wait on any queue serves the sockets of all channels.
class ReconnectPoller::Loop {
 public:
  Loop() : thread_([this] { run(); }) {}
  ~Loop() { queue_.Shutdown(); }
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

 private:
  void run() {
    name_this_thread("reconnect");
    void* tag = nullptr;
    bool ok = false;
    const bool got_event = queue_.Next(&tag, &ok);
    ASPEN_ASSERT(!got_event);
  }

  ::grpc::CompletionQueue queue_;
  std::jthread thread_;  // last: it ends first
};

void ReconnectPoller::start() {
  std::call_once(started_, [this] {
    static std::mutex mutex;
    static std::weak_ptr<Loop> shared;
    const std::lock_guard lock(mutex);
    loop_ = shared.lock();
    if (loop_ == nullptr) shared = loop_ = std::make_shared<Loop>();
  });
}

}  // namespace aspen::client
