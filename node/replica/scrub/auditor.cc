#include "node/replica/scrub/auditor.h"

#include <algorithm>

#include "node/replica/repair/damage.h"
#include "node/replica/repair/outvoted_state.h"

namespace aspen::replica {

namespace {

constexpr std::size_t audit_step_bytes = 1024 * 1024;
constexpr std::int64_t audit_rest_factor = 100;
constexpr Duration audit_rest_min = std::chrono::milliseconds(1);
// Also between two passes. A step that was slow because the machine is busy delays no more.
constexpr Duration audit_rest_max = std::chrono::seconds(5);
// Between the starts of two passes, once the member has run that long.
constexpr Duration steady_audit_interval = std::chrono::minutes(1);
constexpr Duration audit_metrics_interval = std::chrono::seconds(2);
constexpr Duration first_audit_delay = std::chrono::seconds(1);

// Only the rows that the pass began with earn a rest, so that writers cannot prolong it for ever.
Duration rest_after(Duration step, std::size_t newer_bytes) {
  const std::size_t older_bytes = audit_step_bytes - std::min(newer_bytes, audit_step_bytes);
  const Duration full = std::min(audit_rest_factor * step, audit_rest_max);
  return std::max(audit_rest_min, full * static_cast<std::int64_t>(older_bytes) /
                                      static_cast<std::int64_t>(audit_step_bytes));
}

}  // namespace

Auditor::Auditor(const Parts& parts)
    : parts_(parts), metrics_(parts.telemetry), started_(parts.clock.now()), completed_(started_) {}

Result<void> Auditor::pre_start(Context& context) noexcept {
  begin_pass(first_audit_delay, context);
  tick_ = context.every(audit_metrics_interval, ScrubTick{});
  return {};
}

void Auditor::begin_pass(Duration delay, Context& context) noexcept {
  audit_ = kv::Audit();
  begun_ = parts_.clock.now() + delay;
  hurries_ = false;
  timer_ = context.after(delay, AuditStep{});
}

void Auditor::on(ScrubTick&&, Context&) noexcept {
  metrics_.audit_age.set(std::chrono::duration<double>(parts_.clock.now() - completed_).count());
  const bool kept =
      parts_.files != nullptr && keeps_outvoted_state(*parts_.files, parts_.snapshots);
  metrics_.outvoted_kept.set(kept ? 1 : 0);
}

void Auditor::on(AuditNow&&, Context& context) noexcept {
  begin_pass(audit_rest_min, context);
  hurries_ = true;
}

void Auditor::on(AuditStep&&, Context& context) noexcept {
  if (parts_.state.damage()) return begin_pass(audit_rest_max, context);
  const Instant start = parts_.clock.now();
  const Result<bool> done = audit_.step(*parts_.state.scan_snapshot(), audit_step_bytes);
  const Instant end = parts_.clock.now();
  // Another error, such as a lack of file descriptors, passes.
  if (!done) report_if_damage(parts_.state, done.error());
  if (done == true) {
    metrics_.audit_seconds.set(std::chrono::duration<double>(end - begun_).count());
    completed_ = end;
    if (end - started_ >= steady_audit_interval)
      return begin_pass(std::max(audit_rest_max, begun_ + steady_audit_interval - end), context);
  }
  if (done != false) return begin_pass(audit_rest_max, context);
  const Duration rest = hurries_ ? audit_rest_min : rest_after(end - start, audit_.newer_bytes());
  timer_ = context.after(rest, AuditStep{});
}

}  // namespace aspen::replica
