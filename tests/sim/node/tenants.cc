#include "tests/sim/node/tenants.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "node/auth/errors.h"
#include "tests/sim/node/world.h"

namespace aspen::sim::node {

namespace {

using AuthKind = auth::Change::Kind;

constexpr Time tenant_timeout = 2 * second;
constexpr Time tenant_pause = 60 * millisecond;
constexpr Time grant_lasts = 400 * millisecond;

// In the range that the watchers cover.
std::string tenant_key(std::size_t key) {
  return "lot" + std::to_string(key);
}

auth::Change permission_change(AuthKind kind, std::size_t key) {
  return {.kind = kind, .role = "tenant", .permission = {auth::Mode::read_write, tenant_key(key)}};
}

}  // namespace

class Tenants::Sink final : public WatchSink {
 public:
  Sink(Tenants& owner, std::size_t key) : owner_(owner), key_(key) {}
  void deliver(std::vector<WatchMessage>&& messages) noexcept override {
    for (const WatchMessage& message : messages) {
      if (!message.events.empty()) owner_.note_passed(key_, message.revision, "an event");
    }
  }
  void end(const Error&) noexcept override {}

 private:
  Tenants& owner_;
  const std::size_t key_;
};

Tenants::Tenants(World& world) : world_(world), dice_(world.stream("tenants")) {}

void Tenants::start() {
  if (dice_.below(3) == 0) later(second, [this] { set_up(0); });
}

void Tenants::stop() {
  stopped_ = true;
  sessions_.clear();
}

Host* Tenants::any_host() {
  Host& host = world_.host(dice_.below(world_.nodes()));
  return host.serves() && !host.foreign() ? &host : nullptr;
}

pipeline::RequestContext Tenants::context(bool of_tenant) const {
  pipeline::RequestContext context{Instant{} + to_duration(world_.now() + tenant_timeout)};
  if (!of_tenant) return context;
  ClientInfo client;
  client.certificate.emplace().common_name = "tenant";
  context.client = std::make_shared<ClientInfo>(std::move(client));
  return context;
}

void Tenants::later(Time mean, std::function<void()> event) {
  world_.after(dice_.exponential(mean) + 1, [this, event = std::move(event)] {
    if (!stopped_) event();
  });
}

void Tenants::change(const auth::Change& change, std::function<void(const Changed&)> then) {
  const auto once = std::make_shared<std::function<void(const Changed&)>>(std::move(then));
  const auto finish = [this, once](const Changed& changed) {
    if (*once && !stopped_) std::exchange(*once, nullptr)(changed);
  };
  Host* host = any_host();
  if (host != nullptr)
    host->pipeline().submit(pipeline::ChangeAuth{change}, context(false), finish);
  world_.after(host == nullptr ? 1 : 2 * tenant_timeout,
               [finish] { finish(fail(Code::unavailable, "no answer")); });
}

void Tenants::set_up(std::size_t step) {
  const std::vector<auth::Change> steps{
      {.kind = AuthKind::add_user, .user = "root", .no_password = true},
      {AuthKind::grant_role, "root", "root"},
      {.kind = AuthKind::add_user, .user = "tenant", .no_password = true},
      {AuthKind::add_role, "", "tenant"},
      {AuthKind::grant_role, "tenant", "tenant"},
      {AuthKind::enable}};
  change(steps[step], [this, step, last = step + 1 == steps.size()](const Changed& changed) {
    const bool done = changed || changed.error().code == Code::already_exists;
    if (!done || !last) return later(tenant_pause, [=, this] { set_up(done ? step + 1 : step); });
    close(0, changed->header.revision);
    later(0, [this] { grant_next(); });
    later(0, [this] { act(); });
  });
}

// A grant without an answer may take effect at any later time, so its key is never closed.
void Tenants::grant_next() {
  const std::size_t key = keys_.size();
  keys_.emplace_back();
  change(permission_change(AuthKind::grant_permission, key), [this, key](const Changed& changed) {
    if (!changed) return later(tenant_pause, [this] { grant_next(); });
    later(0, [this, key] { watch(key); });
    later(grant_lasts, [this, key] { revoke(key); });
  });
}

void Tenants::revoke(std::size_t key) {
  change(permission_change(AuthKind::revoke_permission, key), [this, key](const Changed& changed) {
    if (changed) close(key, changed->header.revision);
    later(grant_lasts, [this] { grant_next(); });
  });
}

void Tenants::watch(std::size_t key) {
  Host* host = any_host();
  if (host == nullptr) return;
  const auto opened = [this, key, host](auto&& session) {
    if (!session || stopped_) return;
    WatchSpec spec;
    spec.key = tenant_key(key);
    sessions_[host->number()] = session->body;
    ASPEN_MAYBE(host->pipeline().create_watch(*session->body, spec, context(true)).has_value());
  };
  host->pipeline().submit(
      pipeline::OpenWatchSession{std::make_shared<Sink>(*this, key), pipeline::LeaderNeeded::no},
      context(true), opened);
}

void Tenants::act() {
  later(tenant_pause, [this] { act(); });
  Host* host = any_host();
  if (host == nullptr) return;
  const std::size_t key = dice_.below(8) == 0 ? 0 : keys_.size() - 1;
  const auto noting = [this, key](const char* what) {
    return [this, key, what](const auto& reply) {
      if (reply) note_passed(key, reply->header.revision, what);
      if (!reply && auth::errors::is_denial(reply.error())) {
        world_.count(Site::tenant_refused);
      }
    };
  };
  kv::PutRequest put;
  put.key = tenant_key(key);
  put.value = foreign_value;
  kv::RangeRequest get;
  get.key = put.key;
  get.serializable = dice_.below(4) == 0;
  host->pipeline().submit(put, context(false), [](const auto&) {});
  host->pipeline().submit(put, context(true), noting("a write"));
  host->pipeline().submit(get, context(true), noting("a read"));
}

void Tenants::note_passed(std::size_t key, kv::Revision revision, const char* what) {
  if (revision <= keys_[key].passed_at) return;
  world_.count(Site::tenant_served);
  keys_[key].passed_at = revision;
  keys_[key].passed = what;
  close(key, keys_[key].closed_at);
}

void Tenants::close(std::size_t key, kv::Revision revision) {
  Key& own = keys_[key];
  own.closed_at = revision;
  if (own.passed_at <= own.closed_at) return;
  world_.violate("nothing passes outside of its principal's rights",
                 fmt::format("{} of {} at revision {}, closed since {}", own.passed,
                             tenant_key(key), own.passed_at, own.closed_at));
}

}  // namespace aspen::sim::node
