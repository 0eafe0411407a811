#include "node/actors/durable/receipts.h"

#include <algorithm>
#include <map>
#include <utility>

#include "node/base/checksum.h"

namespace aspen::durable {

namespace {

constexpr std::size_t segment_digits = 12;
constexpr std::size_t rewritten_bytes_max = 512;  // of receipts in the record, by one commit
constexpr std::size_t log_garbage_bytes_min = 4096;
// With so many receipts, a call may be only so far ahead of the oldest that its router awaits.
constexpr std::size_t crowded_receipts = 2 * receipts_max;
constexpr std::size_t crowded_lead_max = 64;

std::uint64_t fingerprint_of(const Call& call) noexcept {
  return checksum64(call.message.payload, call.message.kind);
}

std::size_t bytes_of(const Receipt& receipt) noexcept {
  return 40 + receipt.id.size() + receipt.answer.size();
}

bool has_id_of(const Receipt& receipt, const Call& call, std::int64_t horizon) noexcept {
  return !call.id.empty() && receipt.stamp >= horizon && receipt.id == call.id;
}

}  // namespace

std::string answer_of(const Result<std::string>& reply) {
  if (reply) return '\0' + *reply;
  std::string answer;
  remote::Encoder out(answer);
  remote::write_error(out, reply.error());
  return answer;
}

bool Receipts::load(Record& record, const std::vector<store::KeyValue>& log) {
  for (const store::KeyValue& item : log) {
    std::string_view digits = item.key;
    digits.remove_prefix(digits.size() - std::min(digits.size(), segment_digits));
    const std::uint64_t number = take_hex(digits, "").value_or(0);
    Result<std::vector<Receipt>> receipts = decode_segment(item.value);
    if (!receipts || number <= last_segment_) return false;
    log_.push_back({last_segment_ = number, 0});
    for (Receipt& receipt : *receipts) {
      log_.back().bytes += bytes_of(receipt);
      entries_.push_back({std::move(receipt), number});
    }
  }
  for (Receipt& receipt : std::exchange(record.receipts, {})) {
    entries_.push_back({std::move(receipt)});
  }
  evicted_ = record.evicted.value_or(record.forgotten);
  if (!log_.empty()) drop_acknowledged();
  return true;
}

std::optional<std::string> Receipts::find(const Call& call, std::int64_t horizon) const {
  for (const auto& [receipt, segment, saved] : entries_) {
    const bool same =
        (receipt.client == call.client && receipt.stamp == call.stamp) ||
        (has_id_of(receipt, call, horizon) && receipt.fingerprint == fingerprint_of(call));
    if (!same) continue;
    if (!receipt.answer.empty()) return receipt.answer;
    return answer_of(fail(Code::timed_out,
                          "the request was handled, but the entity has forgotten its reply "
                          "(limit 256 KiB of replies)"));
  }
  return std::nullopt;
}

// The test of the horizon covers an entity whose record was removed.
Result<void> Receipts::admit(const Call& call, std::int64_t horizon) const {
  bool old = call.stamp <= evicted_ || call.stamp < horizon;
  std::size_t lead = 0;
  for (const auto& [receipt, segment, saved] : entries_) {
    if (has_id_of(receipt, call, horizon)) {
      return fail(Code::invalid_argument, "the request id was used for another message");
    }
    if (receipt.client != call.client) continue;
    old |= receipt.floor > call.stamp;
    if (receipt.stamp >= call.floor && receipt.stamp < call.stamp) ++lead;
  }
  if (old) {
    return fail(Code::timed_out,
                "the request is older than what the entity remembers: if it is new, check the "
                "clocks of the nodes");
  }
  if (entries_.size() < crowded_receipts || lead < crowded_lead_max) return {};
  return fail(Code::overloaded, "too many requests to the entity are in flight");
}

void Receipts::add(const Call& call, std::string answer) {
  std::erase_if(entries_, [&call](const Entry& each) {
    const Receipt& receipt = each.receipt;
    return receipt.client == call.client && receipt.stamp < call.floor && receipt.id.empty();
  });
  entries_.push_back(
      {{call.client, call.stamp, call.floor, call.id, fingerprint_of(call), std::move(answer)},
       0,
       false});
}

void Receipts::drop_acknowledged() {
  std::map<std::uint64_t, std::int64_t> floors;
  for (const auto& [receipt, segment, saved] : entries_) {
    std::int64_t& floor = floors[receipt.client];
    floor = std::max(floor, receipt.floor);
  }
  std::erase_if(entries_, [&floors](const Entry& each) {
    return each.receipt.id.empty() && each.receipt.stamp < floors[each.receipt.client];
  });
}

void Receipts::prune(std::int64_t horizon) {
  std::size_t ids = 0;
  std::size_t kept_bytes = 0;
  for (auto at = entries_.rbegin(); at != entries_.rend(); ++at) {
    if (!at->receipt.id.empty() && ++ids > receipts_max) std::string().swap(at->receipt.id);
    kept_bytes += at->receipt.id.size();
  }
  if (ids > receipts_max) drop_acknowledged();
  for (auto at = entries_.rbegin(); at != entries_.rend(); ++at) {
    std::string& answer = at->receipt.answer;
    if (kept_bytes + answer.size() > receipts_bytes_max) std::string().swap(answer);
    kept_bytes += answer.size();
  }
  // Only thousands of routers within one window leave a surplus.
  std::size_t left = entries_.size();
  std::erase_if(entries_, [&](const Entry& each) {
    if (left <= all_receipts_max && each.receipt.stamp >= horizon) return false;
    evicted_ = std::max(evicted_, each.receipt.stamp);
    --left;
    return true;
  });
}

// The first request id stays in the record, because many entities never get a second one.
bool Receipts::outgrow_record() const noexcept {
  std::size_t rewritten = 0;
  for (const auto& [receipt, segment, saved] : entries_) {
    if (segment != 0) continue;
    if (!receipt.id.empty() && (saved || !log_.empty())) return true;
    if (saved) rewritten += bytes_of(receipt);
  }
  return rewritten > rewritten_bytes_max;
}

// How many of the oldest segments are worth deleting.
std::size_t Receipts::garbage_segments() const noexcept {
  std::size_t live = 0;
  std::size_t stored = 0;
  for (const Entry& entry : entries_) live += entry.segment != 0 ? bytes_of(entry.receipt) : 0;
  for (const Segment& segment : log_) stored += segment.bytes;
  if (live > 0 && stored <= 2 * live + log_garbage_bytes_min) return 0;
  std::size_t count = 0;
  while (stored > live + live / 4) stored -= log_[count++].bytes;
  return count;
}

void Receipts::save_log(const std::string& prefix, std::vector<store::Operation>& out) {
  if (const std::size_t count = garbage_segments(); count > 0) {
    const std::uint64_t kept = log_[count - 1].number + 1;
    out.emplace_back(store::Delete{prefix, prefix + hex(kept, segment_digits)});
    log_.erase(log_.begin(), log_.begin() + static_cast<std::ptrdiff_t>(count));
    for (Entry& entry : entries_) entry.segment = entry.segment < kept ? 0 : entry.segment;
  }
  if (!outgrow_record()) return;
  std::vector<Receipt> appended;
  log_.push_back({++last_segment_, 0});
  for (Entry& entry : entries_) {
    if (entry.segment != 0) continue;
    entry.segment = last_segment_;
    log_.back().bytes += bytes_of(appended.emplace_back(entry.receipt));
  }
  out.emplace_back(store::Put{prefix + hex(last_segment_, segment_digits), encode(appended)});
}

void Receipts::forget_log() noexcept {
  log_.clear();
  for (Entry& entry : entries_) entry.segment = 0;
}

// `forgotten` makes a reader that knows no log refuse the calls whose receipts are there.
void Receipts::save(Record& record) {
  record.forgotten = evicted_;
  record.evicted = log_.empty() ? std::nullopt : std::optional(evicted_);
  for (auto& [receipt, segment, saved] : entries_) {
    saved = true;
    if (segment == 0) record.receipts.push_back(receipt);
    if (segment != 0) record.forgotten = std::max(record.forgotten, receipt.stamp);
  }
}

std::size_t Receipts::bytes() const noexcept {
  std::size_t sum = entries_.capacity() * sizeof(Entry) + log_.capacity() * sizeof(Segment);
  for (const Entry& entry : entries_) sum += entry.receipt.id.size() + entry.receipt.answer.size();
  return sum;
}

}  // namespace aspen::durable
