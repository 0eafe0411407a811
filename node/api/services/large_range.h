// The response of a Range that is too large for memory: one message, whose pairs are read part by
// part as the client takes them.
//
// Owner: the call. Thread: any, one at a time: each step starts the next. Bound: one part.
#pragma once

#include <memory>
#include <utility>

#include "node/api/services/handler.h"

namespace aspen::services {

class LargeRange final : public rpc::StreamHandler,
                         public std::enable_shared_from_this<LargeRange> {
 public:
  // `before` and `after`: the fields around the pairs.
  static void respond(const CallPtr& call, Bytes before, pipeline::UnreadPairs pairs, Bytes after);

  LargeRange(CallPtr call, Bytes before, pipeline::UnreadPairs pairs, Bytes after)
      : call_(std::move(call)),
        before_(std::move(before)),
        pairs_(std::move(pairs)),
        after_(std::move(after)) {}

  void on_open() override { send_next_part(); }
  void on_sent() override { send_next_part(); }

 private:
  void send_next_part();

  const CallPtr call_;
  Bytes before_;  // empty once it is sent
  pipeline::UnreadPairs pairs_;
  const Bytes after_;
};

}  // namespace aspen::services
