#include "node/replication/migration/fenced_walk.h"

#include <utility>

#include "node/base/key_prefix.h"

namespace aspen::replication {
namespace {

using Page = client::Outcome<etcdserverpb::RangeResponse>;

// The fence's token opens an incomplete copy. The server keeps a single read out of its log.
Page read_own_copy(client::Client& client, const auth::Fence& fence,
                   const etcdserverpb::RangeRequest& range) {
  v1::FencedTxnRequest request;
  request.set_prefix(fence.prefix);
  request.set_token(fence.token);
  *request.mutable_txn()->add_success()->mutable_request_range() = range;
  auto done = client.fenced_txn(request);
  if (!done) return tl::unexpected(done.error());
  if (done->responses_size() != 1) return client::refused("the server sent no keys");
  Page page = std::move(*done->mutable_responses(0)->mutable_response_range());
  *page->mutable_header() = done->header();
  return page;
}

// A read of more than a moved prefix passes its fence, so this one includes the next key.
Page read_moved(client::Client& client, const etcdserverpb::RangeRequest& range) {
  if (range.range_end() < range.key()) return client.range(range);  // there is none
  etcdserverpb::RangeRequest wider = range;
  wider.mutable_range_end()->push_back('\0');
  Page page = client.range(wider);
  if (page && !page->kvs().empty() && page->kvs().rbegin()->key() == range.range_end())
    page->mutable_kvs()->RemoveLast();
  return page;
}

}  // namespace

client::RangeWalk walk_prefix(client::Client& client, const auth::Fence& fence) {
  client::RangeWalk::Read read;
  if (fence.state == auth::Fence::State::restoring)
    read = std::bind_front(read_own_copy, std::ref(client), fence);
  if (fence.state == auth::Fence::State::moved)
    read = std::bind_front(read_moved, std::ref(client));
  return {client, prefix_start(fence.prefix), prefix_end(fence.prefix), std::move(read)};
}

}  // namespace aspen::replication
