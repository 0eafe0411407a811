// One stream of grpc.health.v1.Health.Watch: the status, and each change of it as the background
// sees it.
//
// Owner: the call. Thread: any. Bound: limits::health_watches_max watches at a time, one
// message under way in each.
#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <utility>

#include "grpc/health/v1/health.pb.h"
#include "node/api/services/handler.h"
#include "node/platform/posix/background_thread.h"

namespace aspen::services {

class HealthWatch final : public rpc::StreamHandler, public platform::posix::PeriodicTask {
 public:
  using ServingStatus = ::grpc::health::v1::HealthCheckResponse::ServingStatus;
  // It gives its share of `limit` back when it closes.
  HealthWatch(CallPtr call, StreamLimit& limit, std::function<ServingStatus()> status)
      : call_(std::move(call)), limit_(limit), status_(std::move(status)) {}

  void on_open() override { on_tick(); }
  void on_sent() override;
  // The client hears first that the server does not serve.
  bool on_stop() override;
  void on_closed(const Error& why) override;
  void on_tick() override;

 private:
  void tell();  // precondition: the lock is held

  const CallPtr call_;
  StreamLimit& limit_;
  const std::function<ServingStatus()> status_;

  std::mutex mutex_;  // of what follows
  std::optional<ServingStatus> sent_;
  bool sending_ = false;
  bool stopping_ = false;
  bool closed_ = false;
};

}  // namespace aspen::services
