#include "node/backup/continuous_backup.h"

#include <algorithm>
#include <optional>
#include <span>
#include <thread>
#include <vector>

#include "node/auth/codec.h"
#include "node/backup/base_backup.h"
#include "node/backup/cluster_calls.h"
#include "node/backup/journal_reader.h"
#include "node/backup/keys.h"
#include "node/backup/location.h"
#include "node/backup/log_chain.h"
#include "node/backup/pull.h"
#include "node/backup/samples.h"
#include "node/backup/sightings.h"
#include "node/backup/state_file.h"
#include "node/base/assert.h"
#include "node/base/key_prefix.h"
#include "node/client/watch.h"
#include "node/history/ancestry.h"
#include "node/platform/posix/clock.h"
#include "node/port/sleep.h"

namespace aspen::backup {
namespace {

using std::chrono::steady_clock;

constexpr std::size_t file_bytes = 16 * 1024 * 1024;
constexpr Duration poll_interval = std::chrono::seconds(1);
// A time without changes costs files, too, but fewer.
constexpr int quiet_intervals = 10;

snapshot::Change change_of(const mvccpb::Event& event) {
  const mvccpb::KeyValue& pair = event.kv();
  snapshot::Change change;
  change.revision = pair.mod_revision();
  change.deletes = event.type() == mvccpb::Event::DELETE;
  change.key = pair.key();
  if (change.deletes) return change;
  change.value = pair.value();
  change.create_revision = pair.create_revision();
  change.version = pair.version();
  change.lease = pair.lease();
  return change;
}

// Reads every change, as a restore does.
Outcome<void> check_changes(const std::string& content) {
  const auto read = snapshot::ChangesFile::decode(content).and_then([](const auto& file) {
    return file.walk([](const snapshot::Change&) { return Result<void>(); });
  });
  if (read) return {};
  return tl::unexpected(refusal(std::string("the cluster sent changes that cannot be restored: ") +
                                read.error().what));
}

struct ChainStart {
  std::int64_t after = 0;
  snapshot::Sighting sample{};  // of no later revision
};

ChainStart start_at(const snapshot::Sighting& sample) {
  return {sample.revision, sample};
}

class ContinuousBackup {
 public:
  ContinuousBackup(client::Client& client, const client::Options& cluster,
                   const ContinuousBackupOptions& options, Location& location)
      : client_(client),
        cluster_options_(cluster),
        options_(options),
        stop_(options.stop),
        location_(location),
        store_(location.store()),
        base_(cluster, options) {}

  // Claims the location, and finds where to begin.
  [[nodiscard]] Outcome<void> begin();
  [[nodiscard]] Outcome<void> run();

 private:
  [[nodiscard]] Outcome<bool> resume_after(const ChangeLog& last, const Sample& now);
  [[nodiscard]] bool has_base(std::int64_t begin);
  [[nodiscard]] ChainStart chain_start(const Sample& now) const;
  [[nodiscard]] std::optional<Sample> failover_start();
  void start_new_chain(const ChainStart& start, const Sample& now);
  void start_log();

  // Until a stop request. False: the next revision was compacted, or follows a failover.
  [[nodiscard]] Outcome<bool> archive();
  // Once a second.
  void poll();
  [[nodiscard]] Outcome<void> await_journal(std::int64_t revision);
  void note_journal();
  [[nodiscard]] bool has_news() const;
  void note_revision();
  void note_policy();
  void note_role();
  void fetch_lease_ttls();
  // A standby that follows the location waits for it after a demotion.
  [[nodiscard]] bool awaits_token() const;
  [[nodiscard]] Outcome<void> publish_state();
  [[nodiscard]] Outcome<void> admit_again();
  [[nodiscard]] bool is_due() const;
  // Writes the change log and starts the next. Retries until a stop; always tries once.
  enum class Retry : std::uint8_t { no, yes };
  [[nodiscard]] Outcome<void> flush(Retry retries = Retry::yes);
  [[nodiscard]] Outcome<void> write_log(ChangeLog file, const std::string& content);

  client::Client& client_;
  const client::Options& cluster_options_;
  const ContinuousBackupOptions& options_;
  const std::stop_token stop_;
  Location& location_;
  BackupStore& store_;
  BaseBackup base_;
  std::vector<ChangeLog> chain_;  // this cluster's change logs at the start
  ClusterId cluster_;
  ClusterId name_suffix_;      // 0 unless another cluster has used the location
  std::int64_t archived_ = 0;  // the store has all changes up to here
  std::int64_t position_ = 0;  // the watch has delivered all changes up to here
  std::optional<Sightings> sightings_;
  std::optional<JournalReader> journal_;
  steady_clock::time_point journal_due_{};
  std::optional<snapshot::ChangesWriter> changes_;
  auth::Settings policy_settings_;
  snapshot::SeenPolicy policy_;
  bool policy_changed_ = false;  // since the change log began
  std::string last_name_;        // of the last change log, as the next
  std::vector<snapshot::Sighting> last_sightings_;
  std::size_t leases_fetched_ = 0;
  steady_clock::time_point file_begun_;
  steady_clock::time_point polled_;
  RoleHistory history_;
  steady_clock::time_point published_{};  // when the state file was last due
  bool token_published_ = false;          // since the role last changed
  std::string state_error_;
  steady_clock::time_point admit_at_{};
};

Outcome<void> ContinuousBackup::begin() {
  if (auto ready = store_.prepare(); !ready) return ready;
  if (auto read = location_.read(); !read) return read;
  if (!location_.listed()) return location_.listed();
  const auto now = sample_revision(client_);
  if (!now) return tl::unexpected(now.error());
  cluster_ = now->cluster;
  auto history = read_history(client_);
  if (!history) return tl::unexpected(history.error());
  history_ = std::move(*history);
  if (auto own = location_.admit({cluster_options_, cluster_, now->sighting.revision, history_});
      !own)
    return own;
  if (const auto written = location_.write_catalog(); !written)
    options_.progress(written.error().message);
  if (location_.is_shared()) name_suffix_ = cluster_;
  chain_ = logs_of(cluster_, location_.stored().changes);
  // After a switch back, the other primary's change logs know more than this cluster replicated.
  const ChainStart start = chain_start(*now);
  const bool superseded = !chain_.empty() && name_suffix_ && start.sample != now->sighting &&
                          start.after > newest(chain_).last;
  if (!chain_.empty() && !superseded) {
    const auto resumed = resume_after(newest(chain_), *now);
    if (!resumed) return tl::unexpected(resumed.error());
    if (*resumed) return {};
  }
  start_new_chain(start, *now);
  // An empty change log shows at once whether the location is writable.
  return flush(Retry::no);
}

// After a switchover, the chain starts where that of the old primary ends, so that standbys that
// follow the location find no gap.
ChainStart ContinuousBackup::chain_start(const Sample& now) const {
  if (history_.timelines.size() < 2 || location_.stored().changes.empty())
    return start_at(now.sighting);
  const Timeline& own = history_.timelines.back();
  const ChangeLog& last = newest(location_.stored().changes);
  const bool continues = own.cluster == cluster_ && own.nonce != 0 &&
                         last.last >= history_.timelines.rbegin()[1].after;
  if (!continues) return start_at(now.sighting);
  const std::int64_t demoted_ms = history::demotion_ms(own.nonce);
  if (last.last >= own.after) return start_at({demoted_ms, own.after});
  // A change log's last sample may be older than its last revision.
  const auto file = snapshot::ChangesFile::read(store_.files(), store_.path_of(last.name));
  if (!file || file->head().sightings.empty()) return start_at(now.sighting);
  const snapshot::Sighting& sample = file->head().sightings.back();
  return {last.last, {std::min(sample.unix_ms, demoted_ms), sample.revision}};
}

// False: a new log chain is needed.
Outcome<bool> ContinuousBackup::resume_after(const ChangeLog& last, const Sample& now) {
  const std::string path = store_.path_of(last.name);
  const auto file = snapshot::ChangesFile::read(store_.files(), path);
  if (!file && file.error().code != Code::corrupt) {
    return tl::unexpected(store_.read_failure(path, file.error()));
  }
  const bool own = file && file->head().cluster == cluster_;
  if (own && last.last > now.sighting.revision) {
    Failure failure = refusal(
        path + " belongs to another cluster with the same id: this cluster is only at revision " +
        std::to_string(now.sighting.revision) +
        ". Restore with `aspenctl backup restore`, or choose another path");
    failure.reason = Reason::foreign_location;
    return tl::unexpected(failure);
  }
  const bool others = file ? !own : location_.is_shared() || last.last > now.sighting.revision;
  name_suffix_ = others ? cluster_ : last.cluster;
  const bool usable = file && !file->head().sightings.empty();
  if (!usable || !own) {
    options_.progress(path +
                      (usable ? ": another cluster wrote this change log; starting a new log chain"
                              : ": the change log is damaged; starting a new log chain"));
    return false;
  }
  archived_ = position_ = last.last;
  journal_.emplace(client_, cluster_, position_);
  journal_->resume(file->head().journal.entries, file->head().sightings.back().unix_ms);
  if (!file->head().policies.empty()) {
    policy_ = file->head().policies.back();
    policy_settings_ =
        auth::decode<auth::Update>(policy_.encoded).value_or(auth::Update()).settings;
  }
  last_name_ = last.name;
  last_sightings_ = file->head().sightings;
  sightings_.emplace(last_sightings_.back());
  sightings_->add(now.sighting);
  start_log();
  if (!has_base(last_chain_start(chain_))) base_.want();
  options_.progress("resuming after revision " + std::to_string(position_) + ", archived up to " +
                    time_text(last.until));
  return true;
}

// Whether a sound backup leads into the changes that begin there.
bool ContinuousBackup::has_base(std::int64_t begin) {
  for (const StoredBackup& backup : location_.newest_first()) {
    const auto origin = location_.origin_of(backup.name);
    if (!origin || origin->cluster != cluster_) continue;
    // A restore would prefer the newer backups of the primary before this cluster's promotion.
    const Primary& primary = location_.primary();
    if (!primary.timelines.empty() && backup.name < primary.since) return false;
    // Reading it here would keep the changes waiting, so only an unchecked one is read.
    return origin->revision >= begin &&
           (origin->checked || location_.is_sound(backup.name).value_or(false));
  }
  return false;
}

// The moment of this cluster's promotion by failover, if the archive lacks it and the journal has
// it.
std::optional<Sample> ContinuousBackup::failover_start() {
  if (history_.timelines.size() < 2) return std::nullopt;
  const Timeline& own = history_.timelines.back();
  if (own.cluster != cluster_ || own.nonce != 0 || archived_ > own.after) return std::nullopt;
  JournalReader& journal = journal_.emplace(client_, cluster_, own.after + 1);
  if (!journal.pull(own.after) || journal.entries().empty()) return std::nullopt;
  const kv::JournalEntry& first = journal.entries().front();
  if (first.kind != kv::JournalEntry::Kind::promotion) return std::nullopt;
  return Sample{cluster_, {first.unix_ms, first.revision}};
}

// The backup is taken later, so it has the revision from which the changes are kept. After a
// failover, the first change log spans the revision bump, and so joins the old primary's chain.
void ContinuousBackup::start_new_chain(const ChainStart& start, const Sample& now) {
  ASPEN_ASSERT(now.cluster == cluster_);
  const std::optional<Sample> failover = failover_start();
  const snapshot::Sighting first = failover ? failover->sighting : start.sample;
  position_ = failover ? first.revision : start.after;
  archived_ = failover ? history_.timelines.back().after : position_;
  if (!failover) journal_.emplace(client_, cluster_, position_);
  policy_settings_ = {};  // the cluster may have another history
  sightings_.emplace(first);
  if (!failover && first != now.sighting) sightings_->add(now.sighting);
  start_log();
  base_.want();
  options_.progress("archiving changes from revision " + std::to_string(position_ + 1) +
                    "; creating a base backup");
}

void ContinuousBackup::start_log() {
  changes_.emplace(cluster_, archived_,
                   file_bytes + file_bytes / 4);  // the last changes may be many
  // Repeated until a revision follows it, so that a restore needs only the last quiet change log.
  if (policy_settings_.in_use() && policy_settings_.changed_at >= archived_) changes_->add(policy_);
  policy_changed_ = false;
  leases_fetched_ = 0;
  file_begun_ = steady_clock::now();
}

Outcome<void> ContinuousBackup::run() {
  while (!stop_.stop_requested()) {
    const auto archived = archive();
    if (!archived) return tl::unexpected(archived.error());
    if (*archived) break;
    // The server cancels a watch from between two revision jumps, although no change is missing.
    const std::int64_t canceled_at = position_;
    note_journal();
    if (position_ > canceled_at) continue;
    if (auto stored = flush(); !stored) return stored;
    const auto now = retry_transient([this] { return sample_revision(client_); }, stop_);
    if (!now) return tl::unexpected(now.error());
    if (now->cluster != cluster_) {
      return tl::unexpected(
          refusal("the endpoints now serve a different cluster: restart the command"));
    }
    note_role();
    const std::int64_t reached = archived_;
    start_new_chain(start_at(now->sighting), *now);
    if (archived_ == position_) {
      options_.progress("the changes from revision " + std::to_string(reached + 1) + " to " +
                        std::to_string(archived_) +
                        " are missing: they were compacted before they could be archived" +
                        (is_standby(history_.role) ? ", or a base copy skipped them" : ""));
    }
    // So that a restart resumes in the new chain.
    if (auto stored = flush(); !stored) return stored;
  }
  note_policy();
  note_journal();
  // Otherwise no change log would say when the last revision was reached.
  const bool untimed = last_sightings_.back().revision < archived_;
  if (untimed) note_revision();
  if (has_news() || untimed) return flush();
  // This only extends the recovery window, so a failure loses nothing.
  if (sightings_->last().unix_ms / 1000 > last_sightings_.back().unix_ms / 1000)
    ASPEN_MAYBE(flush(Retry::no).has_value());
  return {};
}

Outcome<bool> ContinuousBackup::archive() {
  etcdserverpb::WatchCreateRequest range;
  range.set_key(prefix_start(""));
  range.set_range_end(prefix_end(""));
  range.set_start_revision(position_ + 1);
  client::Watch watch(client_, range, cluster_.value);
  watch.when_lost([this](const Failure& why) {
    if (history_.role == ClusterRole::demoted) return;  // it ends its watches every few seconds
    options_.progress("lost the connection to " + why.endpoint + " (" + why.message +
                      "): reconnecting");
  });
  while (!stop_.stop_requested()) {
    const auto events = watch.next(stop_, poll_interval);
    if (!events && events.error().code == Code::compacted) return false;
    if (!events) return tl::unexpected(events.error());
    if (!events->empty()) {
      const Outcome<void> covered = await_journal(events->back().kv().mod_revision());
      if (!covered && stop_.stop_requested()) break;
      if (!covered) return tl::unexpected(covered.error());
    }
    const std::int64_t failover = history::next_failover(journal_->timelines(), position_);
    for (const mvccpb::Event& event : *events) {
      position_ = std::min(event.kv().mod_revision(), failover);
      if (position_ == event.kv().mod_revision()) changes_->add(change_of(event));
    }
    if (position_ == failover) return false;
    fetch_lease_ttls();  // at once, as some end soon
    if (steady_clock::now() - polled_ >= poll_interval) poll();
    Outcome<void> stored = is_due() ? flush() : Outcome<void>();
    if (stored) stored = publish_state();
    if (!stored) return tl::unexpected(stored.error());
  }
  return true;
}

// Safety: without the fence before them, a restore would take the writes of an incomplete copy for
// an open prefix.
Outcome<void> ContinuousBackup::await_journal(std::int64_t revision) {
  constexpr Duration pull_interval = std::chrono::milliseconds(10);
  if (journal_->covers(revision)) return {};
  std::this_thread::sleep_until(journal_due_);
  journal_due_ = steady_clock::now() + pull_interval;
  const auto pull = [&] { return journal_->pull(revision); };
  return retry(20 * pull_interval, pull, client::may_pass, stop_).map([](std::int64_t) {});
}

void ContinuousBackup::note_journal() {
  position_ = journal_->pull(position_).value_or(position_);
}

bool ContinuousBackup::has_news() const {
  return position_ > archived_ || policy_changed_ || journal_->has_news(position_);
}

void ContinuousBackup::poll() {
  polled_ = steady_clock::now();
  note_journal();
  note_policy();
  note_revision();
  note_role();
  base_.poll();
}

// After a failure, the next poll tries again.
void ContinuousBackup::note_revision() {
  const auto now = sample_revision(client_);
  if (now && now->exact && now->cluster == cluster_) sightings_->add(now->sighting);
}

void ContinuousBackup::note_policy() {
  const auto exported = client_.export_auth(policy_settings_.version());
  if (!exported || exported->version() <= policy_settings_.version()) return;
  const auto policy = auth::decode<auth::Update>(exported->policy());
  if (!policy) return;
  policy_settings_ = policy->settings;
  policy_ = {platform::posix::PosixClock().wall().ns / 1'000'000, exported->policy()};
  changes_->add(policy_);
  policy_changed_ = true;
}

void ContinuousBackup::note_role() {
  auto now = read_history(client_);
  if (!now || *now == history_) return;
  history_ = std::move(*now);
  token_published_ = false;
  published_ = admit_at_ = {};
}

bool ContinuousBackup::awaits_token() const {
  return history_.role == ClusterRole::demoted && !token_published_;
}

// Only a standby reads the file, so a failure to write it does not stop the backup.
Outcome<void> ContinuousBackup::publish_state() {
  const auto now = steady_clock::now();
  const bool due = published_ == steady_clock::time_point() ||
                   now - published_ >= (awaits_token() ? poll_interval : options_.interval);
  if (!due) return {};
  published_ = now;
  const auto state = pull_from(client_, {.after = archived_, .sync = true});
  if (!state || state->source.cluster != cluster_) return {};
  history_ = {state->source.role, state->source.timelines};
  Outcome<void> written = admit_again().and_then([&] { return write_state_file(store_, *state); });
  if (!written && written.error().code == Code::wrong_cluster) return written;
  token_published_ = written && state->source.nonce != 0 &&
                     state->through == state->source.revision &&
                     state->source.policy_version == policy_settings_.version() && !policy_changed_;
  const std::string error = written ? "" : written.error().message;
  if (std::exchange(state_error_, error) != error && !written)
    options_.progress(error + ": a standby that follows this location cannot be switched over");
  return {};
}

// Archiving must not depend on reads. If the record is unreadable, a fenced cluster may add files,
// which no restore of the new primary uses.
Outcome<void> ContinuousBackup::admit_again() {
  const auto begun = steady_clock::now();
  if (begun < admit_at_) return {};
  const auto admit = [this] {
    return location_.admit_again({cluster_options_, cluster_, position_, history_});
  };
  auto promoted = admit();
  if (!promoted && promoted.error().code == Code::wrong_cluster) {
    note_role();  // `backup create` may have recorded this cluster's own promotion
    promoted = admit();
  }
  if (!promoted && promoted.error().code == Code::wrong_cluster)
    return tl::unexpected(promoted.error());
  const auto now = steady_clock::now();
  admit_at_ = now + std::chrono::milliseconds(200) + (now - begun) * (promoted ? 0 : 15);
  if (promoted.value_or(false)) base_.want();
  return {};
}

void ContinuousBackup::fetch_lease_ttls() {
  const std::span<snapshot::Lease> leases = changes_->leases();
  if (fetch_ttls(client_, leases.subspan(leases_fetched_))) leases_fetched_ = leases.size();
}

bool ContinuousBackup::is_due() const {
  if (changes_->size_bytes() >= file_bytes) return true;
  if (awaits_token() && has_news() && position_ >= journal_->revision()) return true;
  const Duration open = steady_clock::now() - file_begun_;
  return open >= options_.interval * (has_news() ? 1 : quiet_intervals);
}

Outcome<void> ContinuousBackup::flush(Retry retries) {
  constexpr int pause_s = 10;
  if (!stop_.stop_requested()) note_policy();  // run() does it after a stop
  // The journal must not be older than the sample that it overrides.
  const bool journaled =
      ((!policy_changed_ && journal_->available()) || journal_->pull(position_)) &&
      journal_->available();
  fetch_lease_ttls();
  std::vector<snapshot::Sighting> sightings = sightings_->take(position_);
  const ChangeLog file{"", archived_, position_, sightings.back().unix_ms / 1000, name_suffix_};
  // Within one second, a change log without revisions replaces the one before.
  if (change_log_name(file) == last_name_)
    sightings.insert(sightings.begin(), last_sightings_.begin(), last_sightings_.end() - 1);
  const std::string content =
      changes_->finish(position_, sightings, {journal_->encode(position_), journaled});
  if (auto readable = check_changes(content); !readable) return readable;
  // Between two writes the samples go on, one each second.
  Outcome<void> stored;
  int seconds = 0;
  const auto attempt = [&] {
    if (seconds++ % pause_s == 0) stored = write_log(file, content);
    return stored;
  };
  const auto again = [&](const Failure& why) {
    if (retries == Retry::no) return false;
    // Only a restart can bring a new key from the environment.
    if (why.code == Code::unauthenticated || why.code == Code::wrong_cluster) return false;
    if (seconds % pause_s == 1) {
      options_.progress(why.message + ": trying again every " + std::to_string(pause_s) + " s");
      options_.on_retry(why);
    }
    note_revision();
    return true;
  };
  if (!retry(poll_interval, attempt, again, stop_) && stop_.stop_requested())
    stored = write_log(file, content);
  if (!stored) return stored;
  archived_ = position_;
  last_name_ = change_log_name(file);
  last_sightings_ = std::move(sightings);
  journal_->note_archived(archived_);
  published_ = {};
  start_log();
  return {};
}

Outcome<void> ContinuousBackup::write_log(ChangeLog file, const std::string& content) {
  file.name = change_log_name(file);
  if (auto own = admit_again(); !own) return own;
  if (auto stored = store_.write(file.name, content); !stored) return stored;
  options_.on_archived({file, changes_->count(), content.size()});
  return {};
}

}  // namespace

Outcome<void> run_continuous_backup(const client::Options& cluster,
                                    const ContinuousBackupOptions& options) {
  const auto client = client::Client::create(cluster);
  if (!client) return tl::unexpected(client.error());
  const auto keys = load_keys();
  if (!keys) return tl::unexpected(keys.error());
  // Otherwise it would start well, and fail after its first restart.
  if (*keys && (*keys)->secret.empty()) {
    return tl::unexpected(refusal(
        std::string(backup_key_variable) +
        ": the file has no secret key; `backup follow` needs one to read the last change log"));
  }
  auto location = Location::at(options.location, options.stop);
  if (!location) return tl::unexpected(location.error());
  ContinuousBackup backup(**client, cluster, options, *location);
  if (auto begun = backup.begin(); !begun) return begun;
  return backup.run();
}

}  // namespace aspen::backup
