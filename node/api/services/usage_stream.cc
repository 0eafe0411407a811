#include "node/api/services/usage_stream.h"

#include <algorithm>
#include <chrono>

#include "node/auth/rights.h"
#include "node/base/key_prefix.h"

namespace aspen::services {
namespace {

constexpr Duration usage_progress_interval = std::chrono::milliseconds(100);
constexpr std::size_t counts_max = 4;  // of administrators, and of all other users
constexpr std::size_t user_counts_max = 2;

std::optional<std::string_view> next_readable(const auth::Rights& rights, std::string_view key) {
  if (rights.covers(auth::Mode::read, {key, {}})) return key;
  std::optional<std::string_view> first;
  for (const auth::Role* role : rights.roles()) {
    const auto next = std::ranges::partition_point(
        role->permissions, [key](const auth::Permission& each) { return each.key <= key; });
    if (next != role->permissions.end() && (!first || next->key < *first)) first = next->key;
  }
  return first;
}

}  // namespace

UsageStream::~UsageStream() {
  const std::lock_guard lock(streams_->mutex);
  if (slot_) streams_->running.erase(*slot_);
}

bool UsageStream::take_slot(const std::string& user) {
  const std::lock_guard lock(streams_->mutex);
  std::multiset<std::string>& running = streams_->running;
  const std::size_t of_admins = running.count("");
  const bool fits = user.empty() ? of_admins < counts_max
                                 : running.size() - of_admins < counts_max &&
                                       running.count(user) < user_counts_max;
  if (fits) slot_ = running.insert(user);
  return fits;
}

void UsageStream::on_open() {
  submit(call_, pipeline::ReadAuth{.counted_prefix = request_.prefix()},
         [self = shared_from_this()](const auto& view) {
           self->start(view.body.policy, view.body.fences);
         });
}

void UsageStream::start(const auth::PolicyPtr& policy, const auth::FencesPtr& fences) {
  const auth::CallerPtr caller = call_->context().principal.caller;
  const Result<auth::Rights> rights = auth::Rights::of(*policy, caller.get());
  if (!rights) return call_->end(rights.error());
  if (!take_slot(rights->admin() ? "" : caller->name)) {
    return call_->end(
        {Code::overloaded, "too many counts of the key space are running: try again later"});
  }
  observability::KeyUsageCount::Filter readable;
  if (!rights->admin()) {
    // The rights point into the policy and the caller.
    readable = [policy, caller, fences, allowed = *rights, behind = std::string()](
                   std::string_view key) mutable -> std::optional<std::string_view> {
      if (fences == nullptr || fences->permit_watch({key, {}})) return next_readable(allowed, key);
      behind = prefix_end(fences->overlapping({key, {}})->prefix);
      if (behind < key) return std::nullopt;
      return behind;
    };
  }
  call_->unless_ended([&] {
    streams_->scanner.start(request_, readable, [self = shared_from_this()](const auto& usage) {
      return self->on_step(usage);
    });
  });
}

bool UsageStream::on_step(const Result<const v1::KeyUsageResponse*>& usage) {
  const Instant now = streams_->clock.now();
  if (!usage) {
    call_->end(usage.error());
  } else if ((*usage)->done()) {
    call_->send({to_bytes(**usage)});
    call_->end({});
  } else if (now >= next_progress_ && !unsent_.exchange(true)) {
    next_progress_ = now + usage_progress_interval;
    call_->send({to_bytes(**usage)});
  }
  return !call_->ended();
}

}  // namespace aspen::services
