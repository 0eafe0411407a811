// The applications: they write, hold leases, change users, compact, and watch.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "node/base/assert.h"
#include "node/base/key_prefix.h"
#include "node/client/watch.h"
#include "tests/sim/sites/world.h"

namespace aspen::sim::sites {
namespace {

const std::string ordinary = "k/";

// Some clients have not heard of the last promotion.
std::size_t usual_site(World& world) {
  const std::size_t other = world.dice.below(site_count);
  return world.dice.percent(30) && world.model.is_replica(other) ? other : world.model.primary();
}

std::size_t tenant_site(World& world) {
  return world.replicas < site_count && world.dice.percent(50) ? world.replicas
                                                               : world.model.primary();
}

void put(World& world, std::size_t site, etcdserverpb::PutRequest request) {
  request.set_value(std::to_string(world.now()));
  const auto done = world.connect(site, site)->put(request);
  if (!done) return;
  world.count(Site::write);
  const auto& versions = world.model.versions(site);
  const auto found = versions.find(done->header().revision());
  if (found == versions.end() || found->second.changes[0].value != request.value())
    world.violate("an acknowledged write is in the history", request.key());
}

void write_key(World& world) {
  etcdserverpb::PutRequest request;
  request.set_key(ordinary + std::to_string(world.dice.below(8)));
  if (world.dice.percent(30))
    request.set_lease(static_cast<std::int64_t>(world.dice.between(1, 4)));
  put(world, usual_site(world), request);
}

void write_tenant(World& world) {
  etcdserverpb::PutRequest request;
  request.set_key(tenant + std::to_string(world.dice.below(world.tenant_keys)));
  request.set_ignore_lease(true);  // so it fails where the tenant has not arrived
  put(world, tenant_site(world), request);
}

void use_lease(World& world) {
  const std::size_t site = usual_site(world);
  const auto client = world.connect(site, site);
  etcdserverpb::LeaseGrantRequest request;
  request.set_id(static_cast<std::int64_t>(world.dice.between(1, 4)));
  request.set_ttl(static_cast<std::int64_t>(world.dice.between(2, 20)));
  if (!client->grant_lease(request, client::Repeat::freely))
    ASPEN_MAYBE(client->revoke_lease(request.id()).has_value());
}

void change_users(World& world) {
  const std::size_t site = usual_site(world);
  const auto send = [&](const auto& request) {
    etcdserverpb::AuthRoleAddResponse header;
    return world.links[site]
        .call(world.endpoints(site, site).endpoints[0], request, header,
              std::chrono::system_clock::now() + std::chrono::seconds(1))
        .has_value();
  };
  etcdserverpb::AuthRoleAddRequest add;
  add.set_name(std::to_string(world.dice.below(3)));
  etcdserverpb::AuthRoleDeleteRequest remove;
  remove.set_role(add.name());
  if (!send(add)) send(remove);
}

void compact(World& world) {
  const std::size_t site = tenant_site(world);
  etcdserverpb::CompactionRequest request;
  request.set_revision(world.model.of(site).source.revision);
  world.tell(site, fmt::format("compacts at {}", request.revision()));
  ASPEN_MAYBE(world.connect(site, site)->compact(request).has_value());
}

// A client that has listed a prefix, and must hear of every change since, or be told to list again.
class Watcher {
 public:
  Watcher(World& world, const std::string& prefix) : world_(world) {
    range.set_key(prefix);
    range.set_range_end(prefix_end(prefix));
  }

  // The site's revision, if it serves some keys of the prefix; else 0.
  kv::Revision served_at(std::size_t site) {
    etcdserverpb::RangeRequest request;
    request.set_key(range.key());
    request.set_range_end(range.range_end());
    request.set_limit(1);
    const auto listed = world_.connect(site, site)->range(request);
    return listed && listed->count() > 0 ? listed->header().revision() : 0;
  }

  bool list(std::size_t site) {
    const Timelines timelines = world_.model.of(site).source.timelines;
    const kv::Revision revision = served_at(site);
    seen_ = &world_.model.version_at(timelines, revision);
    range.set_start_revision(revision + 1);
    return revision > 0 && timelines == world_.model.of(site).source.timelines;
  }

  // For a second. `site`: any one with the history that the watch follows.
  client::Outcome<void> listen(client::Watch& watch, std::size_t site) {
    const auto events = watch.next({}, std::chrono::seconds(1));
    if (!events) return tl::unexpected(events.error());
    for (const mvccpb::Event& event : *events)
      hear(world_.model.versions(site).at(event.kv().mod_revision()));
    range.set_start_revision(watch.next_revision());
    return {};
  }

  // As etcd's clients resume: at the next revision, whichever cluster answers.
  client::Outcome<void> resume_at(std::size_t site) {
    const auto client = world_.connect(site, site);
    client::Watch watch(*client, range);
    world_.sleep(world_.dice.exponential(500 * millisecond));
    return listen(watch, site);
  }

  etcdserverpb::WatchCreateRequest range;

 private:
  void hear(const Version& version) {
    if (&version == seen_) return;
    const auto watched = [this](const kv::KeyValue& each) {
      return each.key.starts_with(range.key());
    };
    const Version* before = version.parent;
    while (before != nullptr && before != seen_ && std::ranges::none_of(before->changes, watched))
      before = before->parent;
    if (before != seen_)
      world_.violate(
          "a watch never silently misses an event",
          fmt::format("{}: {} follows {}", range.key(), version.revision, seen_->revision));
    world_.count(version.timelines == seen_->timelines ? Site::watch_event
                                                       : Site::watch_across_clusters);
    seen_ = &version;
  }

  World& world_;
  const Version* seen_ = nullptr;
};

// One watch, with the endpoints of two sites.
void watch_as_aspenctl(World& world) {
  const std::size_t site = world.model.primary();
  const std::size_t other = (site + 1) % world.replicas;
  Watcher watcher(world, ordinary);
  if (!world.model.is_replica(other) || !watcher.list(site)) return;
  client::Options options = world.endpoints(site, site);
  std::ranges::copy(world.endpoints(site, other).endpoints, std::back_inserter(options.endpoints));
  const auto client = client::Client::create(options).value();
  client::Watch watch(*client, watcher.range);
  while (watcher.listen(watch, site)) {
  }
}

void watch_as_etcdctl(World& world) {
  Watcher watcher(world, ordinary);
  for (bool valid = watcher.list(world.model.primary()); valid && world.faulty;) {
    const auto heard = watcher.resume_at(world.model.primary());
    valid = heard || client::may_pass(heard.error());
  }
}

void watch_tenant(World& world) {
  Watcher watcher(world, tenant);
  std::size_t site = tenant_site(world);
  for (bool valid = watcher.list(site); valid && world.faulty;) {
    const std::size_t other = tenant_site(world);
    const bool left = world.model.of(site).tenant_fence().state == auth::Fence::State::moved;
    if ((left || std::max(site, other) < world.replicas) && watcher.served_at(other) > 0)
      site = other;
    const auto heard = watcher.resume_at(site);
    valid = heard || heard.error().code != Code::compacted;
  }
}

}  // namespace

void load_tenant(World& world) {
  const auto client = world.connect(0, world.replicas % site_count);
  etcdserverpb::TxnRequest request;
  for (std::size_t i = 0; i < world.tenant_keys; ++i) {
    request.add_success()->mutable_request_put()->set_key(tenant + std::to_string(i));
    if (request.success_size() < 100 && i + 1 < world.tenant_keys) continue;
    const bool written =
        client->txn(std::exchange(request, {}), client::Repeat::freely).has_value();
    ASPEN_ASSERT(written);
  }
}

void start_clients(World& world) {
  const auto start = [&world](Time pause, void (*step)(World&)) {
    world.repeat(pause, [&world, step] { step(world); });
  };
  start(world.dice.log_uniform(100 * millisecond, 2 * second), write_key);
  start(500 * millisecond, write_tenant);
  start(second, use_lease);
  if (world.dice.percent(70)) start(3 * second, change_users);
  if (world.dice.percent(50)) start(15 * second, compact);
  start(100 * millisecond, watch_as_aspenctl);
  start(100 * millisecond, watch_as_etcdctl);
  start(100 * millisecond, watch_tenant);
}

}  // namespace aspen::sim::sites
