// An actor that follows the keys below a prefix. Usage: store-client ENDPOINT...
#include <aspen/actor.h>
#include <aspen/store_client.h>

#include <cstdio>

using namespace std::chrono_literals;
namespace store = aspen::store;

struct Reload {};

// Prints the first change below /config/, and stops.
struct Follower : aspen::Actor<Follower, Reload> {
  Follower(aspen::StoreRef ref, store::Revision from) : cluster(ref), seen(from) {}
  aspen::StoreRef cluster;
  store::Revision seen;
  aspen::TimerHandle retry;

  void post_start(aspen::Context<Follower>& context) { on(Reload{}, context); }
  void on(Reload, aspen::Context<Follower>& context) {
    context.ask(cluster, store::Watch{"/config/", store::prefix_end("/config/"), seen}, 5s,
                [](Follower& self, aspen::Result<store::Changes>&& changes, auto& own) {
                  self.retry = own.after(changes ? 0ms : 100ms, Reload{});
                  if (!changes) return;
                  self.seen = changes->revision;
                  for (const store::Event& event : changes->events) self.show(event.item, own);
                });
  }
  void show(const store::KeyValue& item, aspen::Context<Follower>& context) {
    std::printf("%s = %s\n", item.key.c_str(), item.value.c_str());
    context.stop();
  }
};

int main(int argc, char** argv) {
  aspen::ThreadSystem system;
  const auto cluster = aspen::connect_store(system, {.endpoints = {argv + 1, argv + argc}}).value();
  const store::Range before = system.ask(cluster, store::Get{"/config/color"}).value();
  const store::Revision read = before.items.empty() ? 0 : before.items[0].mod_revision;
  const store::Txn swap{.when = {{.key = "/config/color", .number = read}},
                        .then = {store::Put{"/config/color", "blue"}}};
  if (!system.ask(cluster, swap).value().succeeded) return 1;

  const auto follower =
      system.spawn<Follower>({.restart = aspen::Restart::temporary}, cluster, before.revision);
  return system.await_end(follower.value()) ? 0 : 1;
}
// prints: /config/color = blue
