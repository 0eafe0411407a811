#include "operator/kube/key_queue.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <vector>

namespace aspen::kube {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

const NamespacedName a{"blue", "a"};
const NamespacedName b{"blue", "b"};

Instant at(Duration since_start) {
  return Instant{0} + since_start;
}

TEST(KeyQueue, AKeyWaitsOnceHoweverOftenItIsAdded) {
  KeyQueue queue(Prng(1));
  queue.add(a, at(seconds(1)));
  queue.add(b, at(seconds(2)));
  queue.add(a, at(seconds(3)));
  const auto first = queue.try_take(at(seconds(4)));
  ASSERT_TRUE(first);
  EXPECT_EQ(first->key, a);
  EXPECT_EQ(first->waited, Duration(seconds(3))) << "since the first of its adds";
  EXPECT_EQ(queue.try_take(at(seconds(4)))->key, b);
  EXPECT_FALSE(queue.try_take(at(seconds(4))));
}

TEST(KeyQueue, AKeyHasNeverTwoTurnsAtATime) {
  KeyQueue queue(Prng(1));
  queue.add(a, at(seconds(1)));
  ASSERT_TRUE(queue.try_take(at(seconds(1))));
  queue.add(a, at(seconds(2)));
  EXPECT_FALSE(queue.try_take(at(seconds(2)))) << "it is processing";
  queue.invariants();
  queue.done(a, at(seconds(3)));
  EXPECT_TRUE(queue.try_take(at(seconds(3)))) << "it was added meanwhile";
  queue.done(a, at(seconds(4)));
  EXPECT_FALSE(queue.try_take(at(seconds(4))));
}

TEST(KeyQueue, TheEarliestTimeCounts) {
  KeyQueue queue(Prng(1));
  queue.add_at(a, at(seconds(10)), at(seconds(0)));
  queue.add_at(a, at(seconds(5)), at(seconds(0)));
  queue.add_at(a, at(seconds(20)), at(seconds(0)));
  EXPECT_EQ(queue.next_due(), at(seconds(5)));
  EXPECT_FALSE(queue.try_take(at(milliseconds(4999))));
  EXPECT_TRUE(queue.try_take(at(seconds(5))));
  queue.done(a, at(seconds(5)));
  EXPECT_FALSE(queue.try_take(at(seconds(100)))) << "the later times were the same wish";
  EXPECT_EQ(queue.next_due(), Instant::never());
}

TEST(KeyQueue, BackOffDoublesToItsLimitAndSuccessForgetsIt) {
  KeyQueue queue(Prng(7));
  Instant now{0};
  std::vector<Duration> waits;
  for (int i = 0; i < 20; ++i) {
    waits.push_back(queue.add_after_failure(a, now));
    now += seconds(200);
    ASSERT_TRUE(queue.try_take(now));
    queue.done(a, now);
  }
  Duration ceiling = milliseconds(5);
  for (const Duration wait : waits) {
    EXPECT_GE(wait, ceiling / 2);
    EXPECT_LE(wait, ceiling);
    ceiling = std::min<Duration>(ceiling * 2, seconds(120));
  }
  EXPECT_EQ(queue.failures(a), 20U);
  queue.forget(a);
  EXPECT_LE(queue.add_after_failure(a, now), Duration(milliseconds(5)));
}

TEST(KeyQueue, ManyFailingKeysComeNoFasterThanTheRate) {
  KeyQueue queue(Prng(7));
  Duration longest{0};
  for (int i = 0; i < 200; ++i) {
    longest = std::max(longest, queue.add_after_failure({"blue", std::to_string(i)}, Instant{0}));
  }
  // A hundred at once, then ten a second.
  EXPECT_GE(longest, Duration(seconds(9)));
  EXPECT_LE(longest, Duration(seconds(11)));
}

// Random calls against a plain model: who was added since its last turn has another one, nobody
// has two at a time, and nobody is lost.
TEST(KeyQueue, NoKeyIsLostOrTakenTwice) {
  const std::uint64_t seed = 20261125;
  SCOPED_TRACE("seed " + std::to_string(seed));
  Prng prng(seed);
  KeyQueue queue(Prng(3));
  std::set<NamespacedName> wanted;
  std::set<NamespacedName> processing;
  std::map<NamespacedName, Instant> later;
  Instant now{0};
  for (int step = 0; step < 20'000; ++step) {
    const NamespacedName key{"blue", std::to_string(prng.below(8))};
    switch (prng.below(5)) {
      case 0:
        queue.add(key, now);
        wanted.insert(key);
        break;
      case 1: {
        const Instant due = now + milliseconds(1 + prng.below(50));
        queue.add_at(key, due, now);
        const auto known = later.emplace(key, due).first;
        known->second = std::min(known->second, due);
        break;
      }
      case 2:
        now += milliseconds(prng.below(20));
        break;
      case 3: {
        const auto turn = queue.try_take(now);
        std::erase_if(later, [&](const auto& each) {
          if (each.second <= now) wanted.insert(each.first);
          return each.second <= now;
        });
        const bool some = std::ranges::any_of(
            wanted, [&](const NamespacedName& each) { return !processing.contains(each); });
        ASSERT_EQ(turn.has_value(), some) << "step " << step;
        if (!turn) break;
        ASSERT_EQ(wanted.erase(turn->key), 1U);
        ASSERT_TRUE(processing.insert(turn->key).second);
        break;
      }
      case 4:
        if (processing.erase(key) == 1) queue.done(key, now);
        break;
    }
    queue.invariants();
  }
}

}  // namespace
}  // namespace aspen::kube
