#include "node/storage/etcd_files/export.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/base/protobuf.h"
#include "node/kv/auth_state.h"
#include "node/kv/errors.h"
#include "node/kv/history.h"
#include "node/kv/layout.h"
#include "node/kv/read_state.h"
#include "node/storage/etcd_files/aspen_bucket.h"
#include "node/storage/etcd_files/bolt_writer.h"

namespace aspen::etcd_files {
namespace {

constexpr std::size_t piece_bytes = 1024 * 1024;

std::string revision_key(kv::Revision main, std::uint64_t sub) {
  return to_big_endian(static_cast<std::uint64_t>(main)) + "_" + to_big_endian(sub);
}

// The versions that were written before the compaction revision and were still current at it, in
// the order of their revisions.
class OldVersions {
 public:
  using Id = std::pair<kv::Revision, std::string>;

  OldVersions(const StateView& view, const kv::State& state, std::size_t bytes_max)
      : view_(view),
        floor_(state.compact_revision),
        newest_(state.revision),
        bytes_max_(bytes_max),
        more_(floor_ > 1) {}

  // Nothing after the last one.
  [[nodiscard]] Result<std::optional<Id>> next() {
    if (given_ == part_.size() && more_) {
      if (const auto sorted = sort_next_part(); !sorted) return tl::unexpected(sorted.error());
    }
    if (given_ == part_.size()) return std::optional<Id>();
    return std::optional(part_[given_++]);
  }

 private:
  static std::size_t cost(const Id& id) noexcept { return 2 * sizeof(Id) + id.second.size(); }

  Result<void> sort_next_part() {
    if (!part_.empty()) after_ = part_.back();
    part_.clear();
    given_ = 0;
    bytes_ = 0;
    before_.reset();
    if (const auto scanned = scan_live_keys(); !scanned) return scanned;
    if (const auto scanned = scan_replaced_keys(); !scanned) return scanned;
    std::ranges::sort_heap(part_);
    more_ = before_.has_value();
    return {};
  }

  // The part is a heap of the smallest ids that fit.
  void offer(kv::Revision mod, std::string_view key) {
    if (mod <= 0 || mod >= floor_ || mod < after_.first || (before_ && mod > before_->first))
      return;
    Id id(mod, key);
    if (id <= after_ || (before_ && id >= *before_)) return;
    bytes_ += cost(id);
    part_.push_back(std::move(id));
    std::ranges::push_heap(part_);
    while (bytes_ > bytes_max_ && part_.size() > 1) {
      std::ranges::pop_heap(part_);
      bytes_ -= cost(part_.back());
      before_ = std::move(part_.back());
      part_.pop_back();
    }
  }

  Result<void> scan_live_keys() {
    const kv::layout::RowRange range = kv::layout::key_rows({}, {});
    const auto rows = view_.iterator(range.lower, range.upper);
    for (rows->seek(range.lower); rows->valid(); rows->next()) {
      const auto meta = kv::layout::decode_meta(rows->value());
      if (!meta) return tl::unexpected(meta.error());
      offer(meta->mod, kv::layout::key_of_key_row(rows->key()));
    }
    return rows->status();
  }

  Result<void> scan_replaced_keys() {
    if (floor_ == newest_) return {};
    const kv::layout::RowRange range = kv::layout::change_rows({floor_ + 1, 0});
    // A delete that is under way has rows above the newest revision.
    const auto rows = view_.iterator(range.lower, kv::layout::change_row({newest_ + 1, 0}));
    for (rows->seek(range.lower); rows->valid(); rows->next()) {
      if (kv::layout::holds_erased_keys(rows->value())) {
        const auto keys = kv::layout::decode_erased_keys(rows->value());
        if (!keys) return tl::unexpected(keys.error());
        for (const kv::layout::ErasedKey& erased : *keys) offer(erased.previous, erased.key);
        continue;
      }
      const auto change = kv::layout::decode_change(rows->value());
      if (!change) return tl::unexpected(change.error());
      offer(change->previous, change->key);
    }
    return rows->status();
  }

  const StateView& view_;
  const kv::Revision floor_;
  const kv::Revision newest_;
  const std::size_t bytes_max_;
  bool more_;
  Id after_;                  // the last of the previous part
  std::optional<Id> before_;  // the smallest that did not fit into this part
  std::vector<Id> part_;
  std::size_t bytes_ = 0;
  std::size_t given_ = 0;
};

// Each lease starts again with its whole TTL, as after any restore of etcd.
Result<void> write_leases(const StateView& view, const kv::State& state, BoltWriter& out) {
  std::map<std::uint64_t, std::int64_t> ttls_s;
  const kv::layout::RowRange range = kv::layout::lease_rows();
  const auto rows = view.iterator(range.lower, range.upper);
  for (rows->seek(range.lower); rows->valid(); rows->next()) {
    const auto id = kv::layout::id_of_lease_row(rows->key());
    if (!id) return tl::unexpected(id.error());
    const auto lease = kv::layout::decode_lease(rows->value());
    if (!lease) return tl::unexpected(lease.error());
    // An expired lease stays just long enough for etcd to delete its keys.
    const bool expired = lease->ends_ms <= state.lease_clock_ms;
    ttls_s[static_cast<std::uint64_t>(*id)] = expired ? 1 : lease->ttl_s;
  }
  for (const auto& [id, ttl_s] : ttls_s) {
    out.add(to_big_endian(id),
            ProtoWriter().number(1, static_cast<std::int64_t>(id)).number(2, ttl_s).view());
  }
  out.end_bucket("lease");
  return rows->status();
}

void write_auth(const auth::Policy& policy, BoltWriter& out) {
  out.add("authEnabled", std::string(1, policy.enabled() ? '\1' : '\0'));
  out.add("authRevision", to_big_endian(policy.settings().revision));
  out.end_bucket("auth");
  for (const auth::User* user : policy.users()) {
    ProtoWriter message;
    message.text(1, user->name).text(2, user->password_hash);
    for (const std::string& role : user->roles) message.bytes(3, role);
    message.bytes(4, ProtoWriter().number(1, user->no_password ? 1 : 0).view());
    out.add(user->name, message.view());
  }
  out.end_bucket("authUsers");
  for (const auth::Role* role : policy.roles()) {
    ProtoWriter message;
    message.text(1, role->name);
    for (const auth::Permission& each : role->permissions) {
      ProtoWriter permission;
      permission.number(1, static_cast<int>(each.mode)).text(2, each.key).text(3, each.range_end);
      message.bytes(2, permission.view());
    }
    out.add(role->name, message.view());
  }
  out.end_bucket("authRoles");
}

// The schema of etcd 3.5, which 3.4 reads and later versions upgrade. They recognize it by
// confState and term. A restore replaces the members and the log position.
void write_meta(const kv::State& state, BoltWriter& out) {
  out.add("confState", R"({"voters":[1],"auto_leave":false})");
  out.add("consistent_index", to_big_endian(std::max<std::uint64_t>(state.applied.index.value, 1)));
  if (state.compact_revision > 0) {
    out.add("finishedCompactRev", revision_key(state.compact_revision, 0));
    out.add("scheduledCompactRev", revision_key(state.compact_revision, 0));
  }
  out.add("term", to_big_endian(std::max<std::uint64_t>(state.applied.term.value, 1)));
  out.end_bucket("meta");
  for (const char* name : {"alarm", "cluster", "members", "members_removed"}) out.end_bucket(name);
}

}  // namespace

// Produces the database after its head, piece by piece.
class EtcdExport::Pass {
 public:
  Pass(const StateView& view, const kv::State& state, auth::Fences fences, std::size_t sort_bytes)
      : view_(view),
        state_(state),
        fences_(std::move(fences)),
        old_(std::in_place, view, state, sort_bytes),
        history_{std::max<kv::Revision>(state.compact_revision, 1), state.revision} {}

  [[nodiscard]] const kv::State& state() const noexcept { return state_; }
  [[nodiscard]] const auth::Fences& fences() const noexcept { return fences_; }
  // The revision that etcd finds in what was written.
  [[nodiscard]] kv::Revision revision() const noexcept {
    return std::max({revision_, state_.compact_revision, kv::revision_initial});
  }
  [[nodiscard]] std::uint64_t pages() const noexcept { return out_.pages(); }

  // Empty at the end.
  [[nodiscard]] Result<std::string> next() {
    while (!finished_ && out_.ready_bytes() < piece_bytes) {
      const Result<void> added = old_                             ? add_old_version()
                                 : history_.from <= history_.last ? add_history()
                                                                  : finish();
      if (!added) return tl::unexpected(added.error());
    }
    return out_.take();
  }

 private:
  Result<void> add_old_version() {
    const auto id = old_->next();
    if (!id) return tl::unexpected(id.error());
    if (!*id) {
      old_.reset();
      return {};
    }
    const auto& [mod, key] = **id;
    const auto row = view_.get(kv::layout::version_row(key, mod));
    if (!row) return tl::unexpected(row.error());
    if (!*row) return fail(Code::corrupt, "state store: a version is missing");
    const auto version = kv::layout::decode_version(mod, **row);
    if (!version) return tl::unexpected(version.error());
    add({version->tombstone, version->meta, 0, key, version->value});
    return {};
  }

  Result<void> add_history() {
    const auto history = kv::read_history(view_, history_, piece_bytes);
    if (!history) return tl::unexpected(history.error());
    const auto events = kv::events_of(*history);
    if (!events) return tl::unexpected(events.error());
    for (const kv::Event& event : *events) add(event);
    history_.from = history->last + (history->next_change == 0 ? 1 : 0);
    history_.change = history->next_change;
    return {};
  }

  void add(const kv::Event& event) {
    // etcd knows no fences, and would serve an incomplete copy.
    const auth::Fence* fence = fences_.overlapping({event.key, {}});
    if (fence != nullptr && auth::is_hidden(*fence)) return;
    const kv::layout::Meta& meta = event.meta;
    sub_ = meta.mod == revision_ ? sub_ + 1 : 0;
    revision_ = meta.mod;
    ProtoWriter pair;
    pair.text(1, event.key);
    if (!event.erased) {
      pair.number(2, meta.create).number(3, meta.mod).number(4, meta.version);
      pair.text(5, event.value).number(6, meta.lease);
    }
    out_.add(revision_key(revision_, sub_) + (event.erased ? "t" : ""), pair.view());
  }

  Result<void> finish() {
    out_.end_bucket("key");
    if (const auto written = write_leases(view_, state_, out_); !written) return written;
    const auto auth = kv::read_auth(view_);
    if (!auth) return tl::unexpected(auth.error());
    write_auth(*auth->policy, out_);
    if (const auto written = write_aspen_bucket(view_, out_); !written) return written;
    write_meta(state_, out_);
    out_.finish();
    finished_ = true;
    return {};
  }

  const StateView& view_;
  const kv::State state_;
  const auth::Fences fences_;
  std::optional<OldVersions> old_;  // until they are written
  kv::HistoryRange history_;        // what is left of it
  kv::Revision revision_ = 0;       // of the last pair
  std::uint64_t sub_ = 0;
  BoltWriter out_;
  bool finished_ = false;
};

EtcdExport::EtcdExport(const StateView& view, std::size_t sort_bytes)
    : view_(view), sort_bytes_(sort_bytes) {}

EtcdExport::~EtcdExport() = default;

Result<bool> EtcdExport::measure() {
  if (pages_ > 0) return true;
  if (pass_ == nullptr) {
    const auto state = kv::read_state(view_);
    if (!state) return tl::unexpected(state.error());
    if (state->role() == ClusterRole::copying) return tl::unexpected(kv::errors::is_copying);
    auto fences = state->has_fences ? kv::read_fences(view_) : auth::Fences();
    if (!fences) return tl::unexpected(fences.error());
    pass_ = std::make_unique<Pass>(view_, *state, *std::move(fences), sort_bytes_);
  }
  const auto piece = pass_->next();
  if (!piece) return tl::unexpected(piece.error());
  if (!piece->empty()) return false;
  // Without a change at the newest revision, etcd learns it only from a compaction.
  if (kv::State state = pass_->state(); pass_->revision() < state.revision) {
    state.compact_revision = state.revision;
    pass_ = std::make_unique<Pass>(view_, state, pass_->fences(), sort_bytes_);
    return false;
  }
  pages_ = pass_->pages();
  pass_ = std::make_unique<Pass>(view_, pass_->state(), pass_->fences(), sort_bytes_);
  return true;
}

std::uint64_t EtcdExport::size_bytes() const noexcept {
  ASPEN_ASSERT(pages_ > 0);
  return pages_ * BoltWriter::page_bytes + sizeof(crypto::Digest);
}

Result<std::string> EtcdExport::next() {
  if (given_bytes_ == size_bytes()) return std::string();
  Result<std::string> piece = given_bytes_ == 0 ? BoltWriter::head(pages_) : pass_->next();
  if (!piece) return piece;
  sum_.update(*piece);
  if (piece->empty()) *piece = crypto::view(sum_.finish());
  given_bytes_ += piece->size();
  ASPEN_ASSERT(given_bytes_ <= size_bytes());
  return piece;
}

}  // namespace aspen::etcd_files
