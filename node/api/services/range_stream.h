// One etcdserverpb.KV.RangeStream: a range of any size in parts of bounded size, all of one
// revision, read as the client takes them. Put together they are the answer of the same Range: the
// last one says what that says beside the pairs.
//
// Owner: the call. Thread: any. Bound: parts_ahead_max parts that the client has not
// taken, and one that is being read.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "node/api/services/handler.h"

namespace aspen::services {

class RangeStream final : public rpc::StreamHandler,
                          public std::enable_shared_from_this<RangeStream> {
 public:
  static constexpr std::size_t parts_ahead_max = 2;

  RangeStream(CallPtr call, kv::RangeRequest request)
      : call_(std::move(call)), next_(std::move(request)) {}

  void on_open() override { read_next(); }
  void on_sent() override;
  void on_closed(const Error& why) override;

 private:
  void read_next();
  void on_part(const kv::RangeRequest& asked, pipeline::Reply<kv::RangeResponse>&& part);

  const CallPtr call_;

  std::mutex mutex_;                        // of what follows
  std::optional<kv::RangeRequest> next_;    // none: it is being read, or there is none
  std::optional<pipeline::Header> header_;  // of the first part
  std::int64_t count_ = 0;                  // of the keys that were read
  std::size_t untaken_ = 0;                 // parts
  bool closed_ = false;
};

}  // namespace aspen::services
