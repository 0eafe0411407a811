#include "node/backup/prefix/prefix_fence.h"

#include <grpcpp/support/status_code_enum.h>

#include <algorithm>
#include <random>
#include <set>

#include "node/backup/cluster_calls.h"
#include "node/base/key_prefix.h"
#include "node/base/printable.h"

namespace aspen::backup {

auth::Fence FenceList::of(const std::string& prefix) const {
  const auto found = std::ranges::find(fences, prefix, &auth::Fence::prefix);
  return found == fences.end() ? auth::Fence{prefix} : *found;
}

Outcome<FenceList> list_fences(client::Client& client) {
  auto listed = client.fences();
  if (!listed && listed.error().status == ::grpc::StatusCode::UNIMPLEMENTED) {
    listed.error().message =
        "this server cannot fence a key prefix: it needs Aspen 0.4.0 or newer on all members";
  }
  if (!listed) return tl::unexpected(listed.error());
  FenceList list{listed->header().cluster_id(), listed->header().revision()};
  for (const aspen::v1::Fence& each : listed->fences())
    list.fences.push_back(
        {each.prefix(), static_cast<auth::Fence::State>(each.state()), each.token()});
  return list;
}

Outcome<std::pair<std::uint64_t, std::uint64_t>> renew_leases_of(client::Client& client,
                                                                 const std::string& prefix) {
  constexpr std::int64_t page_keys = 1000;
  etcdserverpb::RangeRequest request;
  request.set_key(prefix);
  request.set_range_end(prefix_end(prefix));
  request.set_limit(page_keys);
  request.set_keys_only(true);
  std::uint64_t keys = 0;
  std::set<std::int64_t> leases;
  for (bool more = true; more;) {
    const auto page = retry_transient([&] { return client.range(request); });
    if (!page) return tl::unexpected(page.error());
    for (const mvccpb::KeyValue& pair : page->kvs()) {
      ++keys;
      if (pair.lease() != 0) leases.insert(pair.lease());
    }
    more = page->more();
    if (more) request.set_key(page->kvs().rbegin()->key() + '\0');
  }
  for (const std::int64_t id : leases) {
    // The server keeps the lease; it refuses a renewal only in the moment between the lease's end
    // and its own renewal.
    const auto renewed = retry_transient([&] { return client.renew_lease(id); });
    if (!renewed) return tl::unexpected(renewed.error());
  }
  return std::pair<std::uint64_t, std::uint64_t>(keys, leases.size());
}

std::uint64_t new_fencing_token() {
  std::random_device device;
  return std::uniform_int_distribution<std::uint64_t>(1)(device);
}

Outcome<std::int64_t> PrefixFence::send(auth::Fence::State state,
                                        aspen::v1::SetFenceRequest request) {
  aspen::v1::Fence& fence = *request.mutable_fence();
  fence.set_prefix(prefix_);
  fence.set_state(static_cast<aspen::v1::FenceState>(state));
  fence.set_token(token_);
  return retry_transient([&] { return client_.set_fence(request); }).map([](const auto& set) {
    return set.header().revision();
  });
}

Outcome<std::int64_t> PrefixFence::make_read_only() {
  return send(auth::Fence::State::read_only, {});
}

Outcome<std::int64_t> PrefixFence::mark_moved(std::int64_t return_revision) {
  aspen::v1::SetFenceRequest request;
  request.mutable_fence()->set_return_revision(return_revision);
  return send(auth::Fence::State::moved, std::move(request));
}

Outcome<std::int64_t> PrefixFence::lift(std::int64_t revision_min) {
  aspen::v1::SetFenceRequest request;
  request.set_min_revision(revision_min);
  return send(auth::Fence::State::none, std::move(request));
}

Outcome<auth::Fence> PrefixFence::begin_restore(ExistingKeys existing, std::int64_t revision_min) {
  aspen::v1::SetFenceRequest request;
  request.set_min_revision(revision_min);
  request.set_require_empty(existing == ExistingKeys::refuse);
  auto begun = send(auth::Fence::State::restoring, std::move(request));
  if (begun) return auth::Fence{prefix_, auth::Fence::State::restoring, token_};
  if (begun.error().reason == Reason::prefix_not_empty) {
    begun.error().message = "the destination has keys with the prefix " + printable(prefix_) +
                            ": pass --replace to replace them all. Nothing was changed";
  }
  return tl::unexpected(begun.error());
}

}  // namespace aspen::backup
