// One stream of aspen.v1.Cluster.WatchNodes: what the node asked sees of the members, first as it
// is, then whenever it has changed. Changes are looked for at every interval of the background, so
// those between two looks arrive as one.
//
// Owner: the stream's server. Thread: any. Bound: limits::node_watches_max streams at a time, one
// message under way in each.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>

#include "node/api/pipeline/service.h"
#include "node/api/pipeline/stream.h"
#include "node/api/services/background.h"
#include "node/api/services/messages.h"
#include "node/base/bytes.h"

namespace aspen::services {

class NodeWatch final : public pipeline::StreamHandler,
                        public Watcher,
                        public std::enable_shared_from_this<NodeWatch> {
 public:
  // All outlive the stream.
  struct Ports {
    pipeline::Service& service;
    Background& background;
    Places& places;
  };
  NodeWatch(const Ports& ports, std::shared_ptr<pipeline::Stream> stream)
      : ports_(ports), stream_(std::move(stream)) {}

  void on_open() override;
  void on_sent(std::size_t size_bytes) override;
  void on_closed(const Error& why) override;
  void look() override;

 private:
  // Nothing is under way, the gateway's answer is awaited, the client has a message to take.
  enum class Step : std::uint8_t { idle, looking, sending, closed };

  void on_view(Result<pipeline::Reply<pipeline::NodeView>>&& view);

  const Ports ports_;
  const std::shared_ptr<pipeline::Stream> stream_;
  bool has_place_ = false;

  std::mutex mutex_;  // of what follows
  Step step_ = Step::idle;
  std::optional<Bytes> sent_;  // the newest message
};

}  // namespace aspen::services
