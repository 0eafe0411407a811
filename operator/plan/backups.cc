#include "operator/plan/backups.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "node/base/assert.h"
#include "node/base/timestamp.h"
#include "operator/plan/backup_job.h"
#include "operator/plan/release.h"
#include "operator/plan/schedule.h"
#include "operator/plan/standby.h"

namespace aspen::plan {

namespace {

using api::Backup;
using api::BackupPhase;

constexpr int failures_kept = 3;  // of those that nobody asked for by hand

// Clusters with one schedule start spread over a tenth of its period, and at most over this time.
constexpr std::int64_t spread_seconds_max = 300;

std::string location_field(const Backup& backup) {
  return backup.to ? "spec.to" : "spec.backup.to";
}

std::string backup_error(const api::Cluster& cluster, const std::string& error, Reason reason,
                         const std::string& location) {
  // Released programs have no reason of its own for this refusal.
  const bool promoted = reason == Reason::foreign_location &&
                        error.find(" was promoted after revision ") != std::string::npos;
  if (!promoted) return in_field_names(error, reason, location);
  if (cluster.standby.role.value_or(ClusterRole::primary) == ClusterRole::primary)
    return demotion_advice(cluster);
  return "another cluster was promoted, and makes the backups";
}

class Planner {
 public:
  explicit Planner(const BackupFacts& facts) : facts_(facts), backups_(facts.backups) {
    plan_.record = facts.cluster.backups;
    plan_.record.message.clear();
  }

  BackupPlan run() {
    schedule();
    std::erase_if(backups_, [this](const Backup& backup) { return skip_missed(backup); });
    for (Backup& backup : backups_) look_after(backup);
    start_next();
    summarise();
    ask_for_takeover();
    let_go();
    plan_.running = running_;
    return std::move(plan_);
  }

 private:
  [[nodiscard]] const api::Spec& spec() const noexcept { return facts_.cluster.spec; }
  [[nodiscard]] bool serves() const {
    const bool ready = std::ranges::any_of(facts_.cluster.status.members,
                                           [](const auto& member) { return member.ready; });
    return ready && !spec().paused && facts_.cluster.status.may_serve();
  }

  void schedule() {
    if (!spec().backup || spec().backup->schedule.empty()) return;
    if (may_be_standby(facts_.cluster)) return;  // its primary makes the backups
    const std::string& zone = spec().backup->time_zone;
    auto due = Schedule::parse(spec().backup->schedule, facts_.zone);
    if (!due) return refuse_schedule("spec.backup.schedule: " + due.error());
    if (!zone.empty() && !facts_.zone) {
      return refuse_schedule("spec.backup.timeZone: '" + zone + "' is unknown, so the schedule " +
                             "does not run: expected a name such as Europe/Berlin");
    }
    schedule_ = *due;
    const std::int64_t period = due->after(facts_.now) - due->until(facts_.now);
    const auto window =
        static_cast<std::uint64_t>(std::clamp<std::int64_t>(period / 10, 1, spread_seconds_max));
    const auto delay = static_cast<std::int64_t>(facts_.spread % window);
    const std::int64_t last = due->until(facts_.now - delay);
    plan_.next_run = due->after(last) + delay;
    ASPEN_ASSERT(last <= facts_.now);
    last_due_ = last;
    // The first one is made at once, so that there is one.
    if (last > plan_.record.scheduled_at && serves()) {
      plan_.steps.emplace_back(MakeBackup{scheduled_name(last)});
      plan_.record.scheduled_at = last;
    }
    if (facts_.cluster.backups.scheduled_at == 0) return;
    const std::int64_t since = std::max(plan_.record.succeeded_at, first_wish());
    const std::int64_t missed = due->after(since);
    ASPEN_ASSERT(missed > since);
    // Whoever sleeps changes nothing.
    if (missed <= facts_.now && !spec().hibernated) plan_.late_since = missed;
  }

  // No backup will ever be due, so the alert counts from the last one.
  void refuse_schedule(std::string why) {
    const api::Condition* const formed = facts_.cluster.status.condition("Initialized");
    const std::int64_t since =
        std::max(plan_.record.succeeded_at, formed == nullptr ? 0 : formed->transition);
    ASPEN_ASSERT(!why.empty());
    plan_.late_since = std::min(since, facts_.now);
    plan_.record.message = std::move(why);
  }

  // A scheduled run that has not started when the next one is due is dropped. A name that only
  // looks like a scheduled one is somebody's request.
  bool skip_missed(const Backup& backup) {
    const bool waits = backup.status.phase == BackupPhase::pending && job_of(backup) == nullptr;
    if (!schedule_ || !waits || backup.result || backup.to || backup.declared) return false;
    if (!is_scheduled(backup)) return false;
    const std::string digits = backup.name.substr(facts_.cluster.name.size() + 1);
    ASPEN_ASSERT(digits.size() == 12);
    const auto due =
        parse_time(digits.substr(0, 4) + "-" + digits.substr(4, 2) + "-" + digits.substr(6, 2) +
                   "T" + digits.substr(8, 2) + ":" + digits.substr(10) + ":00Z");
    if (!due || *due >= last_due_ || schedule_->until(*due) != *due) return false;
    plan_.steps.emplace_back(RemoveBackup{backup.name, backup.uid});
    return true;
  }

  // Since when the schedule is followed, where no backup has succeeded yet.
  [[nodiscard]] std::int64_t first_wish() const {
    std::int64_t first = facts_.cluster.backups.scheduled_at;
    for (const Backup& backup : facts_.backups) {
      if (backup.status.started_at != 0) first = std::min(first, backup.status.started_at);
    }
    return first;
  }

  [[nodiscard]] std::string scheduled_name(std::int64_t due) const {
    std::string time = time_text(due).substr(0, 16);  // 2031-04-01T03:00
    std::erase_if(time, [](char c) { return c < '0' || c > '9'; });
    return facts_.cluster.name + "-" + time;
  }
  [[nodiscard]] bool is_scheduled(const Backup& backup) const {
    const std::string& name = backup.name;
    const std::string front = facts_.cluster.name + "-";
    return name.size() == front.size() + 12 && name.starts_with(front) &&
           std::all_of(name.begin() + static_cast<std::ptrdiff_t>(front.size()), name.end(),
                       [](char c) { return c >= '0' && c <= '9'; });
  }

  [[nodiscard]] const BackupJob* job_of(const Backup& backup) const {
    const auto found = facts_.jobs.find(backup.name);
    return found == facts_.jobs.end() ? nullptr : &found->second;
  }

  void tell(Backup& backup, const Backup::Status& status) {
    if (backup.status == status) return;
    backup.status = status;
    plan_.steps.emplace_back(TellBackup{backup});
  }

  void look_after(Backup& backup) {
    ASPEN_ASSERT(backup.cluster == facts_.cluster.name);
    ASPEN_ASSERT(!backup.uid.empty());
    const BackupJob* const job = job_of(backup);
    // It finished before, and came back without its status.
    if (!backup.finished() && backup.result) tell(backup, *backup.result);
    if (job == nullptr) return;
    if (backup.finished()) {
      // The log of one that failed is of use; it goes with its backup.
      const bool kept =
          backup.status.phase == BackupPhase::failed && job->state == BackupJob::State::failed;
      if (!kept) plan_.steps.emplace_back(RemoveJob{backup.name, job->uid});
      return;
    }
    tell(backup, status_by(*job, backup));
    if (backup.finished()) return;
    const bool stuck = job->stuck(facts_.now);
    // The user may have corrected what kept its pod from starting.
    if (stuck && job->outdated) plan_.steps.emplace_back(RemoveJob{backup.name, job->uid});
    running_ = running_ || !stuck;
    if (stuck) stuck_.push_back(&backup);
  }

  [[nodiscard]] Backup::Status status_by(const BackupJob& job, const Backup& backup) const {
    ASPEN_ASSERT(!backup.finished());
    Backup::Status status = backup.status;
    if (job.created_at != 0) status.started_at = job.created_at;
    if (status.started_at == 0) status.started_at = facts_.now;
    status.phase = BackupPhase::failed;
    if (job.state == BackupJob::State::succeeded) {
      status.phase = BackupPhase::succeeded;
      status.message.clear();
      api::read_report(job.report, status);
    } else if (job.state == BackupJob::State::failed || job.reason == Reason::foreign_location) {
      status.message = job.report.empty() ? "the Job failed, see its log" : job.report;
    } else if (job.stuck(facts_.now) && facts_.now - job.waiting_since >= job_start_seconds_max) {
      status.message = "gave up after " + std::to_string(job_start_seconds_max / 60) +
                       " minutes: " + job.trouble(facts_.now);
    } else {
      status.phase = BackupPhase::running;
      status.message = job.trouble(facts_.now);
    }
    status.message =
        backup_error(facts_.cluster, status.message, job.reason, location_field(backup));
    if (status.phase == BackupPhase::running) return status;
    ASPEN_ASSERT(status.phase == BackupPhase::succeeded || !status.message.empty());
    status.completed_at = facts_.now;
    status.cluster_id = facts_.cluster.status.cluster_id;
    return status;
  }

  // False if it is of a former cluster of this name.
  [[nodiscard]] bool is_own(const Backup& backup) const {
    const std::string& id = backup.status.cluster_id;
    return id.empty() || id == facts_.cluster.status.cluster_id;
  }

  // The newest backup of this cluster that has succeeded in spec.backup.to; null if there is none.
  [[nodiscard]] const Backup* newest_saved() const {
    const Backup* newest = nullptr;
    for (const Backup& backup : backups_) {
      if (backup.status.phase != BackupPhase::succeeded || backup.to || !is_own(backup)) continue;
      if (newest == nullptr || backup.status.started_at > newest->status.started_at)
        newest = &backup;
    }
    return newest;
  }

  // One at a time: each takes a member's disk.
  void start_next() {
    ASPEN_ASSERT(plan_.late_since <= facts_.now);
    ASPEN_ASSERT(!running_ || !facts_.jobs.empty());
    const Backup* const saved = newest_saved();
    for (Backup& backup : backups_) {
      if (backup.finished() || job_of(backup) != nullptr) continue;
      // Its pod would be stuck as well, and both would start at once later.
      const auto same = std::ranges::find(stuck_, backup.to, [](const Backup* b) { return b->to; });
      Backup::Status status = backup.status;
      if (saved != nullptr && !backup.to && backup.created_at != 0 &&
          backup.created_at < saved->status.started_at) {
        // That backup has all that this request asked for, so a burst of requests takes one file.
        status = saved->status;
        status.message = "shares the backup of AspenBackup " + saved->name;
      } else if (!backup.to && !spec().backup) {
        status.message =
            "spec.to is missing, and AspenCluster " + facts_.cluster.name + " has no spec.backup";
      } else if (!serves()) {
        status.message = "the cluster is unavailable or paused";
      } else if (std::string why = unsupported_image(facts_.cluster); !why.empty()) {
        status.message = std::move(why);  // the Job would run that image's aspenctl
      } else if (running_) {
        status.message = "another backup of the cluster is running";
      } else if (same != stuck_.end()) {
        status.message = "waiting for AspenBackup " + (*same)->name +
                         " to the same location: " + (*same)->status.message;
      } else if (!facts_.may_start) {
        status.message =
            "waiting for the backups of other clusters: see the operator's "
            "--max-concurrent-backups";
      } else {
        plan_.steps.emplace_back(StartJob{backup});
        running_ = true;
        continue;
      }
      tell(backup, status);
    }
  }

  // status.backup: the newest success, the window, and the newest failure since.
  void summarise() {
    api::BackupRecord& record = plan_.record;
    const Backup* const saved = newest_saved();
    const Backup* failing = nullptr;
    std::int64_t newest = saved == nullptr ? 0 : saved->status.started_at;
    for (const Backup& backup : backups_) {
      const Backup::Status& status = backup.status;
      if (!is_own(backup) || status.phase == BackupPhase::pending) continue;
      if (status.phase != BackupPhase::succeeded) {
        if (backup.to || status.message.empty() || status.started_at <= newest) continue;
        failing = &backup;
        newest = status.started_at;
      } else if (status.started_at > record.succeeded_at) {
        record.succeeded_at = status.started_at;
        record.file = status.file;
        record.revision = status.revision;
      }
    }
    ASPEN_ASSERT(record.succeeded_at >= facts_.cluster.backups.succeeded_at);
    if (failing != nullptr && record.message.empty()) {
      ASPEN_ASSERT(!failing->to);
      record.message = "AspenBackup " + failing->name + ": " + failing->status.message;
    }
    if (saved != nullptr && saved->status.restorable_from != 0) {
      record.restorable_from = saved->status.restorable_from;
      record.restorable_until = std::max(record.restorable_until, saved->status.restorable_until);
    }
    record.restorable_until = std::max(record.restorable_until, facts_.changes.saved_until);
  }

  // The newest backup that a former cluster of this name left in spec.backup.to; null: none.
  [[nodiscard]] const Backup* newest_inherited() const {
    const std::string folder = place_of(facts_.cluster, spec().backup->to) + "/";
    const Backup* newest = nullptr;
    for (const Backup& backup : backups_) {
      if (is_own(backup) || !backup.status.file.starts_with(folder)) continue;
      if (newest == nullptr || backup.status.started_at > newest->status.started_at)
        newest = &backup;
    }
    return newest;
  }

  // Until it takes over, a cluster reports the window of its own backups only, and deletes none of
  // its predecessor's.
  void ask_for_takeover() {
    ASPEN_ASSERT(plan_.record.succeeded_at >= facts_.cluster.backups.succeeded_at);
    const std::string& id = facts_.cluster.status.cluster_id;
    if (!spec().backup || id.empty() || takes_over_backups(facts_.cluster)) return;
    if (may_be_standby(facts_.cluster)) return;
    const Backup* const inherited = newest_inherited();
    const bool recovered = spec().recovery && spec().recovery->cluster_id != id;
    if (inherited == nullptr && !recovered) return;
    ASPEN_ASSERT(spec().backup->take_over != id);
    if (inherited != nullptr && inherited->status.restorable_from != 0)
      plan_.record.restorable_from = inherited->status.restorable_from;
    if (!plan_.record.message.empty() || facts_.changes.lost_since != 0) return;
    plan_.record.message =
        "the backup location still belongs to the cluster that this one replaces, so that "
        "cluster's backups never expire, and a failover goes unnoticed: set spec.backup.takeOver "
        "to " +
        id;
  }

  // Deletes the AspenBackups whose files retention has deleted, and old failures.
  void let_go() {
    if (!spec().backup) return;
    std::vector<Backup*> ended;
    for (Backup& backup : backups_) {
      const bool expires = backup.status.phase == BackupPhase::failed || is_own(backup) ||
                           takes_over_backups(facts_.cluster);
      if (backup.finished() && !backup.to && expires) ended.push_back(&backup);
    }
    std::ranges::stable_sort(ended, std::greater<>(),
                             [](const Backup* backup) { return backup->status.started_at; });
    const api::BackupWish& wish = *spec().backup;
    ASPEN_ASSERT(wish.keep > 0);
    std::set<std::int64_t> files;  // by their start: requests may share a file
    int failures = 0;
    for (Backup* const backup : ended) {
      Backup::Status status = backup->status;
      if (status.phase == BackupPhase::failed) {
        if (!is_scheduled(*backup) || ++failures <= failures_kept) continue;
      } else {
        files.insert(status.started_at);
        // Retention last ran with the newest backup.
        const bool young = *files.rbegin() - status.started_at < wish.keep_for_seconds;
        if (young || files.size() <= static_cast<std::size_t>(wish.keep)) continue;
        status.message = "retention has deleted this backup";
      }
      ASPEN_ASSERT(!backup->uid.empty());
      // A GitOps tool would create it again, and it would run again.
      if (backup->declared) {
        tell(*backup, status);
      } else {
        plan_.steps.emplace_back(RemoveBackup{backup->name, backup->uid});
      }
    }
  }

  const BackupFacts& facts_;
  std::vector<Backup> backups_;  // with the status that the plan gives them
  BackupPlan plan_;
  std::optional<Schedule> schedule_;
  std::int64_t last_due_ = 0;
  bool running_ = false;
  std::vector<const Backup*> stuck_;  // their pods do not start
};

}  // namespace

std::string BackupJob::trouble(std::int64_t now) const {
  if (!stuck(now)) return report;
  return obstacle.empty() ? "its pod has not started" : "its pod cannot start: " + obstacle;
}

BackupPlan plan_backups(const BackupFacts& facts) {
  ASPEN_ASSERT(facts.now > 0);
  BackupPlan plan = Planner(facts).run();
  const std::int64_t lost = facts.changes.lost_since;
  if (lost == 0) return plan;
  if (plan.late_since == 0 || lost < plan.late_since) plan.late_since = lost;
  if (plan.record.message.empty() || facts.changes.reason == Reason::foreign_location) {
    const std::string& error = facts.changes.error;
    plan.record.message = "continuous backup (Deployment " + changes_name(facts.cluster) +
                          ") has saved nothing since " + time_text(lost) + ": " +
                          (error.empty() ? "see its pod"
                                         : backup_error(facts.cluster, error, facts.changes.reason,
                                                        "spec.backup.to"));
  }
  ASPEN_ASSERT(!plan.record.message.empty());
  return plan;
}

}  // namespace aspen::plan
