// What a session hears from the other side.
#include <algorithm>
#include <utility>

#include "node/actors/remote/session.h"
#include "node/base/assert.h"

namespace aspen::remote {

namespace {

using actor::ThreadLockGuard;

constexpr std::size_t receipt_bytes = 64 * 1024;  // then the other side is told at once
static_assert(receipt_bytes + piece_bytes < pieces_window_bytes, "pieces never wait for a tick");

}  // namespace

void Session::on_cast(std::string_view bytes) {
  const auto envelope = bytes.empty() ? Envelope() : static_cast<Envelope>(bytes[0]);
  const std::string_view body = bytes.substr(std::min<std::size_t>(1, bytes.size()));
  switch (envelope) {
    case Envelope::greeting: {
      const Result<Greeting> greeting = decoded<Greeting>(body);
      if (greeting && greeting->version == session_version) return on_greeting(*greeting);
      return owner_.on_nonsense(*this, "the peer uses a different protocol version");
    }
    case Envelope::parcel:
      return on_parcel(body);
    case Envelope::receipt: {
      const Result<Receipt> receipt = decoded<Receipt>(body);
      if (receipt) return on_receipt(*receipt);
      break;
    }
  }
  owner_.on_nonsense(*this, "the peer sent an unknown or malformed frame");
}

void Session::on_greeting(const Greeting& greeting) {
  // Of a life that is over: the other side will hear of the new one, and greet again.
  if (greeting.known != 0 && greeting.known != life_) return;
  if (!linked_ || greeting.life == 0) return;
  if (greeting.life != known_) {
    if (known_ != 0) end_life(End::renewed, "the actor's node had declared this node down");
    known_ = greeting.life;
    received_ = 0;
    greet();
  }
  if (greeting.known != life_) return;  // it has not heard of this life yet
  bool sensible = false;
  {
    const ThreadLockGuard guard(lock_);
    sensible = outbox_.acknowledge(greeting.received);
    outbox_.again();
  }
  if (!sensible) return owner_.on_nonsense(*this, "the peer acknowledged data that was never sent");
  open_ = true;
  const bool anew = !std::exchange(opened_in_life_, true);
  if (anew) {
    for (const auto& [id, parked] : parked_) notify(Full{id});
  }
  owner_.on_open(*this);
  wake_owner();
}

void Session::on_receipt(const Receipt& receipt) {
  std::vector<actor::Responder<void>> waiting;
  bool wake = false;
  bool sensible = false;
  {
    const ThreadLockGuard guard(lock_);
    if (receipt.life != life_) return;
    sensible = outbox_.acknowledge(receipt.received);
    parked_there_bytes_ = receipt.parked_bytes;
    waiting = take_waiting_if_roomy();
    wake = outbox_.waiting() && tell_owner();
  }
  for (actor::Responder<void>& each : waiting) each.reply();
  if (wake) owner_.wake(*this);
  if (!sensible) owner_.on_nonsense(*this, "the peer acknowledged data that was never sent");
}

std::vector<actor::Responder<void>> Session::take_waiting_if_roomy() {
  const std::size_t held = outbox_.held_bytes() + parked_there_bytes_;
  if (waiting_.empty() || held > limits_.waiting_bytes_max / 2) return {};
  return std::exchange(waiting_, {});
}

void Session::on_parcel(std::string_view bytes) {
  Decoder head(bytes);
  const auto life = head.number<std::uint32_t>();
  const auto number = head.number<std::uint64_t>();
  if (!head.ok() || life != known_) return;
  // One that is not the next follows on a lost one, and comes again with it.
  if (number != received_ + 1) {
    if (number <= received_) receipt_due_ = true;
    return;
  }
  received_ = number;
  used_ = true;
  unreceipted_bytes_ += bytes.size();
  std::string_view entries = head.rest();
  while (const std::optional<Entry> entry = take_entry(entries)) on_entry(*entry);
  if (!entries.empty()) owner_.on_nonsense(*this, "the peer sent a malformed message batch");
  if (unreceipted_bytes_ < receipt_bytes) return;
  receipt_due_ = true;
  wake_owner();
}

void Session::on_entry(const Entry& entry) {
  switch (entry.head.kind) {
    case EntryKind::tell:
    case EntryKind::ask: {
      if (!parked_.empty() && parked_.contains(entry.head.to)) return park(entry);
      const Result<void> told = deliver(entry);
      if (told) return;
      if (told.error().code == Code::overloaded) return park(entry);
      return refuse(entry, told.error());
    }
    case EntryKind::reply:
      return on_reply(entry);
    case EntryKind::notice: {
      Result<Notice> notice = decoded<Notice>(entry.body);
      if (!notice) return owner_.on_nonsense(*this, "the peer sent a malformed control message");
      return on_own_notice(std::move(*notice));
    }
    case EntryKind::piece:
      return on_piece(entry.body);
  }
}

void Session::on_piece(std::string_view body) {
  Decoder in(body);
  const std::size_t total = in.number<std::uint32_t>();
  const std::size_t left = total - std::min(total, gathered_.size());
  const bool fits = in.ok() && in.rest().size() <= left && !in.rest().empty();
  if (!fits || total > limits_.message_bytes_max + entry_head_bytes) {
    gathered_.clear();
    return owner_.on_nonsense(*this, "a message exceeds this node's message_bytes_max");
  }
  gathered_.append(in.rest());
  if (gathered_.size() < total) return;
  const std::string whole = std::exchange(gathered_, {});
  std::string_view rest = whole;
  const std::optional<Entry> entry = take_entry(rest);
  if (entry && rest.empty() && entry->head.kind != EntryKind::piece) return on_entry(*entry);
  owner_.on_nonsense(*this, "a large message is malformed");
}

void Session::on_reply(const Entry& entry) {
  Awaited awaited;
  {
    const ThreadLockGuard guard(lock_);
    awaited = asks_.take(entry.head.to);
  }
  if (!awaited) return;
  Decoder in(entry.body, &owner_.refs(), Format::named);
  awaited.answer(in);
}

Result<void> Session::deliver(const Entry& entry) {
  if (entry.head.to != last_id_) {
    last_ = owner_.find_actor(entry.head.to);
    last_id_ = entry.head.to;
  }
  if (last_.speaks == nullptr) return fail(Code::not_found, "the actor has terminated");
  Decoder in(entry.body, &owner_.refs(), Format::named);
  Caller caller{this, life_, 0};
  if (entry.head.kind == EntryKind::ask) caller.ask = in.number<std::uint64_t>();
  const auto qualifier = in.number<std::uint32_t>();
  const auto message = last_.speaks->find(entry.head.key, qualifier);
  if (!message) return tl::unexpected<Error>(message.error());
  return (*message)->deliver(last_.actor, in, caller);
}

// ---- full mailboxes

void Session::park(const Entry& entry) {
  std::deque<std::string>& entries = parked_[entry.head.to];
  entries.emplace_back(entry.whole);
  parked_bytes_ += entry.whole.size();
  if (entries.size() > 1) return;
  notify(Full{entry.head.to});
  owner_.await_room(*this, entry.head.to);
}

void Session::unpark(std::uint64_t id) {
  const auto found = parked_.find(id);
  if (found == parked_.end()) return;
  std::deque<std::string>& entries = found->second;
  while (!entries.empty()) {
    std::string_view bytes = entries.front();
    const std::optional<Entry> entry = take_entry(bytes);
    ASPEN_ASSERT(entry.has_value());
    const Result<void> told = deliver(*entry);
    if (!told && told.error().code == Code::overloaded) return owner_.await_room(*this, id);
    if (!told) refuse(*entry, told.error());
    parked_bytes_ -= entry->whole.size();
    entries.pop_front();
  }
  parked_.erase(found);
  notify(Roomy{id});
}

void Session::refuse(const Entry& entry, const Error& why) {
  if (entry.head.kind == EntryKind::tell) {
    return notify(Refused{entry.head.to, entry.head.key, why.code, why.what});
  }
  const Caller caller{this, life_, Decoder(entry.body).number<std::uint64_t>()};
  caller.answer(
      [](Encoder& out, const void* error) { write_error(out, *static_cast<const Error*>(error)); },
      &why);
}

// ---- notices

void Session::on_own_notice(Notice&& notice) {
  if (const auto* full = std::get_if<Full>(&notice)) return set_full(full->actor, true);
  if (const auto* roomy = std::get_if<Roomy>(&notice)) return set_full(roomy->actor, false);
  if (const auto* ended = std::get_if<Ended>(&notice)) return on_ended(ended->actor);
  const auto* refused = std::get_if<Refused>(&notice);
  if (refused == nullptr) return owner_.on_notice(*this, std::move(notice));
  std::string message;
  {
    const ThreadLockGuard guard(lock_);
    const auto actor = actors_.find(refused->actor);
    if (actor == actors_.end()) return;
    message = actor->second.speaks->name_of(refused->key);
  }
  // A code that this program does not know is as good as none.
  const bool known = refused->code > Code::ok && refused->code <= Code::corrupt;
  owner_.on_undelivered(
      *this, {message, 1, received_error(known ? refused->code : Code::unavailable, refused->why)});
}

void Session::set_full(std::uint64_t id, bool full) {
  std::vector<actor::Responder<void>> waiting;
  {
    const ThreadLockGuard guard(lock_);
    const auto actor = actors_.find(id);
    if (actor == actors_.end()) return;
    actor->second.full = full;
    if (!full) waiting = std::exchange(actor->second.waiting, {});
  }
  for (actor::Responder<void>& each : waiting) each.reply();
}

void Session::on_ended(std::uint64_t id) {
  std::vector<actor::Responder<void>> watchers;
  std::vector<actor::Responder<void>> waiting;
  {
    const ThreadLockGuard guard(lock_);
    const auto actor = actors_.find(id);
    if (actor == actors_.end()) return;
    actor->second.ended = true;
    watchers = std::exchange(actor->second.watchers, {});
    waiting = std::exchange(actor->second.waiting, {});
  }
  for (actor::Responder<void>& each : watchers) each.reply();
  for (actor::Responder<void>& each : waiting) {
    each.fail({Code::not_found, "the actor has terminated"});
  }
}

}  // namespace aspen::remote
