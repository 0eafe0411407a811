// A range that is read part by part (RangePart), all of one revision: for a service that
// sends the parts on, and for one that wants them in a single answer.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "node/api/pipeline/requests.h"
#include "node/port/memory_budget.h"

namespace aspen::pipeline {

// What etcd's RangeStream takes: no explicit order but ascending by key, and no filters.
// Possible errors: invalid_argument, unsupported.
[[nodiscard]] Result<void> validate_streamed(const kv::RangeRequest& request);

// Asks for what a part has left of its range; nothing: the part was the last.
[[nodiscard]] std::optional<kv::RangeRequest> rest_of(kv::RangeRequest asked,
                                                      const Reply<kv::RangeResponse>& part);

// Puts the parts of one range together. Owner: itself, until `done` is called. Thread: that of each
// answer; only the encoding of parts overlaps. Bound: the room, and what etcd's clients take as one
// message.
class WholeRange final : public std::enable_shared_from_this<WholeRange> {
 public:
  // `read` is called once for each part, with a request for it. UnreadPairs keep a copy of it.
  // It must serve the revision of the first part for as long as it exists.
  using Read = std::function<void(kv::RangeRequest, Done<kv::RangeResponse>)>;
  // Typed pairs are in `rest` of the response.
  enum class Pairs : std::uint8_t { typed, encoded };
  WholeRange(MemoryBudget& room, Pairs pairs, Read read, Done<EncodedRangeResponse> done)
      : room_(room), pairs_(pairs), read_(std::move(read)), done_(std::move(done)) {}
  ~WholeRange() { room_.give_back(held_bytes_); }
  WholeRange(const WholeRange&) = delete;
  WholeRange& operator=(const WholeRange&) = delete;

  // Adds a part, the first one from outside, and asks for the next. Possible errors of `done`:
  // those of a range; response_too_large: the response exceeds one message, or its typed pairs
  // exceed the memory budget; overloaded: others hold the memory for typed pairs, or for one part.
  void follow(const kv::RangeRequest& asked, Reply<kv::RangeResponse>&& part);

 private:
  // A range of one part needs no room.
  [[nodiscard]] Result<void> add(Reply<kv::RangeResponse>& part, bool alone);
  void only_measure();
  [[nodiscard]] UnreadPairs unread_pairs() const;
  void fail_step(const Error& error);
  // The last one calls `done`.
  void end_step();

  MemoryBudget& room_;
  const Pairs pairs_;
  const Read read_;
  const Done<EncodedRangeResponse> done_;
  std::optional<Reply<EncodedRangeResponse>> whole_;
  // Each is shared with the thread that encodes it, which may overlap with later parts.
  std::vector<std::shared_ptr<std::vector<Bytes>>> encoded_;
  bool only_measures_ = false;
  std::optional<Error> error_;
  std::atomic<std::size_t> steps_{1};  // parts that are being read or encoded
  std::size_t held_bytes_ = 0;
  kv::RangeRequest request_;  // of the first part
  std::size_t total_pairs_ = 0;
  std::size_t total_bytes_ = 0;
  std::size_t part_bytes_max_ = 0;
};

}  // namespace aspen::pipeline
