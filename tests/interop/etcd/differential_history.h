// What happened to the store, as etcd tells a watch of all of it. From this follows how many events
// each watch has to wait for.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <tuple>

#include "etcd/kv.pb.h"
#include "etcd/rpc.pb.h"

namespace aspen::interop {

class History {
 public:
  void add(const mvccpb::Event& event);
  void forget_before(std::int64_t revision);
  [[nodiscard]] std::int64_t last() const;  // revision; 0: none is known

  // The number of events from `revision` on that belong to a watch.
  [[nodiscard]] std::size_t count(const etcdserverpb::WatchCreateRequest& watch,
                                  std::int64_t revision) const;
  [[nodiscard]] bool changes_a_key_twice(std::int64_t revision) const;

 private:
  using Change = std::tuple<std::int64_t, std::string, bool>;  // revision, key, deleted

  std::deque<Change> changes_;
};

}  // namespace aspen::interop
