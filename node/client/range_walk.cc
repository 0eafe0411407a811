#include "node/client/range_walk.h"

#include <grpcpp/support/status_code_enum.h>

#include <algorithm>
#include <utility>

#include "node/base/assert.h"

namespace aspen::client {
namespace {

constexpr std::int64_t first_page_keys = 100;  // which may all be large
constexpr std::int64_t page_keys_max = 5000;
constexpr std::int64_t page_bytes_wanted = 2 * 1024 * 1024;
constexpr std::int64_t fewer = 8;  // times as few keys, where a page was too much

// Keys may be much larger than those before them: Aspen refuses an answer that is too large, an
// etcd does not get it across in time.
bool is_too_much(const Failure& failure) {
  return failure.status == ::grpc::StatusCode::RESOURCE_EXHAUSTED ||
         failure.status == ::grpc::StatusCode::DEADLINE_EXCEEDED;
}

}  // namespace

RangeWalk::RangeWalk(Client& client, std::string begin, std::string end, Read read)
    : read_(std::move(read)) {
  if (!read_) read_ = [&client](const auto& request) { return client.range(request); };
  request_.set_key(std::move(begin));
  request_.set_range_end(std::move(end));
  request_.set_limit(first_page_keys);
}

Outcome<const mvccpb::KeyValue*> RangeWalk::now() {
  if (at_ == page_.kvs_size() && !last_page_) {
    if (const auto read = read_page(); !read) return tl::unexpected(read.error());
  }
  ASPEN_ASSERT(at_ <= page_.kvs_size());
  return at_ < page_.kvs_size() ? &page_.kvs(at_) : nullptr;
}

void RangeWalk::next() noexcept {
  ASPEN_ASSERT(at_ < page_.kvs_size());
  ++at_;
}

Outcome<void> RangeWalk::read_page() {
  auto page = read_(request_);
  while (!page && request_.limit() > 1 && is_too_much(page.error())) {
    request_.set_limit(std::max<std::int64_t>(request_.limit() / fewer, 1));
    page = read_(request_);
  }
  if (!page) return tl::unexpected(page.error());
  if (cluster() != 0 && page->header().cluster_id() != cluster()) {
    return refused(
        "the cluster ID changed during the read: the endpoint serves a different cluster",
        Code::wrong_cluster);
  }
  page_ = std::move(*page);
  at_ = 0;
  last_page_ = !page_.more() || page_.kvs().empty();
  if (request_.revision() == 0) request_.set_revision(page_.header().revision());
  ASPEN_ASSERT(request_.revision() > 0);
  if (last_page_) return {};
  request_.set_key(page_.kvs().rbegin()->key() + '\0');
  const auto bytes = static_cast<std::int64_t>(page_.ByteSizeLong());
  request_.set_limit(
      std::clamp<std::int64_t>(page_.kvs_size() * page_bytes_wanted / bytes, 1, page_keys_max));
  return {};
}

}  // namespace aspen::client
