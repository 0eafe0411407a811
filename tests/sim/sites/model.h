// All that primaries have written, as a tree of revisions, and the invariants of the clusters'
// states. It sees each batch when the first member applies it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/auth/fences.h"
#include "node/kv/replication_batch.h"
#include "node/port/state_store.h"
#include "tests/sim/simulation.h"

namespace aspen::sim::sites {

struct World;

inline constexpr std::size_t site_count = 3;
inline const std::string tenant = "t/";  // the prefix that is moved and restored

// A revision that changed keys.
struct Version {
  const Version* parent = nullptr;
  kv::Revision revision = 0;
  Timelines timelines{};
  Time at = 0;
  std::vector<kv::KeyValue> changes{};
  std::uint64_t keys_hash = 0;    // of all keys, with their revisions and leases
  std::uint64_t tenant_hash = 0;  // of the tenant's keys and values
  // The leases, users and fences just before the next write; empty if a batch hid that moment.
  std::string rest{};
  Time rest_since = 0;
};

// One state of a cluster.
struct Observation {
  kv::SourceState source{};
  std::uint64_t index = 0;
  auth::Fences fences{};
  std::size_t leases = 0;
  std::string rest{};
  Time rest_since = 0;

  [[nodiscard]] auth::Fence tenant_fence() const;
  [[nodiscard]] bool is_primary() const { return source.role == ClusterRole::primary; }
};
[[nodiscard]] Observation observation_of(const StateView& view, ClusterId cluster);

class Model {
 public:
  explicit Model(World& world) : world_(world) {}

  void observe(std::size_t site, ClusterId cluster, const StateView& view);
  // The keys equal those of the version, and an open prefix is complete.
  void check_keys(const char* check, const StateView& view, const Version& version);

  [[nodiscard]] const Observation& of(std::size_t site) const { return sites_[site]; }
  // Whether its history began in the first site.
  [[nodiscard]] bool is_replica(std::size_t site) const;
  // The site of the last promotion, unless that continued a history that a failover had abandoned.
  [[nodiscard]] std::size_t primary() const { return primary_; }
  // The newest one up to the revision, in that history.
  [[nodiscard]] const Version& version_at(const Timelines& timelines, kv::Revision revision) const;
  // The keys at a revision that a primary of the first site's history had; null if none had it.
  [[nodiscard]] const Version* version_of(kv::Revision revision);
  // Whether a primary jumped from the version to above the revision.
  [[nodiscard]] bool skips(const Version& from, kv::Revision revision) const;
  // Of all timelines that began where the site's did.
  [[nodiscard]] const std::map<kv::Revision, Version>& versions(std::size_t site) {
    return families_[of(site).source.timelines.front().cluster];
  }

 private:
  using Keys = std::map<std::string, kv::KeyValue>;

  void add_versions(std::size_t site, const StateView& view, const Observation& before);
  void check_promotion(std::size_t site, const Observation& before);
  void check_move(std::size_t site, const Observation& before);
  void check_prefix(const Observation& state, const Version& version);

  World& world_;
  const Version root_;
  std::array<Observation, site_count> sites_;
  std::array<Keys, site_count> keys_;                              // of primaries
  std::map<ClusterId, std::map<kv::Revision, Version>> families_;  // by their first cluster
  std::map<std::uint64_t, Observation> demotions_;                 // by nonce
  std::map<std::uint64_t, const Version*> moves_;  // by fencing token: what has left
  std::set<std::uint64_t> tenant_states_{0};       // that its clients have made
  std::map<kv::Revision, const Version*> jumps_{{kv::revision_initial, &root_}};
  std::size_t primary_ = 0;
  Timelines production_;  // as of its promotion
};

}  // namespace aspen::sim::sites
