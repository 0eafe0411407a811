#include "node/backup/prefix/prefix_move.h"

#include <chrono>
#include <optional>

#include "node/base/key_prefix.h"
#include "node/base/printable.h"
#include "node/client/range_walk.h"

namespace aspen::backup {
namespace {

using FenceState = auth::Fence::State;

// More than the source gives out during the copy, so that a key's revision never goes back.
constexpr std::int64_t copy_revisions_max = 1'000'000'000;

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
  return {};
}

struct HandedOver {
  ImportResult copied;  // its revision is the source's last one with the prefix
  std::optional<std::chrono::steady_clock::time_point> paused{};
};

// The source's part: it ends with the prefix moved, or with its writes given back.
Outcome<HandedOver> hand_over(client::Client& from, client::Client& to, const ImportOptions& copy,
                              const std::stop_token& stop) {
  std::optional<std::chrono::steady_clock::time_point> paused;
  PrefixFence source(from, copy.prefix, copy.fence.token);
  const Progress quiet = [](const std::string&) {};
  const std::stop_source at_once;
  at_once.request_stop();
  ImportControl control{quiet, stop, at_once.get_token(), ImportControl::EarlyCutover::waits};
  control.before_cutover = [&] {
    paused = std::chrono::steady_clock::now();
    return source.set(FenceState::read_only).map([](std::int64_t) {});
  };
  auto copied = import_keys(from, to, copy, control).and_then([&](ImportResult result) {
    return source.set(FenceState::moved).map([&](std::int64_t revision) {
      result.revision = revision;
      return HandedOver{result, paused};
    });
  });
  if (!copied && paused && !source.set(FenceState::none))
    copied.error().message +=
        ". The source may refuse the prefix's writes: see `aspenctl prefix list`";
  return copied;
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
  const bool handed_over = there.state == FenceState::moved &&
                           destination->of(options.prefix) ==
                               auth::Fence{options.prefix, FenceState::restoring, there.token};
  PrefixFence fence(to, options.prefix, handed_over ? there.token : new_fencing_token());
  Outcome<HandedOver> done = HandedOver{{.revision = source->revision}};
  if (!handed_over) {
    if (auto movable = check_source(from, there); !movable) return tl::unexpected(movable.error());
    const auto held = fence.begin_restore(options.existing, source->revision + copy_revisions_max);
    if (!held) return tl::unexpected(held.error());
    const ImportOptions copy{options.prefix, ExtraKeys::remove, CopyMode::follow, 0, options.meter,
                             *held};
    done = hand_over(from, to, copy, options.stop);
  }
  // A client resumes its watch at the revision after the last one that it saw in the source.
  const auto opened = done.and_then([&fence](const HandedOver& handed) {
    return fence.set(FenceState::none, handed.copied.revision + 2);
  });
  if (!opened) return tl::unexpected(fence.unfinished(opened.error()));
  const auto now = std::chrono::steady_clock::now();
  return MovedPrefix{done->copied, *opened, now - done->paused.value_or(now)};
}

}  // namespace aspen::backup
