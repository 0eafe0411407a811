#include "node/replication/migration/importer.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "node/auth/fences.h"
#include "node/backup/cluster_calls.h"
#include "node/base/assert.h"
#include "node/base/key_prefix.h"
#include "node/base/printable.h"
#include "node/client/range_walk.h"
#include "node/client/watch.h"
#include "node/replication/migration/fenced_walk.h"
#include "node/replication/migration/lease_replicator.h"
#include "node/replication/migration/write_batcher.h"

namespace aspen::replication {
namespace {

Failure interrupted() {
  return refusal("interrupted before the copy was complete: run the command again to resume");
}

Failure lease_failure(const mvccpb::KeyValue& pair, Failure failure) {
  failure.message.insert(0, "cannot copy the lease of key " + printable(pair.key()) + ": ");
  return failure;
}

bool differ(const mvccpb::KeyValue& a, const mvccpb::KeyValue& b) {
  return a.value() != b.value() || a.lease() != b.lease();
}

// "There" is the source and "here" is the destination.
class Importer {
 public:
  Importer(client::Client& from, client::Client& to, const ImportOptions& options)
      : from_(from),
        to_(to),
        begin_(prefix_start(options.prefix)),
        end_(prefix_end(options.prefix)),
        fence_there_{options.prefix, options.source_fence},
        fence_here_{options.prefix, options.fence.state, options.fence.token},
        meter_(options.meter),
        moves_(options.fence.state != auth::Fence::State::none && !auth::is_import(options.fence)),
        refuses_partial_copy_(options.refuses_partial_copy),
        writes_(to, options.fence),
        leases_(from, to, options.prefix),
        revision_(options.copied_revision) {}

  [[nodiscard]] Outcome<CheckedImport> check(ExtraKeys extra_keys);
  // Safety: a source that was rolled back would roll the destination back too.
  // Waits for an answer.
  [[nodiscard]] Outcome<void> refuse_older_source(const std::stop_token& stop);
  // Copies the differences, again if a lease expires here or a side compacts meanwhile. A stop
  // request fails it.
  [[nodiscard]] Outcome<void> synchronize(const std::stop_token& stop);
  // Replays the source's changes until cutover, or up to revision `last`. False: synchronize() is
  // needed, because the history was compacted or an expired lease deleted keys here.
  [[nodiscard]] Outcome<bool> follow(const ImportControl& control, std::int64_t last = 0);
  // Cutover: compares both sides again, and copies all writes up to the end of before_cutover().
  [[nodiscard]] Outcome<void> finish(const ImportControl& control);
  [[nodiscard]] ImportResult result() const;

 private:
  // A pair that one side lacks is null.
  using Visitor =
      std::function<Outcome<void>(const mvccpb::KeyValue* there, const mvccpb::KeyValue* here)>;
  [[nodiscard]] Outcome<void> refuse_extra_keys();
  // Whether the walks, which have read a page, are of two clusters that may be copied.
  [[nodiscard]] Outcome<void> check_sides(const client::RangeWalk& there,
                                          const client::RangeWalk& here) const;
  // Returns the source's revision. Once a side has answered, its transient failures are retried.
  [[nodiscard]] Outcome<std::int64_t> compare(const Visitor& visit,
                                              const std::stop_token& stop = {});
  // Wraps `visit`, so that the meter counts the source's keys.
  [[nodiscard]] Visitor metered(std::string_view stage, Visitor visit);
  // Follows up to the source's current revision. False: as in follow().
  [[nodiscard]] Outcome<bool> catch_up(const ImportControl& control);
  [[nodiscard]] Outcome<void> check_age(std::int64_t revision_there) const;
  [[nodiscard]] Outcome<void> copy_differences(const std::stop_token& stop);
  [[nodiscard]] Outcome<void> copy(const mvccpb::KeyValue* there, const mvccpb::KeyValue* here);
  [[nodiscard]] Outcome<void> replay(const mvccpb::Event& change);
  [[nodiscard]] Outcome<void> replay_all(const client::Watch::Changes& changes);

  client::Client& from_;
  client::Client& to_;
  const std::string begin_;
  const std::string end_;
  const auth::Fence fence_there_;
  const auth::Fence fence_here_;
  const Meter meter_;
  const bool moves_;  // the source's clients cannot write from before_cutover() on
  const bool refuses_partial_copy_;
  WriteBatcher writes_;
  LeaseReplicator leases_;
  std::stop_token lapse_;            // of a lease, since the last pass began
  std::uint64_t keys_ = 0;           // at the last pass
  std::uint64_t cluster_there_ = 0;  // 0: no pass has ended yet
  std::int64_t revision_;            // there: up to it all is copied
};

Outcome<void> Importer::check_sides(const client::RangeWalk& there,
                                    const client::RangeWalk& here) const {
  if (auto newer = check_age(there.revision()); !newer) return newer;
  if (cluster_there_ != 0 && there.cluster() != cluster_there_) {
    return tl::unexpected(refusal("the source endpoints now serve a different cluster"));
  }
  // Each change would be copied onto itself, and be a change.
  if (there.cluster() == here.cluster()) {
    return tl::unexpected(refusal("the source and the destination are the same cluster"));
  }
  return {};
}

Outcome<std::int64_t> Importer::compare(const Visitor& visit, const std::stop_token& stop) {
  const auto read = [this, &stop](client::RangeWalk& walk) {
    const bool answered = cluster_there_ != 0 || walk.revision() != 0;
    return answered ? retry_transient([&walk] { return walk.now(); }, stop) : walk.now();
  };
  client::RangeWalk there = walk_prefix(from_, fence_there_);
  client::RangeWalk here = walk_prefix(to_, fence_here_);
  while (true) {
    const auto theirs = read(there);
    if (!theirs) return tl::unexpected(theirs.error());
    const auto ours = read(here);
    if (!ours) return tl::unexpected(ours.error());
    if (const auto sound = check_sides(there, here); !sound) return tl::unexpected(sound.error());
    if (*theirs == nullptr && *ours == nullptr) break;
    int order = *theirs == nullptr ? 1 : -1;
    if (*theirs != nullptr && *ours != nullptr) order = (*theirs)->key().compare((*ours)->key());
    const auto seen = visit(order > 0 ? nullptr : *theirs, order < 0 ? nullptr : *ours);
    if (!seen) return tl::unexpected(seen.error());
    if (order <= 0) there.next();
    if (order >= 0) here.next();
  }
  ASPEN_ASSERT(there.revision() > 0);
  cluster_there_ = there.cluster();
  return there.revision();
}

Importer::Visitor Importer::metered(std::string_view stage, Visitor visit) {
  if (!meter_) return visit;
  etcdserverpb::RangeRequest request;
  request.set_key(begin_);
  request.set_range_end(end_);
  request.set_count_only(true);
  const auto counted = from_.range(request);
  Measure measure{stage, 0, counted ? static_cast<std::uint64_t>(counted->count()) : 0,
                  Measure::Unit::keys};
  return [this, measure, visit = std::move(visit)](const auto* there, const auto* here) mutable {
    if (there != nullptr) ++measure.done;
    meter_(measure);
    return visit(there, here);
  };
}

Outcome<void> Importer::refuse_extra_keys() {
  std::uint64_t own = 0;
  std::string first;
  std::string missing;
  const auto visit = [&](const auto* there, const auto* here) -> Outcome<void> {
    const bool would_lose = here != nullptr && (there == nullptr || differ(*there, *here));
    if (would_lose && own++ == 0) first = here->key();
    if (refuses_partial_copy_ && here == nullptr && missing.empty()) missing = there->key();
    return {};
  };
  const auto compared = compare(metered("comparing", visit));
  if (!compared) return tl::unexpected(compared.error());
  if (own == 0 && missing.empty()) return {};
  if (own == 0) {
    return tl::unexpected(
        refusal("the destination has some of the source's keys but lacks others, such as " +
                printable(missing) +
                ", which its clients may have deleted: use another --prefix, or pass --replace to "
                "copy them or to resume an unfinished run"));
  }
  return tl::unexpected(
      refusal("the destination has " + std::to_string(own) +
              " keys that the source lacks or has with another value, such as " + printable(first) +
              ": use another --prefix, or pass --replace to delete or overwrite them"));
}

Outcome<CheckedImport> Importer::check(ExtraKeys extra_keys) {
  client::RangeWalk there = walk_prefix(from_, fence_there_);
  client::RangeWalk here = walk_prefix(to_, fence_here_);
  const auto theirs = there.now();
  if (!theirs) return tl::unexpected(theirs.error());
  const auto ours = here.now();
  if (!ours) return tl::unexpected(ours.error());
  const auto checked = [&] { return CheckedImport{there.cluster(), here.revision()}; };
  if (*ours == nullptr) return check_sides(there, here).map(checked);
  if (extra_keys == ExtraKeys::refuse) return refuse_extra_keys().map(checked);
  if (*theirs != nullptr) return check_sides(there, here).map(checked);
  // Safety: an etcd without any keys has more likely lost its disk than been emptied, and then the
  // copy here is the last one.
  return tl::unexpected(
      refusal("the source has no keys in this range, but the destination has some, such as " +
              printable((*ours)->key()) +
              ": check that the source has not lost its data, then delete them from the "
              "destination manually"));
}

Outcome<void> Importer::check_age(std::int64_t revision_there) const {
  if (revision_there >= revision_) return {};
  return tl::unexpected(refusal(
      "the source is at revision " + std::to_string(revision_there) +
      ", but its changes up to revision " + std::to_string(revision_) +
      " were already copied: the source was rolled back to an older state. No keys were deleted. "
      "If the older state is correct, start a new import with a new --copied-file"));
}

Outcome<void> Importer::refuse_older_source(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const auto now = current_header(from_);
    if (now) return check_age(now->revision());
    if (now.error().conclusion != client::Conclusion::unreachable) {
      return tl::unexpected(now.error());
    }
  }
  return {};
}

Outcome<void> Importer::copy(const mvccpb::KeyValue* there, const mvccpb::KeyValue* here) {
  ASPEN_ASSERT(there != nullptr || here != nullptr);
  if (there != nullptr && there->lease() != 0) {
    const auto lives = leases_.copy(there->lease());
    if (!lives) return tl::unexpected(lease_failure(*there, lives.error()));
    if (!*lives) there = nullptr;  // gone since the page was read
  }
  if (there == nullptr) return here == nullptr ? Outcome<void>() : writes_.erase(here->key());
  ++keys_;
  if (here != nullptr && !differ(*there, *here)) return {};
  return writes_.put(*there);
}

Outcome<void> Importer::synchronize(const std::stop_token& stop) {
  constexpr int passes_max = 10;
  for (int passes = 1; passes <= passes_max; ++passes) {
    writes_.drop();  // what the last pass could not write
    leases_.renew_all(stop);
    lapse_ = leases_.next_lapse();
    auto passed = copy_differences(stop);
    if (!passed && was_compacted(passed.error()) && passes < passes_max) continue;
    if (!passed && !lacks_lease(passed.error())) return passed;
    if (passed && !lapse_.stop_requested()) return {};
  }
  return tl::unexpected(
      refusal("leases expire in the destination before they can be renewed: run the command on "
              "a machine with lower latency to both clusters"));
}

Outcome<void> Importer::copy_differences(const std::stop_token& stop) {
  keys_ = 0;
  const auto visit = [&](const auto* there, const auto* here) -> Outcome<void> {
    if (!stop.stop_requested()) return copy(there, here);
    return tl::unexpected(interrupted());
  };
  const auto compared = compare(metered("copying", visit), stop);
  auto flushed = writes_.flush();
  if (!compared) return tl::unexpected(compared.error());
  if (!flushed) return flushed;
  revision_ = *compared;
  return {};
}

Outcome<void> Importer::replay(const mvccpb::Event& change) {
  const mvccpb::KeyValue& pair = change.kv();
  if (change.type() == mvccpb::Event::DELETE) return writes_.erase(pair.key());
  if (pair.lease() != 0) {
    const auto lives = leases_.copy(pair.lease());
    if (!lives) return tl::unexpected(lease_failure(pair, lives.error()));
    if (!*lives) return writes_.erase(pair.key());
  }
  return writes_.put(pair);
}

Outcome<void> Importer::replay_all(const client::Watch::Changes& changes) {
  for (const mvccpb::Event& change : changes) {
    if (auto replayed = replay(change); !replayed) return replayed;
  }
  return writes_.flush();
}

Outcome<bool> Importer::follow(const ImportControl& control, std::int64_t last) {
  constexpr auto progress_interval = std::chrono::seconds(10);
  constexpr Duration quiet = std::chrono::seconds(1);
  constexpr Duration hurried = std::chrono::milliseconds(10);
  etcdserverpb::WatchCreateRequest range;
  range.set_key(begin_);
  range.set_range_end(end_);
  range.set_start_revision(revision_ + 1);
  client::Watch watch(from_, range, cluster_there_);
  bool lost = true;  // since its age was checked
  watch.when_lost([&control, &lost](const Failure&) {
    lost = true;
    control.on_sync(false);
  });
  std::stop_source over;
  const std::stop_callback on_stop(control.stop, [&over] { over.request_stop(); });
  const std::stop_callback on_cutover(control.cutover, [&over] { over.request_stop(); });
  const std::stop_callback on_lapse(lapse_, [&over] { over.request_stop(); });
  auto reported = std::chrono::steady_clock::now();
  const auto reached = [this, last] { return last > 0 && revision_ >= last; };
  while (!over.stop_requested() && !reached()) {
    // The last revision may be that of another prefix, which no event tells.
    const bool hurries = moves_ && last > 0;
    if (hurries) watch.ask_progress();
    const auto changes = watch.next(over.get_token(), hurries ? hurried : quiet);
    if (!changes && changes.error().code == Code::compacted) return false;
    if (!changes) return tl::unexpected(changes.error());
    if (std::exchange(lost, false)) {
      const auto newer = refuse_older_source(over.get_token());
      if (!newer) return tl::unexpected(newer.error());
    }
    const auto replayed = replay_all(*changes);
    if (!replayed && lacks_lease(replayed.error())) return false;
    if (!replayed) return tl::unexpected(replayed.error());
    revision_ = std::max(revision_, watch.next_revision() - 1);
    control.copied(revision_);
    control.on_sync(true);
    const auto now = std::chrono::steady_clock::now();
    if (changes->empty() || now - reported < progress_interval) continue;
    reported = now;
    control.progress("in sync at revision " + std::to_string(revision_));
  }
  ASPEN_ASSERT(revision_ > 0);
  if (control.stop.stop_requested() && !reached()) return tl::unexpected(interrupted());
  return control.cutover.stop_requested() || reached();
}

Outcome<bool> Importer::catch_up(const ImportControl& control) {
  const auto now = retry_transient([&] { return current_header(from_); }, control.stop);
  if (!now) return tl::unexpected(now.error());
  return follow({control.progress, control.stop}, now->revision());
}

// The comparison takes seconds, in which people may go on to write there; what is copied after it
// takes moments.
Outcome<void> Importer::finish(const ImportControl& control) {
  for (bool over = false, ready = false; !over;) {
    if (auto equal = synchronize(control.stop); !equal) return equal;
    if (!ready) {
      const Outcome<bool> near = moves_ ? catch_up(control) : true;
      if (!near) return tl::unexpected(near.error());
      if (!*near) continue;
      if (auto done = control.before_cutover(); !done) return done;
      ready = true;
    }
    const auto copied = catch_up(control);
    if (!copied) return tl::unexpected(copied.error());
    over = *copied;
  }
  return {};
}

ImportResult Importer::result() const {
  return {keys_, revision_, writes_.puts(), writes_.deletes(), leases_.count()};
}

}  // namespace

Outcome<CheckedImport> check_import(client::Client& from, client::Client& to,
                                    const ImportOptions& options) {
  return Importer(from, to, options).check(options.extra_keys);
}

Outcome<ImportResult> import_keys(client::Client& from, client::Client& to,
                                  const ImportOptions& options, const ImportControl& control) {
  Importer importer(from, to, options);
  if (const auto sound = importer.check(options.extra_keys); !sound)
    return tl::unexpected(sound.error());
  const bool follows = options.mode == CopyMode::follow;
  const bool waits = control.early_cutover == ImportControl::EarlyCutover::waits;
  for (bool behind = true; behind;) {
    const auto equal = importer.synchronize(waits ? control.stop : control.cutover);
    if (!equal) return tl::unexpected(equal.error());
    const ImportResult copied = importer.result();
    control.copied(copied.revision);
    control.progress(std::to_string(copied.keys) + " keys are in sync at revision " +
                     std::to_string(copied.revision) +
                     (follows ? "; copying further changes until interrupted" : ""));
    if (!follows) break;
    control.on_sync(true);
    const auto followed = importer.follow(control);
    control.on_sync(false);
    if (!followed) return tl::unexpected(followed.error());
    behind = !*followed;
  }
  if (follows) {
    if (const auto over = importer.finish(control); !over) return tl::unexpected(over.error());
  }
  return importer.result();
}

Outcome<void> fence_writes(client::Client& client) {
  const auto members = client.member_list();
  if (!members) return tl::unexpected(members.error());
  etcdserverpb::AlarmRequest request;
  request.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
  request.set_memberid(members->header().member_id());
  request.set_alarm(etcdserverpb::NOSPACE);
  return client.alarm(request).map([](const auto&) {});
}

}  // namespace aspen::replication
