// One stream of grpc.reflection: each request is answered before the next is read.
//
// Owner: the stream's server. Thread: any. Bound: one answer, which is as large as the schemas that
// it shows.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/api/pipeline/stream.h"

namespace aspen::services {

class ReflectionStream final : public pipeline::StreamHandler {
 public:
  using Names = std::shared_ptr<const std::vector<std::string>>;
  // `services`: those that it lists.
  ReflectionStream(Names services, std::shared_ptr<pipeline::Stream> stream)
      : services_(std::move(services)), stream_(std::move(stream)) {}

  void on_open() override { stream_->receive(); }
  void on_request(std::string_view message) override;
  void on_half_close() override { stream_->end({}); }
  void on_sent(std::size_t /*size_bytes*/) override { stream_->receive(); }

 private:
  const Names services_;
  const std::shared_ptr<pipeline::Stream> stream_;
};

}  // namespace aspen::services
