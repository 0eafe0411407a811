#include "tests/operator/plan/errands.h"

#include <algorithm>
#include <utility>

namespace aspen::plan::model {

namespace {

constexpr std::int64_t rough_seconds = 400;
constexpr std::int64_t peace_seconds = 7200;
constexpr std::int64_t settling_seconds = 300;

bool is_over(const api::TakeoverRecord& record) {
  return record.phase == api::TakeoverPhase::switched ||
         record.phase == api::TakeoverPhase::stopped;
}

}  // namespace

Errands::Errands(std::uint64_t seed) : dice_(Prng(seed)) {
  cluster_.name = "c";
  cluster_.space = "blue";
  cluster_.uid = "u";
  api::MemberStatus member;
  member.name = "c-0";
  member.role = "Leader";
  member.ready = true;
  cluster_.status.members = {member};
  cluster_.spec.backup = api::BackupWish{"* * * * *", 3, {{}, "volume", ""}};
  if (dice_.percent(70)) cluster_.spec.etcd = api::TakeoverWish{{"etcd:2379"}, ""};
  cluster_.status.version = dice_.percent(70) ? "0.6.0" : "0.5.0";
  past_.push_back(cluster_);
}

void Errands::violated(const std::string& law) {
  if (violation_.empty()) violation_ = law + " at " + std::to_string(now_);
}

const api::Cluster& Errands::cached() {
  constexpr std::size_t remembered = 6;
  past_.push_back(cluster_);
  if (past_.size() > remembered) past_.pop_front();
  if (seen_ > 0) --seen_;  // the same one, where the front has gone
  const std::size_t newest = past_.size() - 1;
  seen_ = rough_ && dice_.percent(40) ? dice_.between(std::min(seen_, newest), newest) : newest;
  return past_[seen_];
}

bool Errands::arrives(std::function<void()> request) {
  if (!rough_) return true;
  const std::uint64_t luck = dice_.below(100);
  if (luck < 10) return false;
  if (luck >= 20) return true;
  late_.push_back({now_ + static_cast<std::int64_t>(dice_.between(1, 120)), std::move(request)});
  return false;
}

// ---- Kubernetes

void Errands::tick() {
  ++now_;
  for (std::size_t k = 0; k < late_.size();) {
    if (late_[k].due > now_) {
      ++k;
      continue;
    }
    const Late late = late_[k];
    late_.erase(late_.begin() + static_cast<std::ptrdiff_t>(k));
    late.request();
  }
  for (auto& [name, job] : jobs_) {
    if (job.state != BackupJob::State::running || now_ < job.ends) continue;
    const bool fails = rough_ && dice_.percent(20);
    job.state = fails ? BackupJob::State::failed : BackupJob::State::succeeded;
    counts_.failures += fails ? 1U : 0U;
  }
  if (import_ && import_->ends != 0 && now_ >= import_->ends) import_->succeeded = true;
  const bool open = target_ == api::MigrationTarget::open;
  // Members that can refuse writes get one from a client as soon as they accept it.
  if (open && cluster_.status.version == "0.6.0" && !cluster_.status.cluster_id.empty())
    others_write_ = true;
  const bool runs =
      import_ && !import_->succeeded && !import_->suspended && !(import_->managed && open);
  if (runs && others_write_) violated("an import runs over what others write");
}

void Errands::change_mind() {
  touch();
  switch (dice_.below(7)) {
    case 0:
      cluster_.spec.backup->keep = static_cast<int>(dice_.between(1, 5));
      break;
    case 1:
      cluster_.spec.paused = !cluster_.spec.paused;
      break;
    case 2:
      if (cluster_.spec.etcd) cluster_.spec.etcd->switches = true;
      break;
    case 3:
      if (dice_.percent(20)) cluster_.spec.etcd.reset();
      break;
    case 4:
      if (cluster_.takeover.phase == api::TakeoverPhase::none || dice_.percent(20)) {
        cluster_.spec.etcd = api::TakeoverWish{{"other:2379"}, ""};
      }
      break;
    case 5:  // `import abort`, after which the status loses a field and the Job is deleted
      if (target_ != api::MigrationTarget::closed || !dice_.percent(30)) break;
      target_ = api::MigrationTarget::open;
      cluster_.takeover.read_only = false;
      import_.reset();
      break;
    default: {
      api::Backup backup;
      backup.name = "by-hand-" + std::to_string(now_);
      backup.space = cluster_.space;
      backup.uid = std::to_string(++last_uid_);
      backup.cluster = cluster_.name;
      backups_.push_back(std::move(backup));
    }
  }
}

// ---- the operator

void Errands::pass() {
  api::Cluster seen = cached();
  if (rough_ && now_ % 3 == 0) seen.status.version.clear();  // as after an outage of all members
  // The planner of members: it waits until the takeover is written down.
  const bool waits = seen.spec.etcd && seen.takeover.phase == api::TakeoverPhase::none;
  if (cluster_.status.cluster_id.empty() && !waits && !seen.spec.paused) {
    touch();
    cluster_.status.cluster_id = "00000000000000c1";
    for (const char* const type : {"Initialized", "Available"}) {
      cluster_.status.conditions.push_back({type, api::Truth::yes, "x", "", 0, 0});
    }
    // Init comes after the operator has seen the id, and so all that was written before it.
    const bool closed =
        cluster_.spec.etcd && !is_over(cluster_.takeover) && cluster_.status.version == "0.6.0";
    if (closed) target_ = api::MigrationTarget::awaiting;
    // The operator of 0.5.0 began it, without a fence.
    if (cluster_.status.version == "0.5.0" &&
        cluster_.takeover.phase == api::TakeoverPhase::pending) {
      cluster_.takeover.phase = api::TakeoverPhase::copying;
      take(TakeoverStep::make_job, 0);
      import_->managed = false;
      import_->suspended = false;
    }
    // It was made for itself: people use it from now on.
    others_write_ = !closed && cluster_.takeover.phase == api::TakeoverPhase::none;
  }
  look_after_backups(seen);
  look_after_takeover(seen);
}

void Errands::look_after_backups(const api::Cluster& seen) {
  BackupFacts facts{seen, now_, backups_, {}};
  for (const auto& [name, job] : jobs_) {
    const std::string report =
        job.state == BackupJob::State::succeeded ? R"({"file": "f", "revision": 7})" : "";
    facts.jobs[name] = {job.state, std::to_string(job.uid), report};
  }
  const BackupPlan plan = plan_backups(facts);
  for (const BackupStep& step : plan.steps) {
    if (rough_ && dice_.percent(3)) return;  // it dies here
    if (arrives([this, step] { take(step); })) take(step);
  }
  const bool told = !rough_ || !dice_.percent(5);
  if (!told || plan.record == cluster_.backups) return;
  touch();
  cluster_.backups = plan.record;
}

void Errands::take(const BackupStep& step) {
  const auto find = [this](const std::string& name) {
    return std::ranges::find(backups_, name, &api::Backup::name);
  };
  if (const auto* const make = std::get_if<MakeBackup>(&step)) {
    if (find(make->name) != backups_.end()) return;
    api::Backup backup;
    backup.name = make->name;
    backup.space = cluster_.space;
    backup.uid = std::to_string(++last_uid_);
    backup.cluster = cluster_.name;
    backups_.push_back(std::move(backup));
  } else if (const auto* const start = std::get_if<StartJob>(&step)) {
    const auto backup = find(start->backup.name);
    if (backup == backups_.end() || jobs_.contains(start->backup.name)) return;
    jobs_[start->backup.name] = {++last_uid_,
                                 now_ + static_cast<std::int64_t>(dice_.between(1, 90))};
  } else if (const auto* const told = std::get_if<TellBackup>(&step)) {
    const auto backup = find(told->backup.name);
    if (backup == backups_.end()) return;
    const bool was_whole = backup->status.phase == api::BackupPhase::succeeded;
    const bool is_whole = told->backup.status.phase == api::BackupPhase::succeeded;
    counts_.backups += is_whole && !was_whole ? 1U : 0U;
    backup->status = told->backup.status;
  } else if (const auto* const job = std::get_if<RemoveJob>(&step)) {
    const auto found = jobs_.find(job->name);
    if (found != jobs_.end() && std::to_string(found->second.uid) == job->uid) jobs_.erase(found);
  } else {
    const auto& gone = std::get<RemoveBackup>(step);
    const auto backup = find(gone.name);
    if (backup == backups_.end() || backup->uid != gone.uid) return;
    backups_.erase(backup);
    jobs_.erase(gone.name);  // its owner is gone
  }
}

void Errands::look_after_takeover(const api::Cluster& seen) {
  std::optional<TakeoverJob> job;
  if (import_) {
    job.emplace();
    job->state = import_->succeeded                                ? TakeoverJob::State::succeeded
                 : import_->suspended                              ? TakeoverJob::State::copies
                 : now_ >= import_->equal_at && import_->ends == 0 ? TakeoverJob::State::in_step
                                                                   : TakeoverJob::State::copies;
    job->outdated = seen.spec.etcd && seen.spec.etcd->endpoints.front() != import_->wish;
    job->suspended = import_->suspended;
    job->over = import_->over;
    job->unfenced = !import_->managed;
  }
  const TakeoverPlan plan = plan_takeover(
      seen, {job}, {}, seen.status.may_serve() ? target_ : api::MigrationTarget::unknown);
  if (plan.step == TakeoverStep::say_switch && !seen.spec.etcd->switches) {
    violated("it switches unasked");
  }
  const TakeoverStep step = plan.step;
  // Its controller may have written to it since it was seen.
  const bool changed = rough_ && dice_.percent(10);
  const std::uint64_t version = import_ && !changed ? import_->version : 0;
  if (step != TakeoverStep::nothing) {
    // What is not answered is a failure, and ends the round.
    const auto request = [this, step, version, target = target_] {
      // The members refuse to close a target that has left the state in which it was seen.
      if (step != TakeoverStep::close_target || target_ == target) take(step, version);
    };
    if (!arrives(request)) return;
    request();
  }
  if (plan.record == seen.takeover || (rough_ && dice_.percent(10))) return;
  if (seen.resource_version != cluster_.resource_version) return;  // a conflict
  touch();
  if (is_over(cluster_.takeover) && plan.record != cluster_.takeover) {
    violated("a takeover that was over goes on");
  }
  cluster_.takeover = plan.record;
}

void Errands::take(TakeoverStep step, std::uint64_t version) {
  using enum api::MigrationTarget;
  if (step == TakeoverStep::close_target || step == TakeoverStep::open_target) {
    if (step == TakeoverStep::close_target) target_ = closed;
    if (step == TakeoverStep::open_target && target_ == closed) target_ = open;
    return;
  }
  if (step == TakeoverStep::make_job && !import_) {  // otherwise the name is taken
    import_ = Import();
    import_->version = ++last_uid_;
    import_->wish = cluster_.spec.etcd ? cluster_.spec.etcd->endpoints.front() : "gone";
  }
  if (!import_ || import_->version != version) return;
  if (step == TakeoverStep::remove_job) return import_.reset();
  if (step == TakeoverStep::say_switch) {
    const bool hears = !import_->suspended && import_->ends == 0;
    if (hears) import_->ends = now_ + static_cast<std::int64_t>(dice_.between(1, 10));
    return;
  }
  import_->suspended = step == TakeoverStep::end_job;
  import_->over = import_->over || import_->suspended;
  import_->equal_at = now_ + static_cast<std::int64_t>(dice_.between(5, 300));
  import_->version = ++last_uid_;
}

// ---- the laws

void Errands::check() {
  const auto running = std::ranges::count_if(
      jobs_, [](const auto& each) { return each.second.state == BackupJob::State::running; });
  if (!rough_ && now_ > settled_ && running > 1) violated("two backups are made at once");
  // People write here once they are told that it is over, and a moment has passed.
  if (is_over(cluster_.takeover) && dice_.percent(10)) others_write_ = true;
}

bool Errands::done() const {
  const bool ended = std::ranges::all_of(backups_, [](const api::Backup& backup) {
    return backup.status.phase == api::BackupPhase::succeeded ||
           backup.status.phase == api::BackupPhase::failed;
  });
  const bool taken_over =
      cluster_.takeover.phase == api::TakeoverPhase::none || is_over(cluster_.takeover);
  return ended && taken_over && target_ == api::MigrationTarget::open &&
         cluster_.backups.succeeded_at != 0;
}

std::string Errands::run() {
  const std::int64_t peace = now_ + rough_seconds;
  while (now_ < peace && violation_.empty()) {
    tick();
    if (dice_.percent(2)) change_mind();
    if (dice_.percent(30)) pass();
    check();
  }
  rough_ = false;
  settled_ = now_ + settling_seconds;
  cluster_.spec.paused = false;
  if (cluster_.spec.etcd) cluster_.spec.etcd->switches = true;
  const std::int64_t end = now_ + peace_seconds;
  while (violation_.empty() && !done()) {
    if (now_ > end) violated("it does not come to an end");
    tick();
    if (now_ % 5 == 0) pass();
    check();
  }
  counts_.switched += cluster_.takeover.phase == api::TakeoverPhase::switched ? 1U : 0U;
  counts_.stopped += cluster_.takeover.phase == api::TakeoverPhase::stopped ? 1U : 0U;
  return violation_;
}

}  // namespace aspen::plan::model
