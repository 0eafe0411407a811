#include "node/replica/snapshots/snapshot_importer.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/failpoint.h"
#include "node/base/limits.h"
#include "node/base/size_text.h"
#include "node/kv/read_state.h"
#include "node/replica/mutants.h"
#include "node/replica/repair/outvoted_state.h"
#include "node/replica/snapshots/checkpoint.h"
#include "node/replica/snapshots/work.h"
#include "node/wire/snapshot_codec.h"

namespace aspen::replica {

namespace {

constexpr Duration check_again_delay = std::chrono::milliseconds(50);
// Long enough for its sender to restart.
constexpr Duration abandoned_after = std::chrono::seconds(10);

// A mutant.
void forget_joint(Config& config) {
  std::erase_if(config.members, [](const Member& m) { return m.role == Role::leaving; });
  for (Member& member : config.members) member.outgoing = false;
}

}  // namespace

SnapshotImporter::SnapshotImporter(Parts parts)
    : parts_(std::move(parts)),
      metrics_(parts_.telemetry),
      receiver_(snapshot::ReceiverOptions{.cluster = parts_.cluster}) {
  ASPEN_ASSERT(!parts_.root.empty());
}

Result<void> SnapshotImporter::pre_start(Context& context) noexcept {
  active_at_ = context.now();
  metrics_.show({});
  // The log has followed the state by now: a manifest that is kept longer could hide a log that
  // loses its end some day.
  const Result<kv::State> state = kv::read_state(parts_.state);
  Result<void> ready = parts_.files.create_directory(parts_.root);
  if (ready && state) {
    ready = snapshot::remove_parts_up_to(parts_.files, parts_.root, state->applied.index);
  }
  // A disk that cannot do that takes no snapshot either, and says so then.
  if (!ready) {
    parts_.log.warn(snapshot_component, "cannot remove old partial snapshots",
                    {{"error", ready.error()}});
  }
  return {};
}

void SnapshotImporter::on(SnapshotReceived&& message, Context& context) noexcept {
  active_at_ = context.now();
  failures_.heard(context.now());
  receiver_.set_applied(message.applied);
  receiver_.set_needed(message.needed);
  const auto* piece = std::get_if<snapshot::Piece>(&message.message);
  if (piece != nullptr && piece->part == snapshot::Part::content) {
    metrics_.received_bytes.add(static_cast<double>(piece->content.size()));
  }
  receiver_.receive(context.now(), message.from, message.message);
  work(context.now());
}

void SnapshotImporter::on(PeerLinkChanged&& message, Context& context) noexcept {
  if (message.up) receiver_.linked(context.now(), message.peer);
  if (message.refused) receiver_.lost(message.peer.id);
  work(context.now());
}

void SnapshotImporter::on(FreeDiskSpace&&, Context& context) noexcept {
  const bool idle = receiver_.idle() && work_.empty() && !checking_ && !arrived_;
  if (!idle || !active_at_ || context.now() - *active_at_ < abandoned_after) return;
  active_at_.reset();
  part_.reset();
  note_room({});
  ASPEN_MAYBE(snapshot::remove_other_parts(parts_.files, parts_.root, std::nullopt));
}

void SnapshotImporter::on(ImporterTick&&, Context& context) noexcept {
  receiver_.tick(context.now());
  work(context.now());
}

void SnapshotImporter::batch_end(Context& context) noexcept {
  schedule(context);
}

bool SnapshotImporter::report_progress(Instant now) {
  const std::optional<SnapshotProgress> progress = receiver_.progress(now);
  metrics_.show(progress.value_or(SnapshotProgress{}));
  if (progress == reported_) return true;
  if (!parts_.raft.tell(SnapshotProgressed{parts_.boot, progress})) return false;
  reported_ = progress;
  return true;
}

void SnapshotImporter::schedule(Context& context) {
  if (checking_ && !check_on_way_) check_on_way_ = context.self().tell(CheckMore{}).has_value();
  Instant at = receiver_.next_deadline();
  if (!report_progress(context.now()) || (checking_ && !check_on_way_)) {
    at = std::min(at, context.now() + check_again_delay);
  }
  if (at == Instant::never()) return;
  const Duration delay = std::max<Duration>(at - context.now(), std::chrono::milliseconds(1));
  timer_ = context.after(delay, ImporterTick{});
}

// Does what is to be done, up to what goes on by itself.
void SnapshotImporter::work(Instant now) {
  for (;;) {
    snapshot::ReceiverEffects effects = receiver_.take();
    for (const snapshot::Envelope& each : effects.send) {
      parts_.peers.transfer(
          {each.to.id, wire::cast_snapshot, wire::encode(each.message), Lane::normal});
    }
    for (snapshot::ReceiverWork& each : effects.work) work_.push_back(std::move(each));
    ASPEN_ASSERT(work_.size() <= limits::snapshot_window_chunks + 1);
    if (work_.empty() || checking_ || arrived_) return;
    const snapshot::ReceiverWork next = std::move(work_.front());
    work_.pop_front();
    std::visit([this, now](const auto& one) { perform(now, one); }, next);
  }
}

// ---- the steps

void SnapshotImporter::perform(Instant now, const snapshot::OpenPart& work) {
  begun_ = now;
  const Result<void> cleaned = snapshot::remove_other_parts(parts_.files, parts_.root, work.digest);
  part_ = std::make_unique<snapshot::PartDirectory>(parts_.files, parts_.root, work.digest);
  loaded(now, cleaned ? part_->load() : tl::unexpected<Error>(cleaned.error()));
}

void SnapshotImporter::perform(Instant now, const snapshot::KeepManifest& work) {
  ASPEN_ASSERT(part_ != nullptr);
  const Result<void> kept = part_->keep_manifest(work.text);
  loaded(now, kept ? Result<bool>(true) : tl::unexpected<Error>(kept.error()));
}

void SnapshotImporter::loaded(Instant now, const Result<bool>& found) {
  if (!found) {
    parts_.log.warn(snapshot_component, "cannot receive a snapshot", {{"error", found.error()}});
    count_failure(now, found.error());
    return receiver_.opened(now, tl::unexpected<Error>(found.error()));
  }
  if (!*found) return receiver_.opened(now, snapshot::PartContent{});
  check(Checking::For::opening);
}

void SnapshotImporter::check(Checking::For purpose) {
  ASPEN_ASSERT(part_ != nullptr);
  ASPEN_ASSERT(!checking_);
  checking_ = Checking{purpose, std::vector<bool>(part_->chunks().size()), 0};
}

void SnapshotImporter::on(CheckMore&&, Context& context) noexcept {
  check_on_way_ = false;
  if (!checking_) return;
  const Result<void> scanned =
      part_->scan_some(checking_->next, snapshot_chunks_per_step, checking_->there);
  checking_->next += snapshot_chunks_per_step;
  const Instant now = context.now();
  if (!scanned) {
    const Checking ended = *std::exchange(checking_, std::nullopt);
    parts_.log.warn(snapshot_component, "cannot receive a snapshot", {{"error", scanned.error()}});
    count_failure(now, scanned.error());
    if (ended.purpose == Checking::For::opening) {
      receiver_.opened(now, tl::unexpected<Error>(scanned.error()));
    } else {
      receiver_.finished(now, scanned);
    }
  } else if (checking_->next >= checking_->there.size()) {
    checked(now);
  }
  work(now);
}

void SnapshotImporter::checked(Instant now) {
  ASPEN_ASSERT(checking_.has_value());
  Checking ended = *std::exchange(checking_, std::nullopt);
  if (mutant_active(Mutant::chunks_not_checked)) ended.there.assign(ended.there.size(), true);
  const bool whole = std::ranges::find(ended.there, false) == ended.there.end();
  if (ended.purpose == Checking::For::finishing) {
    return finished(
        now, whole ? check_content() : fail(Code::corrupt, "a chunk of the snapshot is damaged"));
  }
  std::uint64_t missing_bytes = 0;
  for (std::size_t chunk = 0; chunk < ended.there.size(); ++chunk) {
    if (!ended.there[chunk]) missing_bytes += part_->chunks().at(chunk).size_bytes;
  }
  const std::uint64_t total_bytes = part_->manifest().size_bytes();
  ASPEN_ASSERT(missing_bytes <= total_bytes);
  if (!has_room(missing_bytes)) {
    metrics_.receive_failures.add(1);
    return receiver_.opened(now, fail(Code::no_space, "no disk space for the snapshot"));
  }
  missing_bytes_ = missing_bytes;
  metrics_.resumed_bytes.add(static_cast<double>(total_bytes - missing_bytes));
  parts_.log.info(snapshot_component, "receiving a snapshot",
                  {{"index", part_->manifest().id.index},
                   {"bytes", total_bytes},
                   {"missing_bytes", missing_bytes}});
  receiver_.opened(
      now, snapshot::PartContent{std::make_shared<const snapshot::Manifest>(part_->manifest()),
                                 std::move(ended.there)});
}

// The leader offers it again and again: said once, and once more when there is room.
bool SnapshotImporter::has_room(std::uint64_t missing_bytes) {
  const std::uint64_t room_bytes = parts_.disk->snapshot_bytes_max();
  if (missing_bytes <= room_bytes) {
    note_room({});
    return true;
  }
  note_room("the volume is too small for a snapshot of the cluster's state: " +
            size_text(missing_bytes) + " are needed, " + size_text(room_bytes) +
            " are available; enlarge the volume, or free some space");
  return false;
}

void SnapshotImporter::note_room(std::string missing) {
  if (no_room_.empty() && missing.empty()) return;
  const bool first = no_room_.empty();
  SnapshotRoom room{parts_.boot, missing};
  if (!missing.empty()) {
    room.snapshot_bytes = part_->manifest().size_bytes();
    room.snapshot_id = part_->manifest().id;
  }
  // Lost in a full mailbox, it is told at the next offer.
  if (!parts_.raft.tell(std::move(room))) return;
  no_room_ = std::move(missing);
  if (first) parts_.log.error(snapshot_component, no_room_);
}

void SnapshotImporter::count_failure(Instant now, const Error& error) {
  metrics_.receive_failures.add(1);
  if (!ImportFailures::is_local(error) || !failures_.failed(now, missing_bytes_)) return;
  parts_.log.error(snapshot_component,
                   "receiving a snapshot keeps failing on this member: check its disk and the "
                   "permissions of its data directory, or replace the member",
                   {{"directory", parts_.root}, {"error", error}});
  parts_.fatal.fail(snapshot_component, Error{Code::io_error, "cannot store a snapshot"});
}

void SnapshotImporter::perform(Instant now, const snapshot::WriteChunk& work) {
  ASPEN_ASSERT(part_ != nullptr);
  const Result<void> written = part_->write(work.number, work.content.view());
  if (written) {
    missing_bytes_ -= std::min<std::uint64_t>(missing_bytes_, work.content.size());
  } else {
    count_failure(now, written.error());
    if (written.error().code == Code::no_space) {
      note_room("the disk became full while receiving a snapshot of the cluster's state: " +
                size_text(parts_.disk->snapshot_bytes_max()) +
                " are available; enlarge the volume, or free some space");
    } else {
      parts_.log.warn(snapshot_component, "cannot receive a snapshot",
                      {{"error", written.error()}});
    }
  }
  receiver_.written(now, work.number, written);
}

void SnapshotImporter::perform(Instant, const snapshot::FinishPart&) {
  check(Checking::For::finishing);
}

// A content that is sound and not what the manifest says must not be switched to. The rows need
// no audit: the chunks have the hashes of bytes that passed the sender's.
Result<void> SnapshotImporter::check_content() {
  ASPEN_ASSERT(part_ != nullptr);
  ASPEN_FAILPOINT("raftBeforeSaveSnap");
  if (Result<void> sealed = part_->seal(); !sealed) return sealed;
  auto view = parts_.state.view_checkpoint(part_->path());
  if (!view && view.error().code == Code::io_error) return tl::unexpected<Error>(view.error());
  if (!view) return fail(Code::invalid_argument, view.error().what);
  const Result<kv::State> state = kv::read_state(**view);
  if (!state || state->applied != part_->manifest().id) {
    return fail(Code::invalid_argument, "the snapshot does not match its manifest");
  }
  return {};
}

void SnapshotImporter::finished(Instant now, const Result<void>& result) {
  if (!result) {
    count_failure(now, result.error());
    parts_.log.warn(snapshot_component, "a received snapshot failed verification",
                    {{"error", result.error()}});
  }
  receiver_.finished(now, result);
}

Result<SnapshotArrived> SnapshotImporter::arrival() const {
  const snapshot::Manifest& manifest = part_->manifest();
  Result<Config> config = decode_config(manifest.config);
  if (!config) return tl::unexpected<Error>(config.error());
  if (manifest.config_id.index > manifest.id.index || manifest.id.term.value == 0) {
    return fail(Code::invalid_argument, "the snapshot's configuration is newer than its state");
  }
  LogId config_id = manifest.config_id;
  if (mutant_active(Mutant::snapshot_renumbers_config)) config_id = manifest.id;
  if (mutant_active(Mutant::snapshot_forgets_joint)) forget_joint(*config);
  return SnapshotArrived{
      parts_.boot, {manifest.id, {config_id, std::move(*config)}}, part_->path()};
}

Result<void> SnapshotImporter::keep_disputed_state() {
  if (!is_disputed(parts_.state, parts_.self)) return {};
  // The exporter counts its checkpoints from 1, and removes what a crash leaves of this one.
  const std::string scratch = checkpoint_directory(parts_.root, {parts_.boot, 0});
  const Result<bool> kept = keep_outvoted_state(parts_.state, parts_.files, parts_.root, scratch);
  if (!kept) {
    parts_.log.error("repair", "cannot keep the outvoted state, so it is not replaced",
                     {{"error", kept.error()}});
    return tl::unexpected<Error>(kept.error());
  }
  if (*kept) {
    parts_.log.warn("repair", "kept the outvoted state (docs/data-protection/corruption.md)",
                    {{"directory", outvoted_directory(parts_.root)}});
  }
  return {};
}

void SnapshotImporter::perform(Instant now, const snapshot::InstallPart&) {
  ASPEN_FAILPOINT("raftAfterSaveSnap");
  Result<SnapshotArrived> arrived = arrival();
  if (!arrived) return receiver_.installed(tl::unexpected<Error>(arrived.error()));
  if (const Result<void> kept = keep_disputed_state(); !kept) {
    count_failure(now, kept.error());
    return receiver_.installed(kept);
  }
  const Result<void> told = parts_.raft.tell(std::move(*arrived));
  if (!told) return receiver_.installed(told);
  arrived_ = true;
}

void SnapshotImporter::on(ArrivalSettled&& message, Context& context) noexcept {
  if (!arrived_) return;
  ASPEN_ASSERT(part_ != nullptr);
  arrived_ = false;
  const LogId id = part_->manifest().id;
  if (message.result) {
    ASPEN_FAILPOINT("raftAfterWALRelease");
    const Duration took = context.now() - begun_;
    failures_.installed();
    metrics_.installed.add(1);
    metrics_.restore_seconds.observe(std::chrono::duration<double>(took).count());
    parts_.log.info(snapshot_component, "installed a snapshot", {{"index", id.index}});
    // What cannot be removed now is when the next one comes.
    ASPEN_MAYBE(part_->remove());
  } else {
    count_failure(context.now(), message.result.error());
    parts_.log.warn(snapshot_component, "did not install a snapshot",
                    {{"index", id.index}, {"error", message.result.error()}});
  }
  receiver_.installed(message.result);
  work(context.now());
}

}  // namespace aspen::replica
