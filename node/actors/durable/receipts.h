// The requests that one entity has handled, by which it recognizes a repetition.
//
// A receipt is removed only if what remains proves that its call is old: a higher floor of the same
// router, or the stamp of the latest eviction. To stay within its limits, an entity forgets request
// ids and answers instead, so that no new call looks old.
//
// A few receipts are stored in the entity's record. The others are appended to a log, whose oldest
// segments are deleted when half of it is garbage. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/actors/durable/layout.h"
#include "node/actors/durable/message.h"

namespace aspen::durable {

// A request from a router to a host. The reply is as that of Send. An error means that this
// attempt had no effect, unless its code says that the outcome is unknown.
struct Call {
  using Reply = std::string;
  std::string key;
  Encoded message;
  std::uint64_t client = 0;  // the router
  std::int64_t stamp = 0;    // its wall time in nanoseconds, made unique
  std::int64_t floor = 0;    // the router awaits no call to this entity with a lower stamp
  std::string id;
};

// As remote::write_answer() encodes it.
[[nodiscard]] std::string answer_of(const Result<std::string>& reply);

// A `horizon` is the stamp at which the deduplication window begins.
class Receipts {
 public:
  // Takes the record's receipts. False if the log is damaged.
  [[nodiscard]] bool load(Record& record, const std::vector<store::KeyValue>& log);

  // The answer, if the call was handled before.
  [[nodiscard]] std::optional<std::string> find(const Call& call, std::int64_t horizon) const;
  // For a call that find() does not know. Possible errors: timed_out (it may have been handled),
  // invalid_argument (its id), overloaded (it must wait for earlier calls of its router).
  [[nodiscard]] Result<void> admit(const Call& call, std::int64_t horizon) const;
  void add(const Call& call, std::string answer);
  void prune(std::int64_t horizon);

  // Appends the changes of the log, whose keys begin with `prefix`.
  void save_log(const std::string& prefix, std::vector<store::Operation>& out);
  // The log has been deleted: its receipts move to the record.
  void forget_log() noexcept;
  // Whether save_log() has anything to do.
  [[nodiscard]] bool needs_log() const noexcept { return !log_.empty() || outgrow_record(); }
  // Gives the record the receipts that are not in the log.
  void save(Record& record);

  [[nodiscard]] bool empty() const noexcept { return entries_.empty(); }
  [[nodiscard]] std::size_t bytes() const noexcept;

 private:
  struct Entry {
    Receipt receipt;
    std::uint64_t segment = 0;  // 0: in the record
    bool saved = true;
  };
  struct Segment {
    std::uint64_t number = 0;
    std::size_t bytes = 0;
  };

  [[nodiscard]] bool outgrow_record() const noexcept;
  [[nodiscard]] std::size_t garbage_segments() const noexcept;
  void drop_acknowledged();

  std::vector<Entry> entries_;  // oldest first
  std::vector<Segment> log_;
  std::uint64_t last_segment_ = 0;
  std::int64_t evicted_ = 0;
};

}  // namespace aspen::durable
