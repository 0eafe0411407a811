// What all servers do alike for a call with one request and one answer: who calls and until when,
// its figures, the wish for a leader, the room for answers, and the guarantee that it ends exactly
// once, whether the service answers, the client goes or the server stops.
//
// A server derives from it for methods whose `serve` is a ServeCall. Owner: itself: destroy() is
// called when the server has let go of the call and its service has ended it. Thread: any.
#pragma once

#include <atomic>
#include <cstddef>

#include "node/api/pipeline/call.h"
#include "node/api/services/call_head.h"
#include "node/api/services/served_method.h"

namespace aspen::services {

class ServedCall : public pipeline::Call {
 public:
  [[nodiscard]] const pipeline::Caller& caller() const noexcept final { return caller_; }
  [[nodiscard]] bool finished() const noexcept final {
    return finished_.load(std::memory_order_acquire);
  }
  void answer(std::size_t size_bytes, const Write& write) final;
  void refuse(const Error& error, const pipeline::StatusOf& status_of) final;
  void refuse(const Error& error) final;

 protected:
  ServedCall(ServedMethod& method, const CallHead& head);
  ~ServedCall() = default;
  ServedCall(const ServedCall&) = delete;
  ServedCall& operator=(const ServedCall&) = delete;

  // ---- what the server tells
  // Once, with the whole request, which is read before start() returns.
  void start(pipeline::MessageParts request);
  // The client has gone, its time is over, or the server stops: the call ends now.
  void cancel();
  // The last: the server has sent the end, or dropped it, and touches the call no more.
  void let_go();

 private:
  // ---- what the server does. One of the two sends is called once, from any thread, perhaps inside
  // start() or cancel(), and always before let_go().
  // Calls `write` once with room for `size_bytes`; the status is ok.
  virtual void send_answer(std::size_t size_bytes, const Write& write) = 0;
  virtual void send_refusal(const pipeline::Status& status) = 0;
  virtual void destroy() noexcept = 0;

  void serve(pipeline::MessageParts request);
  void serve_with_leader(pipeline::MessageParts request);
  [[nodiscard]] bool claim() noexcept {
    return !finished_.exchange(true, std::memory_order_acq_rel);
  }
  void finish_refused(const Error& error, const pipeline::StatusOf& status_of);
  void count_end(pipeline::StatusCode code);
  void release() noexcept;

  ServedMethod& method_;
  const Instant started_;
  const pipeline::Caller caller_;
  const bool requires_leader_;
  const bool go_client_;  // looked at for writes alone
  std::size_t held_bytes_ = 0;
  std::atomic<bool> finished_{false};
  std::atomic<int> references_{2};
};

}  // namespace aspen::services
