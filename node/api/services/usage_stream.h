// One stream of aspen.v1.Diagnostics.KeyUsage: progress while the member counts, then the result.
// The count includes all writes that were acknowledged before the call.
//
// Owner: the call. Thread: any. Bound: one message of progress that the client has not taken.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "node/api/services/handler.h"
#include "node/observability/usage_scanner.h"
#include "node/port/clock.h"

namespace aspen::services {

// What all such streams share. No tenant can keep the others or an administrator from counting.
struct UsageStreams {
  UsageStreams(observability::UsageScanner& counts, const Clock& time)
      : scanner(counts), clock(time) {}

  observability::UsageScanner& scanner;
  const Clock& clock;
  std::mutex mutex;
  std::multiset<std::string> running;  // by user; administrators have the empty name
};

class UsageStream final : public rpc::StreamHandler,
                          public std::enable_shared_from_this<UsageStream> {
 public:
  // Precondition: the request is valid.
  UsageStream(CallPtr call, v1::KeyUsageRequest request, std::shared_ptr<UsageStreams> streams)
      : call_(std::move(call)), request_(std::move(request)), streams_(std::move(streams)) {}
  ~UsageStream() override;
  UsageStream(const UsageStream&) = delete;
  UsageStream& operator=(const UsageStream&) = delete;

  void on_open() override;
  void on_sent() override { unsent_ = false; }

 private:
  void start(const auth::PolicyPtr& policy, const auth::FencesPtr& fences);
  [[nodiscard]] bool take_slot(const std::string& user);
  bool on_step(const Result<const v1::KeyUsageResponse*>& usage);

  const CallPtr call_;
  const v1::KeyUsageRequest request_;
  const std::shared_ptr<UsageStreams> streams_;
  std::optional<std::multiset<std::string>::iterator> slot_;
  std::atomic<bool> unsent_{false};
  Instant next_progress_;  // the scanner's thread
};

}  // namespace aspen::services
