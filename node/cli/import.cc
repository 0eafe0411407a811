#include "node/cli/import.h"

#include <grpcpp/support/status_code_enum.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "node/base/assert.h"
#include "node/cli/copied_leases.h"
#include "node/cli/copied_writes.h"
#include "node/cli/patience.h"
#include "node/client/prefix.h"
#include "node/client/range_walk.h"
#include "node/client/watch.h"

namespace aspen::cli {
namespace {

using client::Outcome;

client::Failure refusal_of(std::string message) {
  return {client::Conclusion::refused, std::move(message), "", Code::ok};
}

// A key was to be written under a lease that has ended here.
bool lacks_lease(const client::Failure& failure) {
  return failure.status == ::grpc::StatusCode::NOT_FOUND;
}

client::Failure interrupted() {
  return refusal_of("interrupted before the copy was complete: run the command again to resume");
}

auto may_pass_until(const std::stop_token& stop) {
  return [&stop](const client::Failure& failure) {
    return !stop.stop_requested() && client::may_pass(failure);
  };
}

client::Failure lease_failure(const mvccpb::KeyValue& pair, client::Failure failure) {
  failure.message.insert(0, "cannot copy the lease of key " + text_of(Bytes{pair.key()}) + ": ");
  return failure;
}

bool differ(const mvccpb::KeyValue& a, const mvccpb::KeyValue& b) {
  return a.value() != b.value() || a.lease() != b.lease();
}

class Import {
 public:
  Import(client::Client& from, client::Client& to, const ImportArguments& arguments)
      : from_(from),
        to_(to),
        begin_(client::prefix_start(arguments.prefix)),
        end_(client::prefix_end(arguments.prefix)),
        writes_(to),
        leases_(from, to),
        revision_(arguments.copied_revision) {}

  [[nodiscard]] Outcome<void> refuse_own_keys();
  // Safety: an etcd without any keys has more likely lost its disk than been emptied, and then the
  // copy here is the last one.
  [[nodiscard]] Outcome<void> refuse_empty_source();
  // Safety: an etcd that was put back to an older state would take what is newer here with it.
  // Waits for an answer.
  [[nodiscard]] Outcome<void> refuse_older_source(const std::stop_token& stop);
  // Passes over both sides until leases have held through one. Where `stop` is requested it fails
  // before its end.
  [[nodiscard]] Outcome<void> equalise(const std::stop_token& stop);
  // Copies what changes behind the last pass, until its end. Gives false if another pass is needed:
  // the history that comes next is gone, or keys are gone here with their lease. With `last` it
  // ends by itself when all up to that revision is copied.
  [[nodiscard]] Outcome<bool> follow(const ImportLive& live, std::int64_t last = 0);
  // Compares both sides once more, and copies what was written until live.before_end() is done.
  [[nodiscard]] Outcome<void> finish(const ImportLive& live);
  [[nodiscard]] std::uint64_t keys() const noexcept { return keys_; }
  [[nodiscard]] std::int64_t revision() const noexcept { return revision_; }
  [[nodiscard]] Report report() const;

 private:
  // A pair that one side lacks is null.
  using See =
      std::function<Outcome<void>(const mvccpb::KeyValue* there, const mvccpb::KeyValue* here)>;
  // Gives the revision there. Who has answered before may be away for a while, unless `stop` is
  // requested.
  [[nodiscard]] Outcome<std::int64_t> compare(const See& see, const std::stop_token& stop = {});
  [[nodiscard]] Outcome<void> check_age(std::int64_t revision_there) const;
  [[nodiscard]] Outcome<void> pass(const std::stop_token& stop);
  [[nodiscard]] Outcome<void> copy(const mvccpb::KeyValue* there, const mvccpb::KeyValue* here);
  [[nodiscard]] Outcome<void> repeat(const mvccpb::Event& change);
  [[nodiscard]] Outcome<void> repeat_all(const client::Watch::Changes& changes);

  client::Client& from_;
  client::Client& to_;
  const std::string begin_;
  const std::string end_;
  CopiedWrites writes_;
  CopiedLeases leases_;
  std::stop_token lapse_;            // of a lease, since the last pass began
  std::uint64_t keys_ = 0;           // at the last pass
  std::uint64_t cluster_there_ = 0;  // 0: no pass has ended yet
  std::int64_t revision_;            // there: up to it all is copied
};

Outcome<std::int64_t> Import::compare(const See& see, const std::stop_token& stop) {
  const auto read = [this, &stop](client::RangeWalk& walk) {
    const bool answered = cluster_there_ != 0 || walk.revision() != 0;
    return answered ? patiently([&walk] { return walk.now(); }, may_pass_until(stop)) : walk.now();
  };
  client::RangeWalk there(from_, begin_, end_);
  client::RangeWalk here(to_, begin_, end_);
  while (true) {
    const auto theirs = read(there);
    if (!theirs) return tl::unexpected(theirs.error());
    const auto ours = read(here);
    if (!ours) return tl::unexpected(ours.error());
    if (const auto newer = check_age(there.revision()); !newer) {
      return tl::unexpected(newer.error());
    }
    if (cluster_there_ != 0 && there.cluster() != cluster_there_) {
      return tl::unexpected(refusal_of("the source endpoints now serve a different cluster"));
    }
    // Each change would be copied onto itself, and be a change.
    if (there.cluster() == here.cluster()) {
      return tl::unexpected(refusal_of("the source and the destination are the same cluster"));
    }
    if (*theirs == nullptr && *ours == nullptr) break;
    int order = *theirs == nullptr ? 1 : -1;
    if (*theirs != nullptr && *ours != nullptr) order = (*theirs)->key().compare((*ours)->key());
    const auto seen = see(order > 0 ? nullptr : *theirs, order < 0 ? nullptr : *ours);
    if (!seen) return tl::unexpected(seen.error());
    if (order <= 0) there.next();
    if (order >= 0) here.next();
  }
  ASPEN_ASSERT(there.revision() > 0);
  cluster_there_ = there.cluster();
  return there.revision();
}

Outcome<void> Import::refuse_own_keys() {
  std::uint64_t own = 0;
  std::string first;
  const auto compared = compare([&](const auto* there, const auto* here) -> Outcome<void> {
    if (there == nullptr && own++ == 0) first = here->key();
    return {};
  });
  if (!compared) return tl::unexpected(compared.error());
  if (own == 0) return {};
  return tl::unexpected(refusal_of("the destination has " + std::to_string(own) +
                                   " keys that the source does not have, such as " +
                                   text_of(Bytes{first}) +
                                   ": use another --prefix, or pass --replace to delete them"));
}

Outcome<void> Import::refuse_empty_source() {
  client::RangeWalk there(from_, begin_, end_);
  client::RangeWalk here(to_, begin_, end_);
  const auto theirs = there.now();
  if (!theirs) return tl::unexpected(theirs.error());
  const auto ours = here.now();
  if (!ours) return tl::unexpected(ours.error());
  if (*theirs != nullptr || *ours == nullptr) return {};
  return tl::unexpected(
      refusal_of("the source has no keys in this range, but the destination has some, such as " +
                 text_of(Bytes{(*ours)->key()}) +
                 ": check that the source has not lost its data, then delete them from the "
                 "destination manually"));
}

Outcome<void> Import::check_age(std::int64_t revision_there) const {
  if (revision_there >= revision_) return {};
  return tl::unexpected(refusal_of(
      "the source is at revision " + std::to_string(revision_there) +
      ", but its changes up to revision " + std::to_string(revision_) +
      " were already copied: the source was rolled back to an older state. No keys were deleted. "
      "If the older state is correct, start a new import with a new --copied-file"));
}

Outcome<void> Import::refuse_older_source(const std::stop_token& stop) {
  etcdserverpb::RangeRequest any;
  any.set_key(std::string(1, '\0'));
  while (!stop.stop_requested()) {
    const auto now = from_.range(any);  // linearizable
    if (now) return check_age(now->header().revision());
    if (now.error().conclusion != client::Conclusion::unreachable) {
      return tl::unexpected(now.error());
    }
  }
  return {};
}

Outcome<void> Import::copy(const mvccpb::KeyValue* there, const mvccpb::KeyValue* here) {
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

Outcome<void> Import::equalise(const std::stop_token& stop) {
  constexpr int passes_max = 10;
  for (int passes = 0; passes < passes_max; ++passes) {
    writes_.drop();  // what the last pass could not write
    leases_.renew_all(stop);
    lapse_ = leases_.next_lapse();
    auto passed = pass(stop);
    if (!passed && !lacks_lease(passed.error())) return passed;
    if (passed && !lapse_.stop_requested()) return {};
  }
  return tl::unexpected(
      refusal_of("leases expire in the destination before they can be renewed: run the command on "
                 "a machine with lower latency to both clusters"));
}

Outcome<void> Import::pass(const std::stop_token& stop) {
  keys_ = 0;
  const auto see = [&](const auto* there, const auto* here) -> Outcome<void> {
    if (!stop.stop_requested()) return copy(there, here);
    return tl::unexpected(interrupted());
  };
  const auto compared = compare(see, stop);
  auto flushed = writes_.flush();
  if (!compared) return tl::unexpected(compared.error());
  if (!flushed) return flushed;
  revision_ = *compared;
  return {};
}

Outcome<void> Import::repeat(const mvccpb::Event& change) {
  const mvccpb::KeyValue& pair = change.kv();
  if (change.type() == mvccpb::Event::DELETE) return writes_.erase(pair.key());
  if (pair.lease() != 0) {
    const auto lives = leases_.copy(pair.lease());
    if (!lives) return tl::unexpected(lease_failure(pair, lives.error()));
    if (!*lives) return writes_.erase(pair.key());
  }
  return writes_.put(pair);
}

Outcome<void> Import::repeat_all(const client::Watch::Changes& changes) {
  for (const mvccpb::Event& change : changes) {
    if (auto repeated = repeat(change); !repeated) return repeated;
  }
  return writes_.flush();
}

Outcome<bool> Import::follow(const ImportLive& live, std::int64_t last) {
  constexpr auto word_interval = std::chrono::seconds(10);
  constexpr auto quiet = std::chrono::seconds(1);
  etcdserverpb::WatchCreateRequest range;
  range.set_key(begin_);
  range.set_range_end(end_);
  range.set_start_revision(revision_ + 1);
  client::Watch watch(from_, range, cluster_there_);
  bool lost = true;  // since its age was checked
  watch.when_lost([&live, &lost](const client::Failure&) {
    lost = true;
    live.in_step(false);
  });
  std::stop_source over;
  const std::stop_callback on_stop(live.stop, [&over] { over.request_stop(); });
  const std::stop_callback on_end(live.end, [&over] { over.request_stop(); });
  const std::stop_callback on_lapse(lapse_, [&over] { over.request_stop(); });
  auto said = std::chrono::steady_clock::now();
  const auto reached = [this, last] { return last > 0 && revision_ >= last; };
  while (!over.stop_requested() && !reached()) {
    const auto changes = watch.next(over.get_token(), quiet);
    if (!changes && changes.error().code == Code::compacted) return false;
    if (!changes) return tl::unexpected(changes.error());
    if (std::exchange(lost, false)) {
      const auto newer = refuse_older_source(over.get_token());
      if (!newer) return tl::unexpected(newer.error());
    }
    const auto repeated = repeat_all(*changes);
    if (!repeated && lacks_lease(repeated.error())) return false;
    if (!repeated) return tl::unexpected(repeated.error());
    revision_ = std::max(revision_, watch.next_revision() - 1);
    live.copied(revision_);
    live.in_step(true);
    const auto now = std::chrono::steady_clock::now();
    if (changes->empty() || now - said < word_interval) continue;
    said = now;
    live.progress("in sync at revision " + std::to_string(revision_));
  }
  ASPEN_ASSERT(revision_ > 0);
  if (live.stop.stop_requested() && !reached()) return tl::unexpected(interrupted());
  return live.end.stop_requested() || reached();
}

// The comparison takes seconds, in which people may go on to write there; what is copied after it
// takes moments.
Outcome<void> Import::finish(const ImportLive& live) {
  const ImportLive undisturbed{live.progress, live.stop};
  for (bool over = false, ready = false; !over;) {
    if (auto equal = equalise(live.stop); !equal) return equal;
    if (!ready) {
      if (auto done = live.before_end(); !done) return done;
      ready = true;
    }
    etcdserverpb::RangeRequest any;
    any.set_key(std::string(1, '\0'));
    // Linearizable.
    const auto now = patiently([&] { return from_.range(any); }, may_pass_until(live.stop));
    if (!now) return tl::unexpected(now.error());
    const auto copied = follow(undisturbed, now->header().revision());
    if (!copied) return tl::unexpected(copied.error());
    over = *copied;
  }
  return {};
}

Report Import::report() const {
  Report report;
  report.facts = {{"keys", std::uint64_t{keys_}},
                  {"revision", std::int64_t{revision_}},
                  {"written", std::uint64_t{writes_.puts()}},
                  {"deleted", std::uint64_t{writes_.deletes()}},
                  {"leases", std::uint64_t{leases_.count()}}};
  return report;
}

}  // namespace

Outcome<Report> import_from(client::Client& from, client::Client& to,
                            const ImportArguments& arguments, const ImportLive& live) {
  Import import(from, to, arguments);
  if (arguments.own_keys == OwnKeys::refuse) {
    if (const auto none = import.refuse_own_keys(); !none) return tl::unexpected(none.error());
  } else if (const auto some = import.refuse_empty_source(); !some) {
    return tl::unexpected(some.error());
  }
  const bool follows = arguments.copying == Copying::follow;
  const bool waits = live.early_end == ImportLive::EarlyEnd::waits;
  for (bool behind = true; behind;) {
    const auto equal = import.equalise(waits ? live.stop : live.end);
    if (!equal) return tl::unexpected(equal.error());
    live.copied(import.revision());
    live.progress(std::to_string(import.keys()) + " keys are in sync at revision " +
                  std::to_string(import.revision()) +
                  (follows ? "; copying further changes until interrupted" : ""));
    if (!follows) break;
    live.in_step(true);
    const auto followed = import.follow(live);
    live.in_step(false);
    if (!followed) return tl::unexpected(followed.error());
    behind = !*followed;
  }
  if (follows) {
    if (const auto over = import.finish(live); !over) return tl::unexpected(over.error());
  }
  return import.report();
}

}  // namespace aspen::cli
