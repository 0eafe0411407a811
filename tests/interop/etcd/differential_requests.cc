#include "tests/interop/etcd/differential_requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <string_view>
#include <utility>

namespace aspen::interop {
namespace {

constexpr std::uint64_t numbered_keys = 150;
constexpr int operations_max = 128;  // of a transaction
constexpr std::size_t request_bytes_max = 1536 * 1024;
constexpr std::uint64_t leases = 12;

std::string numbered(std::uint64_t number) {
  return fmt::format("n/{:03}", number);
}

// The first key behind all that begin with `prefix`, as clients compute it.
std::string behind_prefix(std::string prefix) {
  while (!prefix.empty() && prefix.back() == '\xff') prefix.pop_back();
  if (prefix.empty()) return std::string(1, '\0');
  ++prefix.back();
  return prefix;
}

bool deletes(const etcdserverpb::TxnRequest& request) {
  const auto one = [](const etcdserverpb::RequestOp& operation) {
    return operation.has_request_delete_range() ||
           (operation.has_request_txn() && deletes(operation.request_txn()));
  };
  return std::ranges::any_of(request.success(), one) || std::ranges::any_of(request.failure(), one);
}

void keep_nothing(etcdserverpb::TxnRequest& request) {
  for (auto* branch : {request.mutable_success(), request.mutable_failure()}) {
    for (etcdserverpb::RequestOp& operation : *branch) {
      if (operation.has_request_txn()) keep_nothing(*operation.mutable_request_txn());
      if (!operation.has_request_put()) continue;
      operation.mutable_request_put()->clear_ignore_value();
      operation.mutable_request_put()->clear_ignore_lease();
    }
  }
}

etcdserverpb::TxnRequest survived_by_etcd(etcdserverpb::TxnRequest request) {
  if (deletes(request)) keep_nothing(request);
  return request;
}

}  // namespace

std::vector<Request> RandomRequests::next() {
  std::vector<Request> requests;
  if (prng_.chance(2, 3)) {
    requests.push_back(write());
    return requests;
  }
  for (std::uint64_t left = prng_.between(1, 8); left > 0; --left) requests.push_back(read());
  return requests;
}

Request RandomRequests::read() {
  if (wanted_.leases && one_in(12)) {
    if (one_in(4)) return etcdserverpb::LeaseLeasesRequest();
    etcdserverpb::LeaseTimeToLiveRequest request;
    request.set_id(lease());
    request.set_keys(one_in(2));
    return request;
  }
  if (one_in(8)) {
    etcdserverpb::TxnRequest request;
    for (std::uint64_t i = prng_.below(3); i > 0; --i) *request.add_compare() = compare();
    for (std::uint64_t i = prng_.below(4); i > 0; --i) {
      *request.add_success()->mutable_request_range() = range();
      *request.add_failure()->mutable_request_range() = range();
    }
    return request;
  }
  return range();
}

Request RandomRequests::write() {
  if (alarmed_ > 1) {
    --alarmed_;
  } else if (wanted_.alarms && (alarmed_ == 1 || one_in(500))) {
    return alarm();
  }
  if (wanted_.leases && one_in(12)) return lease_write();
  const std::uint64_t kind = prng_.below(100);
  if (kind < 55) return put();
  if (kind < 68) return delete_range();
  if (kind < 69) return wide_txn();
  if (kind < 70) return survived_by_etcd(deep_txn());
  if (kind < 72) return survived_by_etcd(replacing_txn());
  return survived_by_etcd(txn(4));
}

// ---- the store

etcdserverpb::RangeRequest RandomRequests::range() {
  etcdserverpb::RangeRequest request;
  request.set_key(any_key());
  request.set_range_end(range_end(request.key()));
  if (one_in(2)) request.set_limit(static_cast<std::int64_t>(prng_.below(12)) - 1);
  if (one_in(3)) request.set_revision(revision());
  if (one_in(3)) {
    request.set_sort_order(static_cast<etcdserverpb::RangeRequest::SortOrder>(number_of(3)));
  }
  if (one_in(3)) {
    request.set_sort_target(static_cast<etcdserverpb::RangeRequest::SortTarget>(number_of(5)));
  }
  const bool in_default_order = request.sort_order() == etcdserverpb::RangeRequest::NONE;
  if (in_default_order && request.sort_target() != etcdserverpb::RangeRequest::KEY) {
    request.clear_limit();
  }
  request.set_serializable(one_in(2));
  request.set_keys_only(one_in(5));
  request.set_count_only(one_in(8));
  if (one_in(8)) request.set_min_mod_revision(revision());
  if (one_in(8)) request.set_max_mod_revision(revision());
  if (one_in(8)) request.set_min_create_revision(revision());
  if (one_in(8)) request.set_max_create_revision(revision());
  return request;
}

etcdserverpb::PutRequest RandomRequests::put() {
  etcdserverpb::PutRequest request;
  request.set_key(any_key());
  request.set_prev_kv(one_in(4));
  request.set_ignore_value(one_in(10));
  request.set_ignore_lease(one_in(10));
  if (!request.ignore_value() || one_in(10)) request.set_value(value());
  if (one_in(request.ignore_lease() ? 20 : 6)) request.set_lease(lease());
  return request;
}

etcdserverpb::DeleteRangeRequest RandomRequests::delete_range() {
  etcdserverpb::DeleteRangeRequest request;
  request.set_key(any_key());
  // Whole halves of the store go seldom, or it would always be empty.
  if (one_in(3)) {
    request.set_range_end(one_in(10) ? range_end(request.key()) : request.key() + '\x02');
  }
  request.set_prev_kv(one_in(2));
  return request;
}

etcdserverpb::Compare RandomRequests::compare() {
  etcdserverpb::Compare compare;
  compare.set_result(static_cast<etcdserverpb::Compare::CompareResult>(number_of(4)));
  compare.set_target(static_cast<etcdserverpb::Compare::CompareTarget>(number_of(5)));
  compare.set_key(any_key());
  if (one_in(4)) compare.set_range_end(range_end(compare.key()));
  // An operand of another target now and then, or none.
  const int operand = one_in(20) ? static_cast<int>(prng_.below(6)) : compare.target();
  if (operand == etcdserverpb::Compare::VERSION) {
    compare.set_version(static_cast<std::int64_t>(prng_.below(3)));
  } else if (operand == etcdserverpb::Compare::CREATE) {
    compare.set_create_revision(one_in(2) ? 0 : revision());
  } else if (operand == etcdserverpb::Compare::MOD) {
    compare.set_mod_revision(one_in(2) ? 0 : revision());
  } else if (operand == etcdserverpb::Compare::VALUE) {
    compare.set_value(value());
  } else if (operand == etcdserverpb::Compare::LEASE) {
    compare.set_lease(one_in(2) ? 0 : lease());
  }
  return compare;
}

etcdserverpb::RequestOp RandomRequests::operation(int depth) {
  etcdserverpb::RequestOp operation;
  const std::uint64_t kind = prng_.below(100);
  if (kind < 25) {
    *operation.mutable_request_range() = range();
    // A revision that cannot be read fails all of the transaction.
    if (!one_in(6)) operation.mutable_request_range()->clear_revision();
  } else if (kind < 65) {
    *operation.mutable_request_put() = put();
  } else if (kind < 79) {
    *operation.mutable_request_delete_range() = delete_range();
  } else if (kind < 99 && depth > 0) {
    *operation.mutable_request_txn() = txn(depth - 1);
  } else if (kind < 99) {
    *operation.mutable_request_put() = put();
  }
  return operation;  // or one that names nothing
}

etcdserverpb::TxnRequest RandomRequests::txn(int depth) {
  etcdserverpb::TxnRequest request;
  for (std::uint64_t i = prng_.below(3); i > 0; --i) *request.add_compare() = compare();
  for (std::uint64_t i = prng_.below(4); i > 0; --i) *request.add_success() = operation(depth);
  for (std::uint64_t i = prng_.below(4); i > 0; --i) *request.add_failure() = operation(depth);
  return request;
}

// Many keys in one revision, up to the bound and just beyond it.
etcdserverpb::TxnRequest RandomRequests::wide_txn() {
  etcdserverpb::TxnRequest request;
  const std::uint64_t count = one_in(4) ? prng_.between(operations_max - 1, operations_max + 1)
                                        : prng_.between(1, operations_max);
  const std::uint64_t first = prng_.below(numbered_keys);
  const bool erase = one_in(4);
  for (std::uint64_t i = 0; i < count; ++i) {
    const std::string name = numbered((first + i) % numbered_keys);
    if (erase) {
      request.add_success()->mutable_request_delete_range()->set_key(name);
      continue;
    }
    auto& put = *request.add_success()->mutable_request_put();
    put.set_key(name);
    put.set_value(value());
  }
  return request;
}

// A transaction within a transaction, as deep as allowed and deeper.
etcdserverpb::TxnRequest RandomRequests::deep_txn() {
  etcdserverpb::TxnRequest request = txn(0);
  // protobuf reads a hundred messages within each other, and two are a level.
  const std::uint64_t depth = prng_.between(1, 40);
  for (std::uint64_t i = 0; i < depth; ++i) {
    etcdserverpb::TxnRequest outer;
    if (one_in(3)) *outer.add_compare() = compare();
    auto& inner =
        one_in(2) && outer.compare_size() > 0 ? *outer.add_failure() : *outer.add_success();
    *inner.mutable_request_txn() = std::move(request);
    if (one_in(4)) *outer.add_success() = operation(0);
    request = std::move(outer);
  }
  return request;
}

// Changes one key twice or three times in a revision. etcd's check for duplicate keys overlooks a
// delete without an upper bound, and a nested delete that follows a nested put.
etcdserverpb::TxnRequest RandomRequests::replacing_txn() {
  etcdserverpb::TxnRequest request;
  etcdserverpb::PutRequest write = put();
  etcdserverpb::DeleteRangeRequest erase;
  erase.set_prev_kv(one_in(2));
  const std::uint64_t order = prng_.below(4);
  if (order == 3) {
    erase.set_key(write.key());
    *request.add_success()->mutable_request_txn()->add_success()->mutable_request_put() = write;
    *request.add_success()->mutable_request_txn()->add_success()->mutable_request_delete_range() =
        erase;
    return request;
  }
  // Mostly near the end of the key space, or the store would always be empty.
  if (!one_in(10)) write.set_key(one_in(2) ? "\xff" : "\xff\xff");
  erase.set_key(write.key());
  erase.set_range_end(std::string(1, '\0'));
  if (order != 0) *request.add_success()->mutable_request_delete_range() = erase;
  *request.add_success()->mutable_request_put() = write;
  if (one_in(3)) *request.add_success() = operation(0);
  if (order != 1) *request.add_success()->mutable_request_delete_range() = erase;
  return request;
}

etcdserverpb::CompactionRequest RandomRequests::compaction() {
  etcdserverpb::CompactionRequest request;
  const std::int64_t kept = static_cast<std::int64_t>(prng_.below(200));
  request.set_revision(one_in(5) ? revision() : std::max<std::int64_t>(current_ - kept, 0));
  request.set_physical(one_in(3));
  return request;
}

// ---- leases and alarms

std::int64_t RandomRequests::lease() {
  if (one_in(60)) return std::numeric_limits<std::int64_t>::max();
  if (one_in(60)) return -static_cast<std::int64_t>(prng_.below(3));
  return 1 + static_cast<std::int64_t>(prng_.below(leases));
}

// None ends during the test: when that happens is not a matter of revisions.
Request RandomRequests::lease_write() {
  const std::int64_t id = lease();
  if (one_in(3)) {
    etcdserverpb::LeaseRevokeRequest request;
    request.set_id(id);
    return request;
  }
  etcdserverpb::LeaseGrantRequest request;
  // The server chooses another one for 0.
  request.set_id(id == 0 ? 1 : id);
  request.set_ttl(alarmed_ == 0 && one_in(30)
                      ? 9'000'000'001
                      : 100'000 + static_cast<std::int64_t>(prng_.below(9)));
  return request;
}

// An alarm of one member, and its end some writes later; or which there are.
Request RandomRequests::alarm() {
  etcdserverpb::AlarmRequest request;
  request.set_alarm(etcdserverpb::NOSPACE);
  request.set_memberid(5);
  if (alarmed_ > 0) {
    alarmed_ = 0;
    request.set_action(etcdserverpb::AlarmRequest::DEACTIVATE);
  } else if (one_in(2)) {
    alarmed_ = prng_.between(1, 20);
    request.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
  } else {
    request.set_alarm(static_cast<etcdserverpb::AlarmType>(number_of(3)));
  }
  return request;
}

// ---- watches

etcdserverpb::WatchCreateRequest RandomRequests::watch() {
  etcdserverpb::WatchCreateRequest request;
  request.set_key(any_key());
  request.set_range_end(one_in(3) ? std::string(1, '\0') : range_end(request.key()));
  if (one_in(3)) request.set_start_revision(one_in(15) ? -1 : revision());
  request.set_prev_kv(one_in(2));
  request.set_fragment(one_in(3));
  request.set_progress_notify(one_in(3));
  if (one_in(5)) {
    request.add_filters(one_in(2) ? etcdserverpb::WatchCreateRequest::NOPUT
                                  : etcdserverpb::WatchCreateRequest::NODELETE);
  }
  if (one_in(20)) request.add_filters(etcdserverpb::WatchCreateRequest::NODELETE);
  if (one_in(4)) request.set_watch_id(static_cast<std::int64_t>(prng_.below(12)));
  if (one_in(40)) request.set_watch_id(-2 - static_cast<std::int64_t>(prng_.below(3)));
  return request;
}

// ---- fields

std::string RandomRequests::key() {
  if (one_in(4)) return numbered(prng_.below(numbered_keys));
  static constexpr std::string_view bytes(
      "\0\x01"
      "ab\xff",
      5);
  std::string key;
  for (std::uint64_t left = prng_.between(1, 3); left > 0; --left) {
    key += bytes[prng_.below(bytes.size())];
  }
  return key;
}

std::string RandomRequests::any_key() {
  return one_in(150) ? std::string() : key();
}

std::string RandomRequests::range_end(const std::string& begin) {
  const std::uint64_t kind = prng_.below(20);
  if (kind < 7) return {};
  if (kind < 9) return std::string(1, '\0');
  if (kind < 13) return behind_prefix(begin);
  if (kind < 14) return begin;
  if (kind < 15) return begin + '\0';
  return key();
}

std::string RandomRequests::value() {
  if (one_in(20'000)) {
    // Not at the very bound: a request's own number, which varies in length, counts too.
    return std::string(request_bytes_max - 200 + (one_in(2) ? 400 : 0), 'x');
  }
  if (one_in(4000)) return std::string(prng_.between(20'000, 400'000), 'y');
  if (one_in(20)) return std::string(prng_.between(100, 3000), 'z');
  return std::string(prng_.below(4), static_cast<char>(prng_.below(3) + 0xfe));
}

// Mostly one that can be read.
std::int64_t RandomRequests::revision() {
  const std::int64_t low = std::max<std::int64_t>(compacted_, 0);
  if (one_in(8)) return compacted_ - 2 + static_cast<std::int64_t>(prng_.below(4));
  if (one_in(8)) return current_ - 1 + static_cast<std::int64_t>(prng_.below(5));
  if (one_in(100)) return std::numeric_limits<std::int64_t>::max();
  return low +
         static_cast<std::int64_t>(prng_.below(static_cast<std::uint64_t>(current_ - low) + 1));
}

int RandomRequests::number_of(int known) {
  if (one_in(200)) return known + static_cast<int>(prng_.below(2));
  return static_cast<int>(prng_.below(static_cast<std::uint64_t>(known)));
}

}  // namespace aspen::interop
