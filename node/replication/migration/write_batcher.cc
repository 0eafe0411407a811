#include "node/replication/migration/write_batcher.h"

#include <grpcpp/support/status_code_enum.h>

#include <utility>

#include "node/backup/cluster_calls.h"
#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/base/printable.h"

namespace aspen::replication {
namespace {

constexpr std::size_t bytes_wanted = 512 * 1024;

// Whether one operation, or the size of the transaction, may have caused the refusal.
bool depends_on_content(const Failure& failure) {
  return !client::may_pass(failure) && (failure.status == ::grpc::StatusCode::INVALID_ARGUMENT ||
                                        failure.status == ::grpc::StatusCode::PERMISSION_DENIED ||
                                        failure.status == ::grpc::StatusCode::RESOURCE_EXHAUSTED);
}

}  // namespace

bool lacks_lease(const Failure& failure) {
  return failure.status == ::grpc::StatusCode::NOT_FOUND;
}

bool was_compacted(const Failure& failure) {
  return failure.status == ::grpc::StatusCode::OUT_OF_RANGE;
}

Outcome<void> WriteBatcher::write(const etcdserverpb::TxnRequest& txn) {
  auto written = retry_transient([&] {
    if (fence_.state == auth::Fence::State::none) return to_.txn(txn, client::Repeat::freely);
    aspen::v1::FencedTxnRequest request;
    request.set_prefix(fence_.prefix);
    request.set_token(fence_.token);
    *request.mutable_txn() = txn;
    return to_.fenced_txn(request);
  });
  if (written) return {};
  const etcdserverpb::RequestOp& first = txn.success(0);
  std::string what = first.has_request_put()
                         ? "copy key " + printable(first.request_put().key()) + " (value of " +
                               std::to_string(first.request_put().value().size()) + " bytes)"
                         : "delete key " + printable(first.request_delete_range().key());
  if (txn.success_size() > 1) what += " and " + std::to_string(txn.success_size() - 1) + " more";
  written.error().message.insert(0, "cannot " + what + ": ");
  return tl::unexpected(std::move(written.error()));
}

Outcome<void> WriteBatcher::write_one_by_one() {
  for (const etcdserverpb::RequestOp& operation : waiting_.success()) {
    etcdserverpb::TxnRequest single;
    *single.add_success() = operation;
    if (auto written = write(single); !written) return written;
  }
  return {};
}

Outcome<void> WriteBatcher::put(const mvccpb::KeyValue& pair) {
  const auto operation = add(pair.key(), pair.key().size() + pair.value().size());
  if (!operation) return tl::unexpected(operation.error());
  etcdserverpb::PutRequest& request = *(*operation)->mutable_request_put();
  request.set_key(pair.key());
  request.set_value(pair.value());
  request.set_lease(pair.lease());
  ++puts_;
  return {};
}

Outcome<void> WriteBatcher::erase(const std::string& key) {
  const auto operation = add(key, key.size());
  if (!operation) return tl::unexpected(operation.error());
  (*operation)->mutable_request_delete_range()->set_key(key);
  ++deletes_;
  return {};
}

Outcome<etcdserverpb::RequestOp*> WriteBatcher::add(const std::string& key,
                                                    std::size_t size_bytes) {
  const bool full = bytes_ + size_bytes > bytes_wanted || keys_.contains(key) ||
                    keys_.size() >= limits::txn_operations_max;
  if (full) {
    if (const auto flushed = flush(); !flushed) return tl::unexpected(flushed.error());
  }
  keys_.insert(key);
  bytes_ += size_bytes;
  ASPEN_ASSERT(keys_.size() == static_cast<std::size_t>(waiting_.success_size()) + 1);
  return waiting_.add_success();
}

Outcome<void> WriteBatcher::flush() {
  if (keys_.empty()) return {};
  auto written = write(waiting_);
  // The server does not say which operation it refuses. Single writes find the key.
  if (!written && keys_.size() > 1 && depends_on_content(written.error())) {
    written = write_one_by_one();
  }
  if (!written) return written;
  drop();
  return {};
}

void WriteBatcher::drop() noexcept {
  waiting_.Clear();
  keys_.clear();
  bytes_ = 0;
}

}  // namespace aspen::replication
