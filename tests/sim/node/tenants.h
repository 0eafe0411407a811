// In a third of the runs, an administrator enables auth, and then grants and revokes one key after
// another. A tenant reads, writes and watches those keys on any node. Nothing may pass at a
// revision after the one at which its key was revoked, and a key that was never granted stays
// closed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "node/api/pipeline/pipeline.h"
#include "tests/sim/dice.h"
#include "tests/sim/node/plan.h"

namespace aspen::sim::node {

class Host;
class World;

class Tenants {
 public:
  explicit Tenants(World& world);

  void start();
  void stop();
  void on_node_end(std::size_t node) { sessions_.erase(node); }

 private:
  class Sink;
  // Key 0 is never granted.
  struct Key {
    kv::Revision closed_at = INT64_MAX;
    kv::Revision passed_at = 0;  // the newest
    const char* passed = "";
  };
  using Changed = Result<pipeline::Reply<pipeline::AuthChanged>>;

  // Null if the one that was drawn does not serve.
  [[nodiscard]] Host* any_host();
  [[nodiscard]] pipeline::RequestContext context(bool of_tenant) const;
  void later(Time mean, std::function<void()> event);
  // `then` runs once, also if the node ends.
  void change(const auth::Change& change, std::function<void(const Changed&)> then);
  void set_up(std::size_t step);
  void grant_next();
  void revoke(std::size_t key);
  void watch(std::size_t key);
  void act();
  void note_passed(std::size_t key, kv::Revision revision, const char* what);
  void close(std::size_t key, kv::Revision revision);

  World& world_;
  Dice dice_;
  std::vector<Key> keys_{1};
  std::map<std::size_t, std::shared_ptr<pipeline::WatchSession>> sessions_;  // by node
  bool stopped_ = false;
};

}  // namespace aspen::sim::node
