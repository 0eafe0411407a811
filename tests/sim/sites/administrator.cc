// Runs the real followers, backups and commands. It repeats and abandons them, and gives them to
// the wrong cluster and in the wrong order.
#include <fmt/format.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/backup/backups.h"
#include "node/backup/continuous_backup.h"
#include "node/backup/location.h"
#include "node/replication/prefix/prefix_move.h"
#include "node/replication/prefix/prefix_restore.h"
#include "node/replication/standby/follower.h"
#include "node/replication/standby/promotion.h"
#include "tests/sim/sites/world.h"

namespace aspen::sim::sites {
namespace {

class Administrator {
 public:
  explicit Administrator(World& world) : world_(world), model_(world.model), dice_(world.dice) {}

  void run() {
    for (std::size_t site = 0; site < world_.replicas; ++site) {
      supervise(followers_[site], [this, site] { follow(site); });
      supervise(archivers_[site], [this, site] { archive(site); });
    }
    for (const auto step :
         {&Administrator::switch_over, &Administrator::fail_over_anywhere, &Administrator::blunder,
          &Administrator::move, &Administrator::move_and_fail_over, &Administrator::restore_prefix,
          &Administrator::back_up, &Administrator::kill_service}) {
      if (dice_.percent(60))
        world_.repeat(dice_.log_uniform(4 * second, 30 * second),
                      [this, step] { (this->*step)(); });
    }
    world_.repeat(5 * second, [this] { demote_former_primaries(); });
    world_.repeat(3 * second, [this] { check_random_restore(world_); });
    world_.sleep(world_.options().horizon);
    world_.faulty = false;
    world_.sleep(10 * second);  // the longest outage
    check_end();
  }

 private:
  backup::Progress progress(std::size_t site, const char* program) {
    return [this, site, program](const std::string& line) {
      world_.tell(site, program + (": " + line));
    };
  }

  template <class T>
  client::Outcome<T> told(std::size_t site, const char* program, client::Outcome<T> outcome) {
    progress(site, program)(outcome ? "done" : outcome.error().message);
    return outcome;
  }

  // Waits for its end, unless it is killed before.
  void command(const std::function<void()>& body) {
    const bool abandoned = world_.faulty && dice_.percent(25);
    const Time patience = abandoned ? dice_.log_uniform(millisecond, 3 * second) : 20 * second;
    const Threads::Id process = world_.threads.start_process(body);
    ++commands_;
    if (!world_.threads.join(process, world_.sim().now() + to_duration(patience))) kill(process);
    --commands_;
  }

  void kill(Threads::Id process) {
    if (world_.threads.runs(process)) world_.count(Site::program_killed);
    world_.threads.kill(process);
  }

  // As a service manager.
  void supervise(Threads::Id& process, const std::function<void()>& body) {
    world_.threads.start_process([this, &process, body,
                                  pause = dice_.log_uniform(second / 4, 16 * second)] {
      for (;;
           world_.sleep(world_.faulty ? std::min(dice_.exponential(pause), 20 * second) : second))
        world_.threads.join(process = world_.threads.start_process(body));
    });
  }

  void kill_service() {
    kill((dice_.percent(50) ? followers_ : archivers_)[dice_.below(world_.replicas)]);
  }

  std::size_t other_than(std::size_t site) {
    return (site + dice_.between(1, world_.replicas - 1)) % world_.replicas;
  }

  void follow(std::size_t site) {
    const bool astray = world_.faulty && dice_.percent(15);
    const std::size_t from = astray ? other_than(site) : model_.primary();
    if (from == site || !model_.is_replica(from)) return;
    const bool direct = !world_.faulty || !dice_.percent(by_location_);
    const auto source = direct ? replication::open_cluster_source(world_.endpoints(site, from), {})
                               : replication::open_location_source(world_.location, {}, {});
    const replication::FollowOptions options{
        direct ? std::to_string(from) : "the location",
        from == model_.primary() && direct ? model_.of(site).source.revision : 0,
        {},
        progress(site, "follower")};
    told(site, "follower",
         replication::follow_source(*world_.connect(site, site), **source, options));
  }

  void archive(std::size_t site) {
    if (site != model_.primary()) return;
    const backup::Progress tell = progress(site, "backup follow");
    const auto ended =
        told(site, "backup follow",
             backup::run_continuous_backup(world_.endpoints(site, site),
                                           {world_.location,
                                            std::chrono::seconds(dice_.between(1, 2)),
                                            {},
                                            tell,
                                            [&tell](const auto& each) { tell(each.log.name); }}));
    // As the refusal advises. Only a failover beside the location's history may cause it.
    if (ended.error().reason != Reason::foreign_location || site != model_.primary()) return;
    auto location = backup::Location::at(world_.location).value();
    if (!location.read() ||
        starts_with(model_.of(site).source.timelines, location.primary().timelines))
      return;
    world_.location += "+";
    for (std::size_t other = 0; other < world_.replicas; ++other)
      world_.threads.kill(archivers_[other]);
  }

  void back_up() {
    command([this, site = model_.primary()] {
      backup::BackupOptions options{world_.location};
      if (dice_.percent(30)) options.retention.keep = 2;
      told(site, "backup create", backup::create_backup(world_.endpoints(site, site), options));
    });
  }

  void demote(std::size_t site) {
    if (!model_.is_replica(site)) return;
    command([this, site] {
      const auto status = told(site, "demote", replication::demote(*world_.connect(site, site)));
      if (status) tokens_.push_back(status->demotion_token());
    });
  }

  // The manual forbids giving one token to two standbys.
  void promote(std::size_t site, const std::string& token) {
    const auto parsed = parse_demotion_token(token);
    if (parsed && parsed->cluster != model_.of(site).source.cluster)
      site = heirs_.emplace(token, site).first->second;
    command([this, site, token] {
      told(site, "promote",
           replication::promote(*world_.connect(site, site), token, std::chrono::seconds(3)));
    });
  }

  void switch_over() {
    const std::size_t site = model_.primary();
    demote(site);
    world_.sleep(dice_.exponential(second / 2));
    for (int i = 0; i < 3 && !tokens_.empty(); ++i) promote(other_than(site), tokens_.back());
  }

  void blunder() {
    const std::size_t site = dice_.below(world_.replicas);
    tokens_.empty() || dice_.percent(20) ? demote(site)
                                         : promote(site, tokens_[dice_.below(tokens_.size())]);
  }

  void demote_former_primaries() {
    for (std::size_t site = 0; site < world_.replicas; ++site) {
      if (site != model_.primary() && model_.of(site).is_primary()) demote(site);
    }
  }

  // The manual forbids failovers of two clusters at once.
  void fail_over(std::size_t site) {
    if (failing_over_.size() > failing_over_.count(site)) return;
    const auto running = failing_over_.insert(site);
    command([this, site] {
      const auto& issued = world_.model.versions(0);
      const kv::Revision highest = issued.empty() ? 0 : issued.rbegin()->first;
      const auto done =
          told(site, "failover", replication::fail_over(*world_.connect(site, site), 0));
      const bool bumped = done && done->before.role() != v1::CLUSTER_ROLE_PRIMARY &&
                          done->after.timelines().rbegin()->nonce() == 0;
      if (bumped && done->after.header().revision() <= highest)
        world_.violate(unique_revisions, fmt::format("a failover went below {}", highest));
    });
    failing_over_.erase(running);
  }

  void fail_over_anywhere() { fail_over(dice_.below(world_.replicas)); }

  void move() {
    if (world_.replicas == site_count) return;
    std::size_t from = world_.replicas;
    std::size_t to = model_.primary();
    const bool arrived = model_.of(from).tenant_fence().state != auth::Fence::State::none &&
                         model_.of(to).tenant_fence().state != auth::Fence::State::restoring;
    if (arrived != dice_.percent(10)) std::swap(from, to);
    command([this, from, to] {
      const replication::MoveOptions options{
          .prefix = tenant, .existing = replication::ExistingKeys::replace, .checks_space = false};
      world_.tell(from, "prefix move begins");
      told(from, "prefix move",
           replication::move_prefix(*world_.connect(from, from), *world_.connect(from, to),
                                    options));
    });
  }

  // The standby falls behind during a move, and takes over after it.
  void move_and_fail_over() {
    if (world_.replicas == site_count) return;
    const std::size_t standby = other_than(model_.primary());
    world_.threads.start_process([this, standby] {
      const auto copies = [&] {
        return model_.of(standby).tenant_fence().state == auth::Fence::State::restoring;
      };
      if (!world_.await(second, copies)) return;
      world_.cut_until[standby] = world_.now() + 3 * second;
      kill(followers_[standby]);
    });
    move();
    fail_over(standby);
    world_.cut_until[standby] = 0;
    move();
  }

  void restore_prefix() {
    command([this, site = model_.primary()] {
      replication::PrefixRestoreOptions options{
          tenant, world_.location, "", {}, replication::ExistingKeys::replace};
      options.point.until =
          world_.clock.wall().ns / 1'000'000'000 - static_cast<std::int64_t>(dice_.between(3, 20));
      if (told(site, "prefix restore",
               replication::restore_prefix(*world_.connect(site, site), options)))
        world_.count(Site::prefix_restore);
    });
  }

  // The manual's steps lead back to one primary, whose standbys and backups have all its writes.
  void check_end() {
    const auto is_settled = [this] {
      if (commands_ > 0) return false;
      if (!model_.of(model_.primary()).is_primary()) fail_over(model_.primary());
      demote_former_primaries();
      return model_.of(model_.primary()).is_primary();
    };
    if (!world_.await(60 * second, is_settled))
      return world_.violate("liveness: a primary after healing", "there is none");
    const kv::SourceState& primary = model_.of(model_.primary()).source;
    for (std::size_t site = 0; site < world_.replicas; ++site) {
      const kv::SourceState& own = model_.of(site).source;
      // A cluster's revision never goes back, so one that is ahead must be recreated.
      if (own.revision >= primary.revision && own.timelines != primary.timelines) continue;
      world_.threads.kill(followers_[site]);
      if (!world_.await(30 * second, [&] { return own.revision == primary.revision; }))
        world_.violate("liveness: a standby catches up", std::to_string(site));
      if (&own != &primary) world_.count(Site::standby_caught_up);
    }
    const auto has_all = [&] {
      return check_newest_restore(world_) ==
             &model_.version_at(primary.timelines, primary.revision);
    };
    if (!world_.await(100 * second, has_all))
      world_.violate("liveness: the backups catch up", "a restore lacks writes");
    for (int i = 0; i < 10; ++i) check_random_restore(world_);
  }

  World& world_;
  const Model& model_;
  Dice& dice_;
  const std::uint64_t by_location_ = 50 * dice_.below(3);  // percent of the followers
  std::array<Threads::Id, site_count> followers_{};
  std::array<Threads::Id, site_count> archivers_{};
  std::vector<std::string> tokens_;
  std::map<std::string, std::size_t> heirs_;  // by token
  std::multiset<std::size_t> failing_over_;
  int commands_ = 0;  // that run
};

}  // namespace

void administer(World& world) {
  static Administrator administrator(world);  // its processes outlive this call
  administrator.run();
}

}  // namespace aspen::sim::sites
