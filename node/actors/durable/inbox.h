// Decides which mail a host reads, and when. A sender's commit puts a mail, the receiver's commit
// deletes it, and a watch reports the new keys.
//
// Each shard has a scan for its posts, its reminders and its effects. A scan reads the span of keys
// that has unread mail, in passes, page by page. If an entity's posts or effects, or all effects of
// a type, have to wait, that group gets a scan of its own. The shard's scan then only widens the
// group's span, so a backlog is not read again and delays nobody else.
//
// Posts keep their order because a pass takes only those up to a revision for which its span is
// known to be complete.
//
// Owner: a Host. No I/O. Memory: the mail that is being handled, and a scan for each waiting group.
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/durable/key_spans.h"
#include "node/actors/durable/layout.h"
#include "node/actors/durable/message.h"

namespace aspen::durable {

struct Delivery {
  std::string place;  // its key in the store
  Mail mail;
  store::Revision created = 0;
  Result<Message> result = {};  // of an effect's attempt
};

class Inbox {
 public:
  struct ScanId {
    std::size_t shard = 0;
    MessageKind kind = MessageKind::post;
    // A group has only the mail with these.
    std::optional<std::string> entity = {};
    std::optional<std::string> effect = {};  // its name
    [[nodiscard]] bool is_group() const noexcept { return entity || effect; }
    friend auto operator<=>(const ScanId&, const ScanId&) = default;
  };
  struct Read {
    std::uint64_t number = 0;
    std::vector<ScanId> scans = {};  // one for each Get
  };
  // The host passes each delivery to consumed() or defer().
  struct Found {
    std::vector<Delivery> deliveries;
    std::vector<std::string> damaged;  // keys that hold no mail
  };
  using Filter = std::function<bool(const ScanId&)>;

  explicit Inbox(Layout layout) : layout_(std::move(layout)) {}

  // Reads all mail of the shard, perhaps again. The watch reports what is later than `revision`.
  void open(std::size_t shard, store::Revision revision);
  void close(std::size_t shard);
  void notice(const store::Changes& changes);

  // Adds the Gets that are due to `txn`. The scans that `allowed` refuses are postponed.
  [[nodiscard]] std::optional<Read> next_read(WallTime now, const Filter& allowed, store::Txn& txn);
  [[nodiscard]] Found on_read(const Read& read, const Result<store::TxnResult>& result,
                              WallTime now, const Filter& allowed);

  [[nodiscard]] bool holds_effect(const std::string& place) const {
    const auto found = taken_.find(place);
    return found != taken_.end() && found->second.scan.kind == MessageKind::effect;
  }
  // Its deletion is committed.
  void consumed(const std::string& place);
  // It stays in the store, and waits with its entity's later posts, or effects of its type.
  void defer(const std::string& place, WallTime until);
  // The same for an effect, with all others of its type.
  void defer_type(const std::string& place);
  // Ends the wait of an entity's posts.
  void resume(const std::string& entity);

 private:
  static constexpr WallTime never{INT64_MAX};

  using Span = KeySpans::Span;
  struct Scan {
    KeySpans unread;  // for the next pass
    WallTime due = never;
    KeySpans pass;              // what is left of the current one
    store::Revision limit = 0;  // of the current pass
    store::Revision opened = 0;
    store::Revision completed = 0;  // the limit of the latest whole pass
    std::size_t taken = 0;          // the next page waits for these
    std::uint64_t read = 0;         // in flight
    WallTime scheduled = never;     // its time in the agenda
    bool queued = false;
  };
  struct Taken {
    ScanId scan;
    ScanId group;  // the narrowest
  };

  void add(const ScanId& id, const Span& span, WallTime due);
  void postpone(const ScanId& id, const Span& span, WallTime until);
  void schedule(const ScanId& id);
  [[nodiscard]] std::optional<store::Get> next_page(const ScanId& id, WallTime now,
                                                    const Filter& allowed);
  void on_page(const ScanId& id, const store::Range& page, WallTime now, Found& found);
  void on_mail(const ScanId& id, Delivery delivery, WallTime now, Found& found);
  void release(const Taken& taken);

  Layout layout_;
  store::Revision watched_ = 0;
  std::map<ScanId, Scan> scans_;
  std::set<std::pair<WallTime, ScanId>> agenda_;
  std::array<std::deque<ScanId>, 2> due_;  // of shards and of groups, which take turns
  std::map<std::string, Taken> taken_;
  std::size_t handling_ = 0;  // the posts and reminders among them
  std::uint64_t last_read_ = 0;
  std::set<std::uint64_t> reads_;  // in flight
  // Mail that a read up to that number may still find.
  std::map<std::string, std::uint64_t> consumed_;
};

}  // namespace aspen::durable
