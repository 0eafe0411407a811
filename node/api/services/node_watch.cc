#include "node/api/services/node_watch.h"

#include <utility>

#include "node/api/services/aspen_codec.h"

namespace aspen::services {

void NodeWatch::on_open() {
  has_place_ = ports_.places.take();
  if (!has_place_) return stream_->end({Code::overloaded, "too many WatchNodes streams are open"});
  look();
  ports_.background.add(weak_from_this());
}

void NodeWatch::look() {
  {
    const std::lock_guard lock(mutex_);
    if (step_ != Step::idle) return;
    step_ = Step::looking;
  }
  pipeline::Caller caller = stream_->caller();
  caller.deadline = ports_.service.latest_deadline();
  ports_.service.view(std::move(caller), [self = shared_from_this()](auto&& view) {
    self->on_view(std::forward<decltype(view)>(view));
  });
}

void NodeWatch::on_view(Result<pipeline::Reply<pipeline::NodeView>>&& view) {
  if (!view) return stream_->end(view.error());
  if (view->body.phase == pipeline::Phase::stopping) {
    return stream_->end({Code::shutting_down, "the node is stopping"});
  }
  aspen::v1::WatchNodesResponse now;
  encode_nodes(view->body, now);
  const Bytes message = to_bytes(now);
  const std::lock_guard lock(mutex_);
  if (step_ == Step::closed) return;
  const bool changed = sent_ != message;
  step_ = changed ? Step::sending : Step::idle;
  if (!changed) return;
  sent_ = message;
  stream_->send({message});
}

void NodeWatch::on_sent(std::size_t) {
  const std::lock_guard lock(mutex_);
  if (step_ == Step::sending) step_ = Step::idle;
}

void NodeWatch::on_closed(const Error&) {
  if (has_place_) ports_.places.give_back();
  const std::lock_guard lock(mutex_);
  step_ = Step::closed;
}

}  // namespace aspen::services
