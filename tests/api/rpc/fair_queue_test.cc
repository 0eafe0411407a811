// Goal: on a server that does one thing at a time, a flood does not make a quiet client wait for
// all of it, and the server stays busy.
#include "node/api/rpc/fair_queue.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

namespace aspen::rpc {
namespace {

using std::chrono::microseconds;

// Each client sends its next request when it has an answer; the quiet one pauses first.
class OneServer {
 public:
  // The quiet client's slowest answer in the last of ten seconds.
  Duration run(std::size_t flood_requests) {
    for (int i = 0; i < 1000; ++i) {
      send(quiet_);
      serve();
    }
    for (std::size_t i = 0; i < flood_requests; ++i) send(flood_);
    const Instant end = now_ + std::chrono::seconds(10);
    Duration slowest{};
    while (now_ < end) {
      if (!quiet_waits_) send(quiet_);
      EXPECT_FALSE(running_.empty());
      const Request done = serve();
      if (done.ticket.flow == flood_.get()) {
        ++flood_served;
        send(flood_);
      } else if (end - now_ < std::chrono::seconds(1)) {
        slowest = std::max(slowest, now_ - done.sent);
      }
    }
    return slowest;
  }
  std::size_t flood_served = 0;

 private:
  struct Request {
    FairQueue::Ticket ticket;
    Instant sent;
  };
  void send(const std::shared_ptr<Flow>& flow) {
    quiet_waits_ = quiet_waits_ || flow == quiet_;
    Request request{{flow.get(), Lane::read, 100}, now_};
    if (queue_.enter(request.ticket)) return running_.push_back(request);
    EXPECT_TRUE(queue_.wait(request.ticket, [this, request] {
      running_.push_back(request);
      return true;
    }));
  }
  Request serve() {
    const Request request = running_.front();
    running_.pop_front();
    const bool large = request.ticket.flow == flood_.get();
    quiet_waits_ = quiet_waits_ && large;
    now_ = now_ + microseconds(large ? 1000 : 100);
    queue_.leave(request.ticket, {now_, now_ - request.sent, large ? 500'000U : 100U});
    return request;
  }

  NullTelemetry telemetry_;
  FairQueue queue_{telemetry_};
  Instant now_{1};
  std::shared_ptr<Flow> quiet_ = queue_.flow(FairQueue::Of::principal, "quiet", now_);
  std::shared_ptr<Flow> flood_ = queue_.flow(FairQueue::Of::principal, "flood", now_);
  std::deque<Request> running_;
  bool quiet_waits_ = false;
};

TEST(FairQueue, AQuietClientWaitsForFewRequestsOfAFlood) {
  OneServer server;
  EXPECT_LE(server.run(100), microseconds(5000));
  EXPECT_GT(server.flood_served, 8000U);
}

}  // namespace
}  // namespace aspen::rpc
