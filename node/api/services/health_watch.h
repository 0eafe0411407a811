// One stream of grpc.health.v1.Health.Watch: the status, and each change of it as the background
// sees it.
//
// Owner: the stream's server. Thread: any. Bound: limits::health_watches_max watches at a time, one
// message under way in each.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>

#include "grpc/health/v1/health.pb.h"
#include "node/api/pipeline/stream.h"
#include "node/api/services/background.h"
#include "node/api/services/messages.h"

namespace aspen::services {

class HealthWatch final : public pipeline::StreamHandler,
                          public Watcher,
                          public std::enable_shared_from_this<HealthWatch> {
 public:
  using ServingStatus = ::grpc::health::v1::HealthCheckResponse::ServingStatus;
  // What `places` and `background` refer to outlives the stream.
  struct Ports {
    Background& background;
    Places& places;
    std::function<ServingStatus(const pipeline::Caller&)> status;
  };
  HealthWatch(Ports ports, std::shared_ptr<pipeline::Stream> stream)
      : ports_(std::move(ports)), stream_(std::move(stream)) {}

  void on_open() override;
  void on_sent(std::size_t size_bytes) override;
  // The client hears first that the server does not serve.
  bool on_stop() override;
  void on_closed(const Error& why) override;
  void look() override;

 private:
  void tell();  // precondition: the lock is held

  const Ports ports_;
  const std::shared_ptr<pipeline::Stream> stream_;
  bool has_place_ = false;

  std::mutex mutex_;  // of what follows
  std::optional<ServingStatus> sent_;
  bool sending_ = false;
  bool stopping_ = false;
  bool closed_ = false;
};

}  // namespace aspen::services
