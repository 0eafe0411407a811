#include "node/replication/standby/follower.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <optional>
#include <utility>

#include "node/auth/codec.h"
#include "node/backup/cluster_calls.h"
#include "node/backup/pull.h"
#include "node/base/assert.h"
#include "node/base/key_prefix.h"
#include "node/history/ancestry.h"
#include "node/history/failover_pause.h"
#include "node/history/mutants.h"
#include "node/kv/auth_state.h"
#include "node/kv/fence_history.h"
#include "node/kv/layout.h"
#include "node/kv/pull.h"
#include "node/port/sleep.h"
#include "node/replication/standby/course.h"
#include "node/replication/standby/promotion.h"
#include "node/replication/standby/pruned_floors.h"
#include "node/replication/standby/standby_writer.h"

namespace aspen::replication {
namespace {

constexpr Duration heartbeat_interval = std::chrono::milliseconds(500);
constexpr Duration waiting_pause = std::chrono::milliseconds(200);
constexpr Duration full_pause = std::chrono::seconds(1);
constexpr const char* out_of_space =
    "waiting: the standby is out of space: raise its --quota-bytes or free its disks, and check "
    "`aspenctl alarm list`";

Outcome<bool> is_full(client::Client& cluster) {
  return cluster.alarm({}).map([](const etcdserverpb::AlarmResponse& listed) {
    return std::ranges::count(listed.alarms(), etcdserverpb::NOSPACE,
                              &etcdserverpb::AlarmMember::alarm) > 0;
  });
}

Failure unreadable_base(const Error& error) {
  return file_failure("the source's snapshot", error);
}

Outcome<bool> is_empty(client::Client& cluster) {
  etcdserverpb::RangeRequest request;
  request.set_key(prefix_start(""));
  request.set_range_end(prefix_end(""));
  request.set_count_only(true);
  request.set_serializable(true);
  const auto counted = cluster.range(request);
  if (!counted && counted.error().reason == Reason::prefix_read_only) return false;
  if (!counted || counted->count() > 0) return counted.map([](const auto&) { return false; });
  return cluster.leases().map([](const auto& list) { return list.leases().empty(); });
}

// Timelines cannot tell a cluster from a new one that was given its id. A key of the base that is
// as old as the standby's revision must be on the standby too.
Outcome<void> check_descent(const StateView& base, client::Client& standby, kv::Revision revision) {
  constexpr int keys_read_max = 100'000;
  constexpr int keys_compared_max = 100;
  const kv::layout::RowRange range = kv::layout::key_rows({}, {});
  const auto rows = base.iterator(range.lower, range.upper);
  rows->seek(range.lower);
  for (int read = 0, compared = 0;
       rows->valid() && read < keys_read_max && compared < keys_compared_max;
       rows->next(), ++read) {
    const auto meta = kv::layout::decode_meta(rows->value());
    if (!meta) return tl::unexpected(unreadable_base(meta.error()));
    if (meta->create > revision) continue;
    etcdserverpb::RangeRequest request;
    request.set_key(std::string(kv::layout::key_of_key_row(rows->key())));
    request.set_keys_only(true);
    request.set_serializable(true);
    const auto found = standby.range(request);
    // A member may lag, and a prefix may have moved.
    if (!found || found->header().revision() != revision) continue;
    if (found->kvs().empty() || found->kvs(0).create_revision() != meta->create) {
      return client::refused(
          "the source is foreign: it has the id of this standby's primary, but other data. "
          "Nothing was changed");
    }
    ++compared;
  }
  return {};
}

Outcome<auth::Fences> fences_in(const kv::ReplicationBatch& batch) {
  if (batch.sync.fences.empty()) return {};
  auto fences = auth::decode<auth::Fences>(batch.sync.fences);
  if (!fences) return client::refused("the prefix fences of a replication batch are malformed");
  return *std::move(fences);
}

class Follower {
 public:
  Follower(client::Client& standby, StandbySource& source, const FollowOptions& options)
      : standby_(standby),
        source_(source),
        options_(options),
        writer_(standby, options.stop, [this](const Failure& why) { tell_retry(why); }) {}

  Outcome<FollowEnd> run() {
    if (const auto read = read_status(); !read) return tl::unexpected(read.error());
    while (!options_.stop.stop_requested()) {
      Outcome<Duration> pause = step();
      if (!pause && writer_.session() != 0) pause = recover(pause.error());
      if (promoted_) return FollowEnd::promoted;
      if (!pause && options_.stop.stop_requested()) break;
      // Before the first change, only a source that has answered is waited for.
      if (!pause && pause.error().code == Code::unavailable && pause.error().status == 0 &&
          pause.error().conclusion == client::Conclusion::refused) {
        tell_retry(pause.error());
        pause = waiting_pause;
      }
      if (!pause) return tl::unexpected(pause.error());
      if (*pause > Duration()) ASPEN_MAYBE(sleep_unless_stopped(options_.stop, *pause));
    }
    return FollowEnd::stopped;
  }

 private:
  // Returns the pause before the next one.
  Outcome<Duration> step() {
    auto next = source_.next({own_.revision, policy_version_});
    if (!next) return tl::unexpected(next.error());
    if (next->batch.sync.present && may_lack_floors(next->batch) && next->gap.empty()) {
      if (const auto read = read_own_fences(); !read) return tl::unexpected(read.error());
      keep_floors(next->batch, source_fences_);
      keep_floors(next->batch, *own_fences_);
    }
    if (next->batch.sync.present) {
      auto fences = fences_in(next->batch);
      if (!fences) return tl::unexpected(fences.error());
      source_fences_ = std::move(*fences);
      if (!source_fences_.empty()) source_sync_ = next->batch.sync;
    }
    const Course course = course_of(own_, next->batch.source);
    if (course.kind == Course::Kind::refuse) return client::refused(course.why + unchanged());
    const bool gap = course.kind == Course::Kind::replay && !next->gap.empty();
    if (gap || course.kind == Course::Kind::copy) {
      // A base copy would delete the data that the standby has, and could not replace it.
      const auto full = is_full(standby_);
      if (!full) return tl::unexpected(full.error());
      if (!*full) return copy_base(gap ? next->gap : "").map([] { return Duration(); });
      tell(out_of_space);
      return read_status().map([] { return full_pause; });
    }
    if (const auto begun = begin(); !begun) return tl::unexpected(begun.error());
    if (course.kind == Course::Kind::wait) {
      tell("waiting: " + course.why);
      return read_status().map([&] { return std::max(waiting_pause, next->pause); });
    }
    const Duration pause = next->pause;
    return replay(*std::move(next)).map([pause] { return pause; });
  }

  // Decides what a failure means once the session has begun.
  Outcome<Duration> recover(const Failure& failure) {
    own_fences_.reset();
    sent_sync_.reset();
    const bool was_begun = begun_;
    const Outcome<void> status = read_status();
    if (promoted_ || (was_begun && !begun_) || (!status && !client::may_pass(status.error())))
      return status.map([] { return Duration(); });
    if (!client::may_pass(failure) && failure.code != Code::no_space)
      return tl::unexpected(failure);
    tell_retry(failure);
    if (failure.code != Code::no_space) return waiting_pause;
    // A command may have been applied before its repetition was refused.
    begun_ = false;
    full_ = true;
    return full_pause;
  }

  // Waits for the outcome of a failover that has taken the session.
  Outcome<v1::StandbyStatus> settled_status() {
    for (;;) {
      auto status = standby_status(standby_);
      if (!status || !history::is_failover_session(status->session())) return status;
      const auto now = std::chrono::steady_clock::now();
      if (std::exchange(paused_by_, status->session()) != status->session()) paused_at_ = now;
      if (now - paused_at_ >= history::failover_pause || options_.stop.stop_requested())
        return status;
      ASPEN_MAYBE(sleep_unless_stopped(options_.stop, std::chrono::milliseconds(50)));
    }
  }

  Outcome<void> read_status() {
    const auto status = settled_status();
    if (!status && begun_ && status.error().code == Code::invalid_argument) {
      return client::refused(status.error().message +
                             ": a standby has the users of its source, so log in as one of those");
    }
    if (!status) return tl::unexpected(status.error());
    return take(*status);
  }

  Outcome<void> take(const v1::StandbyStatus& status) {
    backup::RoleHistory history = backup::history_of(status);
    const ClusterId cluster(status.header().cluster_id());
    if (own_.cluster && own_.cluster != cluster)
      return client::refused("the endpoints now serve a different cluster: restart the command");
    if (history::is_failover_session(status.session())) {
      begun_ = false;
    } else if (writer_.session() != 0 && status.session() != writer_.session()) {
      promoted_ = history.timelines.size() > own_.timelines.size() &&
                  history.timelines.back().cluster == cluster;
      return client::refused("another `aspenctl standby follow` has taken over this standby");
    }
    const kv::Revision revision = status.header().revision();
    const bool unused = history.timelines == Timelines{{cluster}} && !is_standby(history.role);
    const Outcome<bool> empty = unused ? is_empty(standby_) : false;
    if (!empty) return tl::unexpected(empty.error());
    own_ = {cluster,  history.role,
            revision, std::move(history.timelines),
            *empty,   revision == options_.replace_revision && !copied_};
    floor_ = status.compact_revision();
    policy_version_ = status.policy_version();
    has_token_ = !status.demotion_token().empty();
    return {};
  }

  Outcome<void> begin() {
    if (begun_) return {};
    own_fences_.reset();
    sent_sync_.reset();
    return retry_transient([this] { return settled_status(); }, options_.stop)
        .and_then(
            [this](const auto&) { return writer_.begin(options_.source, own_.timelines.size()); })
        .and_then([this](const auto& status) {
          begun_ = true;
          return take(status);
        });
  }

  // `gap`: why the standby cannot go on from its own data; empty: it has none to keep.
  Outcome<void> copy_base(const std::string& gap) {
    const kv::Revision revision = own_.revision;
    tell((gap.empty() ? "" : gap + ": ") + "reading a snapshot of the source");
    auto base = source_.base(revision == kv::revision_initial ? revision : revision + 1);
    if (!base && !gap.empty() && !client::may_pass(base.error()) &&
        !base.error().message.starts_with(gap))
      base.error().message.insert(0, gap + "; ");
    if (!base) return tl::unexpected(base.error());
    const StateView& view = base->snapshot->state().view();
    auto batch = kv::pull(
        view, {.after = revision, .sync = true, .self = base->snapshot->manifest().cluster});
    const auto users = kv::read_auth(view);
    if (!batch || !users)
      return tl::unexpected(unreadable_base(batch ? users.error() : batch.error()));
    // It may be older or newer than what the source has just said of itself.
    const Course course = course_of(own_, batch->source);
    if (course.kind == Course::Kind::refuse) return client::refused(course.why + unchanged());
    if (course.kind == Course::Kind::wait) return client::refused(course.why, Code::unavailable);
    if (course.kind == Course::Kind::replay) {
      if (auto related = check_descent(view, standby_, revision); !related) return related;
    }
    if (auto begun = begin(); !begun) return begun;
    if (own_.revision != revision) return {};  // a former follower has written meanwhile
    auth::Update policy = users->policy->dump();
    policy.settings.token_key = policy.settings.key_generation();
    batch->policy = auth::encode(policy);
    if (!is_standby(batch->source.role))
      batch->synced_ms = std::min(base->unix_ms, history::demotion_ms(batch->source.nonce));
    tell("copying the source's data at revision " + std::to_string(batch->source.revision));
    if (auto copied = writer_.copy(view, *std::move(batch), options_.meter); !copied) return copied;
    copied_ = true;
    own_fences_.reset();
    source_fences_ = {};
    sent_sync_.reset();
    return retry_transient([this] { return read_status(); }, options_.stop);
  }

  Outcome<void> replay(StandbySource::Next next) {
    kv::ReplicationBatch& batch = next.batch;
    // A full standby takes only what may free its space.
    const bool full = std::exchange(full_, false);
    if (full) batch = {.source = batch.source, .after = batch.after, .through = batch.after};
    next.seen.unix_ms = std::min(next.seen.unix_ms, history::demotion_ms(batch.source.nonce));
    batch.synced_ms = synced_ms_at(batch.through, next.seen);
    if (auto placed = place_fences(batch); !placed) return placed;
    const kv::SourceState source = batch.source;
    const bool awaits_token = source.nonce != 0 && !has_token_;
    if (batch.through > batch.after) sent_sync_.reset();
    if (batch.sync.present && !awaits_token && sent_sync_ == batch.sync) batch.sync = {};
    const kv::Revision floor = std::min(source.compact_revision, batch.after);
    const bool changes_status = source.timelines != own_.timelines || !batch.policy.empty() ||
                                (awaits_token && batch.sync.present);
    const auto now = std::chrono::steady_clock::now();
    const bool due = batch.through > batch.after || batch.sync.present || floor > floor_ ||
                     changes_status || now - sent_at_ >= heartbeat_interval;
    if (!due) return {};
    if (batch.sync.present) sent_sync_ = batch.sync;
    const kv::Revision through = batch.through;
    if (auto written = writer_.replay(std::move(batch)); !written) return written;
    sent_at_ = now;
    own_.revision = through;
    floor_ = std::max(floor_, floor);
    if (changes_status) {
      if (auto read = retry_transient([this] { return read_status(); }, options_.stop); !read)
        return read;
    }
    if (full) return {};
    if (!following_)
      tell("following " + options_.source + " from revision " + std::to_string(through));
    following_ = true;
    return {};
  }

  Outcome<void> read_own_fences() {
    if (own_fences_) return {};
    return backup::pull_from(standby_, {.after = own_.revision, .sync = true})
        .and_then(fences_in)
        .map([this](auth::Fences&& read) { own_fences_ = std::move(read); });
  }

  // Sends the fences that the batch's changes need, and gives the batch those that follow them.
  Outcome<void> place_fences(kv::ReplicationBatch& batch) {
    if (source_fences_.empty()) own_fences_.reset();
    if (source_fences_.empty() || mutant_active(history::Mutant::fences_ahead)) return {};
    if (auto read = read_own_fences(); !read) return read;
    const auto attach = [this](kv::ReplicationBatch& to, auth::Fences fences) {
      // An older sync must not count as the last one of a demoted source.
      if (!to.sync.present) to.source.nonce = 0;
      to.sync = source_sync_;
      to.sync.fences = fences.empty() ? "" : auth::encode(fences);
      own_fences_ = std::move(fences);
    };
    auth::Fences fences = kv::fences_at(source_fences_, *own_fences_, batch.after, batch.changes);
    if (!batch.changes.empty() && fences != own_fences_) {
      kv::ReplicationBatch before{
          .source = batch.source, .after = batch.after, .through = batch.after};
      attach(before, std::move(fences));
      if (auto sent = writer_.replay(std::move(before)); !sent) return sent;
    }
    fences = kv::fences_at(source_fences_, *own_fences_, batch.through);
    if (batch.sync.present || fences != own_fences_) attach(batch, std::move(fences));
    return {};
  }

  // The last time at which the source had no more than this revision.
  std::int64_t synced_ms_at(kv::Revision revision, const snapshot::Sighting& seen) {
    constexpr std::size_t sightings_max = 100'000;
    if (!sightings_.empty() && sightings_.back().revision == seen.revision) sightings_.pop_back();
    if (seen.revision > revision && sightings_.size() < sightings_max) sightings_.push_back(seen);
    if (seen.revision <= revision) synced_ms_ = std::max(synced_ms_, seen.unix_ms);
    for (; !sightings_.empty() && sightings_.front().revision <= revision; sightings_.pop_front())
      synced_ms_ = std::max(synced_ms_, sightings_.front().unix_ms);
    return synced_ms_;
  }

  [[nodiscard]] std::string unchanged() const {
    return writer_.session() == 0 ? ". Nothing was changed" : "";
  }

  // Each line once, until another one comes.
  void tell(const std::string& line) {
    following_ = false;
    if (std::exchange(told_, line) != line) options_.progress(line);
  }
  void tell_retry(const Failure& why) {
    if (why.code == Code::no_space && !why.endpoint.empty()) return tell(out_of_space);
    tell(why.message + (why.endpoint.empty() ? "" : " (" + why.endpoint + ")") + ": trying again");
  }

  client::Client& standby_;
  StandbySource& source_;
  const FollowOptions& options_;
  StandbyWriter writer_;
  StandbyFacts own_;
  kv::Revision floor_ = 0;
  std::uint64_t policy_version_ = 0;
  bool has_token_ = false;
  bool begun_ = false;   // the writer's session is usable
  bool copied_ = false;  // so --replace-revision is used up
  bool full_ = false;
  bool promoted_ = false;
  bool following_ = false;  // that was the last line told
  std::string told_;
  std::uint64_t paused_by_ = 0;  // the session of a failover
  std::chrono::steady_clock::time_point paused_at_{};
  std::optional<kv::SyncState> sent_sync_;  // since the last change
  std::chrono::steady_clock::time_point sent_at_{};
  std::deque<snapshot::Sighting> sightings_;  // that the standby has not reached
  std::int64_t synced_ms_ = 0;
  auth::Fences source_fences_;
  kv::SyncState source_sync_;  // that had them
  std::optional<auth::Fences> own_fences_;
};

}  // namespace

Outcome<FollowEnd> follow_source(client::Client& standby, StandbySource& source,
                                 const FollowOptions& options) {
  return Follower(standby, source, options).run();
}

}  // namespace aspen::replication
