#include "node/client/observer.h"

#include <algorithm>

#include "node/base/key_prefix.h"

namespace aspen::client {

Outcome<std::optional<mvccpb::KeyValue>> Observer::next(const std::stop_token& stop) {
  while (noted_.empty() && !stop.stop_requested()) {
    if (watch_ == nullptr) {
      if (const auto read = read_all(); !read) return tl::unexpected(read.error());
      continue;
    }
    const auto changes = watch_->next(stop);
    if (changes) {
      apply(*changes);
    } else if (changes.error().code == Code::compacted) {
      watch_.reset();
    } else {
      return tl::unexpected(changes.error());
    }
  }
  if (stop.stop_requested()) return std::nullopt;
  mvccpb::KeyValue holder = std::move(noted_.front());
  noted_.pop_front();
  return holder;
}

Outcome<void> Observer::read_all() {
  etcdserverpb::RangeRequest request;
  request.set_key(name_ + "/");
  request.set_range_end(prefix_end(name_ + "/"));
  const auto response = client_.range(request);
  if (!response) return tl::unexpected(response.error());
  places_.clear();
  for (const mvccpb::KeyValue& kv : response->kvs()) places_[kv.key()] = kv;
  note_holder();
  etcdserverpb::WatchCreateRequest range;
  range.set_key(request.key());
  range.set_range_end(request.range_end());
  range.set_start_revision(response->header().revision() + 1);
  watch_ = std::make_unique<Watch>(client_, range);
  return {};
}

void Observer::apply(const Watch::Changes& changes) {
  for (std::size_t i = 0; i < changes.size(); ++i) {
    const mvccpb::KeyValue& kv = changes[i].kv();
    if (changes[i].type() == mvccpb::Event::DELETE) {
      places_.erase(kv.key());
    } else {
      places_[kv.key()] = kv;
    }
    // Between the changes of one revision there was no holder.
    const bool whole =
        i + 1 == changes.size() || changes[i + 1].kv().mod_revision() != kv.mod_revision();
    if (whole) note_holder();
  }
}

void Observer::note_holder() {
  const auto oldest = std::ranges::min_element(
      places_, {}, [](const auto& place) { return place.second.create_revision(); });
  if (oldest == places_.end() || oldest->second.mod_revision() == told_) return;
  told_ = oldest->second.mod_revision();
  noted_.push_back(oldest->second);
}

}  // namespace aspen::client
