#include "node/client/place.h"

#include "node/base/assert.h"
#include "node/base/ids.h"
#include "node/base/key_prefix.h"
#include "node/client/watch.h"
#include "node/port/sleep.h"
#include "node/port/thread_name.h"

namespace aspen::client {
namespace {

constexpr Duration look_again_wait = std::chrono::milliseconds(200);

// As etcd writes it into keys: without leading zeros.
std::string short_hex(std::int64_t id) {
  ASPEN_ASSERT(id > 0);
  const std::string hex = to_hex(static_cast<std::uint64_t>(id));
  return hex.substr(hex.find_first_not_of('0'));
}

Failure gone(const Place& place) {
  return {Conclusion::refused, "the key " + place.key + " was deleted", "", Code::not_found};
}

// Blocks until the key is deleted or `stop` is requested. Fails if the watch cannot tell.
Outcome<void> wait_for_delete(Client& client, const std::string& key, std::int64_t after,
                              const std::stop_token& stop) {
  etcdserverpb::WatchCreateRequest range;
  range.set_key(key);
  range.set_start_revision(after + 1);
  range.add_filters(etcdserverpb::WatchCreateRequest::NOPUT);
  return Watch(client, range).next(stop).map([](const auto&) {});
}

}  // namespace

Outcome<Place> take_place(Client& client, const HeldLease& lease, const std::string& name,
                          const std::string& value) {
  Place place{name, name + "/" + short_hex(lease.id()), 0};
  etcdserverpb::TxnRequest request;
  auto& absent = *request.add_compare();
  absent.set_key(place.key);
  absent.set_target(etcdserverpb::Compare::CREATE);
  absent.set_result(etcdserverpb::Compare::EQUAL);
  absent.set_create_revision(0);
  auto& put = *request.add_success()->mutable_request_put();
  put.set_key(place.key);
  put.set_value(value);
  put.set_lease(lease.id());
  request.add_failure()->mutable_request_range()->set_key(place.key);
  const auto response = client.txn(request, Repeat::freely);
  if (!response) return tl::unexpected(response.error());
  place.fence = response->header().revision();
  if (!response->succeeded()) {
    const auto& found = response->responses(0).response_range();
    if (found.kvs_size() == 0) return tl::unexpected(gone(place));
    place.fence = found.kvs(0).create_revision();
  }
  return place;
}

Outcome<Ahead> look_ahead(Client& client, const Place& place) {
  ASPEN_ASSERT(place.fence > 0);
  etcdserverpb::RangeRequest request;
  request.set_key(place.name + "/");
  request.set_range_end(prefix_end(place.name + "/"));
  request.set_sort_target(etcdserverpb::RangeRequest::CREATE);
  request.set_sort_order(etcdserverpb::RangeRequest::DESCEND);
  request.set_max_create_revision(place.fence);
  request.set_limit(2);  // the place itself, and who is directly before it
  const auto response = client.range(request);
  if (!response) return tl::unexpected(response.error());
  if (response->kvs_size() == 0 || response->kvs(0).key() != place.key) {
    return tl::unexpected(gone(place));
  }
  Ahead ahead{std::nullopt, response->header().revision()};
  if (response->kvs_size() > 1) ahead.next = response->kvs(1);
  return ahead;
}

Outcome<std::int64_t> wait_for_turn(Client& client, const Place& place,
                                    const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const auto ahead = look_ahead(client, place);
    if (ahead && !ahead->next) return ahead->revision;
    if (!ahead && !may_pass(ahead.error()) && ahead.error().reason != Reason::not_primary)
      return tl::unexpected(ahead.error());
    // Whatever keeps the watch from telling, such as a compaction: the keys are read again.
    const bool told =
        ahead && wait_for_delete(client, ahead->next->key(), ahead->revision, stop).has_value();
    if (!told) static_cast<void>(sleep_unless_stopped(stop, look_again_wait));
  }
  return 0;
}

PlaceGuard::PlaceGuard(Client& client, const HeldLease& lease, Place place)
    : client_(client),
      place_(std::move(place)),
      with_lease_(lease.lost(), Lose{lost_}),
      thread_([this](const std::stop_token& stop) {
        name_this_thread("guard-place");
        watch_until(stop);
      }) {}

void PlaceGuard::watch_until(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const auto ahead = look_ahead(client_, place_);
    if (!ahead && ahead.error().code == Code::not_found) {
      lost_.request_stop();
      return;
    }
    // Without an answer the lease decides.
    const bool watched =
        ahead && wait_for_delete(client_, place_.key, ahead->revision, stop).has_value();
    if (!watched) static_cast<void>(sleep_unless_stopped(stop, look_again_wait));
  }
}

}  // namespace aspen::client
