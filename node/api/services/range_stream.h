// One etcdserverpb.KV.RangeStream: a range of any size in parts of bounded size, all of one
// revision, read as the client takes them. Put together they are the answer of the same Range: the
// last one says what that says beside the pairs.
//
// Owner: the stream's server. Thread: any. Bound: parts_ahead_max parts that the client has not
// taken, and one that is being read.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "node/api/pipeline/service.h"
#include "node/api/pipeline/stream.h"

namespace aspen::services {

class RangeStream final : public pipeline::StreamHandler,
                          public std::enable_shared_from_this<RangeStream> {
 public:
  static constexpr std::size_t parts_ahead_max = 2;

  // `request`: a RangeRequest.
  RangeStream(pipeline::Service& service, std::shared_ptr<pipeline::Stream> stream,
              std::string request)
      : service_(service), stream_(std::move(stream)), request_(std::move(request)) {}

  void on_open() override;
  void on_sent(std::size_t size_bytes) override;
  void on_closed(const Error& why) override;

 private:
  void read_next();
  void on_part(const kv::RangeRequest& asked, pipeline::Reply<kv::RangeResponse>&& part);

  pipeline::Service& service_;
  const std::shared_ptr<pipeline::Stream> stream_;
  const std::string request_;

  std::mutex mutex_;                        // of what follows
  std::optional<kv::RangeRequest> next_;    // none: it is being read, or there is none
  std::optional<pipeline::Header> header_;  // of the first part
  std::int64_t count_ = 0;                  // of the keys that were read
  std::size_t untaken_ = 0;                 // parts
};

}  // namespace aspen::services
