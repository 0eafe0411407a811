#include "tests/sim/sites/model.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "node/auth/codec.h"
#include "node/auth/rights.h"
#include "node/base/checksum.h"
#include "node/kv/pull.h"
#include "node/kv/read_state.h"
#include "node/kv/reading.h"
#include "tests/sim/sites/world.h"

namespace aspen::sim::sites {
namespace {

using FenceState = auth::Fence::State;

std::uint64_t key_hash(const kv::KeyValue& pair) {
  if (pair.version == 0) return 0;
  return checksum64(fmt::format("{} {} {} {} {} {}", pair.key, pair.value, pair.create_revision,
                                pair.mod_revision, pair.version, pair.lease));
}

std::uint64_t tenant_hash(const kv::KeyValue& pair) {
  return pair.version != 0 && pair.key.starts_with(tenant) ? checksum64(pair.key + " " + pair.value)
                                                           : 0;
}

}  // namespace

auth::Fence Observation::tenant_fence() const {
  const auth::Fence* fence = fences.overlapping({tenant, {}});
  return fence != nullptr ? *fence : auth::Fence{tenant};
}

Observation observation_of(const StateView& view, ClusterId cluster) {
  const kv::State state = kv::read_state(view).value();
  Observation seen{kv::pull(view, {.after = state.revision, .self = cluster}).value().source,
                   state.applied.index.value};
  const kv::JournalEntry all = kv::read_checkpoint(view, state).value();
  seen.leases = all.leases.size();
  if (state.has_fences) seen.fences = auth::decode<auth::Fences>(all.fences).value();
  seen.rest = fmt::format("users {}:{:x}, fences {:x}, leases", seen.source.policy_version,
                          checksum64(all.policy), checksum64(all.fences));
  for (const kv::ReplicatedLease& each : all.leases)
    seen.rest += fmt::format(" {}:{}", each.id, each.ttl_s);
  return seen;
}

bool Model::is_replica(std::size_t site) const {
  return of(site).source.timelines.front().cluster == of(0).source.cluster;
}

const Version& Model::version_at(const Timelines& timelines, kv::Revision revision) const {
  const auto family = families_.find(timelines.front().cluster);
  if (family == families_.end()) return root_;
  for (auto at = family->second.upper_bound(revision); at != family->second.begin();) {
    const Version& each = (--at)->second;
    const std::size_t next = each.timelines.size();
    if (starts_with(timelines, each.timelines) &&
        (next == timelines.size() || each.revision <= timelines[next].after))
      return each;
  }
  return root_;
}

const Version* Model::version_of(kv::Revision revision) {
  const auto found = versions(0).find(revision);
  return found != versions(0).end() ? &found->second : jumps_[revision];
}

bool Model::skips(const Version& from, kv::Revision revision) const {
  return std::any_of(jumps_.upper_bound(revision), jumps_.end(),
                     [&from](const auto& jump) { return jump.second == &from; });
}

void Model::observe(std::size_t site, ClusterId cluster, const StateView& view) {
  if (kv::read_state(view).value().applied.index.value <= of(site).index) return;
  const Observation before = std::exchange(sites_[site], observation_of(view, cluster));
  if (before.index == 0) return;
  const Observation& now = of(site);
  const kv::SourceState& source = now.source;
  world_.hash(world_.now() + static_cast<std::uint64_t>(source.revision));
  const bool new_role =
      source.role != before.source.role || source.timelines != before.source.timelines;
  sites_[site].rest_since = new_role || now.rest != before.rest ? world_.now() : before.rest_since;
  if (new_role || now.fences != before.fences) {
    world_.tell(site, fmt::format("is {} on timeline {} at {}; tenant: {}, frozen at {}, floor {}",
                                  name_of(source.role), source.timelines.size(), source.revision,
                                  name_of(now.tenant_fence().state), now.tenant_fence().frozen_at,
                                  now.fences.floor_of({tenant, {}})));
  }
  if (source.role == ClusterRole::copying) return;
  if (now.is_primary() && new_role) check_promotion(site, before);
  if (now.is_primary()) {
    check_move(site, before);
    add_versions(site, view, before);
  } else if (source.role == ClusterRole::demoted) {
    demotions_.emplace(source.nonce, now);
    if (source.revision != before.source.revision)
      world_.violate("a switchover has one writer", "a demoted cluster wrote");
  }
  const Version& version = version_at(source.timelines, source.revision);
  if (new_role) check_keys("a cluster has the keys of its position", view, version);
  check_prefix(now, version);
}

void Model::add_versions(std::size_t site, const StateView& view, const Observation& before) {
  const Observation& now = of(site);
  const kv::SourceState& source = now.source;
  auto& family = families_[source.timelines.front().cluster];
  const Version* last = &version_at(source.timelines, before.source.revision);
  const bool exact = before.is_primary() && source.revision == last->revision + 1 &&
                     ((now.index == before.index + 1 && now.leases + 1 == before.leases) ||
                      now.rest == before.rest);
  if (exact && last != &root_ && last->revision == before.source.revision &&
      last->timelines == source.timelines) {
    family.at(last->revision).rest = before.rest;
    family.at(last->revision).rest_since = before.rest_since;
  }
  const auto batch = kv::pull(view, {before.source.revision, kv::pull_bytes_max}).value();
  if (is_replica(site))
    jumps_[batch.changes.empty() ? source.revision : batch.changes[0].mod_revision - 1] = last;
  for (const kv::KeyValue& change : batch.changes) {
    const auto [at, fresh] = family.try_emplace(change.mod_revision, Version{last,
                                                                             change.mod_revision,
                                                                             source.timelines,
                                                                             world_.now(),
                                                                             {},
                                                                             last->keys_hash,
                                                                             last->tenant_hash});
    Version& version = at->second;
    if (!fresh && &version != last)
      return world_.violate(unique_revisions, std::to_string(version.revision));
    const kv::KeyValue former = std::exchange(keys_[site][change.key], change);
    version.keys_hash += key_hash(change) - key_hash(former);
    version.tenant_hash += tenant_hash(change) - tenant_hash(former);
    version.changes.push_back(change);
    last = &version;
    if (now.tenant_fence().state == FenceState::none) tenant_states_.insert(version.tenant_hash);
  }
}

void Model::check_promotion(std::size_t site, const Observation& before) {
  const kv::SourceState& source = of(site).source;
  const Timeline& own = source.timelines.back();
  if (own.nonce == 0 || starts_with(source.timelines, production_)) {
    primary_ = site;
    production_ = source.timelines;
  }
  keys_[site].clear();
  for (const Version* each = &version_at(source.timelines, own.after); each != nullptr;
       each = each->parent) {
    for (const kv::KeyValue& change : each->changes) keys_[site].emplace(change.key, change);
  }
  world_.count(own.nonce == 0 ? Site::failover : Site::switchover);
  if (own.nonce == 0) return;
  const auto demotion = demotions_.extract(own.nonce);
  if (demotion.empty())
    return world_.violate("a switchover has one writer", "no cluster was demoted for it");
  const Observation& last = demotion.mapped();
  if (last.source.revision != own.after || last.rest != before.rest) {
    world_.violate("a switchover loses nothing",
                   fmt::format("{}, {} became {}, {}", last.source.revision, last.rest, own.after,
                               before.rest));
  }
}

// A command that sets a fence begins its batch.
void Model::check_move(std::size_t site, const Observation& before) {
  const Version& last = version_at(before.source.timelines, before.source.revision);
  const auth::Fence fence = of(site).tenant_fence();
  const auth::Fence former = before.tenant_fence();
  if (fence.state == FenceState::moved && former.state == FenceState::read_only)
    moves_[fence.token] = &last;
  check_prefix(of(site), last);
  const auto left = moves_.find(former.token);
  if (fence.state != FenceState::none || former.state != FenceState::restoring ||
      left == moves_.end())
    return;
  world_.count(Site::move);
  if (left->second->tenant_hash != last.tenant_hash)
    world_.violate("an open prefix is complete", "a move lost writes");
  if (left->second->revision >= of(site).source.revision)
    world_.violate(unique_revisions, "a move went back");
}

void Model::check_prefix(const Observation& state, const Version& version) {
  const FenceState fence = state.tenant_fence().state;
  const bool open = fence == FenceState::none || fence == FenceState::read_only;
  const kv::Revision revision = state.source.revision;
  if (state.fences.floor_of({tenant, {}}) > revision)
    world_.violate("a prefix can be watched from its revision",
                   fmt::format("not from {}", revision));
  if (open && !tenant_states_.contains(version.tenant_hash))
    world_.violate("an open prefix is complete", fmt::format("not at {}", revision));
}

void Model::check_keys(const char* check, const StateView& view, const Version& version) {
  const Observation state = observation_of(view, {});
  kv::ByteBudget budget(limits::response_bytes_max);
  const auto all = kv::Reading(view, {state.source.revision})
                       .range({.key = "a", .range_end = "z"}, budget)
                       .value();
  std::uint64_t hash = 0;
  for (const kv::KeyValue& each : all.kvs) hash += key_hash(each);
  if (hash != version.keys_hash)
    world_.violate(check, fmt::format("its keys at {} differ from those of {}",
                                      state.source.revision, version.revision));
  check_prefix(state, version);
}

}  // namespace aspen::sim::sites
