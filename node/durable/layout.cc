#include "node/durable/layout.h"

#include <algorithm>
#include <charconv>

#include "node/base/checksum.h"
#include "node/remote/codec.h"

namespace aspen::durable {

namespace {

// Takes `before` and the number that follows it off the text.
std::optional<std::uint64_t> take_hex(std::string_view& text, std::string_view before) {
  if (!text.starts_with(before)) return std::nullopt;
  std::uint64_t number = 0;
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data() + before.size(), end, number, 16);
  if (read.ec != std::errc()) return std::nullopt;
  text = {read.ptr, end};
  return number;
}

}  // namespace

std::string encode(const Record& record) {
  return remote::encoded(record, nullptr, remote::Format::named);
}
std::string encode(const Mail& mail) {
  return remote::encoded(mail, nullptr, remote::Format::named);
}
Result<Record> decode_record(std::string_view bytes) {
  return remote::decoded<Record>(bytes, nullptr, remote::Format::named);
}
Result<Mail> decode_mail(std::string_view bytes) {
  return remote::decoded<Mail>(bytes, nullptr, remote::Format::named);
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
  std::string text(digits, '0');
  for (; digits > 0; number >>= 4U) text[--digits] = "0123456789abcdef"[number & 15U];
  return text;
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
std::string Layout::inbox(std::size_t shard) const {
  return inbox() + hex(shard, 2) + "/";
}
std::string Layout::mail(Slot slot, std::int64_t stamp, const std::string& id) const {
  return inbox(slot.shard) + hex(static_cast<std::uint64_t>(slot.due.ns)) + "/" +
         hex(static_cast<std::uint64_t>(stamp)) + "/" + id;
}

View Layout::view_of(const store::Range& control) const {
  View view;
  view.revision = control.revision;
  for (const store::KeyValue& item : control.items) {
    if (!item.key.starts_with(root_)) continue;
    std::string_view key = std::string_view(item.key).substr(root_.size());
    std::string_view value = item.value;
    const HostId host = take_hex(value, "").value_or(0);
    if (host == 0 || item.lease == 0) continue;
    if (key.starts_with("control/hosts/")) view.hosts[item.lease] = host;
    const std::size_t shard = take_hex(key, "control/shards/").value_or(shard_count);
    if (shard < shard_count) view.owners[shard] = {host, item.lease, item.mod_revision};
  }
  return view;
}

std::optional<Layout::Slot> Layout::slot_of(std::string_view mail) const {
  const std::size_t shard = take_hex(mail, inbox()).value_or(shard_count);
  const std::optional<std::uint64_t> due = take_hex(mail, "/");
  if (shard >= shard_count || !due) return std::nullopt;
  return Slot{shard, {static_cast<std::int64_t>(*due)}};
}

}  // namespace aspen::durable
