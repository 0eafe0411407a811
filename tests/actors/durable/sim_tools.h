// A wrong clock and a backup of the store, for simulations.
#pragma once

#include <vector>

#include "node/actors/durable/sim.h"

namespace aspen::durable::test {

struct SkewedClock final : Clock {
  SkewedClock(const Clock& its_clock, Duration its_skew) : clock(its_clock), skew(its_skew) {}
  [[nodiscard]] Instant now() const noexcept override { return clock.now(); }
  [[nodiscard]] WallTime wall() const noexcept override { return clock.wall() + skew; }
  const Clock& clock;
  Duration skew;
};

// As in a cluster, keys keep their revisions and leases, and the history is compacted.
class Backup {
 public:
  explicit Backup(store::SimStore& from)
      : items_(from.contents().items()),
        revision_(from.contents().revision()),
        last_lease_(from.contents().last_lease()) {
    for (const auto& [id, lease] : from.contents().leases()) leases_.push_back({id, lease.ttl});
  }

  void restore(store::SimStore& to, Instant now, store::Revision bump = 1'000'000) const {
    store::MemoryStore& contents = to.contents() = {};
    contents.restore(revision_ + bump, last_lease_, leases_);
    for (const auto& [key, item] : items_) contents.restore(item);
    for (const store::Lease& lease : leases_) contents.apply(store::Renew{lease.id}, now).value();
  }

  // As `aspenctl prefix restore --replace`: ordinary writes of the keys that differ.
  void restore_prefix(store::SimStore& to, Instant now) const {
    store::MemoryStore& contents = to.contents();
    const store::MemoryStore::Items live = contents.items();
    const auto kept = [&](const std::string& key) {
      return items_.contains(key) &&
             (items_.at(key).lease == 0 || contents.leases().contains(items_.at(key).lease));
    };
    for (const auto& [key, item] : live) {
      if (!kept(key)) contents.apply(store::Txn{.then = {store::Delete{key}}}, now).value();
    }
    for (const auto& [key, item] : items_) {
      const bool same = live.contains(key) && live.at(key).value == item.value &&
                        live.at(key).lease == item.lease;
      if (same || !kept(key)) continue;
      contents.apply(store::Txn{.then = {store::Put{key, item.value, item.lease}}}, now).value();
    }
  }

 private:
  store::MemoryStore::Items items_;
  store::Revision revision_;
  store::LeaseId last_lease_;
  std::vector<store::Lease> leases_;
};

}  // namespace aspen::durable::test
