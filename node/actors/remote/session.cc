// What actors send, from any thread, and the lives of a session. session_arrivals.cc has what comes
// from the other side.
#include "node/actors/remote/session.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::remote {

using actor::ThreadLockGuard;

namespace {

constexpr Error watched_node_unreachable{Code::unavailable, "the actor's node is unreachable"};

// Refs may outlive their node, so what they point to is never destroyed.
void keep_for_refs(Represented&& represented) {
  struct Kept {
    actor::ThreadLock lock;
    std::vector<std::unique_ptr<actor::RemoteTarget>> targets;
  };
  static Kept& kept = *std::make_unique<Kept>().release();
  *represented.session = nullptr;
  const ThreadLockGuard guard(kept.lock);
  kept.targets.push_back(std::move(represented.owner));
}

// "`what` (`option` is `limit`)"
std::string with_limit(const char* what, const char* option, std::size_t limit) {
  return std::string(what) + " (" + option + " is " + std::to_string(limit) + ")";
}

void write_message(Encoder& out, const MessageKind& kind, const void* message) {
  out.number(kind.qualifier());
  kind.write(out, message);
}

}  // namespace

Session::Session(SessionOwner& owner, const PeerId& peer, SessionLimits limits)
    : owner_(owner),
      peer_(peer),
      limits_(limits),
      buffer_full_(fail(Code::overloaded, with_limit("the send buffer for the actor's node is full",
                                                     "waiting_bytes_max", limits.waiting_bytes_max))
                       .value()),
      unlinked_since_(owner.now()) {
  ASPEN_ASSERT(peer.id.value != 0);
  ASPEN_ASSERT(limits.waiting_bytes_max > 0);
}

Session::~Session() {
  for (OpenAsks::Numbered& each : asks_.take_all()) each.awaited.release();
  for (actor::Responder<void>& each : waiting_) each.release();
  for (auto& [id, actor] : actors_) {
    for (actor::Responder<void>& each : actor.watchers) each.release();
    for (actor::Responder<void>& each : actor.waiting) each.release();
    for (Distant::Face& face : actor.faces) keep_for_refs(std::move(face.represented));
  }
}

std::string Session::name() const {
  const ThreadLockGuard guard(lock_);
  return name_;
}

void Session::set_name(const std::string& name) {
  const ThreadLockGuard guard(lock_);
  name_ = name;
}

bool Session::disconnected() const {
  const ThreadLockGuard guard(lock_);
  return link_lost_ && living();
}

// ---- what actors send

Result<void> Session::admit(const Distant& to) const noexcept {
  if (refusal_.code != Code::ok) return tl::unexpected<Error>(refusal_);
  if (to.ended) return fail(Code::not_found, "no such actor");
  if (to.full) return tl::unexpected<Error>(actor::error_mailbox_full);
  if (outbox_.held_bytes() + parked_there_bytes_ >= limits_.waiting_bytes_max) {
    return tl::unexpected(buffer_full_);
  }
  return {};
}

Result<void> Session::admit(const Distant& to, const MessageKind& kind) const noexcept {
  if (kind.shape == 0) return tl::unexpected<Error>(not_serializable(kind));
  return admit(to);
}

template <class W>
Result<std::size_t> Session::write_entry(const EntryHead& head, const W& write) {
  std::string& text = outbox_.text();
  const std::size_t from = text.size();
  const auto encoded_head = encode(head);
  text.append(encoded_head.data(), encoded_head.size());
  Encoder out(text, &owner_.refs(),
              head.kind == EntryKind::notice ? Format::positional : Format::named);
  write(out);
  const std::size_t body_bytes = text.size() - from - entry_head_bytes;
  Error error = out.refusal();
  if (error.code == Code::ok && body_bytes > limits_.message_bytes_max) {
    error =
        fail(Code::invalid_argument,
             with_limit("the message is too large", "message_bytes_max", limits_.message_bytes_max),
             body_bytes)
            .value();
  }
  if (error.code != Code::ok) {
    text.resize(from);
    return tl::unexpected<Error>(error);
  }
  const auto size = static_cast<std::uint32_t>(body_bytes);
  std::memcpy(&text[from], &size, sizeof(size));  // over head.body_bytes
  return from;
}

Result<void> Session::tell(Distant& to, const MessageKind& kind, const void* message) noexcept {
  bool wake = false;
  {
    const ThreadLockGuard guard(lock_);
    const Result<void> admitted = admit(to, kind);
    if (!admitted) return admitted;
    const auto from = write_entry({0, EntryKind::tell, to.id, kind.key},
                                  [&](Encoder& out) { write_message(out, kind, message); });
    if (!from) return tl::unexpected<Error>(from.error());
    outbox_.commit(*from, to.lane);
    wake = tell_owner();
  }
  if (wake) owner_.wake(*this);
  return {};
}

Result<void> Session::ask(Distant& to, const MessageKind& kind, const void* message,
                          const Awaited::Source& responder) noexcept {
  bool wake = false;
  Awaited expired;
  {
    const ThreadLockGuard guard(lock_);
    const Result<void> admitted = admit(to, kind);
    if (!admitted) return admitted;
    if (!asks_.make_room(ticked_, expired)) {
      return fail(Code::overloaded, "too many pending requests to the actor's node (limit 262144)");
    }
    const auto from = write_entry({0, EntryKind::ask, to.id, kind.key}, [&](Encoder& out) {
      out.number(std::uint64_t{0});
      write_message(out, kind, message);
    });
    if (!from) return tl::unexpected<Error>(from.error());
    const std::uint64_t number = asks_.add(Awaited(responder), ticked_);
    std::memcpy(&outbox_.text()[*from + entry_head_bytes], &number, sizeof(number));
    outbox_.commit(*from, to.lane);
    wake = tell_owner();
  }
  if (expired) expired.fail({Code::timed_out, "no reply within 5 minutes"});
  if (wake) owner_.wake(*this);
  return {};
}

void Caller::answer(void (*write)(Encoder& out, const void* answer),
                    const void* answer) const noexcept {
  ASPEN_ASSERT(session != nullptr);
  session->answer(*this, write, answer);
}

void Session::answer(const Caller& caller, void (*write)(Encoder&, const void*),
                     const void* answer) noexcept {
  bool wake = false;
  {
    const ThreadLockGuard guard(lock_);
    if (caller.life != life_) return;  // who asked has been told that no answer will come
    write_reply(caller.ask, write, answer);
    wake = tell_owner();
  }
  if (wake) owner_.wake(*this);
}

// An answer cannot be refused. One that is too much becomes an error, after which the other side
// knows as much as without any.
void Session::write_reply(std::uint64_t number, void (*write)(Encoder&, const void*),
                          const void* answer) {
  const EntryHead head{.kind = EntryKind::reply, .to = number};
  static constexpr Error dropped{Code::connection_lost,
                                 "the reply was dropped: the send buffer is full"};
  Error error = dropped;
  if (outbox_.held_bytes() < 4 * limits_.waiting_bytes_max) {
    const auto from = write_entry(head, [&](Encoder& out) { write(out, answer); });
    if (from) return outbox_.commit_alone(*from);
    error = {Code::connection_lost, from.error().what, from.error().detail};
  }
  const auto from = write_entry(head, [&error](Encoder& out) { write_error(out, error); });
  ASPEN_ASSERT(from.has_value());
  outbox_.commit_alone(*from);
}

void Session::write_notice(const Notice& notice) {
  const auto from = write_entry({.kind = EntryKind::notice},
                                [&notice](Encoder& out) { remote::write(out, notice); });
  if (!from) return;  // a list longer than a message may be
  const bool flow = std::holds_alternative<Full>(notice) || std::holds_alternative<Roomy>(notice);
  if (flow) return outbox_.commit_alone(*from);
  outbox_.commit_last(*from);
}

void Session::notify(const Notice& notice) {
  bool wake = false;
  {
    const ThreadLockGuard guard(lock_);
    write_notice(notice);
    wake = tell_owner();
  }
  if (wake) owner_.wake(*this);
}

Result<void> Session::await_end(Distant& actor, actor::Responder<void>&& responder) noexcept {
  bool wake = false;
  Result<void> ended;
  {
    const ThreadLockGuard guard(lock_);
    if (refusal_.code == Code::unavailable && !actor.ended) {
      ended = tl::unexpected<Error>(watched_node_unreachable);
    }
    if (refusal_.code == Code::ok && !actor.ended) {
      if (actor.watchers.empty()) write_notice(Watched{actor.id});
      actor.watchers.push_back(std::move(responder));
      wake = tell_owner();
    }
  }
  if (responder) responder.reply(ended);  // NOLINT(bugprone-use-after-move): not taken
  if (wake) owner_.wake(*this);
  return {};
}

Result<void> Session::await_room(Distant& actor, actor::Responder<void>&& responder) noexcept {
  Result<void> admitted;
  {
    const ThreadLockGuard guard(lock_);
    admitted = admit(actor);
    if (!admitted && admitted.error().code == Code::overloaded) {
      (actor.full ? actor.waiting : waiting_).push_back(std::move(responder));
      return {};
    }
  }
  responder.reply(std::move(admitted));
  return {};
}

Session::Seen Session::represent(std::uint64_t id, const Speaker& speaks) {
  const ThreadLockGuard guard(lock_);
  const auto known = actors_.find(id);
  if (known == actors_.end() && actors_.size() >= limits::actors_max) return {};
  Distant& actor = known == actors_.end() ? actors_[id] : known->second;
  for (const Distant::Face& face : actor.faces) {
    if (face.protocol == speaks.protocol) return {&actor, face.represented.target, false};
  }
  actor.id = id;
  if (actor.speaks == nullptr) actor.speaks = &speaks;
  actor.faces.push_back({speaks.protocol, speaks.represent(*this, actor)});
  return {&actor, actor.faces.back().represented.target, true};
}

// ---- links and lives

void Session::wake_owner() {
  bool wake = false;
  {
    const ThreadLockGuard guard(lock_);
    wake = tell_owner();
  }
  if (wake) owner_.wake(*this);
}

void Session::greet() {
  greeting_due_ = true;
  wake_owner();
}

void Session::on_linked() {
  linked_ = true;
  open_ = false;
  parting_ = false;
  {
    const ThreadLockGuard guard(lock_);
    refusal_ = {};
    link_lost_ = false;
  }
  greet();
}

void Session::revive(Instant now) noexcept {
  ASPEN_ASSERT(!linked_);
  unlinked_since_ = now;
  parting_ = false;
  const ThreadLockGuard guard(lock_);
  refusal_ = {};
}

void Session::on_unlinked() noexcept {
  if (linked_) {
    unlinked_since_ = owner_.now();
    const ThreadLockGuard guard(lock_);
    link_lost_ = true;
  }
  linked_ = false;
  open_ = false;
}

Session::LifeLeft Session::begin_life() {
  LifeLeft left;
  outbox_.for_each_left([&](const Outbox::Left& one) {
    const EntryHead& head = one.entry.head;
    if (head.kind == EntryKind::ask && !one.sent) {
      left.unsent_asks.push_back(Decoder(one.entry.body).number<std::uint64_t>());
    }
    const auto actor = actors_.find(head.to);
    if (head.kind != EntryKind::tell || actor == actors_.end()) return;
    ++left.tells[{actor->second.speaks->name_of(head.key), one.sent}];
  });
  std::ranges::sort(left.unsent_asks);
  left.asks = asks_.take_all();
  left.waiting = std::exchange(waiting_, {});
  for (auto& [id, actor] : actors_) {
    std::ranges::move(actor.watchers, std::back_inserter(left.watchers));
    std::ranges::move(actor.waiting, std::back_inserter(left.waiting));
    actor.watchers.clear();
    actor.waiting.clear();
    actor.full = false;
    actor.lane = {};
  }
  outbox_ = Outbox(++life_);
  flushed_at_.reset();
  parked_there_bytes_ = 0;
  return left;
}

void Session::end_life(End end, const char* why) {
  LifeLeft left;
  {
    const ThreadLockGuard guard(lock_);
    left = begin_life();
    if (end == End::gone) refusal_ = {Code::not_found, "the actor's node has terminated"};
    if (end == End::silent) {
      refusal_ = {Code::unavailable, "the actor's node cannot be reached: nothing was sent"};
    }
  }
  open_ = false;
  receipt_due_ = false;
  known_ = 0;
  received_ = 0;
  unreceipted_bytes_ = 0;
  gathered_.clear();
  if (std::exchange(opened_in_life_, false)) owner_.on_life_ended(*this);
  report(std::move(left), end, why);
}

void Session::report(LifeLeft&& left, End end, const char* why) {
  const Error unsent{Code::unavailable, "the actor's node could not be reached: nothing was sent"};
  const Error maybe{Code::connection_lost, why};
  for (auto& [number, awaited] : left.asks) {
    const bool certain = std::ranges::binary_search(left.unsent_asks, number);
    awaited.fail(certain ? unsent : maybe);
  }
  for (const auto& [told, count] : left.tells) {
    owner_.on_undelivered(*this, {std::string(told.message), count, told.sent ? maybe : unsent});
  }
  for (actor::Responder<void>& each : left.watchers) {
    each.reply(end == End::gone ? Result<void>() : tl::unexpected<Error>(watched_node_unreachable));
  }
  for (actor::Responder<void>& each : left.waiting) each.fail(unsent);
}

std::vector<Bytes> Session::collect() {
  std::vector<Bytes> casts;
  const ThreadLockGuard guard(lock_);
  told_ = false;
  if (!linked_) return casts;
  const auto add = [&casts](Envelope envelope, const auto& what) {
    std::string bytes(1, static_cast<char>(envelope));
    Encoder out(bytes);
    remote::write(out, what);
    casts.emplace_back(bytes);
  };
  if (std::exchange(greeting_due_, false)) {
    add(Envelope::greeting, Greeting{session_version, life_, known_, received_});
  }
  if (!open_) return casts;
  // Whoever is written to anyway is told at once.
  if (std::exchange(receipt_due_, false) || (unreceipted_bytes_ > 0 && outbox_.waiting())) {
    add(Envelope::receipt, Receipt{known_, received_, parked_bytes_});
    unreceipted_bytes_ = 0;
    parked_told_bytes_ = parked_bytes_;
  }
  while (casts.size() < limits::link_casts_max) {
    std::optional<Bytes> parcel = outbox_.next();
    if (!parcel) break;
    casts.push_back(*std::move(parcel));
    used_ = true;
  }
  return casts;
}

void Session::on_unsent(std::string_view bytes) noexcept {
  if (bytes.empty()) return;
  unsent_ = true;  // a later tick tries again
  if (bytes[0] == static_cast<char>(Envelope::greeting)) greeting_due_ = true;
  if (bytes[0] == static_cast<char>(Envelope::receipt)) receipt_due_ = true;
  if (bytes[0] != static_cast<char>(Envelope::parcel)) return;
  Decoder in(bytes.substr(1));
  const auto life = in.number<std::uint32_t>();
  const auto number = in.number<std::uint64_t>();
  const ThreadLockGuard guard(lock_);
  if (in.ok() && life == life_) outbox_.again_from(number);
}

bool Session::waits() noexcept {
  const ThreadLockGuard guard(lock_);
  return outbox_.held_bytes() > 0 || asks_.size() > 0 || !waiting_.empty();
}

bool Session::flush() {
  if (open_ && (unreceipted_bytes_ > 0 || receipt_due_)) {
    receipt_due_ = true;
    wake_owner();
    return false;
  }
  const ThreadLockGuard guard(lock_);
  if (!flushed_at_) flushed_at_ = outbox_.last_parcel();
  if (flushed_at_ && outbox_.acknowledged(*flushed_at_)) return true;
  if (open_) return false;
  if (parting_ || refusal_.code != Code::ok) return true;
  // Only one-way messages are worth waiting for a new link.
  bool told = false;
  outbox_.for_each_left([&told](const Outbox::Left& left) {
    told = told || left.entry.head.kind == EntryKind::tell;
  });
  return !told;
}

void Session::on_tick() {
  const bool parked_changed = parked_bytes_ != parked_told_bytes_;
  if (unreceipted_bytes_ > 0 || parked_changed) receipt_due_ = true;
  const bool due = receipt_due_ || std::exchange(unsent_, false);
  {
    const ThreadLockGuard guard(lock_);
    ticked_ = owner_.now();
  }
  if (due) wake_owner();
}

}  // namespace aspen::remote
