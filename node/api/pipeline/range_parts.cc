#include "node/api/pipeline/range_parts.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "node/base/assert.h"
#include "node/kv/errors.h"
#include "node/kv/validate.h"
#include "node/wire/event_codec.h"

namespace aspen::pipeline {
namespace {

// etcd's texts.
constexpr Error sorted{Code::unsupported, "RangeStream does not support custom sort orders"};
constexpr Error filtered{Code::unsupported, "RangeStream does not support revision filters"};

// What etcd's clients take as one message, less the fields beside the pairs.
constexpr std::size_t message_bytes_max = INT32_MAX - 1024;
// What a pair takes beside its key and value: in memory, and at least as much on the wire.
constexpr std::size_t pair_bytes = 128;

std::size_t size_bytes(const kv::RangeResponse& response) {
  std::size_t bytes = 0;
  for (const kv::KeyValue& pair : response.kvs) {
    bytes += pair_bytes + pair.key.size() + pair.value.size();
  }
  return bytes;
}

// What is left of a range that was measured.
struct Unread {
  std::optional<kv::RangeRequest> next;
  std::size_t pairs = 0;
  std::size_t bytes = 0;

  // The client has been told the size, so a damaged state must not change it.
  Result<Reply<std::vector<Bytes>>> take(Reply<kv::RangeResponse>&& part) {
    next = rest_of(*next, part);
    std::vector<kv::KeyValue>& kvs = part.body.kvs;
    kvs.resize(std::min(kvs.size(), pairs));
    pairs -= kvs.size();
    const std::size_t taken = wire::range_pairs_bytes(kvs);
    const bool as_measured = pairs == 0 ? taken == bytes : next && taken < bytes;
    if (!as_measured) return fail(Code::corrupt, "a second read of a range differs from the first");
    bytes -= taken;
    return Reply<std::vector<Bytes>>{part.header, wire::encode_range_pairs(std::move(kvs))};
  }
};

}  // namespace

Result<void> validate_streamed(const kv::RangeRequest& request) {
  if (auto valid = kv::validate(request); !valid) return valid;
  // etcd accepts any target without an order. As in Range, that means ascending by the target; a
  // sorted answer is a single part.
  const bool by_key = request.sort_target == kv::SortTarget::key;
  const bool accepted = request.sort_order == kv::SortOrder::none ||
                        (request.sort_order == kv::SortOrder::ascend && by_key);
  if (!accepted) return tl::unexpected(sorted);
  const bool all = request.min_mod_revision == 0 && request.max_mod_revision == 0 &&
                   request.min_create_revision == 0 && request.max_create_revision == 0;
  if (!all) return tl::unexpected(filtered);
  return {};
}

std::optional<kv::RangeRequest> rest_of(kv::RangeRequest asked,
                                        const Reply<kv::RangeResponse>& part) {
  const auto found = static_cast<std::int64_t>(part.body.kvs.size());
  const bool limited = asked.limit > 0;
  ASPEN_ASSERT(!limited || found <= asked.limit);
  if (!part.body.more || (limited && found == asked.limit)) return std::nullopt;
  ASPEN_ASSERT(found > 0);
  asked.key = part.body.kvs.back().key + '\0';
  if (limited) asked.limit -= found;
  if (asked.revision <= 0) asked.revision = part.body.revision;
  asked.serializable = true;  // the state that gave the first part has that revision
  return asked;
}

void WholeRange::follow(const kv::RangeRequest& asked, Reply<kv::RangeResponse>&& part) {
  std::optional<kv::RangeRequest> rest = rest_of(asked, part);
  if (!whole_) request_ = asked;
  if (const auto added = add(part, !whole_ && !rest); !added) return fail_step(added.error());
  const bool encodes = pairs_ == Pairs::encoded && !part.body.kvs.empty() && !only_measures_;
  const auto slot =
      encodes ? encoded_.emplace_back(std::make_shared<std::vector<Bytes>>()) : nullptr;
  // Before the encoding: another reader can have the next part.
  if (rest) {
    steps_.fetch_add(1, std::memory_order_relaxed);
    read_(*rest, [self = shared_from_this(), rest = *rest](auto&& next) {
      if (!next) return self->fail_step(next.error());
      self->follow(rest, std::move(*next));
    });
  }
  if (slot != nullptr) *slot = wire::encode_range_pairs(std::move(part.body.kvs));
  end_step();
}

// It keeps the room of one part, which bounds how many ranges are measured at once.
void WholeRange::only_measure() {
  only_measures_ = true;
  encoded_.clear();
  const std::size_t kept_bytes = std::min(held_bytes_, part_bytes_max_);
  room_.give_back(std::exchange(held_bytes_, kept_bytes) - kept_bytes);
}

void WholeRange::fail_step(const Error& error) {
  error_ = error;
  end_step();
}

void WholeRange::end_step() {
  if (steps_.fetch_sub(1, std::memory_order_acq_rel) > 1) return;
  if (error_) return done_(tl::unexpected<Error>(*error_));
  if (only_measures_) whole_->body.unread = unread_pairs();
  for (const auto& part : encoded_) std::ranges::move(*part, std::back_inserter(whole_->body.kvs));
  room_.give_back(std::exchange(held_bytes_, 0));  // the call counts it from here on
  done_(std::move(*whole_));
}

Result<void> WholeRange::add(Reply<kv::RangeResponse>& part, bool alone) {
  if (!whole_) whole_ = {part.header, {{}, {part.body.revision, {}, false, 0}}};
  EncodedRangeResponse& whole = whole_->body;
  const bool typed = pairs_ == Pairs::typed;
  const std::size_t bytes = typed ? size_bytes(part.body) : wire::range_pairs_bytes(part.body.kvs);
  if (typed) std::ranges::move(part.body.kvs, std::back_inserter(whole.rest.kvs));
  whole.rest.more = part.body.more;
  whole.rest.count += part.body.count;
  ASPEN_ASSERT(part.body.count >= static_cast<std::int64_t>(part.body.kvs.size()));
  if (alone) return {};
  total_pairs_ += part.body.kvs.size();
  total_bytes_ += bytes;
  part_bytes_max_ = std::max(part_bytes_max_, bytes);
  if (total_bytes_ > message_bytes_max || (typed && total_bytes_ > room_.size_bytes()))
    return tl::unexpected(kv::errors::response_too_large);
  if (only_measures_) return {};
  if (room_.take(bytes)) {
    held_bytes_ += bytes;
    return {};
  }
  if (typed || held_bytes_ == 0) return fail(Code::overloaded, "etcdserver: too many requests");
  only_measure();
  return {};
}

// Without its limit, the last part need not count the rest of the range again.
UnreadPairs WholeRange::unread_pairs() const {
  kv::RangeRequest first = request_;
  first.limit = 0;
  first.serializable = true;
  if (first.revision <= 0) first.revision = whole_->body.rest.revision;
  const auto left = std::make_shared<Unread>(std::move(first), total_pairs_, total_bytes_);
  return {total_bytes_, part_bytes_max_, [read = read_, left](Done<std::vector<Bytes>> done) {
            read(*left->next,
                 [left, done = std::move(done)](Result<Reply<kv::RangeResponse>>&& part) {
                   if (!part) return done(tl::unexpected<Error>(part.error()));
                   done(left->take(std::move(*part)));
                 });
          }};
}

}  // namespace aspen::pipeline
