#include "node/api/services/election_observer.h"

#include <algorithm>
#include <utility>

#include "etcd/kv.pb.h"
#include "node/api/services/contender.h"
#include "node/base/assert.h"
#include "node/wire/etcd_codec.h"

namespace aspen::services {
namespace {

constexpr kv::Revision look_for_nothing = -1;

}  // namespace

void set_leader(kv::RangeResponse&& found, v3electionpb::LeaderResponse& out) {
  etcdserverpb::RangeResponse encoded;
  wire::encode(std::move(found), encoded);
  ASPEN_ASSERT(encoded.kvs_size() > 0);
  *out.mutable_kv() = std::move(*encoded.mutable_kvs(0));
}

void ElectionObserver::on_sent() {
  const std::lock_guard lock(mutex_);
  ASPEN_ASSERT(!untaken_.empty());
  if (watches_ != nullptr && untaken_.front() > 0) watches_->taken(untaken_.front());
  untaken_.pop_front();
}

// ---- who is the first

void ElectionObserver::look(kv::Revision revision) {
  kv::RangeRequest request = first_under(name_);
  request.revision = revision;
  const auto done = [this, self = shared_from_this(), revision](auto&& found) {
    if (found) return on_looked(revision, std::move(*found));
    if (revision != 0 && found.error().code == Code::compacted) return look(0);
    call_->end(found.error());
  };
  call_->pipeline().submit(std::move(request), call_->context(), done);
}

void ElectionObserver::on_looked(kv::Revision revision,
                                 pipeline::Reply<kv::RangeResponse>&& found) {
  const kv::Revision at = revision != 0 ? revision : found.header.revision;
  const std::lock_guard lock(mutex_);
  if (watches_ == nullptr) return;
  header_.term = std::max(header_.term, found.header.term);
  if (found.body.kvs.empty()) return watch_candidates(at + 1);
  const std::string key = found.body.kvs[0].key;
  v3electionpb::LeaderResponse response;
  set_leader(std::move(found.body), response);
  untaken_.push_back(0);
  send(std::move(response), at);
  watch_leader(key, at + 1);
}

// ---- the watch

void ElectionObserver::watch_leader(const std::string& key, kv::Revision from) {
  WatchSpec spec;
  spec.key = key;
  spec.start_revision = from;
  watch(std::move(spec));
  watched_ = Watched::leader;
}

void ElectionObserver::watch_candidates(kv::Revision from) {
  const kv::RangeRequest all = first_under(name_);
  WatchSpec spec;
  spec.key = all.key;
  spec.range_end = all.range_end;
  spec.start_revision = from;
  spec.deletes = false;
  watch(std::move(spec));
  watched_ = Watched::candidates;
}

void ElectionObserver::watch(WatchSpec spec) {
  spec.id = ++watch_;
  const auto created = call_->pipeline().create_watch(*watches_, std::move(spec), call_->context());
  if (!created) call_->end(created.error());
}

void ElectionObserver::stop_watch() {
  watches_->cancel(watch_);
  watched_ = Watched::nothing;
}

void ElectionObserver::deliver(std::vector<WatchMessage>&& messages) noexcept {
  kv::Revision next = look_for_nothing;
  {
    const std::lock_guard lock(mutex_);
    if (watches_ == nullptr) return;
    for (const WatchMessage& message : messages) {
      const std::size_t before = untaken_.size();
      next = std::max(next, take(message));
      // The client takes the node's message with the last that was made of it.
      if (untaken_.size() > before) {
        untaken_.back() = message.size_bytes();
      } else {
        watches_->taken(message.size_bytes());
      }
    }
  }
  if (next != look_for_nothing) look(next);
}

kv::Revision ElectionObserver::take(const WatchMessage& message) {
  header_.term = std::max(header_.term, message.term);
  if (message.refusal.code != Code::ok) call_->end(message.refusal);
  // Of a watch that was given up, perhaps.
  if (watched_ == Watched::nothing || message.id != watch_) return look_for_nothing;
  if (message.compact_revision != 0) {
    stop_watch();
    return 0;
  }
  etcdserverpb::WatchResponse told;
  for (const Bytes& encoded : message.events) {
    etcdserverpb::WatchResponse piece;
    const bool whole = piece.ParseFromArray(encoded.data(), static_cast<int>(encoded.size()));
    ASPEN_ASSERT(whole);
    told.MergeFrom(piece);
  }
  for (mvccpb::Event& event : *told.mutable_events()) {
    const kv::Revision revision = event.kv().mod_revision();
    if (event.type() == mvccpb::Event::DELETE) {
      stop_watch();
      return revision;
    }
    const std::string key = event.kv().key();
    v3electionpb::LeaderResponse response;
    *response.mutable_kv() = std::move(*event.mutable_kv());
    untaken_.push_back(0);
    send(std::move(response), revision);
    if (watched_ == Watched::candidates) {
      stop_watch();
      watch_leader(key, revision + 1);
      return look_for_nothing;
    }
  }
  return look_for_nothing;
}

void ElectionObserver::send(v3electionpb::LeaderResponse&& response, kv::Revision revision) {
  pipeline::Header header = header_;
  header.revision = revision;
  set_header(header, *response.mutable_header());
  call_->send({to_bytes(response)});
}

}  // namespace aspen::services
