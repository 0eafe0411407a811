#include "node/actors/embedded/embedded_store.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "node/actors/embedded/journal.h"
#include "node/actors/remote/codec.h"
#include "node/actors/runtime/thread_system.h"
#include "node/actors/store/memory_store.h"
#include "node/platform/posix/file_system.h"

namespace aspen::storage {

namespace {

// A record of the journal is a sequence of entries: first a snapshot, then the commands since.
struct SnapshotStart {
  store::Revision revision = 0;
  store::LeaseId last_lease = 0;
  std::vector<store::Lease> leases;
};
using JournalEntry =
    std::variant<SnapshotStart, store::KeyValue, store::Txn, store::Grant, store::Revoke>;

// Puts leave this much reserved space, so that a full store can still delete and end leases.
constexpr std::size_t spare_bytes = 64 * 1024;
constexpr std::size_t record_bytes_enough = 4 * 1024 * 1024;
constexpr std::uint64_t garbage_bytes_min = 4 * 1024 * 1024;

std::string encode_entry(const JournalEntry& entry) {
  return remote::encoded(entry, nullptr, remote::Format::named);
}

// Empty if the request changes nothing that is stored.
std::string entry_for(const store::Request& request) {
  if (const auto* grant = std::get_if<store::Grant>(&request)) return encode_entry(*grant);
  if (const auto* revoke = std::get_if<store::Revoke>(&request)) return encode_entry(*revoke);
  const auto* txn = std::get_if<store::Txn>(&request);
  return txn != nullptr && store::writes(*txn) ? encode_entry(*txn) : std::string();
}

class EmbeddedStore final : public store::Backend {
 public:
  explicit EmbeddedStore(EmbeddedStoreOptions options) : options_(std::move(options)) {}

  Result<void> open() {
    if (Result<void> made = files_.create_directory(options_.directory); !made) return made;
    Result<std::unique_ptr<FileLock>> lock = files_.lock(options_.directory + "/lock");
    if (!lock && lock.error().code == Code::unavailable) {
      return fail(Code::unavailable, "the embedded store's directory is in use by another store");
    }
    if (!lock) return tl::unexpected(lock.error());
    lock_ = std::move(*lock);
    Result<Journal> journal =
        Journal::open(files_, path(), [this](std::string_view record) { return replay(record); });
    if (!journal && journal.error().code == Code::not_found) {
      Result<void> made = rewrite();
      return made ? files_.sync_directory(options_.directory + "/..") : made;
    }
    if (!journal) return tl::unexpected(journal.error());
    journal_ = std::move(*journal);
    revoke_expired(Instant::never());
    return {};
  }

  void submit(store::Request request, store::Done done) override {
    if (broken_) return done.fail(*broken_);
    if (auto* watch = std::get_if<store::Watch>(&request)) {
      return memory_.watch(std::move(*watch), now(), std::move(done));
    }
    // A read waits for the sync too, because it may have seen the writes before it.
    answers_.emplace_back(std::move(done), apply(request));
    if (record_.size() >= record_bytes_enough) flush();
  }

  void flush() override {
    if (broken_) return;
    revoke_expired(now());
    Result<void> synced;
    if (!record_.empty())
      synced = journal_.append(record_).and_then([&] { return journal_.sync(); });
    record_.clear();
    if (!synced) return break_down(synced.error());
    for (auto& [done, response] : std::exchange(answers_, {})) done.reply(std::move(response));
    memory_.notify(now());
    const std::uint64_t size = journal_.size_bytes();
    if (size > std::max(rewrite_after_, 2 * memory_.live_bytes() + garbage_bytes_min)) {
      rewrite_after_ = rewrite() ? 0 : size + garbage_bytes_min;
    }
  }

  [[nodiscard]] bool needs_ticks() const noexcept override { return true; }
  void close() noexcept override {
    break_down({});
    lock_.reset();
  }

 private:
  [[nodiscard]] static Instant now() noexcept { return actor::machine_clock().now(); }
  [[nodiscard]] std::string path() const { return options_.directory + "/journal"; }

  // Space is reserved first, so that a full disk refuses a write before it changes anything.
  Result<store::Response> apply(const store::Request& request) {
    const std::string entry = entry_for(request);
    const auto* txn = std::get_if<store::Txn>(&request);
    const bool grows = txn != nullptr && store::contains<store::Put>(*txn);
    if (grows && memory_.live_bytes() + entry.size() > options_.quota_bytes) {
      return fail(Code::no_space, "the embedded store is full: delete keys or raise quota_bytes");
    }
    if (!entry.empty()) {
      const auto room = journal_.reserve(record_.size() + entry.size() + (grows ? spare_bytes : 0));
      if (!room) {
        return fail(Code::no_space, "the embedded store's journal cannot grow: free disk space",
                    room.error().detail);
      }
    }
    Result<store::Response> response = memory_.apply(request, now());
    if (response) record_ += entry;
    return response;
  }

  void revoke_expired(Instant at) {
    for (const store::LeaseId lease : memory_.expired(at)) {
      ASPEN_MAYBE(apply(store::Revoke{lease}).has_value());  // else again at the next tick
    }
  }

  bool replay(std::string_view record) {
    remote::Decoder in(record, nullptr, remote::Format::named);
    const auto apply_entry = [this]<class T>(T& entry) {
      if constexpr (std::is_same_v<T, SnapshotStart>) {
        memory_.restore(entry.revision, entry.last_lease, entry.leases);
      } else if constexpr (std::is_same_v<T, store::KeyValue>) {
        memory_.restore(std::move(entry));
      } else {
        return memory_.apply(std::move(entry), {}).has_value();
      }
      return true;
    };
    while (!in.done()) {
      JournalEntry entry;
      remote::read(in, entry);
      if (!in.ok() || !std::visit(apply_entry, entry)) return false;
    }
    return true;
  }

  Result<void> write_snapshot(Journal& journal) const {
    SnapshotStart start{memory_.revision(), memory_.last_lease(), {}};
    for (const auto& [id, lease] : memory_.leases()) start.leases.push_back({id, lease.ttl});
    std::string record = encode_entry(start);
    for (const auto& [key, item] : memory_.items()) {
      record += encode_entry(item);
      if (record.size() < record_bytes_enough) continue;
      if (Result<void> written = journal.append(record); !written) return written;
      record.clear();
    }
    Result<void> written = journal.append(record);
    // With an empty record behind it, damage to the snapshot is not mistaken for a torn write.
    if (written) written = journal.append({});
    if (written) written = journal.reserve(spare_bytes);
    return written ? journal.sync() : written;
  }

  // Replaces the journal by a snapshot. If that fails, the old journal stays in use.
  Result<void> rewrite() {
    const std::string fresh = path() + ".tmp";
    Result<Journal> journal = Journal::create(files_, fresh);
    Result<void> done = journal ? write_snapshot(*journal) : tl::unexpected(journal.error());
    if (done) done = files_.rename(fresh, path());
    if (!done) {
      ASPEN_MAYBE(files_.remove(fresh).has_value());
      return done;
    }
    journal_ = std::move(*journal);
    done = files_.sync_directory(options_.directory);
    if (!done) break_down(done.error());
    return done;
  }

  // Nobody knows what the disk holds after a failed sync.
  void break_down(const Error& why) noexcept {
    broken_ = {Code::io_error, "the embedded store failed to write: restart the program",
               why.detail};
    answers_.clear();  // they answer connection_lost
    memory_.drop_watches();
  }

  EmbeddedStoreOptions options_;
  platform::posix::PosixFileSystem files_;
  std::unique_ptr<FileLock> lock_;
  Journal journal_;
  store::MemoryStore memory_;
  std::string record_;  // applied, and not written yet
  std::vector<std::pair<store::Done, Result<store::Response>>> answers_;
  std::uint64_t rewrite_after_ = 0;
  std::optional<Error> broken_;
};

}  // namespace

Result<store::StoreRef> open_store(actor::System& system, const EmbeddedStoreOptions& options) {
  if (options.directory.empty()) {
    return fail(Code::invalid_argument, "the embedded store needs a directory");
  }
  auto backend = std::make_shared<EmbeddedStore>(options);
  if (const Result<void> opened = backend->open(); !opened) return tl::unexpected(opened.error());
  return store::spawn_store(system, std::move(backend), actor::own_thread);
}

}  // namespace aspen::storage
