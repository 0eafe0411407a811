// Goal: on a server that does one thing at a time, a flood does not make a quiet client wait for
// all of it, and the server stays busy. Without a backlog nobody waits.
#include "node/api/rpc/fair_queue.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <vector>

#include "node/base/prng.h"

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
    Instant started;
  };
  void send(const std::shared_ptr<Flow>& flow) {
    quiet_waits_ = quiet_waits_ || flow == quiet_;
    Request request{{flow.get(), Lane::read, 100, now_}, now_, now_};
    if (queue_.enter(request.ticket)) return running_.push_back(request);
    EXPECT_TRUE(queue_.wait(request.ticket, [this, request] {
      running_.push_back({request.ticket, request.sent, now_});
      return true;
    }));
  }
  Request serve() {
    const Request request = running_.front();
    running_.pop_front();
    const bool large = request.ticket.flow == flood_.get();
    quiet_waits_ = quiet_waits_ && large;
    const Duration queued = now_ - request.started;
    now_ = now_ + microseconds(large ? 1000 : 100);
    queue_.leave(request.ticket, {now_, now_ - request.started, queued, large ? 500'000U : 100U});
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

// Method: rounds of 200 requests of one client and one of another, all answered together.
class Rounds : public testing::Test {
 protected:
  // Whether all start at once.
  bool run(bool shared, Duration took, Duration queued) {
    std::vector<FairQueue::Ticket> tickets(200, {heavy_.get(), Lane::write, 4096, now_});
    if (shared) tickets.insert(tickets.begin(), {light_.get(), Lane::write, 100, now_});
    std::vector<FairQueue::Ticket> running;
    for (FairQueue::Ticket& ticket : tickets) {
      if (queue_.enter(ticket)) running.push_back(ticket);
    }
    now_ = now_ + took;
    for (const FairQueue::Ticket& ticket : running)
      queue_.leave(ticket, {now_, took, queued, 100, took - queued});
    return running.size() == tickets.size();
  }

 private:
  NullTelemetry telemetry_;
  FairQueue queue_{telemetry_};
  Instant now_{1};
  std::shared_ptr<Flow> light_ = queue_.flow(FairQueue::Of::connection, "light", now_);
  std::shared_ptr<Flow> heavy_ = queue_.flow(FairQueue::Of::connection, "heavy", now_);
};

TEST_F(Rounds, SlowAndUnevenSyncsHoldNobodyBack) {
  Prng random(1);
  ASSERT_TRUE(run(false, microseconds(20'000), microseconds(500)));
  for (int round = 0; round < 500; ++round)
    ASSERT_TRUE(run(true, microseconds(5000 + random.below(50'000)), microseconds(500))) << round;
}

TEST_F(Rounds, NobodyFloodsTheLogOfAFastDisk) {
  ASSERT_TRUE(run(false, microseconds(500), Duration::zero()));
  EXPECT_FALSE(run(true, microseconds(500), Duration::zero()));
}

TEST_F(Rounds, ABacklogIsLimitedOnlyWhileTheMemberIsShared) {
  const Duration took = std::chrono::milliseconds(100);
  for (int round = 0; round < 5; ++round) ASSERT_TRUE(run(false, took, took / 2));
  EXPECT_FALSE(run(true, took, took / 2));
  for (int round = 0; round < 30; ++round) static_cast<void>(run(false, took, took / 2));
  EXPECT_TRUE(run(false, took, took / 2));
}

}  // namespace
}  // namespace aspen::rpc
