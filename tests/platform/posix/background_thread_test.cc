#include "node/platform/posix/background_thread.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <vector>

namespace aspen::platform::posix {
namespace {

// Tells when it has looked often enough.
class CountingWatcher final : public PeriodicTask {
 public:
  explicit CountingWatcher(int wanted) : left_(wanted) {}
  void on_tick() override {
    if (--left_ == 0) done_.set_value();
  }
  void wait() { done_.get_future().wait(); }

 private:
  std::atomic<int> left_;
  std::promise<void> done_;
};

TEST(BackgroundThread, LetsAllWatchersLookAgainAndAgain) {
  BackgroundThread background("test", std::chrono::milliseconds(1));
  const auto one = std::make_shared<CountingWatcher>(3);
  const auto other = std::make_shared<CountingWatcher>(5);
  background.add(one);
  background.add(other);
  one->wait();
  other->wait();
}

TEST(BackgroundThread, ForgetsWhoIsGone) {
  BackgroundThread background("test", std::chrono::milliseconds(1));
  auto gone = std::make_shared<CountingWatcher>(1);
  background.add(gone);
  gone->wait();
  const std::weak_ptr<CountingWatcher> trace = gone;
  gone.reset();
  const auto next = std::make_shared<CountingWatcher>(2);
  background.add(next);
  next->wait();
  EXPECT_TRUE(trace.expired());
}

TEST(BackgroundThread, DoesItsTasksInOrderWhileNobodyWatches) {
  BackgroundThread background("test", std::chrono::hours(1));
  std::vector<int> done;
  std::promise<void> last;
  for (int i = 0; i < 100; ++i) background.run([&done, i] { done.push_back(i); });
  background.run([&last] { last.set_value(); });
  last.get_future().wait();
  ASSERT_EQ(done.size(), 100U);
  EXPECT_TRUE(std::is_sorted(done.begin(), done.end()));
}

TEST(BackgroundThread, EndsWithWhatItIsDoing) {
  std::promise<void> begun;
  std::atomic<bool> done{false};
  {
    BackgroundThread background("test", std::chrono::hours(1));
    background.run([&] {
      begun.set_value();
      done = true;
    });
    begun.get_future().wait();
  }
  EXPECT_TRUE(done);
}

}  // namespace
}  // namespace aspen::platform::posix
