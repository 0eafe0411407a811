// A client's handle on its watches. It hides WatchStream::create(), so that the only way to create
// a watch is through the pipeline's stages. Destroying it cancels all of its watches.
//
// Thread: any; nothing blocks. node/port/watch.h describes the messages and the flow control.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "node/port/watch.h"

namespace aspen::pipeline {

class WatchSession {
 public:
  explicit WatchSession(std::shared_ptr<WatchStream> stream) : stream_(std::move(stream)) {}

  // Answers a create request that the pipeline has refused, in order with the other answers.
  void refuse(const Error& why) {
    WatchSpec spec;
    spec.refusal = why;
    stream_->create(std::move(spec));
  }
  void cancel(WatchId id) { stream_->cancel(id); }
  void ask_progress() { stream_->ask_progress(); }
  void taken(std::size_t bytes) { stream_->taken(bytes); }

 private:
  friend class Pipeline;
  const std::shared_ptr<WatchStream> stream_;
};

}  // namespace aspen::pipeline
