// One stream of aspen.v1.Cluster.WatchNodes: what the node asked sees of the members, first as it
// is, then whenever it has changed. Changes are looked for at every interval of the background, so
// those between two looks arrive as one.
//
// Owner: the call. Thread: any. Bound: limits::node_watches_max streams at a time, one
// message under way in each.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "node/api/services/handler.h"
#include "node/base/bytes.h"
#include "node/platform/posix/background_thread.h"

namespace aspen::services {

class NodeWatch final : public rpc::StreamHandler,
                        public platform::posix::PeriodicTask,
                        public std::enable_shared_from_this<NodeWatch> {
 public:
  // It gives its share of `limit` back when it closes.
  NodeWatch(CallPtr call, StreamLimit& limit) : call_(std::move(call)), limit_(limit) {}

  void on_open() override { on_tick(); }
  void on_sent() override;
  void on_closed(const Error& why) override;
  void on_tick() override;

 private:
  // Nothing is under way, the node's status is awaited, the client has a message to take.
  enum class Step : std::uint8_t { idle, looking, sending, closed };

  void on_view(const pipeline::NodeView& view);

  const CallPtr call_;
  StreamLimit& limit_;

  std::mutex mutex_;  // of what follows
  Step step_ = Step::idle;
  std::optional<Bytes> sent_;  // the newest message
};

}  // namespace aspen::services
