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
  [[nodiscard]] bool wait() {
    return done_.get_future().wait_for(std::chrono::minutes(1)) == std::future_status::ready;
  }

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
  ASSERT_TRUE(one->wait());
  ASSERT_TRUE(other->wait());
}

TEST(BackgroundThread, ForgetsWhoIsGone) {
  BackgroundThread background("test", std::chrono::milliseconds(1));
  auto gone = std::make_shared<CountingWatcher>(1);
  background.add(gone);
  ASSERT_TRUE(gone->wait());
  const std::weak_ptr<CountingWatcher> trace = gone;
  gone.reset();
  const auto next = std::make_shared<CountingWatcher>(2);
  background.add(next);
  ASSERT_TRUE(next->wait());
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
