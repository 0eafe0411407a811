#include "tests/interop/etcd/differential_leases.h"

#include <fmt/format.h>

#include "tests/interop/etcd/differential_answers.h"

namespace aspen::interop {
namespace {

constexpr std::chrono::seconds answer_wait{15};

}  // namespace

LeaseStreams::LeaseStreams(const Stubs& stubs, Loop& loop) : loop_(loop) {
  for (std::size_t i = 0; i < servers; ++i) {
    const auto received = [this, i](const grpc::ByteBuffer& bytes) {
      etcdserverpb::LeaseKeepAliveResponse response;
      decode(bytes, response);
      if (response.has_header()) drop_identity(*response.mutable_header());
      answers_[i].push_back(text_of(response));
    };
    streams_[i] =
        std::make_unique<Stream>(*stubs[i], "/etcdserverpb.Lease/LeaseKeepAlive", received, loop);
  }
}

Difference LeaseStreams::keep_alive(std::int64_t lease) {
  for (auto& answers : answers_) answers.clear();
  etcdserverpb::LeaseKeepAliveRequest request;
  request.set_id(lease);
  const grpc::ByteBuffer bytes = encoded(request);
  for (auto& stream : streams_) stream->send(bytes);
  const auto answered = [this] { return !answers_[0].empty() && !answers_[1].empty(); };
  if (loop_.until(answered, answer_wait) && answers_[0] == answers_[1]) return std::nullopt;
  return fmt::format("LeaseKeepAlive {{{}}}\n  etcd:  {}\n  Aspen: {}\n", text_of(request),
                     fmt::join(answers_[0], "; "), fmt::join(answers_[1], "; "));
}

}  // namespace aspen::interop
