// The actor through which one node reaches the entities of one type. It watches who owns the
// shards, gives each request an id, and repeats it until it is answered or its time is up.
//
// Bound: calls_pending_max requests.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "node/actors/durable/host.h"
#include "node/actors/remote/node.h"
#include "node/actors/runtime/actor.h"
#include "node/actors/runtime/inspection.h"

namespace aspen::durable {

struct Refresh {};

class Router final : public actor::Actor<Router, Send, HostStatus, Refresh, Tick> {
 public:
  using Ctx = actor::Context<Router>;
  // `on_admission` is told when the result of View::admits() changes.
  Router(Setup setup, remote::Node& node, std::function<void(const Error&)> on_admission);

  void post_start(Ctx& context) { refresh(context); }
  void describe(actor::Description& of) const;

  void on(Send&& send, actor::Responder<std::string>&& responder, Ctx& context);
  void on(HostStatus&& status, Ctx& context);
  void on(Refresh, Ctx& context) { refresh(context); }
  void on(Tick, Ctx& context);

 private:
  using CallId = std::pair<std::string, std::int64_t>;  // the entity's key, and the stamp
  struct Pending {
    Send send;
    actor::Responder<std::string> responder;
    std::size_t shard = 0;
    Instant deadline;
    Instant retry_at = {};
    store::Revision fence = 0;  // of the owner that has the latest attempt; 0: none is in flight
    std::uint32_t attempts = 0;
    std::uint32_t in_doubt = 0;  // attempts that may take effect
    Error refusal = {};
  };
  using Calls = std::map<CallId, Pending>;

  void refresh(const Ctx& context);
  void on_view(const store::Range& control, const Ctx& context);
  void find(HostId host, const Ctx& context);
  void advance_all(const Ctx& context);
  void advance(Calls::iterator call, const Ctx& context);
  void attempt(Calls::iterator call, const HostRef& host, const Ctx& context);
  void on_answer(const CallId& id, std::uint32_t number, Result<std::string>&& answer, Instant now);
  [[nodiscard]] Error timeout_of(const Pending& pending) const noexcept;

  Setup setup_;
  remote::Node& node_;
  std::function<void(const Error&)> on_admission_;
  Error foreign_;
  std::uint64_t client_;
  std::int64_t last_stamp_ = 0;
  std::shared_ptr<const View> view_ = std::make_shared<View>();
  Error view_error_;
  HostStatus local_;
  std::map<HostId, HostRef> hosts_;  // an empty ref: being looked up
  Calls calls_;
  actor::TimerHandle tick_;
  actor::TimerHandle refresh_;
};

}  // namespace aspen::durable
