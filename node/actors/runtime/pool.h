// A pool of workers behind one ref. It takes the requests of their protocol, gives each to a
// worker, and passes the answer on:
//
//   const auto pool = context.spawn<Pool<Resizer>>({.name = "resizers"}, PoolOptions{.workers = 8},
//                                                  [] { return std::make_unique<Resizer>(); });
//   context.ask(jobs_of<ResizerProtocol>(pool), Resize{picture}, 1s, ...);
//
// A message that has no answer goes to every worker. A request may say what it belongs to, for
// PoolOptions::routing, with a member `std::uint64_t pool_key() const`; its priority orders it
// among those that wait. A worker that fails is restarted, and whoever waited for it is told at
// once.
//
// Beside that protocol a pool takes ResizePool, TunePool and GetPoolStats. PoolOptions says how
// many workers there are, who waits and for how long, and at what pace jobs begin.
//
// Owner: whoever spawns it. Bounds: pool_dispatch.h; refused requests get overloaded, or
// deadline_before_send when they have waited too long.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/runtime/actor.h"
#include "node/actors/runtime/detail/pool_dispatch.h"
#include "node/actors/runtime/pool_options.h"
#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::actor {

// Possible errors: invalid_argument.
struct ResizePool {
  using Reply = void;
  std::size_t workers;
};
// Other options from now on, for whoever controls the load: all but routing and jobs_per_worker.
// Jobs that wait keep the time that they had. Possible errors: invalid_argument.
struct TunePool {
  using Reply = void;
  PoolOptions options;
};
struct GetPoolStats {
  using Reply = PoolStats;
};
// A pool's own.
struct ExpireJobs {};
struct ShrinkPool {};

template <class Jobs>
struct PoolProtocolOf;
template <class... M>
struct PoolProtocolOf<Protocol<M...>> {
  using Type = Protocol<M..., ResizePool, GetPoolStats, ExpireJobs, ShrinkPool, TunePool>;
};
template <class Jobs>
using PoolProtocol = typename PoolProtocolOf<Jobs>::Type;

// The pool as one of its workers: whoever has this ref need not know that there are many.
template <class Jobs>
[[nodiscard]] Ref<Jobs> jobs_of(const Ref<PoolProtocol<Jobs>>& pool) noexcept {
  // The messages of both have the same numbers.
  return Ref<Jobs>(pool.address());
}

template <class W>
class Pool final : public Actor<Pool<W>, PoolProtocol<ProtocolOf<W>>> {
 public:
  using Jobs = ProtocolOf<W>;
  using Own = Context<Pool>;
  using Make = std::function<std::unique_ptr<W>()>;

  // The workers are restarted after every end.
  Pool(PoolOptions options, Make make, ChildOptions worker = {.worker = like_pool})
      : options_(options),
        make_(std::move(make)),
        worker_(std::move(worker)),
        pace_(options.interval(), std::max<std::size_t>(options.burst, 1)) {}

  Result<void> pre_start(Own& context) noexcept {
    const Result<void> valid = validate(options_);
    if (!valid) return valid;
    const Result<void> sized = resize(options_.workers, context);
    if (sized) dispatch_.emplace(options_);
    shrink_now_and_then(context);
    return sized;
  }

  template <AcceptedBy<ProtocolOf<W>> M>
  void on(M&& message, Own&) noexcept requires(!Request<M>) {
    // Who has no room for it in its mailbox misses it, as if it had been told itself.
    for (const Ref<Jobs>& worker : workers_) {
      if (worker) ASPEN_MAYBE(worker.tell(M(message)).has_value());
    }
  }
  template <AcceptedBy<ProtocolOf<W>> M>
  void on(M&& message, Responder<typename M::Reply>&& responder, Own& context) noexcept {
    auto job = std::make_unique<Job<M>>(std::move(message), std::move(responder),
                                        options_.working_time_max);
    job->since = context.now();
    dispatch_->add(std::move(job), context.now());
    go_on(context);
  }

  void on(ResizePool&& wanted, Responder<void>&& responder, Own& context) noexcept {
    responder.reply(resize(wanted.workers, context));
    go_on(context);
  }
  void on(TunePool&& wanted, Responder<void>&& responder, Own& context) noexcept {
    Result<void> tuned = validate(wanted.options);
    const bool same = wanted.options.routing == options_.routing &&
                      wanted.options.jobs_per_worker == options_.jobs_per_worker;
    if (tuned && !same) {
      tuned = fail(Code::invalid_argument, "routing and jobs_per_worker cannot be changed");
    }
    if (tuned) tuned = resize(wanted.options.workers, context);
    if (tuned) {
      options_ = wanted.options;
      dispatch_->tune(options_);
      pace_ = PoolPace(options_.interval(), options_.burst);
      shrink_now_and_then(context);
    }
    responder.reply(std::move(tuned));
    go_on(context);
  }
  void on(GetPoolStats&&, Responder<PoolStats>&& responder, Own&) noexcept {
    PoolStats stats = dispatch_->stats();
    stats.failed = failed_;
    stats.waited = waited_time_;
    stats.worked = worked_time_;
    responder.reply(stats);
  }
  void on(ShrinkPool&&, Own& context) noexcept {
    ASPEN_ASSERT(dispatch_.has_value());
    const bool waited = std::exchange(waited_, false) || dispatch_->stats().waiting > 0;
    if (waited || wanted_ <= options_.workers) return;
    ASPEN_MAYBE(resize(wanted_ - 1, context).has_value());
  }
  // A pool that drains takes no more jobs, and ends when it has answered those that it has.
  [[nodiscard]] bool unfinished() const noexcept {
    return dispatch_.has_value() && dispatch_->stats().waiting > 0;
  }
  void on(ExpireJobs&&, Own& context) noexcept {
    expiry_at_ = Instant::never();
    dispatch_->expire(context.now());
    go_on(context);
  }

 private:
  class AnyJob : public PoolJob {
   public:
    using PoolJob::PoolJob;
    Instant since{};  // it came, or was given to a worker
    // Asks the worker; the answer comes to Pool::finish() under `id`. Possible errors: as
    // Context::ask().
    virtual Result<void> give(const Ref<Jobs>& worker, std::uint64_t id, Own& context) = 0;
    [[nodiscard]] virtual bool rate_limited() const = 0;
  };

  template <class M>
  class Job final : public AnyJob {
   public:
    using Reply = typename M::Reply;
    Job(M&& message, Responder<Reply>&& responder, Duration time_max)
        : AnyJob(priority_of<M>(), key_of(message)),
          message_(std::move(message)),
          responder_(std::move(responder)),
          time_max_(time_max) {}

    [[nodiscard]] bool rate_limited() const override {
      if constexpr (requires { message_.exempt_from_rate_limit(); })
        return !message_.exempt_from_rate_limit();
      return true;
    }
    void refuse(const Error& error) noexcept override { responder_.fail(error); }
    Result<void> give(const Ref<Jobs>& worker, std::uint64_t id, Own& context) override {
      return context.ask(worker, std::move(message_), time_max_,
                         [id](Pool& self, Result<Reply>&& answer, Own& own) noexcept {
                           if (!answer) self.note_failure(id, answer.error(), own);
                           const std::unique_ptr<AnyJob> job = self.finish(id, own);
                           static_cast<Job&>(*job).responder_.reply(std::move(answer));
                           self.go_on(own);
                         });
    }

   private:
    M message_;
    Responder<Reply> responder_;
    const Duration time_max_;
  };
  struct Working {
    std::unique_ptr<AnyJob> job;
    std::size_t worker;
    Ref<Jobs> with;  // who had that number then
  };

  template <class M>
  [[nodiscard]] static std::optional<std::uint64_t> key_of(const M& message) {
    if constexpr (requires { message.pool_key(); }) {
      return message.pool_key();
    } else {
      return std::nullopt;
    }
  }

  [[nodiscard]] static Result<void> validate(const PoolOptions& options) noexcept {
    if (options.jobs_per_worker == 0) {
      return fail(Code::invalid_argument, "jobs_per_worker must be at least 1");
    }
    if (options.burst == 0) return fail(Code::invalid_argument, "burst must be at least 1");
    if (!options.has_valid_rate()) {
      return fail(Code::invalid_argument, "rate_limit must be at least 0.000001 jobs per second");
    }
    if (options.workers_max > limits::children_max || options.idle_time <= Duration::zero()) {
      return fail(Code::invalid_argument,
                  "workers_max must be at most 65536 and idle_time must be positive");
    }
    return {};
  }

  void shrink_now_and_then(Own& context) {
    shrink_ = {};
    if (options_.workers_max <= options_.workers) return;
    shrink_ = context.every(options_.idle_time, ShrinkPool{});
  }

  [[nodiscard]] Result<void> resize(std::size_t workers, Own& context) {
    if (workers == 0 || workers > limits::children_max) {
      return fail(Code::invalid_argument, "a pool must have 1 to 65536 workers");
    }
    wanted_ = workers;
    if (dispatch_) dispatch_->resize(workers);
    if (workers_.size() < workers) workers_.resize(workers);
    for (std::size_t i = 0; i < workers; ++i) {
      if (workers_[i]) continue;
      workers_[i] = context.template spawn_from<W>(worker_options(), make_);
    }
    for (std::size_t i = workers; i < workers_.size(); ++i) dismiss(i, context);
    return {};
  }

  [[nodiscard]] ChildOptions worker_options() {
    ChildOptions options = worker_;
    // One that has ended for good would be the least busy of all.
    options.restart = Restart::permanent;
    if (!options.name.empty()) options.name += "-" + std::to_string(++named_);
    return options;
  }

  // Once nothing keeps it here.
  void dismiss(std::size_t worker, Own& context) noexcept {
    if (worker < wanted_ || !workers_[worker] || !dispatch_->idle(worker)) return;
    context.stop_child(workers_[worker]);
    workers_[worker] = {};
  }

  void note_failure(std::uint64_t id, const Error& error, Own& context) noexcept {
    ++failed_;
    if (error.code != Code::timed_out || !options_.replace_overdue) return;
    ASPEN_ASSERT(working_.contains(id));
    const std::size_t worker = working_.at(id).worker;
    if (workers_[worker] != working_.at(id).with) return;  // replaced for another job
    context.stop_child(workers_[worker]);
    workers_[worker] = context.template spawn_from<W>(worker_options(), make_);
  }

  // More workers, if some would help those that wait.
  void grow(Own& context) noexcept {
    const std::size_t waiting = dispatch_->stats().waiting;
    if (waiting == 0) return;
    waited_ = true;
    ASPEN_ASSERT(wanted_ > 0);
    if (wanted_ >= options_.workers_max) return;
    ASPEN_MAYBE(resize(std::min(wanted_ + waiting, options_.workers_max), context).has_value());
  }

  void go_on(Own& context) noexcept {
    begin_jobs(context);
    const std::size_t before = wanted_;
    const bool paced = pace_.next(context.now()) > context.now();
    if (!paced) grow(context);
    if (wanted_ > before) begin_jobs(context);
    Instant due = dispatch_->due();
    if (dispatch_->stats().waiting > 0 && pace_.next(context.now()) > context.now()) {
      due = std::min(due, pace_.next(context.now()));
    }
    if (due >= expiry_at_) return;
    expiry_at_ = due;
    expiry_ = context.after(std::max(due - context.now(), Duration::zero()), ExpireJobs{});
  }

  void begin_jobs(Own& context) noexcept {
    while (pace_.next(context.now()) <= context.now()) {
      auto next = dispatch_->next();
      if (!next) return;
      ASPEN_ASSERT(next->worker < workers_.size());
      const std::uint64_t id = ++last_id_;
      std::unique_ptr<AnyJob> job(static_cast<AnyJob*>(next->job.release()));
      if (job->rate_limited()) pace_.begin(context.now());
      waited_time_ += context.now() - std::exchange(job->since, context.now());
      const Working& working =
          working_.emplace(id, Working{std::move(job), next->worker, workers_[next->worker]})
              .first->second;
      const Result<void> given = working.job->give(workers_[next->worker], id, context);
      if (!given) finish(id, context)->refuse(given.error());
    }
  }

  std::unique_ptr<AnyJob> finish(std::uint64_t id, Own& context) noexcept {
    const auto node = working_.extract(id);
    ASPEN_ASSERT(!node.empty());
    Working working = std::move(node.mapped());
    worked_time_ += context.now() - working.job->since;
    dispatch_->done(working.worker, working.job->key);
    dismiss(working.worker, context);
    return std::move(working.job);
  }

  PoolOptions options_;
  const Make make_;
  const ChildOptions worker_;
  PoolPace pace_;
  std::vector<Ref<Jobs>> workers_;  // by number; empty: dismissed
  std::size_t wanted_ = 0;
  std::optional<PoolDispatch> dispatch_;
  std::map<std::uint64_t, Working> working_;  // by the id of their request
  std::uint64_t last_id_ = 0;
  Instant expiry_at_ = Instant::never();
  TimerHandle expiry_;
  TimerHandle shrink_;
  bool waited_ = false;  // a job, since the last look
  std::uint64_t failed_ = 0;
  Duration waited_time_{};
  Duration worked_time_{};
  std::uint64_t named_ = 0;
};

}  // namespace aspen::actor
