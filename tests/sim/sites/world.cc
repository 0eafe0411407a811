#include "tests/sim/sites/world.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "node/base/assert.h"

namespace aspen::sim::sites {
namespace {

constexpr std::array site_names{"east", "west", "north"};

void initialise(World& world, std::size_t site) {
  pipeline::InitRequest request;
  request.standby = site > 0 && site < world.replicas && world.dice.percent(50);
  for (const std::string& name : world.endpoints(site, site).endpoints)
    request.members.push_back({name, name + ":2380", {name + ":2379"}});
  world.sleep(100 * millisecond);
  std::ranges::find(world.machines, site, &Machine::site)
      ->pipeline()
      .submit(std::move(request), {world.sim().now() + std::chrono::seconds(5)}, [](auto&&) {});
  const bool serves = world.await(
      10 * second, [&] { return world.connect(site, site)->standby_status().has_value(); });
  ASPEN_ASSERT(serves);
}

Time outage(World& world) {
  return world.dice.log_uniform(100 * millisecond, 8 * second);
}

// Of one member, or of its whole site.
void cut_power(World& world) {
  const Machine& chosen = world.machines[world.dice.below(world.machines.size())];
  const bool all = world.dice.percent(40);
  world.count(Site::power_loss);
  world.tell(chosen.site, all ? "loses power" : chosen.name + " loses power");
  for (Machine& each : world.machines) {
    if (&each == &chosen || (all && each.site == chosen.site)) each.lose_power();
  }
  world.sleep(outage(world));
  for (Machine& each : world.machines) {
    if (each.router() == nullptr) each.start();
  }
}

void cut_member(World& world) {
  world.count(Site::partition);
  world.network.part({world.machines[world.dice.below(world.machines.size())].name});
  world.sleep(outage(world));
  world.network.open_all();
}

void cut_site(World& world) {
  const std::size_t site = world.dice.below(site_count);
  world.count(Site::partition);
  world.cut_until[site] = world.now() + outage(world);
  world.tell(site, fmt::format("is cut off until {} ms", world.cut_until[site] / millisecond));
}

void cut_location(World& world) {
  world.count(Site::location_outage);
  world.location_down_until = world.now() + outage(world);
}

}  // namespace

World::World(const RunOptions& options, const std::string& in, Dice seeded)
    : Simulation(options, seeded.next()),
      dice(seeded),
      network(
          [this](Duration delay, std::function<void()> event) {
            sim().schedule(sim().now() + delay, std::move(event));
          },
          Prng(dice.next())),
      folder(in) {
  current = this;
  clock.offset =
      std::chrono::seconds(100'000'000);  // a date from which revision bumps can be taken
  for (std::size_t site = 0; site < site_count; ++site) {
    links.emplace_back(*this, site);
    for (int member = dice.percent(30) ? 3 : 1; member > 0; --member)
      machines.emplace_back(*this, site, fmt::format("{}{}", site_names[site], member)).start();
  }
}

void World::run() {
  const Threads::Id script = threads.start_process([this] {
    faulty = false;
    for (std::size_t site = 0; site < site_count; ++site) initialise(*this, site);
    load_tenant(*this);
    faulty = true;
    start_clients(*this);
    for (const auto fault : {cut_power, cut_member, cut_site, cut_location}) {
      if (dice.percent(50))
        repeat(dice.log_uniform(3 * second, 30 * second), [this, fault] { fault(*this); });
    }
    administer(*this);
  });
  while (threads.runs(script) && !violated()) {
    sim().run_for(std::chrono::milliseconds(10));
    if (now() > options().horizon + 940 * second)
      violate("liveness: each command ends", "one hangs");
  }
}

void World::repeat(Time mean_pause, const std::function<void()>& step) {
  threads.start_process([this, mean_pause, step] {
    for (sleep(dice.exponential(mean_pause)); faulty; sleep(dice.exponential(mean_pause))) step();
  });
}

bool World::await(Time limit, const std::function<bool()>& done) {
  for (const Time end = now() + limit; now() < end; sleep(limit / 100)) {
    if (done()) return true;
  }
  return false;
}

// The names of temporary folders differ from run to run.
void World::tell(std::size_t site, const std::string& text) {
  std::string line = fmt::format("{:5} {}", site_names[site], text);
  for (std::size_t at = 0; (at = line.find(folder)) != std::string::npos;)
    line.erase(at, folder.size());
  trace(nobody, line.substr(0, line.find(".aspen-check-")));
}

client::Options World::endpoints(std::size_t from, std::size_t to) {
  client::Options options;
  options.transport = &links[from];
  for (const Machine& each : machines) {
    if (each.site == to) options.endpoints.push_back(each.name);
  }
  std::swap(options.endpoints[0], options.endpoints[dice.below(options.endpoints.size())]);
  return options;
}

}  // namespace aspen::sim::sites
