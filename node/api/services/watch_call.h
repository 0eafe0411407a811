// One stream of etcdserverpb.Watch: requests of the client go to the node's watches, and what those
// tell goes to the client, as it is: an event is encoded once for all who watch it.
//
// Owner: the stream's server, and the node while it watches. Thread: any. Bound: what the node
// holds outstanding on a stream; one message is encoded at a time.
#pragma once

#include <deque>
#include <memory>
#include <mutex>
#include <vector>

#include "node/api/pipeline/service.h"
#include "node/api/pipeline/stream.h"
#include "node/port/watch.h"

namespace aspen::services {

// A WatchResponse on the wire.
[[nodiscard]] pipeline::StreamMessage encode_watch(const pipeline::Header& header,
                                                   const WatchMessage& message);

class WatchCall final : public pipeline::StreamHandler,
                        public WatchSink,
                        public std::enable_shared_from_this<WatchCall> {
 public:
  WatchCall(pipeline::Service& service, std::shared_ptr<pipeline::Stream> stream)
      : service_(service), stream_(std::move(stream)) {}

  void on_open() override;
  void on_request(std::string_view message) override;
  void on_sent(std::size_t size_bytes) override;
  void on_closed(const Error& why) override;

  // From the node.
  void deliver(std::vector<WatchMessage>&& messages) noexcept override;
  void end(const Error& error) noexcept override { stream_->end(error); }

 private:
  void send_first();  // precondition: the lock is held

  pipeline::Service& service_;
  const std::shared_ptr<pipeline::Stream> stream_;

  std::mutex mutex_;  // of what follows
  bool closed_ = false;
  pipeline::Header header_;
  std::shared_ptr<WatchStream> watches_;  // null: not open yet, or closed
  std::deque<WatchMessage> messages_;     // the first is on its way
};

}  // namespace aspen::services
