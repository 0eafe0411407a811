// All that clients watch on this node. A watch that keeps up is told each change as it is applied.
// One that does not, or begins in the past, lags: it is told page by page, from what is recent and
// lies in memory, or from the history on disk. So a slow client costs what its window holds, and
// delays nobody.
//
//   create ──> keeps up <──> lags ──> cancelled: what it wants is compacted
//
// Each change is encoded once, for all who watch it. A large delete is told as one revision, too,
// but read and encoded part by part.
//
// Owner: the WatchActor. A value without a clock and without threads. Bounds: its window is
// outstanding on a stream, and one revision more; memory_bytes on all streams (watch_limits.cc);
// recent_bytes of changes lie in memory, and pages_held pages from the disk while somebody lags.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "node/auth/fences.h"
#include "node/auth/policy.h"
#include "node/base/time.h"
#include "node/kv/history.h"
#include "node/port/watch.h"
#include "node/replica/watches/range_index.h"
#include "node/replica/watches/watch_memory.h"
#include "node/replica/watches/watch_tuning.h"

namespace aspen::replica {

class Watches {
 public:
  using StreamId = std::uint64_t;
  using Revision = kv::Revision;

  // `state` gives the pairs before a change; it outlives this object.
  explicit Watches(const StateView& state, const WatchTuning& tuning = {},
                   MemoryBudget* client_memory = nullptr);
  ~Watches();

  // What the applier has done. `history`: the changes of its last batch. If revisions are missing
  // before them, whoever watches reads those from the disk. Possible errors: those of the state.
  [[nodiscard]] Result<void> changed(kv::History&& history, Revision revision, Revision compacted);

  // Cancels the watches whose callers lack the right under this policy, and those of a prefix that
  // has moved or was restored. Call it before the changes that were applied with it.
  // A null `policy` is the one before.
  void follow(auth::PolicyPtr policy, auth::FencesPtr fences = nullptr);

  // Every message from now on carries this term, or a higher one that was set before.
  void raise_term(Term term) noexcept { term_ = std::max(term_, term); }

  // `needs_leader`: it ends when this node knows no leader any more.
  [[nodiscard]] StreamId open(std::shared_ptr<WatchSink> sink, bool needs_leader = false);
  void close(StreamId stream);
  void end_all(const Error& error);
  void end_for_want_of_leader(const Error& error);

  // Requests of a stream; ignored after its end.
  void create(StreamId stream, WatchSpec&& spec, Instant now);
  void cancel(StreamId stream, WatchId id);
  // Answered if all watches of the stream keep up; otherwise there is no answer.
  void ask_progress(StreamId stream);
  // The client has taken so much of what it was given.
  void taken(StreamId stream, std::size_t bytes);

  // A page for those that lag, or several small ones that lie in memory. Gives the revisions that
  // are to be read from the disk; nothing: none are needed now. Possible errors: those of the
  // state.
  using Page = kv::HistoryRange;
  [[nodiscard]] Result<std::optional<Page>> catch_up();
  // Somebody lags who has room, and no page is being read.
  [[nodiscard]] bool behind() const noexcept {
    return !reading_ && (large_ || !ready_.empty() || wait_is_over());
  }
  // Optional, right before read() of `page`: the page to read while that one is sent.
  [[nodiscard]] std::optional<Page> read_ahead(const kv::History& page);
  // The page that was asked for. An error `compacted` has the floor as its detail.
  [[nodiscard]] Result<void> read(Result<kv::History>&& page);

  // Tells those that asked for it that nothing has happened, after an interval without events.
  // Ends stalled streams if their memory is needed.
  void tick(Instant now);

  struct Counts {
    std::size_t streams = 0;
    std::size_t watches = 0;
    std::size_t lagging = 0;
    Revision lag = 0;  // of the one that lags most
    std::uint64_t events = 0;
  };
  [[nodiscard]] Counts counts() const noexcept;

 private:
  struct Stream;
  struct Watch;
  struct Encoded;
  using Index = RangeIndex<Watch*>;
  using Position = std::pair<Revision, std::uint64_t>;  // where a watch stands, and its number
  using Group = std::map<std::uint64_t, Watch*>;        // by their numbers

  // One that is being told: what its watches have heard of it waits in them for the rest.
  struct LargeDelete {
    Revision revision = 0;
    std::uint32_t next_change = 0;
    Group group;
  };
  struct EncodedPart;
  struct SharedParts;

  [[nodiscard]] Stream* find(StreamId id) noexcept;
  void send(Stream& stream, WatchMessage&& message);
  // Hands `stream.messages` to the sink.
  void deliver(Stream& stream);
  void refuse(Stream& stream, const char* reason, const Error& refusal = {});
  // The roles whose limits a new watch counts against. Possible errors: those of auth::Rights,
  // watches_exceeded.
  [[nodiscard]] Result<std::vector<auth::RoleId>> admit(const WatchSpec& spec) const;
  void end(StreamId stream, const Error& error);
  void remove(Stream& stream, std::map<WatchId, std::unique_ptr<Watch>>::iterator at);

  // From `next` on this watch is told page by page.
  void fall_behind(Watch& watch, Revision next);
  void make_ready(Watch& watch);
  [[nodiscard]] std::size_t window_of(const Stream& stream) const noexcept;
  [[nodiscard]] bool has_room(const Watch& watch) const noexcept;
  void unblock(Stream& stream);
  void all_fall_behind(Revision newest);
  void keep_recent(std::shared_ptr<const kv::History> history);
  void drop_oldest_recent() noexcept;
  // Of those in memory, the one with this revision; null: it is on the disk alone.
  [[nodiscard]] std::shared_ptr<const kv::History> held(Revision revision) const noexcept;
  void keep_read(std::shared_ptr<const kv::History> page);
  void one_lags_no_more() noexcept;
  [[nodiscard]] Result<void> spread(const kv::History& history, bool live);
  [[nodiscard]] Result<void> offer(Watch& watch, const kv::Event& event, Encoded& encoded);
  [[nodiscard]] Result<void> tell_page(const kv::History& page);
  // Takes those that wait for these revisions out of ready_.
  [[nodiscard]] Group group_for(const kv::History& page);
  // The page was told to this one, up to its end.
  void told_through(Watch& watch, Revision last);

  // ---- revisions of a replaced primary: watch_history.cc
  [[nodiscard]] bool is_foreign(Revision start, Revision newest) const;
  void cancel_skipped(const kv::History& history, Revision newest);

  // ---- large deletes: large_delete.cc
  [[nodiscard]] Result<void> tell_part(const kv::History& part);
  void begin_large_delete(const kv::History& part);
  void end_large_delete();
  // What its watches have heard of it counts no more.
  void give_up_large_delete();
  [[nodiscard]] Result<void> offer_part(Watch& watch, const std::vector<kv::Event>& events,
                                        SharedParts& shared);
  // Gives up beyond `bytes_max`.
  [[nodiscard]] Result<EncodedPart> encode_part(std::span<const kv::Event> events, bool previous,
                                                std::size_t bytes_max) const;
  [[nodiscard]] Result<Bytes> encode_stored(const kv::Event& event, bool previous) const;
  // This watch waits for the rest no more.
  void leave_large_delete(Watch& watch);

  // ---- the memory limit: watch_limits.cc
  void gather(Watch& watch, const Bytes& piece);
  // Takes back all but the first `kept` pieces.
  void drop_pieces(Watch& watch, std::size_t kept);
  // How much more the watch may gather of its revision.
  [[nodiscard]] std::size_t allowance(const Watch& watch) const noexcept;
  // Takes back the revision that the watch is gathering, because it does not fit.
  void postpone(Watch& watch);
  void wait_for_memory(Watch& watch, std::size_t bytes);
  [[nodiscard]] bool wait_is_over() const noexcept;
  void end_waits();
  void relieve(Instant now);
  void report_lag(const Stream& stream, Instant now) const;
  // Like find(), but ends a stream that keeps asking and reads no answers.
  [[nodiscard]] Stream* find_asking(StreamId id);
  void evict(Stream& stream);

  // ---- revisions that are streamed: watch_fragments.cc
  // Precondition: the watch is ready, and `page` holds the changes at its cursor.
  [[nodiscard]] Result<void> tell_fragment(Watch& watch, const kv::History& page);
  // Encodes one fragment and moves the cursor. True if the revision ends with it.
  [[nodiscard]] Result<bool> fill_fragment(Watch& watch, const kv::History& page);
  void end_fragments(Stream& stream);

  // `first`: the revision at which a new watch can begin.
  void cancel_compacted(Watch& watch, Revision first, const char* reason = "");
  void flush(Revision revision);

  const StateView& state_;
  const WatchTuning tuning_;
  WatchMemory memory_;
  MemoryBudget registered_;  // the watches themselves
  std::map<StreamId, std::unique_ptr<Stream>> streams_;
  StreamId last_stream_ = 0;
  Index index_;
  std::size_t watches_ = 0;
  std::uint64_t last_watch_ = 0;
  std::size_t lagging_ = 0;
  std::uint64_t events_ = 0;
  auth::PolicyPtr policy_ = std::make_shared<auth::Policy>();
  auth::FencesPtr fences_;
  std::map<auth::RoleId, std::uint64_t> watches_by_role_;

  Revision revision_ = 0;  // told to all that keep up
  Revision compacted_ = 0;
  Revision awaited_ = INT64_MAX;  // no watch waits for a lower future revision
  Term term_;
  std::deque<std::shared_ptr<const kv::History>> recent_;  // without gaps, up to revision_
  std::size_t recent_bytes_ = 0;
  Revision expiring_ = 0;  // recent_ up to here is dropped at recent_expires_
  Instant recent_expires_;
  // From the disk, oldest first: whose window is smaller than a page takes the rest from here.
  std::deque<std::shared_ptr<const kv::History>> read_;

  std::map<Position, Watch*> ready_;  // lag, and have room
  Revision turn_ = 0;                 // the next page begins at or behind it
  std::optional<Page> reading_;
  std::optional<Page> ahead_;            // from read_ahead() until read()
  std::optional<Position> reading_for_;  // the page is for a fragment of this watch
  std::map<std::pair<std::size_t, std::uint64_t>, Watch*> waiting_;  // by the memory that they need
  std::optional<LargeDelete> large_;  // nothing else is read meanwhile
  std::vector<Watch*> touched_;       // have events to be sent
};

}  // namespace aspen::replica
