#include "node/api/services/contender.h"

#include <array>
#include <charconv>
#include <utility>
#include <variant>

#include "node/base/assert.h"

namespace aspen::services {
namespace {

constexpr std::int64_t own_lease_s = 60;  // etcd's
// In a row, of requests to a node that may be able to answer soon: each waits for a new leader.
constexpr int tries_max = 5;

std::string key_of(const std::string& name, kv::LeaseId lease) {
  std::array<char, 20> digits{};
  const auto end = std::to_chars(digits.begin(), digits.end(), lease, 16).ptr;
  return name + '/' + std::string(digits.begin(), end);
}

kv::RangeRequest only(const std::string& key) {
  kv::RangeRequest request;
  request.key = key;
  request.keys_only = true;
  return request;
}

kv::RangeRequest just_before(const std::string& name, kv::Revision created) {
  kv::RangeRequest request = first_under(name);
  request.sort_order = kv::SortOrder::descend;
  request.max_create_revision = created - 1;
  request.keys_only = true;
  return request;
}

const std::vector<kv::KeyValue>& found(const kv::TxnResponse& response, std::size_t operation) {
  ASPEN_ASSERT(operation < response.responses.size());
  return std::get<kv::RangeResponse>(response.responses[operation].response).kvs;
}

}  // namespace

kv::RangeRequest first_under(const std::string& name) {
  kv::RangeRequest request;
  request.key = name + '/';
  request.range_end = name + static_cast<char>('/' + 1);
  request.limit = 1;
  request.sort_order = kv::SortOrder::ascend;
  request.sort_target = kv::SortTarget::create;
  return request;
}

Contender::Contender(pipeline::Pipeline& pipeline, Candidacy candidacy,
                     pipeline::RequestContext context, pipeline::Done<FirstPlace> done)
    : pipeline_(pipeline),
      context_(std::move(context)),
      name_(std::move(candidacy.name)),
      value_(std::move(candidacy.value)),
      own_lease_(candidacy.lease == 0),
      tries_left_(tries_max),
      lease_(candidacy.lease),
      done_(std::move(done)) {}

pipeline::RequestContext Contender::context_now() const {
  pipeline::RequestContext context = context_;
  context.deadline = pipeline_.latest_deadline();
  return context;
}

bool Contender::go_on(Step step) {
  {
    const std::lock_guard lock(mutex_);
    if (step_ != Step::over) {
      step_ = step;
      return true;
    }
    if (!removes_) return false;
  }
  remove_key();
  return false;
}

bool Contender::may_try_again(const Error& error) {
  const bool soon = outcome_unknown(error.code) || error.code == Code::no_leader ||
                    error.code == Code::overwritten || error.code == Code::overloaded;
  return soon && tries_left_-- > 0;
}

// ---- the key

void Contender::enter() {
  if (!own_lease_) return claim_key();
  pipeline_.submit(kv::LeaseGrantRequest{0, own_lease_s}, context_now(),
                   [self = shared_from_this()](auto&& granted) {
                     if (!granted) return self->fail(granted.error());
                     self->lease_ = granted->body.id;
                     self->claim_key();
                   });
}

// If the key is there already, it keeps its place, and belongs to this contender from now on.
void Contender::claim_key() {
  key_ = key_of(name_, lease_);
  kv::PutRequest put;
  put.key = key_;
  put.value = value_;
  put.lease = lease_;
  kv::RangeRequest first = first_under(name_);
  first.keys_only = true;
  kv::TxnRequest request;
  request.success = {{std::move(put)}, {only(key_)}, {std::move(first)}};
  pipeline_.submit(std::move(request), context_now(), [self = shared_from_this()](auto&& claimed) {
    self->on_claimed(std::forward<decltype(claimed)>(claimed));
  });
}

void Contender::on_claimed(Result<pipeline::Reply<kv::TxnResponse>>&& claimed) {
  if (!claimed) return may_try_again(claimed.error()) ? claim_key() : fail(claimed.error());
  const std::vector<kv::KeyValue>& own = found(claimed->body, 1);
  const std::vector<kv::KeyValue>& first = found(claimed->body, 2);
  ASPEN_ASSERT(own.size() == 1 && first.size() == 1);
  created_ = own[0].create_revision;
  claimed_ = own[0].mod_revision;
  tries_left_ = tries_max;
  if (first[0].key == key_) return become_first(claimed->header);
  if (go_on(Step::looking)) look();
}

// ---- the place

void Contender::look() {
  kv::TxnRequest request;
  request.success = {{only(key_)}, {just_before(name_, created_)}};
  pipeline_.submit(std::move(request), context_now(), [self = shared_from_this()](auto&& looked) {
    self->on_looked(std::forward<decltype(looked)>(looked));
  });
}

void Contender::on_looked(Result<pipeline::Reply<kv::TxnResponse>>&& looked) {
  if (!looked) return may_try_again(looked.error()) ? look() : fail(looked.error());
  tries_left_ = tries_max;
  const std::vector<kv::KeyValue>& own = found(looked->body, 0);
  const std::vector<kv::KeyValue>& before = found(looked->body, 1);
  if (own.empty() || own[0].create_revision != created_) {
    // Its lease has ended, which the next answer tells, or another call of this lease has given up.
    if (go_on(Step::entering)) enter();
    return;
  }
  if (before.empty()) return become_first(looked->header);
  if (go_on(Step::looking)) wait_for(before[0].key, looked->header.revision + 1);
}

void Contender::wait_for(const std::string& key_before, kv::Revision revision) {
  std::unique_lock lock(mutex_);
  if (session_ != nullptr) return watch(key_before, revision, lock);
  lock.unlock();
  const auto on_opened = [self = shared_from_this(), key_before, revision](auto&& opened) {
    // The look waits for a new leader.
    if (!opened)
      return self->may_try_again(opened.error()) ? self->look() : self->fail(opened.error());
    std::unique_lock held(self->mutex_);
    if (self->step_ != Step::over) {
      self->session_ = std::move(opened->body);
      return self->watch(key_before, revision, held);
    }
    held.unlock();
    (void)self->go_on(Step::over);  // the caller has left
  };
  // Cut off from the leader, this member would never hear of the end; the caller asks another one.
  pipeline_.submit(pipeline::OpenWatchSession{shared_from_this(), pipeline::LeaderNeeded::yes},
                   context_now(), on_opened);
}

// Precondition: there is a session.
void Contender::watch(const std::string& key_before, kv::Revision revision,
                      std::unique_lock<std::mutex>& lock) {
  for (const std::string& key : {key_before, key_}) {
    // Those of the last time.
    if (last_watch_ >= 2) session_->cancel(last_watch_ - 1);
    WatchSpec spec;
    spec.id = ++last_watch_;
    spec.key = key;
    spec.start_revision = revision;
    spec.puts = false;
    const Result<void> created = pipeline_.create_watch(*session_, std::move(spec), context_now());
    if (created) continue;
    lock.unlock();
    return fail(created.error());
  }
  if (step_ == Step::looking) step_ = Step::waiting;
}

void Contender::deliver(std::vector<WatchMessage>&& messages) noexcept {
  std::size_t bytes = 0;
  bool changed = false;
  Error refusal;
  for (const WatchMessage& message : messages) {
    bytes += message.size_bytes();
    changed = changed || !message.events.empty() || message.compact_revision != 0;
    if (message.refusal.code != Code::ok) refusal = message.refusal;
  }
  if (refusal.code != Code::ok) return end(refusal);
  {
    const std::lock_guard lock(mutex_);
    if (session_ != nullptr) session_->taken(bytes);
    // Who looks already, sees it, or watches from the revision that was seen.
    if (!changed || step_ != Step::waiting) return;
    step_ = Step::looking;
  }
  look();
}

void Contender::end(const Error& error) noexcept {
  std::shared_ptr<pipeline::WatchSession> session;  // closed outside of the lock
  {
    const std::lock_guard lock(mutex_);
    session = std::move(session_);
    if (step_ != Step::waiting) return;  // and opens another one, if need be
  }
  fail(error);
}

// ---- the end

void Contender::become_first(const pipeline::Header& header) {
  const bool waited = last_watch_ != 0;
  const auto answer = [self = shared_from_this(), header] {
    std::shared_ptr<pipeline::WatchSession> session;
    if (!self->go_on(Step::over)) return;
    {
      const std::lock_guard lock(self->mutex_);
      session = std::move(self->session_);
    }
    std::exchange(self->done_, nullptr)(
        pipeline::Reply<FirstPlace>{header, {self->key_, self->created_, self->lease_}});
  };
  if (!own_lease_ || !waited) return answer();
  pipeline_.submit(pipeline::RenewLease{lease_}, context_now(),
                   [self = shared_from_this(), answer](auto&& renewed) {
                     if (!renewed) return self->fail(renewed.error());
                     if (renewed->body.ttl_s > 0) return answer();
                     if (self->go_on(Step::entering)) self->enter();
                   });
}

void Contender::fail(const Error& error) {
  if (!go_on(Step::over)) return;
  std::exchange(done_, nullptr)(tl::unexpected<Error>(error));
}

void Contender::leave(Place place) {
  std::shared_ptr<pipeline::WatchSession> session;  // closed outside of the lock
  {
    const std::lock_guard lock(mutex_);
    const Step before = std::exchange(step_, Step::over);
    session = std::move(session_);
    // Nobody knows of the place that a lease of our own keeps.
    removes_ = place == Place::given_up || own_lease_;
    // Otherwise the answer that is awaited goes on with it.
    if (!removes_ || before == Step::entering || before == Step::looking) return;
  }
  tries_left_ = tries_max;
  remove_key();
}

void Contender::remove_key() {
  if (lease_ == 0) return;
  const auto again = [self = shared_from_this()](auto&& removed) {
    if (!removed && self->may_try_again(removed.error())) self->remove_key();
  };
  if (own_lease_) return pipeline_.submit(kv::LeaseRevokeRequest{lease_}, context_now(), again);
  kv::Compare ours;
  ours.key = key_;
  ours.target = claimed_ != 0 ? kv::CompareTarget::mod : kv::CompareTarget::lease;
  ours.number = claimed_ != 0 ? claimed_ : lease_;
  kv::DeleteRangeRequest remove;
  remove.key = key_;
  kv::TxnRequest request;
  request.compare = {std::move(ours)};
  request.success = {{std::move(remove)}};
  pipeline_.submit(std::move(request), context_now(), again);
}

}  // namespace aspen::services
