#include "node/api/rpc/open_streams.h"

#include <utility>
#include <vector>

#include "node/api/rpc/call.h"
#include "node/api/rpc/failures.h"
#include "node/replica/errors.h"

namespace aspen::rpc {

// One for each time that the node is asked. It may call when the server is gone.
class OpenStreams::LeaderWatch final : public WatchSink {
 public:
  explicit LeaderWatch(OpenStreams* owner) : owner_(owner) {}

  void deliver(std::vector<WatchMessage>&&) noexcept override {}
  void end(const Error& error) noexcept override {
    const std::lock_guard lock(mutex_);
    if (owner_ != nullptr) std::exchange(owner_, nullptr)->on_no_leader(error);
  }
  void on_opened(Result<pipeline::Reply<std::shared_ptr<pipeline::WatchSession>>>&& opened) {
    if (!opened) return end(opened.error());
    const std::lock_guard lock(mutex_);
    if (owner_ != nullptr) owner_->on_leader_watched(std::move(opened->body));
  }
  void forget_owner() {
    const std::lock_guard lock(mutex_);
    owner_ = nullptr;
  }

 private:
  std::mutex mutex_;
  OpenStreams* owner_;  // null: it is gone, or the watch has ended
};

OpenStreams::~OpenStreams() {
  // Waits for a call of the node that is under way.
  if (leader_watch_ != nullptr) leader_watch_->forget_owner();
}

std::optional<Error> OpenStreams::add(const std::shared_ptr<Call>& stream,
                                      pipeline::LeaderNeeded leader) {
  std::shared_ptr<LeaderWatch> asks;
  {
    const std::lock_guard lock(mutex_);
    if (ended_) return Error{Code::shutting_down, "the node is stopping"};
    if (streams_.size() >= streams_max_) return too_many_streams;
    streams_.emplace(stream.get(), Entry{stream, leader, ++added_});
    if (leader == pipeline::LeaderNeeded::yes && !std::exchange(leader_watched_, true)) {
      leader_watch_ = asks = std::make_shared<LeaderWatch>(this);
    }
  }
  if (asks == nullptr) return std::nullopt;
  pipeline_.submit(
      pipeline::OpenWatchSession{asks, pipeline::LeaderNeeded::yes}, {pipeline_.latest_deadline()},
      [asks](auto&& opened) { asks->on_opened(std::forward<decltype(opened)>(opened)); });
  return std::nullopt;
}

void OpenStreams::remove(Call& stream) {
  Entry last;
  const std::lock_guard lock(mutex_);
  const auto at = streams_.find(&stream);
  if (at == streams_.end()) return;
  last = std::move(at->second);
  streams_.erase(at);
}

void OpenStreams::end_all() {
  std::map<Call*, Entry> streams;
  std::shared_ptr<pipeline::WatchSession> leader_session;  // closed outside of the lock
  {
    const std::lock_guard lock(mutex_);
    ended_ = true;
    streams = streams_;
    leader_session = std::move(leader_session_);
  }
  for (const auto& [_, each] : streams) each.stream->stop();
}

void OpenStreams::on_leader_watched(std::shared_ptr<pipeline::WatchSession>&& session) {
  const std::lock_guard lock(mutex_);
  if (!ended_) leader_session_ = std::move(session);
}

void OpenStreams::on_no_leader(const Error& error) {
  std::map<std::uint64_t, std::shared_ptr<Call>> ending;
  std::shared_ptr<pipeline::WatchSession> leader_session;  // closed outside of the lock
  {
    const std::lock_guard lock(mutex_);
    leader_watched_ = false;
    leader_session = std::move(leader_session_);
    for (const auto& [_, each] : streams_) {
      if (error == replica::error_fallen_behind && each.stream->renews_leases()) continue;
      if (each.leader == pipeline::LeaderNeeded::yes) ending[each.number] = each.stream;
    }
  }
  for (const auto& [_, stream] : ending) stream->end(error);
}

}  // namespace aspen::rpc
