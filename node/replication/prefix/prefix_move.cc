#include "node/replication/prefix/prefix_move.h"

#include <chrono>
#include <optional>
#include <thread>

#include "node/auth/fences.h"
#include "node/backup/cluster_calls.h"
#include "node/base/key_prefix.h"
#include "node/base/printable.h"
#include "node/client/range_walk.h"
#include "node/history/mutants.h"
#include "node/history/revision_bump.h"
#include "node/platform/posix/clock.h"
#include "node/port/sleep.h"
#include "node/port/thread_name.h"
#include "node/replication/migration/fenced_walk.h"
#include "node/replication/prefix/space_check.h"

namespace aspen::replication {
namespace {

using FenceState = auth::Fence::State;

// More than the source gives out during the copy, so that a key's revision never goes back.
constexpr std::int64_t copy_revisions_max = 1'000'000'000;
// More than the destination gives out before somebody may take the move back.
constexpr std::int64_t return_revisions_max = 10'000'000'000'000;
// After this long the source takes writes again, and the move fails.
constexpr std::chrono::seconds write_pause_max(10);

Outcome<void> check_source(client::Client& from, const auth::Fence& fence) {
  const std::string prefix = "the prefix " + printable(fence.prefix);
  if (fence.state == FenceState::moved) {
    return client::refused(prefix +
                           " has moved from this cluster already; if no other cluster serves it, "
                           "run `aspenctl prefix unfence` first");
  }
  if (fence.state == FenceState::restoring) {
    return client::refused(prefix +
                           " may be incomplete in this cluster: finish its restore or move first");
  }
  client::RangeWalk keys(from, fence.prefix, prefix_end(fence.prefix));
  const auto first = keys.now();
  if (!first) return tl::unexpected(first.error());
  if (*first == nullptr) return client::refused("this cluster has no key with " + prefix);
  if (fence.state == FenceState::read_only) return {};
  // Lifting no fence changes nothing, but finds an overlapping fence or a member that is too old.
  return PrefixFence(from, fence.prefix, new_fencing_token()).lift().map([](std::int64_t) {});
}

// Lifts the source's fence if the pause lasts too long or is stopped. That is safe at any moment:
// the prefix has moved already, or cannot any more.
std::jthread bound_pause(PrefixFence& source, const std::stop_token& stop) {
  return std::jthread([&source, stop](const std::stop_token& over) {
    name_this_thread("write-pause");
    const std::stop_source wake;
    const std::stop_callback on_over(over, [&wake] { wake.request_stop(); });
    const std::stop_callback on_stop(stop, [&wake] { wake.request_stop(); });
    static_cast<void>(sleep_unless_stopped(wake.get_token(), write_pause_max));
    if (!over.stop_requested()) static_cast<void>(source.lift());
  });
}

struct HandedOver {
  ImportResult copied;  // its revision is the source's last one with the prefix
  std::optional<std::chrono::steady_clock::time_point> paused{};
};

// The source's part: it ends with the prefix moved, or with its writes given back.
Outcome<HandedOver> hand_over(client::Client& from, client::Client& to, const ImportOptions& copy,
                              const std::stop_token& stop) {
  std::optional<std::chrono::steady_clock::time_point> paused;
  std::int64_t return_revision = 0;
  PrefixFence source(from, copy.prefix, copy.fence.token);
  std::jthread watchdog;
  const Progress quiet = [](const std::string&) {};
  const std::stop_source at_once;
  at_once.request_stop();
  ImportControl control{quiet, stop, at_once.get_token(), ImportControl::EarlyCutover::waits};
  control.before_cutover = [&] {
    return retry_transient([&to] { return current_header(to); })
        .and_then([&](const auto& header) {
          return_revision = history::revision_ahead(header.revision(), return_revisions_max,
                                                    platform::posix::PosixClock().wall());
          return_revision = std::max(return_revision, header.revision() + history::return_margin);
          paused = std::chrono::steady_clock::now();
          return source.make_read_only();
        })
        .map([&](std::int64_t) { watchdog = bound_pause(source, stop); });
  };
  auto handed = import_keys(from, to, copy, control).and_then([&](ImportResult result) {
    return PrefixFence(to, copy.prefix, copy.fence.token)
        .record_complete(result.revision)
        .and_then([&] { return source.mark_moved(result.revision, return_revision); })
        .map([&](std::int64_t revision) {
          result.revision = revision;
          return HandedOver{result, paused};
        });
  });
  if (handed) return handed;
  std::string& message = handed.error().message;
  if (stop.stop_requested()) message = "interrupted";
  if (paused && std::chrono::steady_clock::now() - *paused > write_pause_max)
    message.insert(0,
                   "the write pause exceeded " + std::to_string(write_pause_max.count()) + " s: ");
  if (paused) static_cast<void>(source.lift());
  const auto left = list_fences(from);
  message += left && left->of(copy.prefix).state == FenceState::none
                 ? ". The source still serves the prefix"
                 : ". The source may refuse the prefix: see `aspenctl prefix list`";
  message += ". Run the command again; until then the destination keeps a fenced copy";
  return handed;
}

// Safety: equal tokens only show that the copy began. The destination may have been restored, or
// failed over, to a moment during it.
Outcome<HandedOver> copy_again(client::Client& from, client::Client& to, const auth::Fence& held,
                               const MoveOptions& options) {
  const auto first =
      walk_prefix(from, {held.prefix, FenceState::moved}).now().map([](const auto* pair) {
        return pair != nullptr;
      });
  if (!first) return tl::unexpected(first.error());
  if (!*first) {
    return client::refused(
        "the destination's copy may be incomplete, and the source has deleted its keys: run "
        "`aspenctl prefix restore` on the destination. Nothing was changed");
  }
  const Progress quiet = [](const std::string&) {};
  return import_keys(from, to,
                     {held.prefix, ExtraKeys::remove, CopyMode::once, 0, options.meter, held,
                      FenceState::moved},
                     {quiet, options.stop, options.stop})
      .map([](const ImportResult& copied) { return HandedOver{copied}; });
}

// The destination has recorded that nothing is left to copy.
Outcome<HandedOver> resume_after_hand_over(client::Client& to, const std::string& prefix,
                                           std::int64_t revision) {
  etcdserverpb::RangeRequest request;
  request.set_key(prefix);
  request.set_range_end(prefix_end(prefix));
  request.set_count_only(true);
  return to.range(request).map([revision](const auto& counted) {
    return HandedOver{{.keys = static_cast<std::uint64_t>(counted.count()), .revision = revision}};
  });
}

}  // namespace

Outcome<MovedPrefix> move_prefix(client::Client& from, client::Client& to,
                                 const MoveOptions& options) {
  const auto source = list_fences(from);
  if (!source) return tl::unexpected(source.error());
  const auto destination = list_fences(to);
  if (!destination) return tl::unexpected(destination.error());
  if (source->cluster == destination->cluster)
    return client::refused("the source and the destination are the same cluster");
  const auth::Fence there = source->of(options.prefix);
  const auth::Fence here = destination->of(options.prefix);
  const bool resumes = there.state == FenceState::moved && here.state == FenceState::restoring &&
                       here.token == there.token;
  const bool infers = mutant_active(history::Mutant::completion_inferred);
  PrefixFence fence(
      to, options.prefix,
      resumes ? there.token : new_fencing_token() | (infers ? 0 : auth::hiding_token_bits));
  const auto copy = [&](const auth::Fence& held) {
    return hand_over(from, to,
                     {options.prefix, ExtraKeys::remove, CopyMode::follow, 0, options.meter, held},
                     options.stop);
  };
  const auto begin = [&] {
    return fence.begin_restore(options.existing,
                               history::revision_ahead(source->revision, copy_revisions_max,
                                                       platform::posix::PosixClock().wall()));
  };
  const auto fits = [&] {
    return options.checks_space ? check_space(from, to, options.prefix) : Outcome<void>();
  };
  const auto resume = [&] {
    return here.frozen_at > 0 || infers
               ? resume_after_hand_over(to, options.prefix, source->revision)
               : copy_again(from, to, here, options);
  };
  const Outcome<HandedOver> done =
      resumes ? resume() : check_source(from, there).and_then(fits).and_then(begin).and_then(copy);
  if (!done) return tl::unexpected(done.error());
  // A client resumes its watch at the revision after the last one that it saw in the source.
  auto opened = fence.lift(done->copied.revision + 2);
  if (!opened) {
    opened.error().message +=
        ". The prefix has left the source, and may still be read-only in the destination: run the "
        "command again";
    return tl::unexpected(opened.error());
  }
  const auto now = std::chrono::steady_clock::now();
  return MovedPrefix{done->copied, *opened, now - done->paused.value_or(now)};
}

}  // namespace aspen::replication
