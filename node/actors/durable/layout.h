// What one type of entity keeps in the store, below PREFIX NAME/:
//
//   control/application               an Application
//   control/attempts                  an epoch, which ends when an attempt cannot be recorded
//   control/hosts/LEASE               a host's id and host_format; attached to its lease
//   control/shards/SHARD              the shard's owner, likewise. Its mod_revision is the fence
//   commits/LEASE/LANE                the serial number of that lane's latest commit; likewise
//   state/KEY                         a Record
//   ids/ LENGTH KEY NUMBER            a segment of the entity's receipt log
//   inbox/SHARD/DUE/STAMP/ID          a Mail; DUE is 0 for a post, and the time of a reminder
//   inbox/SHARD.effects/DUE/STAMP/ID  an effect's Mail
//   dead/ID                           the Mail of a dead letter
//
// Numbers are hexadecimal and of fixed width, so that keys sort by them. Values use the named
// format of remote/codec.h and may gain optional fields. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/actors/durable/options.h"
#include "node/actors/durable/schema.h"
#include "node/actors/store/store.h"
#include "node/base/error.h"

namespace aspen::durable {

using HostId = std::uint64_t;
// Follows the id of a host that reads receipt logs.
inline constexpr const char* host_format = "/2";

// The proof that a request was handled, and its answer.
struct Receipt {
  std::uint64_t client = 0;
  std::int64_t stamp = 0;
  std::int64_t floor = 0;
  std::string id;  // the asker's own, if any
  std::uint64_t fingerprint = 0;
  std::string answer;  // empty: forgotten
};

struct Record {
  std::optional<std::string> state;  // none: never written, or erased
  std::int64_t stamp = 0;            // of its latest mail
  std::int64_t forgotten = 0;        // the latest stamp of a receipt that is not in `receipts`
  std::vector<Receipt> receipts;
  std::map<std::string, std::string> reminders;  // name, and the key of its mail
  std::optional<std::int64_t> evicted = {};      // with a log: likewise, nor in the log
};

struct Mail {
  struct Period {
    Duration length;
    WallTime due;  // of the first attempt
  };
  struct Death {
    std::string message;
    std::string text;
    std::string reason;
    WallTime at;
  };
  std::string to;
  std::uint64_t kind = 0;
  std::string payload;
  std::optional<std::string> reminder = {};  // its name
  std::optional<Signature> signature = {};   // none: written by release 0.3
  std::optional<Period> period = {};
  std::optional<std::string> effect = {};  // its idempotency key
  std::optional<std::uint32_t> failures = {};
  std::optional<Death> death = {};
  std::optional<HostId> attempted_by = {};   // the host that has an attempt of the effect in flight
  std::optional<bool> outcome_unknown = {};  // of an earlier attempt of the effect
  // At the effect's creation. Not a revision, which a prefix move would change.
  std::optional<std::uint64_t> attempts_epoch = {};
};
[[nodiscard]] MessageKind mail_kind(const Mail& mail) noexcept;
// A cancelled effect waits under this prefix of its name until its entity is told. Stored mail has
// this form, and hosts of 0.5.0 recognize it.
inline constexpr std::string_view cancelled_prefix = "cancelled ";
[[nodiscard]] std::optional<Signature> cancelled_signature(const Mail& mail);

// Whose entities these are.
struct Application {
  std::string name;
  std::uint32_t secret = 0;  // a fingerprint; 0: the nodes have none
  std::vector<std::string> messages;
};

[[nodiscard]] std::string encode(const Record& record);
[[nodiscard]] std::string encode(const Mail& mail);
[[nodiscard]] std::string encode(const std::vector<Receipt>& segment);
[[nodiscard]] std::string encode(const Application& application);
[[nodiscard]] Result<std::vector<Receipt>> decode_segment(std::string_view bytes);
[[nodiscard]] Result<Record> decode_record(std::string_view bytes);
[[nodiscard]] Result<Mail> decode_mail(std::string_view bytes);

// Who hosts the type and who owns its shards, at one revision.
struct View {
  struct Owner {
    HostId host = 0;  // 0: nobody
    store::LeaseId lease = 0;
    store::Revision fence = 0;
  };
  store::Revision revision = 0;
  std::map<store::LeaseId, HostId> hosts;
  std::array<Owner, shard_count> owners;
  bool has_old_host = false;  // one without host_format
  std::optional<Application> application;
  store::Revision application_revision = 0;
  std::optional<std::uint64_t> attempts_epoch;

  // Possible errors: failed_precondition (the entities belong to another application, or an old
  // host runs them).
  [[nodiscard]] Result<void> admits(const Application& own) const;
  [[nodiscard]] bool records_attempts_of(const Mail& effect) const noexcept {
    return attempts_epoch && effect.attempts_epoch == attempts_epoch;
  }
  // Who should own the shard, by rendezvous hashing; 0 if there is no host.
  [[nodiscard]] HostId preferred(std::size_t shard) const noexcept;
};

[[nodiscard]] std::size_t shard_of(std::string_view key) noexcept;
[[nodiscard]] std::string hex(std::uint64_t number, std::size_t digits = 16);
// Takes `before` and the number that follows it off the text.
[[nodiscard]] std::optional<std::uint64_t> take_hex(std::string_view& text,
                                                    std::string_view before);
// The name under which a host's actor is exposed to other nodes.
[[nodiscard]] std::string exposed_name(HostId host);

class Layout {
 public:
  struct Slot {
    std::size_t shard = 0;
    WallTime due = {};
    bool effect = false;
    [[nodiscard]] MessageKind kind() const noexcept;
  };

  Layout(const std::string& prefix, const std::string& name)
      : name_(name), root_(prefix + name + "/") {}

  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  [[nodiscard]] const std::string& root() const noexcept { return root_; }
  [[nodiscard]] std::string control() const { return root_ + "control/"; }
  [[nodiscard]] std::string application() const { return control() + "application"; }
  [[nodiscard]] std::string attempts() const { return control() + "attempts"; }
  [[nodiscard]] std::string host(store::LeaseId lease) const;
  [[nodiscard]] std::string owner(std::size_t shard) const;
  [[nodiscard]] std::string lane(store::LeaseId lease, std::size_t number) const;
  [[nodiscard]] std::string state(const std::string& key) const { return root_ + "state/" + key; }
  [[nodiscard]] std::string receipts(const std::string& key) const;
  [[nodiscard]] std::string dead(const std::string& id) const { return root_ + "dead/" + id; }
  [[nodiscard]] std::string inbox() const { return root_ + "inbox/"; }
  [[nodiscard]] std::string inbox(Slot slot) const;
  [[nodiscard]] store::Get queue(std::size_t shard, MessageKind kind) const;
  [[nodiscard]] std::string mail(Slot slot, std::int64_t stamp, const std::string& id) const;
  // Replaces `from`, if it still exists, with the mail as due at once and without failures.
  [[nodiscard]] store::Txn requeue(const store::KeyValue& from, const Mail& message,
                                   WallTime now) const;

  // Keys that someone else has put there are skipped, or give nothing.
  [[nodiscard]] View view_of(const store::Range& control) const;
  [[nodiscard]] std::optional<Slot> slot_of(std::string_view mail) const;
  [[nodiscard]] DeadLetter dead_letter(const std::string& id, const Mail& mail) const;

 private:
  std::string name_;
  std::string root_;
};

}  // namespace aspen::durable
