// One stream of etcdserverpb.Watch. Each watch is created through the pipeline. Events go to the
// client as the replica encoded them, once for all of their watchers.
//
// Owner: the call, and the replica while the session is open. Thread: any. Bound: the replica's
// flow control window for the session; one message is encoded at a time.
#pragma once

#include <deque>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "node/api/services/handler.h"
#include "node/port/watch.h"

namespace aspen::services {

// A WatchResponse on the wire.
[[nodiscard]] rpc::Message encode_watch(const pipeline::Header& header,
                                        const WatchMessage& message);

class WatchHandler final : public rpc::StreamHandler,
                           public WatchSink,
                           public std::enable_shared_from_this<WatchHandler> {
 public:
  explicit WatchHandler(CallPtr call) : call_(std::move(call)) {}

  void on_open() override;
  void on_request(std::string_view message) override;
  void on_sent() override;
  void on_closed(const Error& why) override;

  // From the node.
  void deliver(std::vector<WatchMessage>&& messages) noexcept override;
  void end(const Error& error) noexcept override { call_->end(error); }
  void abort(const Error& error) noexcept override { call_->abort(error); }

 private:
  // Asks for the next request when it is done.
  void create(const std::shared_ptr<pipeline::WatchSession>& watches, const WatchSpec& spec,
              const pipeline::RequestContext& context);
  void send_first();  // precondition: the lock is held

  const CallPtr call_;

  std::mutex mutex_;  // of what follows
  bool closed_ = false;
  pipeline::Header header_;
  std::shared_ptr<pipeline::WatchSession> watches_;  // null: not open yet, or closed
  std::deque<WatchMessage> messages_;                // the first is on its way
};

}  // namespace aspen::services
