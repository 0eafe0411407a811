#include "node/replica/scrub/auditor.h"

#include <algorithm>

#include "node/replica/repair/damage.h"
#include "node/replica/scrub/scrub_metrics.h"

namespace aspen::replica {

namespace {

constexpr std::size_t audit_step_bytes = 1024 * 1024;
constexpr std::int64_t audit_rest_factor = 100;
constexpr Duration audit_rest_min = std::chrono::milliseconds(1);
// Also between two passes. A step that was slow because the machine is busy delays no more.
constexpr Duration audit_rest_max = std::chrono::seconds(5);
constexpr Duration first_audit_delay = std::chrono::seconds(1);

}  // namespace

Auditor::Auditor(const Parts& parts)
    : parts_(parts), pass_seconds_(ScrubMetrics(parts.telemetry).audit_seconds) {}

Result<void> Auditor::pre_start(Context& context) noexcept {
  begin_pass(first_audit_delay, context);
  return {};
}

void Auditor::begin_pass(Duration delay, Context& context) noexcept {
  audit_ = kv::Audit();
  begun_ = parts_.clock.now() + delay;
  hurries_ = false;
  timer_ = context.after(delay, AuditStep{});
}

void Auditor::on(AuditNow&&, Context& context) noexcept {
  begin_pass(audit_rest_min, context);
  hurries_ = true;
}

void Auditor::on(AuditStep&&, Context& context) noexcept {
  if (parts_.state.damage()) return begin_pass(audit_rest_max, context);
  const Instant start = parts_.clock.now();
  const Result<bool> done = audit_.step(*parts_.state.snapshot(), audit_step_bytes);
  const Instant end = parts_.clock.now();
  // Another error, such as a lack of file descriptors, passes.
  if (!done) report_if_damage(parts_.state, done.error());
  if (done == true) pass_seconds_.set(std::chrono::duration<double>(end - begun_).count());
  if (done != false) return begin_pass(audit_rest_max, context);
  const Duration rest = hurries_ ? Duration::zero() : audit_rest_factor * (end - start);
  timer_ = context.after(std::clamp(rest, audit_rest_min, audit_rest_max), AuditStep{});
}

}  // namespace aspen::replica
