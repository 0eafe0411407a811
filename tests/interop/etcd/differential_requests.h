// Random requests of etcd's API, as real clients send them and as nasty ones do: few keys, so that
// the requests meet each other, and everything that the fields can hold, sound or not.
//
// Not asked, each for its reason:
// - A limit with a sort by anything but the key whose order is left open: etcd 3.7.3 sorts only the
//   first keys. Its main branch sorts the range, as Aspen does.
// - Transactions deeper than 40: protobuf for C++ reads a hundred messages within each other.
// - Transactions that delete, and put with `ignore_value` or `ignore_lease`: where the key is gone
//   by then, etcd 3.7.3 ends its process.
// - A compaction at a revision that changes a key twice: after a delete and a put, etcd 3.7.3 drops
//   the value, and ends its process at the next read of the key.
// - Alarms CORRUPT: one stops all members of etcd, and of Aspen the member that it names.
// - Leases that are too long while an alarm NOSPACE is raised: either is a reason to refuse them.
// - Changes of more than 64 MiB, and answers larger than Aspen's bounds: it refuses them.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "etcd/rpc.pb.h"
#include "node/base/prng.h"

namespace aspen::interop {

using Request = std::variant<etcdserverpb::RangeRequest, etcdserverpb::PutRequest,
                             etcdserverpb::DeleteRangeRequest, etcdserverpb::TxnRequest,
                             etcdserverpb::CompactionRequest, etcdserverpb::LeaseGrantRequest,
                             etcdserverpb::LeaseRevokeRequest, etcdserverpb::LeaseTimeToLiveRequest,
                             etcdserverpb::LeaseLeasesRequest, etcdserverpb::AlarmRequest>;

struct Wanted {
  bool leases = true;
  bool alarms = true;
};

class RandomRequests {
 public:
  RandomRequests(Prng prng, const Wanted& wanted) : prng_(prng), wanted_(wanted) {}

  // Revisions are drawn around these.
  void around(std::int64_t compacted, std::int64_t current) {
    compacted_ = compacted;
    current_ = current;
  }

  // Requests that may be answered in any order, or side by side: reads, or one that writes.
  [[nodiscard]] std::vector<Request> next();
  [[nodiscard]] etcdserverpb::CompactionRequest compaction();
  [[nodiscard]] etcdserverpb::WatchCreateRequest watch();
  [[nodiscard]] std::int64_t lease();

 private:
  [[nodiscard]] Request read();
  [[nodiscard]] Request write();
  [[nodiscard]] Request lease_write();
  [[nodiscard]] Request alarm();
  [[nodiscard]] etcdserverpb::RangeRequest range();
  [[nodiscard]] etcdserverpb::PutRequest put();
  [[nodiscard]] etcdserverpb::DeleteRangeRequest delete_range();
  [[nodiscard]] etcdserverpb::TxnRequest txn(int depth);
  [[nodiscard]] etcdserverpb::TxnRequest wide_txn();
  [[nodiscard]] etcdserverpb::TxnRequest deep_txn();
  [[nodiscard]] etcdserverpb::TxnRequest replacing_txn();
  [[nodiscard]] etcdserverpb::Compare compare();
  [[nodiscard]] etcdserverpb::RequestOp operation(int depth);
  [[nodiscard]] std::string key();
  [[nodiscard]] std::string any_key();  // now and then none
  [[nodiscard]] std::string range_end(const std::string& begin);
  [[nodiscard]] std::string value();
  [[nodiscard]] std::int64_t revision();
  // Mostly one of the first `known` numbers of an enumeration.
  [[nodiscard]] int number_of(int known);
  [[nodiscard]] bool one_in(std::uint64_t count) { return prng_.chance(1, count); }

  Prng prng_;
  const Wanted wanted_;
  std::int64_t compacted_ = -1;
  std::int64_t current_ = 1;
  std::uint64_t alarmed_ = 0;  // writes until the alarm ends; 0: there is none
};

}  // namespace aspen::interop
