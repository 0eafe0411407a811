#include "node/actors/durable/layout.h"

#include <algorithm>
#include <charconv>

#include "node/actors/remote/codec.h"
#include "node/base/checksum.h"
#include "node/base/ids.h"

namespace aspen::durable {

std::optional<std::uint64_t> take_hex(std::string_view& text, std::string_view before) {
  if (!text.starts_with(before)) return std::nullopt;
  std::uint64_t number = 0;
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data() + before.size(), end, number, 16);
  if (read.ec != std::errc()) return std::nullopt;
  text = {read.ptr, end};
  return number;
}

MessageKind mail_kind(const Mail& mail) noexcept {
  if (mail.effect) return MessageKind::effect;
  return mail.reminder ? MessageKind::reminder : MessageKind::post;
}

std::optional<Signature> cancelled_signature(const Mail& mail) {
  if (!mail.signature || !mail.signature->name.starts_with(cancelled_prefix)) return std::nullopt;
  Signature original = *mail.signature;
  original.name.erase(0, cancelled_prefix.size());
  return original;
}

std::string encode(const Record& record) {
  return remote::encoded(record, nullptr, remote::Format::named);
}
std::string encode(const Mail& mail) {
  return remote::encoded(mail, nullptr, remote::Format::named);
}
std::string encode(const std::vector<Receipt>& segment) {
  return remote::encoded(segment, nullptr, remote::Format::named);
}
std::string encode(const Application& application) {
  return remote::encoded(application, nullptr, remote::Format::named);
}
Result<std::vector<Receipt>> decode_segment(std::string_view bytes) {
  return remote::decoded<std::vector<Receipt>>(bytes, nullptr, remote::Format::named);
}
Result<Record> decode_record(std::string_view bytes) {
  return remote::decoded<Record>(bytes, nullptr, remote::Format::named);
}
Result<Mail> decode_mail(std::string_view bytes) {
  return remote::decoded<Mail>(bytes, nullptr, remote::Format::named);
}

// An application may change its secret while no host runs, and may take a name in a rolling
// upgrade.
Result<void> View::admits(const Application& own) const {
  if (has_old_host) {
    return fail(Code::failed_precondition,
                "a host of release 0.3 runs these entities: stop it, or upgrade it to 0.5.0 first");
  }
  if (!application) return {};
  const auto refuse = [](const std::string& whose) {
    return fail(Code::failed_precondition,

                "these entities belong to " + whose +
                    "; if this is another application, give it its own DurableOptions::prefix");
  };
  const bool same_secret = application->secret == own.secret;
  if (!same_secret && !hosts.empty()) {
    return refuse("running hosts with another secret: to change the secret, stop them");
  }
  const bool named = !application->name.empty();
  if (named && application->name == own.name) return {};
  if (named && !(own.name.empty() && same_secret)) {
    return refuse("the application '" + application->name + "'");
  }
  if (same_secret && own.secret != 0) return {};
  const auto shared = std::ranges::count_if(application->messages, [&own](const std::string& name) {
    return std::ranges::count(own.messages, name) > 0;
  });
  const bool alike = same_secret ? shared > 0 : 2 * shared > std::ssize(application->messages);
  if (alike) return {};
  return refuse("an application whose type of this name has other messages");
}

HostId View::preferred(std::size_t shard) const noexcept {
  std::pair<std::uint64_t, HostId> best;
  for (const auto& [lease, host] : hosts) {
    best = std::max(best, {checksum64(&host, sizeof(host), shard), host});
  }
  return best.second;
}

std::size_t shard_of(std::string_view key) noexcept {
  return checksum64(key) % shard_count;
}

std::string hex(std::uint64_t number, std::size_t digits) {
  return to_hex(number).substr(16 - digits);
}

std::string exposed_name(HostId host) {
  return "durable-" + hex(host);
}

std::string Layout::host(store::LeaseId lease) const {
  return root_ + "control/hosts/" + hex(static_cast<std::uint64_t>(lease));
}
std::string Layout::owner(std::size_t shard) const {
  return root_ + "control/shards/" + hex(shard, 2);
}
std::string Layout::lane(store::LeaseId lease, std::size_t number) const {
  return root_ + "commits/" + hex(static_cast<std::uint64_t>(lease)) + "/" + hex(number, 1);
}
std::string Layout::receipts(const std::string& key) const {
  return root_ + "ids/" + hex(key.size(), 3) + key;
}
std::string Layout::inbox(Slot slot) const {
  return inbox() + hex(slot.shard, 2) + (slot.effect ? ".effects/" : "/") +
         hex(static_cast<std::uint64_t>(slot.due.ns));
}
store::Get Layout::queue(std::size_t shard, MessageKind kind) const {
  const bool effect = kind == MessageKind::effect;
  return {inbox({shard, {kind == MessageKind::reminder ? 1 : 0}, effect}),
          inbox({shard, {kind == MessageKind::post ? 1 : INT64_MAX}, effect})};
}
std::string Layout::mail(Slot slot, std::int64_t stamp, const std::string& id) const {
  return inbox(slot) + "/" + hex(static_cast<std::uint64_t>(stamp)) + "/" + id;
}

store::Txn Layout::requeue(const store::KeyValue& from, const Mail& message, WallTime now) const {
  const Mail fresh{.to = message.to,
                   .kind = message.kind,
                   .payload = message.payload,
                   .signature = message.signature,
                   .effect = message.effect,
                   .attempted_by = message.attempted_by,
                   .outcome_unknown = message.outcome_unknown,
                   .attempts_epoch = message.attempts_epoch};
  // The suffix keeps the two keys apart if their stamps are equal.
  const std::string place = mail({shard_of(fresh.to), {}, fresh.effect.has_value()}, now.ns,
                                 from.key.substr(from.key.rfind('/') + 1) + "r");
  return {{{from.key, store::Compare::Target::create_revision, from.create_revision}},
          {store::Delete{from.key}, store::Put{place, encode(fresh)}}};
}

View Layout::view_of(const store::Range& control) const {
  View view;
  view.revision = control.revision;
  for (const store::KeyValue& item : control.items) {
    if (!item.key.starts_with(root_)) continue;
    std::string_view key = std::string_view(item.key).substr(root_.size());
    std::string_view value = item.value;
    if (key == "control/application") {
      view.application_revision = item.mod_revision;
      const auto stored = remote::decoded<Application>(value, nullptr, remote::Format::named);
      if (stored) view.application = *stored;
    }
    if (key == "control/attempts") view.attempts_epoch = take_hex(value, "");
    const HostId host = take_hex(value, "").value_or(0);
    if (host == 0 || item.lease == 0) continue;
    if (key.starts_with("control/hosts/")) {
      view.hosts[item.lease] = host;
      view.has_old_host |= value.empty();
    }
    const std::size_t shard = take_hex(key, "control/shards/").value_or(shard_count);
    if (shard < shard_count) view.owners[shard] = {host, item.lease, item.mod_revision};
  }
  return view;
}

std::optional<Layout::Slot> Layout::slot_of(std::string_view mail) const {
  const std::size_t shard = take_hex(mail, inbox()).value_or(shard_count);
  const bool effect = mail.starts_with('.');
  const std::optional<std::uint64_t> due = take_hex(mail, effect ? ".effects/" : "/");
  if (shard >= shard_count || !due) return std::nullopt;
  return Slot{shard, {static_cast<std::int64_t>(*due)}, effect};
}

MessageKind Layout::Slot::kind() const noexcept {
  if (effect) return MessageKind::effect;
  return due == WallTime{} ? MessageKind::post : MessageKind::reminder;
}

DeadLetter Layout::dead_letter(const std::string& id, const Mail& mail) const {
  const Mail::Death death = mail.death.value_or(Mail::Death{{}, {}, "it cannot be decoded", {}});
  return {id,
          name_,
          mail.to,
          mail_kind(mail),
          death.message,
          death.text,
          death.reason,
          mail.failures.value_or(0),
          death.at,
          mail.effect,
          encode(mail)};
}

}  // namespace aspen::durable
