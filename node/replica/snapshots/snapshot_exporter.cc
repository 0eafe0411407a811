#include "node/replica/snapshots/snapshot_exporter.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/failpoint.h"
#include "node/base/limits.h"
#include "node/kv/read_state.h"
#include "node/kv/store.h"
#include "node/replica/mutants.h"
#include "node/replica/snapshots/work.h"
#include "node/wire/snapshot_codec.h"

namespace aspen::replica {

namespace {

constexpr Duration prepare_pause_max = std::chrono::seconds(5);
constexpr Duration make_again_delay = std::chrono::seconds(1);
constexpr Duration send_again_delay = std::chrono::milliseconds(500);
constexpr Duration report_again_delay = std::chrono::milliseconds(50);
// Of the state's content; the state row says its own.
constexpr std::uint64_t state_format = 1;
constexpr Error error_no_flush{
    Code::failed_precondition,
    "this member's disk is too full to flush its state for a snapshot: free some space, or ask "
    "another member"};

// The time in which the rate limit would let the bytes of the largest step through.
Duration longest_pause(std::uint64_t bytes_per_second) {
  if (bytes_per_second == 0) return Duration::zero();
  constexpr std::uint64_t step_bytes = 4 * snapshot_chunks_per_step * limits::snapshot_chunk_bytes;
  const std::chrono::milliseconds pause(step_bytes * 1000 / bytes_per_second);
  return std::min<Duration>(pause, prepare_pause_max);
}

}  // namespace

SnapshotExporter::SnapshotExporter(Parts parts)
    : parts_(std::move(parts)),
      metrics_(parts_.telemetry),
      sender_(snapshot::SenderOptions{.bytes_per_second = parts_.bytes_per_second},
              snapshot::TransferId(parts_.boot)) {
  ASPEN_ASSERT(!parts_.root.empty());
}

Result<void> SnapshotExporter::pre_start(Context&) noexcept {
  Result<void> ready = parts_.files.create_directory(parts_.root);
  if (ready) ready = remove_checkpoints(parts_.files, parts_.root);
  // A disk that cannot do that will not make a checkpoint either, and says so then.
  if (!ready) {
    parts_.log.warn(snapshot_component, "cannot remove old checkpoints",
                    {{"error", ready.error()}});
  }
  return {};
}

// ---- requests

void SnapshotExporter::on(SendSnapshot&& message, Context& context) noexcept {
  const NodeId to = message.to.id;
  const auto served = serving_.find(to);
  // A damaged member's request must not replace the core's, which waits for its answer.
  const auto for_peer = [to](const Waiting& each) { return each.request.to.id == to; };
  const bool under_way = served != serving_.end() || std::ranges::any_of(waiting_, for_peer);
  if (under_way && message.epoch == raft::Epoch()) return;
  if (served != serving_.end()) {
    // A new stream to the same peer: what is on its way still helps, or is replaced.
    const bool helps = served->second.request.to == message.to &&
                       usable(served->second.checkpoint, message.at_least);
    if (helps) {
      served->second.request = message;
      sender_.renew(message.to, message.term);
      return;
    }
    sender_.cancel(served->second.request.to);
    carry_out(context.now());
  }
  for (Waiting& each : waiting_) {
    if (each.request.to.id != to) continue;
    answer(each.request, LogId(), raft::SnapshotResult::failed);
    each.request = message;
    return;
  }
  if (waiting_.size() >= limits::members_max) {
    return answer(message, LogId(), raft::SnapshotResult::failed);
  }
  const auto failed = failed_at_.find(to);
  const Instant not_before =
      failed == failed_at_.end() ? context.now() : failed->second + send_again_delay;
  waiting_.push_back({message, not_before});
  advance(context.now());
}

void SnapshotExporter::on(StopSending&&, Context& context) noexcept {
  for (const Waiting& each : std::exchange(waiting_, {})) {
    answer(each.request, LogId(), raft::SnapshotResult::failed);
  }
  std::vector<PeerId> peers;
  for (const auto& [id, serving] : serving_) peers.push_back(serving.request.to);
  for (const PeerId& peer : peers) sender_.cancel(peer);
  carry_out(context.now());
  ASPEN_ASSERT(serving_.empty());
}

void SnapshotExporter::on(TakeSnapshot&& message, actor::Responder<SnapshotTaken>&& responder,
                          Context& context) noexcept {
  if (usable(current_, message.at_least)) {
    used_at_ = context.now();
    return responder.reply(taken());
  }
  if (clients_.size() >= limits::snapshot_clients_max) {
    return responder.fail(Error{Code::overloaded, "too many snapshot requests are waiting"});
  }
  clients_.push_back({std::move(responder), message.at_least});
}

void SnapshotExporter::on(SnapshotReceived&& message, Context& context) noexcept {
  sender_.receive(context.now(), message.from, message.message);
  carry_out(context.now());
}

void SnapshotExporter::on(FreeDiskSpace&& message, Context& context) noexcept {
  std::erase_if(made_, [](const auto& each) { return each.expired(); });
  if (made_.empty()) return parts_.disk->set_checkpoint_bytes(0);
  const std::vector<std::string> live = parts_.state.files();
  const auto takes_space = [&](const Shared& checkpoint) {
    return parts_.disk->is_notable(checkpoint->pinned_bytes(live));
  };
  std::vector<PeerId> cancelled;
  for (const auto& [id, serving] : serving_) {
    if (message.which == DropCheckpoints::all && takes_space(serving.checkpoint)) {
      cancelled.push_back(serving.request.to);
    }
  }
  for (const PeerId& peer : cancelled) sender_.cancel(peer);
  carry_out(context.now());
  if (current_ != nullptr && !in_transfer(current_) && takes_space(current_)) current_.reset();
  std::uint64_t bytes = 0;
  for (const auto& each : made_) {
    if (const Shared checkpoint = each.lock()) bytes += checkpoint->pinned_bytes(live);
  }
  parts_.disk->set_checkpoint_bytes(bytes);
}

void SnapshotExporter::on(ExporterTick&&, Context& context) noexcept {
  sender_.tick(context.now());
  carry_out(context.now());
}

void SnapshotExporter::batch_end(Context& context) noexcept {
  report();
  let_go(context.now());
  advance(context.now());
  schedule(context);
}

// ---- checkpoints

bool SnapshotExporter::usable(const Shared& checkpoint, Index at_least) const noexcept {
  return checkpoint != nullptr && checkpoint->manifest().id.index >= at_least;
}

// Begins what may begin.
void SnapshotExporter::advance(Instant now) {
  for (std::size_t i = 0; i < waiting_.size();) {
    const bool may = waiting_[i].not_before <= now &&
                     sender_.size() < limits::snapshot_transfers_max &&
                     serves(now, waiting_[i].request);
    if (!may) {
      ++i;
      continue;
    }
    waiting_.erase(waiting_.begin() + static_cast<std::ptrdiff_t>(i));
  }
  ASPEN_ASSERT(sender_.size() == serving_.size());
  const bool wanted = std::ranges::any_of(waiting_, [&](const Waiting& each) {
    return each.not_before <= now && !usable(current_, each.request.at_least);
  });
  const bool room = sender_.size() < limits::snapshot_transfers_max;
  if ((wanted && room) || !clients_.empty()) make(now);
}

bool SnapshotExporter::serves(Instant now, const SendSnapshot& request) {
  if (!usable(current_, request.at_least)) return false;
  const snapshot::Source source{request.term, current_->manifest().id, current_->digest(),
                                current_->encoded(), current_->chunks()};
  const Result<void> started = sender_.start(now, request.to, 0, source);
  if (!started) return false;
  used_at_ = now;
  serving_[request.to.id] = Serving{request, current_};
  if (mutant_active(Mutant::checkpoint_gone_in_use))
    ASPEN_MAYBE(remove_with_files(parts_.files, current_->directory()));
  // One that fails is tried again for as long as it takes: that is said once.
  if (!failed_at_.contains(request.to.id)) {
    parts_.log.info(snapshot_component, "sending a snapshot",
                    {{"to", request.to.id},
                     {"index", source.id.index},
                     {"bytes", current_->manifest().size_bytes()}});
  }
  carry_out(now);
  return true;
}

void SnapshotExporter::make(Instant now) {
  if (making_ || now < make_again_) return;
  if (!parts_.disk->may_flush()) {
    make_again_ = now + make_again_delay;
    for (Client& client : std::exchange(clients_, {})) client.responder.fail(error_no_flush);
    return;
  }
  std::string directory = checkpoint_directory(parts_.root, {parts_.boot, next_number_++});
  const Result<void> copied = parts_.state.checkpoint(directory);
  ASPEN_FAILPOINT("snapshotAfterCheckpoint");
  making_ = Making{directory, nullptr, nullptr, false, {}, now, now};
  if (!copied) return give_up_making(now, copied.error());
  Result<std::unique_ptr<StateView>> view = parts_.state.view_checkpoint(directory);
  if (!view) return give_up_making(now, view.error());
  making_->view = std::move(*view);
  Result<snapshot::Manifest> head = read_head(*making_->view);
  if (!head && head.error().code == Code::unavailable) {
    making_.reset();
    ASPEN_MAYBE(remove_with_files(parts_.files, directory));
    make_again_ = now + make_again_delay;
    return;
  }
  if (!head) return give_up_making(now, head.error());
  making_->describer =
      std::make_unique<snapshot::Describer>(parts_.files, directory, std::move(*head));
}

// What the copy holds is read from the copy: the applier goes on while it is made.
Result<snapshot::Manifest> SnapshotExporter::read_head(const StateView& view) const {
  const Result<kv::State> state = kv::read_state(view);
  if (!state) return tl::unexpected<Error>(state.error());
  const auto config = kv::read_config(view);
  if (!config) return tl::unexpected<Error>(config.error());
  if (state->applied.index.value == 0 || !config->has_value()) {
    return fail(Code::failed_precondition, "no entries have been applied yet");
  }
  if (state->erasing) return fail(Code::unavailable, "a large delete is in progress");
  if ((*config)->id.index > state->applied.index) {
    return fail(Code::corrupt, "state store: the configuration is newer than the state");
  }
  snapshot::Manifest head;
  head.cluster = parts_.cluster;
  head.id = state->applied;
  head.config_id = (*config)->id;
  head.config = std::string((*config)->payload.view());
  head.revision = state->revision;
  head.state_format = state_format;
  return head;
}

void SnapshotExporter::on(DescribeMore&&, Context& context) noexcept {
  describing_ = false;
  if (!making_) return;
  ASPEN_ASSERT(making_->describer != nullptr);
  const Instant start = parts_.clock.now();  // context.now() does not advance in a handler
  const Result<bool> done = making_->hashed
                                ? making_->audit.step(*making_->view, snapshot_audit_bytes_per_step)
                                : making_->describer->step(snapshot_chunks_per_step);
  if (!done) return give_up_making(context.now(), done.error());
  // Hashing and auditing read the whole state. Pausing as long as each step took leaves clients
  // half of the disk's time, whatever its speed. A high rate limit says that speed matters more.
  const Duration took = parts_.clock.now() - start;
  making_->next_step =
      context.now() + took + std::min(took, longest_pause(parts_.bytes_per_second));
  if (*done && std::exchange(making_->hashed, true))
    made(context.now(), making_->describer->take());
}

void SnapshotExporter::made(Instant now, snapshot::Manifest manifest) {
  ASPEN_ASSERT(making_.has_value());
  metrics_.save_seconds.observe(std::chrono::duration<double>(now - making_->begun).count());
  current_ = std::make_shared<const Checkpoint>(parts_.files, making_->directory,
                                                std::move(manifest), making_->view->files());
  making_.reset();
  std::erase_if(made_, [](const auto& each) { return each.expired(); });
  made_.push_back(current_);
  used_at_ = now;
  for (Client& client : std::exchange(clients_, {})) {
    if (usable(current_, client.at_least)) {
      client.responder.reply(taken());
    } else {
      clients_.push_back(std::move(client));  // it has seen more: the next one
    }
  }
  ASPEN_ASSERT(current_->chunks() <= limits::snapshot_chunks_max);
}

SnapshotTaken SnapshotExporter::taken() const {
  ASPEN_ASSERT(current_ != nullptr);
  const snapshot::Manifest& manifest = current_->manifest();
  return {{parts_.cluster, parts_.self, manifest.revision, manifest.id.term}, current_};
}

void SnapshotExporter::give_up_making(Instant now, const Error& error) {
  ASPEN_ASSERT(making_.has_value());
  parts_.log.warn(snapshot_component, "cannot create a snapshot", {{"error", error}});
  // A checkpoint's files are the state's own, by hard links.
  if (error.code == Code::corrupt) {
    const std::unique_ptr<StateView> view = std::move(making_->view);
    parts_.state.mark_damaged((view ? view->damage() : std::nullopt).value_or(error.what));
  }
  ASPEN_MAYBE(remove_with_files(parts_.files, making_->directory));
  making_.reset();
  make_again_ = now + make_again_delay;
  for (Client& client : std::exchange(clients_, {})) client.responder.fail(error);
}

bool SnapshotExporter::in_transfer(const Shared& checkpoint) const {
  return std::ranges::any_of(
      serving_, [&checkpoint](const auto& each) { return each.second.checkpoint == checkpoint; });
}

void SnapshotExporter::let_go(Instant now) {
  if (current_ == nullptr || now - used_at_ < snapshot_resume_timeout) return;
  if (in_transfer(current_)) {
    used_at_ = now;
  } else {
    current_.reset();
  }
}

// ---- transfers

void SnapshotExporter::carry_out(Instant now) {
  for (;;) {
    snapshot::SenderEffects effects = sender_.take();
    if (effects.send.empty() && effects.reads.empty() && effects.ended.empty()) break;
    for (const snapshot::Envelope& each : effects.send) {
      const auto* piece = std::get_if<snapshot::Piece>(&each.message);
      if (piece != nullptr) metrics_.sent_bytes.add(static_cast<double>(piece->content.size()));
      const Lane lane = piece == nullptr ? Lane::normal : Lane::bulk;
      parts_.peers.transfer({each.to.id, wire::cast_snapshot, wire::encode(each.message), lane});
    }
    for (const snapshot::SendEnded& each : effects.ended) ended(now, each);
    for (const snapshot::ReadChunk& each : effects.reads) read(now, each);
  }
  metrics_.sending.set(static_cast<double>(serving_.size()));
  ASPEN_ASSERT(sender_.size() == serving_.size());
}

void SnapshotExporter::read(Instant now, const snapshot::ReadChunk& asked) {
  const std::optional<PeerId> to = sender_.peer_of(asked.transfer);
  if (!to) return;  // it has ended meanwhile
  const auto serving = serving_.find(to->id);
  ASPEN_ASSERT(serving != serving_.end());
  serving->second.accepted = true;
  const Result<Bytes> content = serving->second.checkpoint->read(asked.number);
  if (!content) {
    parts_.log.warn(snapshot_component, "cannot read a checkpoint", {{"error", content.error()}});
    current_.reset();  // not what it was
  }
  ASPEN_FAILPOINT("snapshotBeforeSendChunk");
  sender_.chunk_read(now, asked, content);
}

void SnapshotExporter::ended(Instant now, const snapshot::SendEnded& end) {
  const auto serving = serving_.find(end.to.id);
  ASPEN_ASSERT(serving != serving_.end());
  const bool installed = end.outcome == snapshot::Outcome::installed;
  (installed ? metrics_.sent : metrics_.send_failures).add(1);
  if (installed || !failed_at_.contains(end.to.id)) {
    parts_.log.info(snapshot_component,
                    installed ? "a member installed the snapshot"
                              : "snapshot transfer failed; retrying until it succeeds",
                    {{"to", end.to.id}, {"index", end.id.index}});
  }
  if (installed) {
    failed_at_.erase(end.to.id);
  } else if (failed_at_.size() < limits::members_max || failed_at_.contains(end.to.id)) {
    failed_at_[end.to.id] = now;
  }
  answer(serving->second.request, end.id,
         installed ? raft::SnapshotResult::installed : raft::SnapshotResult::failed);
  used_at_ = now;
  // The peer may lack the space for this snapshot, and have enough for one of the present state.
  if (!installed && !serving->second.accepted && serving->second.checkpoint == current_) {
    const std::uint64_t offered = current_->manifest().size_bytes();
    const std::uint64_t present = std::min(offered, parts_.state.sizes().in_use_bytes);
    if (parts_.disk->is_notable(offered - present)) current_.reset();
  }
  serving_.erase(serving);
}

void SnapshotExporter::answer(const SendSnapshot& request, const LogId& id,
                              raft::SnapshotResult result) {
  if (request.epoch == raft::Epoch()) return;
  reports_.push_back({parts_.boot, request.to, request.epoch, id, result});
  // Each answers a request, and the RaftActor has one open for each peer.
  ASPEN_ASSERT(reports_.size() <= 4 * limits::members_max);
}

void SnapshotExporter::report() {
  while (!reports_.empty() && parts_.raft.tell(std::move(reports_.front()))) {
    reports_.pop_front();
  }
}

void SnapshotExporter::schedule(Context& context) {
  const Instant now = context.now();
  Instant at = sender_.next_deadline();
  // A client that waits for a backup has a deadline.
  if (making_ && clients_.empty() && now < making_->next_step) {
    at = std::min(at, making_->next_step);
  } else if (making_ && !describing_) {
    describing_ = context.self().tell(DescribeMore{}).has_value();
  }
  // Who waits for a slot or a checkpoint goes on when there is one.
  for (const Waiting& each : waiting_) {
    const Instant due = std::max(each.not_before, make_again_);
    if (due > now) at = std::min(at, due);
  }
  if (current_ != nullptr) at = std::min(at, used_at_ + snapshot_resume_timeout);
  if (!clients_.empty() && make_again_ > now) at = std::min(at, make_again_);
  if (!reports_.empty() || (making_ && !describing_)) at = std::min(at, now + report_again_delay);
  if (at == Instant::never()) return;
  const Duration delay = std::max<Duration>(at - now, std::chrono::milliseconds(1));
  timer_ = context.after(delay, ExporterTick{});
}

}  // namespace aspen::replica
