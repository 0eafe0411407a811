#include "node/actors/store/backend.h"

#include <type_traits>
#include <utility>

#include "node/actors/runtime/actor.h"
#include "node/base/limits.h"

namespace aspen::store {

namespace {

constexpr std::size_t store_mailbox_capacity = 65'536;
constexpr Duration watch_wait_max = std::chrono::hours(1);

struct Pulse {};
// Holds the timer for the store's actor, whose public protocol has no message for it.
class Pacer final : public actor::Actor<Pacer, Pulse> {
 public:
  explicit Pacer(std::shared_ptr<Backend> backend) : backend_(std::move(backend)) {}
  void post_start(actor::Context<Pacer>& context) { timer_ = context.every(backend_tick, Pulse{}); }
  void on(Pulse) { backend_->flush(); }

 private:
  std::shared_ptr<Backend> backend_;
  actor::TimerHandle timer_;
};

class StoreActor final : public actor::Actor<StoreActor, StoreProtocol> {
 public:
  using Ctx = actor::Context<StoreActor>;
  explicit StoreActor(std::shared_ptr<Backend> backend) : backend_(std::move(backend)) {}
  ~StoreActor() { backend_->close(); }

  void post_start(Ctx& context) {
    if (backend_->needs_ticks()) context.spawn<Pacer>({}, backend_);  // on this actor's thread
  }
  void batch_end(Ctx&) { backend_->flush(); }

  void on(Get&& get, actor::Responder<Range>&& to, Ctx&) {
    submit(only(std::move(get)), std::move(to),
           [](Response& response) { return std::move(response.ranges.front()); });
  }
  void on(Put&& put, actor::Responder<Revision>&& to, Ctx&) {
    submit(only(std::move(put)), std::move(to), revision_of);
  }
  void on(Delete&& range, actor::Responder<Revision>&& to, Ctx&) {
    submit(only(std::move(range)), std::move(to), revision_of);
  }
  void on(Txn&& txn, actor::Responder<TxnResult>&& to, Ctx&) {
    submit(std::move(txn), std::move(to), [](Response& response) {
      return TxnResult{response.succeeded, response.revision, std::move(response.ranges)};
    });
  }
  void on(Grant grant, actor::Responder<Lease>&& to, Ctx&) {
    if (grant.ttl.count() < 1 || grant.ttl.count() > limits::lease_seconds_max) {
      return to.fail({Code::invalid_argument, "a lease's ttl must be 1 to 9000000000 seconds"});
    }
    submit(grant, std::move(to), [](Response& response) { return response.lease; });
  }
  void on(Renew renew, actor::Responder<void>&& to, Ctx&) { submit(renew, std::move(to), nothing); }
  void on(Revoke revoke, actor::Responder<void>&& to, Ctx&) {
    submit(revoke, std::move(to), nothing);
  }
  void on(Watch&& watch, actor::Responder<Changes>&& to, Ctx&) {
    if (watch.key.empty() || watch.after < 1 || watch.after == INT64_MAX) {
      return to.fail({Code::invalid_argument,
                      "a watch needs a key, and as `after` the revision of an earlier reply"});
    }
    if (watch.wait <= Duration::zero() || watch.wait > watch_wait_max) {
      return to.fail({Code::invalid_argument, "a watch's wait must be positive and at most 1 h"});
    }
    submit(std::move(watch), std::move(to), [](Response& response) {
      return Changes{std::move(response.events), response.revision};
    });
  }

 private:
  static Revision revision_of(Response& response) { return response.revision; }
  static Result<void> nothing(Response&) { return {}; }
  static Txn only(Operation operation) {
    Txn txn;
    txn.then.push_back(std::move(operation));
    return txn;
  }

  template <class T, class F>
  void submit(Request&& request, actor::Responder<T>&& responder, F convert) {
    auto answer = [to = std::move(responder), convert](Result<Response>&& response) mutable {
      if (!response) return to.fail(response.error());
      to.reply(convert(*response));
    };
    backend_->submit(std::move(request), Done::calling(std::move(answer)));
  }

  std::shared_ptr<Backend> backend_;
};

}  // namespace

std::size_t size_bytes(const Operation& operation) noexcept {
  constexpr std::size_t framing_bytes = 24;
  const auto size = [](const auto& each) {
    if constexpr (std::is_same_v<decltype(each), const Put&>) {
      return each.key.size() + each.value.size();
    } else {
      return each.key.size() + each.end.size();
    }
  };
  return framing_bytes + std::visit(size, operation);
}

Result<StoreRef> spawn_store(actor::System& system, std::shared_ptr<Backend> backend,
                             std::size_t worker) {
  return system.spawn<StoreActor>({.restart = actor::Restart::temporary,
                                   .mailbox_capacity = store_mailbox_capacity,
                                   .worker = worker},
                                  std::move(backend));
}

}  // namespace aspen::store
