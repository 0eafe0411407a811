// What one type of entity keeps in the store, below PREFIX NAME/:
//
//   control/hosts/LEASE          a host, by its id; attached to its lease
//   control/shards/SHARD         the shard's owner, likewise. Its mod_revision is the fence
//   commits/LEASE/LANE           the serial number of that lane's latest commit; likewise
//   state/KEY                    a Record
//   inbox/SHARD/DUE/STAMP/ID     a Mail; DUE is 0 for a post, and the time of a reminder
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

#include "node/base/error.h"
#include "node/durable/options.h"
#include "node/store/store.h"

namespace aspen::durable {

using HostId = std::uint64_t;

// The proof that a request was handled, and its answer.
struct Receipt {
  std::uint64_t client = 0;
  std::int64_t stamp = 0;
  std::int64_t floor = 0;
  std::string id;  // the asker's own, if any
  std::uint64_t fingerprint = 0;
  std::string answer;
};

struct Record {
  std::optional<std::string> state;  // none: never written, or erased
  std::int64_t stamp = 0;            // of its latest mail
  std::int64_t forgotten = 0;        // the latest stamp of a receipt that was evicted
  std::vector<Receipt> receipts;
  std::map<std::string, std::string> reminders;  // name, and the key of its mail
};

struct Mail {
  std::string to;
  std::uint64_t kind = 0;
  std::string payload;
  std::optional<std::string> reminder;  // its name
};

[[nodiscard]] std::string encode(const Record& record);
[[nodiscard]] std::string encode(const Mail& mail);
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

  // Who should own the shard, by rendezvous hashing; 0 if there is no host.
  [[nodiscard]] HostId preferred(std::size_t shard) const noexcept;
};

[[nodiscard]] std::size_t shard_of(std::string_view key) noexcept;
[[nodiscard]] std::string hex(std::uint64_t number, std::size_t digits = 16);
// The name under which a host's actor is exposed to other nodes.
[[nodiscard]] std::string exposed_name(HostId host);

class Layout {
 public:
  struct Slot {
    std::size_t shard = 0;
    WallTime due;
  };

  Layout(const std::string& prefix, const std::string& name) : root_(prefix + name + "/") {}

  [[nodiscard]] const std::string& root() const noexcept { return root_; }
  [[nodiscard]] std::string control() const { return root_ + "control/"; }
  [[nodiscard]] std::string host(store::LeaseId lease) const;
  [[nodiscard]] std::string owner(std::size_t shard) const;
  [[nodiscard]] std::string lane(store::LeaseId lease, std::size_t number) const;
  [[nodiscard]] std::string state(const std::string& key) const { return root_ + "state/" + key; }
  [[nodiscard]] std::string inbox() const { return root_ + "inbox/"; }
  [[nodiscard]] std::string inbox(std::size_t shard) const;
  [[nodiscard]] std::string mail(Slot slot, std::int64_t stamp, const std::string& id) const;

  // Keys that someone else has put there are skipped, or give nothing.
  [[nodiscard]] View view_of(const store::Range& control) const;
  [[nodiscard]] std::optional<Slot> slot_of(std::string_view mail) const;

 private:
  std::string root_;
};

}  // namespace aspen::durable
