// Actors that cannot do without another.
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <string>

#include "tests/actors/runtime/on_both.h"

namespace aspen::actor {
namespace {

using namespace std::chrono_literals;

struct Noop {};
struct Engine final : Actor<Engine, Noop> {
  void on(Noop) {}
};

struct Wheel final : Actor<Wheel, Noop> {
  Wheel(RefTo<Engine> engine, Diary& diary) : engine_(engine), diary_(diary) {}
  void pre_start(Context<Wheel>& context) {
    EXPECT_TRUE(context.link(engine_));
    diary_.add("starts");
  }
  void post_stop(Context<Wheel>&) { diary_.add("ends"); }
  void on(Noop) {}
  RefTo<Engine> engine_;
  Diary& diary_;
};
struct Car final : Actor<Car, Noop> {
  Car(RefTo<Engine> engine, Diary& diary) : engine_(engine), diary_(diary) {}
  void pre_start(Context<Car>& context) {
    context.spawn<Wheel>({.restarts_max = 1, .backoff_max = 10ms}, engine_, std::ref(diary_));
  }
  void on(Noop) {}
  RefTo<Engine> engine_;
  Diary& diary_;
};

// One restart cannot help, as the engine is gone: so the car fails as well.
TEST(LinkLaw, WhoIsLinkedWithAnActorThatHasEndedFails) {
  on_both([](System& system, Diary& diary) {
    const auto engine = system.spawn<Engine>().value();
    const auto car =
        system.spawn<Car>({.restart = Restart::temporary}, engine, std::ref(diary)).value();
    ASSERT_TRUE(system.stop_and_wait(engine));
    ASSERT_TRUE(system.await_end(car));
    EXPECT_EQ(diary.take(), (Words{"starts", "ends", "starts", "ends"}));
    EXPECT_EQ(car.tell(Noop{}).error().code, Code::not_found);
  });
}

}  // namespace
}  // namespace aspen::actor
