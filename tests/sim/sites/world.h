// One run: three clusters, a backup location, their clients and their administrator. It is never
// destroyed (threads.h).
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "node/actors/sim/sim_transport.h"
#include "tests/sim/simulation.h"
#include "tests/sim/sites/link.h"
#include "tests/sim/sites/machine.h"
#include "tests/sim/sites/model.h"
#include "tests/sim/sites/threads.h"

namespace aspen::sim::sites {

inline constexpr const char* unique_revisions = "no revision or fencing token is issued twice";

enum class Site : std::uint8_t {
  write,
  watch_event,
  watch_across_clusters,
  power_loss,
  partition,
  location_outage,
  program_killed,
  switchover,
  failover,
  move,
  prefix_restore,
  restore,
  restore_to_time,
  restore_of_leases_and_users,
  restore_in_journal_gap,
  restore_across_switchover,
  restore_across_failover,
  standby_caught_up,
  end,
};

struct World final : Simulation {
  // `in`: an empty folder, for the backup location and for restores. `seeded` makes every draw.
  World(const RunOptions& options, const std::string& in, Dice seeded);

  // To the end, or to the first violation.
  void run();

  void sleep(Time time) { threads.sleep(to_duration(time)); }
  // Starts a process that takes this step, with pauses, for as long as there are faults.
  void repeat(Time mean_pause, const std::function<void()>& step);
  // False if it does not hold within that time.
  [[nodiscard]] bool await(Time limit, const std::function<bool()>& done);
  void tell(std::size_t site, const std::string& text);

  [[nodiscard]] bool is_cut(std::size_t from, std::size_t to) const {
    return from != to && now() < std::max(cut_until[from], cut_until[to]);
  }
  // For a program at the site `from`.
  [[nodiscard]] client::Options endpoints(std::size_t from, std::size_t to);
  [[nodiscard]] std::unique_ptr<client::Client> connect(std::size_t from, std::size_t to) {
    return client::Client::create(endpoints(from, to)).value();
  }

  static inline World* current = nullptr;

  Dice dice;
  node::HostClock clock{sim()};
  node::HostEntropy entropy{Prng(dice.next())};
  SimNetwork network;  // between the members of a cluster
  Threads threads{sim()};
  Model model{*this};
  std::deque<Machine> machines;
  std::deque<Link> links;  // by site
  const std::string folder;
  std::string location = folder + "/backups";
  // The first sites are a primary and its standbys. Any other is an independent cluster.
  const std::size_t replicas = dice.percent(25) ? 3 : 2;
  const std::size_t tenant_keys = dice.percent(50) ? 300 : 5;
  const Time site_delay = dice.log_uniform(millisecond, 60 * millisecond);
  const Time delay_max = dice.percent(30) ? 8 * second : second / 2;  // of a late message
  bool faulty = true;
  std::array<Time, site_count> cut_until{};
  Time location_down_until = 0;
};

// clients.cc
void load_tenant(World& world);
void start_clients(World& world);
// administrator.cc: it returns when all has healed, and was checked.
void administer(World& world);
// restores.cc. Null: the restore was refused.
void check_random_restore(World& world);
[[nodiscard]] const Version* check_newest_restore(World& world);

}  // namespace aspen::sim::sites
