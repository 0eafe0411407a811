#include "node/api/services/node_watch.h"

#include "node/api/services/aspen_codec.h"

namespace aspen::services {

void NodeWatch::on_tick() {
  {
    const std::lock_guard lock(mutex_);
    if (step_ != Step::idle) return;
    step_ = Step::looking;
  }
  submit(call_, pipeline::GetStatus{},
         [self = shared_from_this()](const auto& view) { self->on_view(view.body); });
}

void NodeWatch::on_view(const pipeline::NodeView& view) {
  if (view.phase == pipeline::Phase::stopping) {
    return call_->end({Code::shutting_down, "the node is stopping"});
  }
  aspen::v1::WatchNodesResponse now;
  encode_nodes(view, now);
  const Bytes message = to_bytes(now);
  const std::lock_guard lock(mutex_);
  if (step_ == Step::closed) return;
  const bool changed = sent_ != message;
  step_ = changed ? Step::sending : Step::idle;
  if (!changed) return;
  sent_ = message;
  call_->send({message});
}

void NodeWatch::on_sent() {
  const std::lock_guard lock(mutex_);
  if (step_ == Step::sending) step_ = Step::idle;
}

void NodeWatch::on_closed(const Error&) {
  limit_.give_back();
  const std::lock_guard lock(mutex_);
  step_ = Step::closed;
}

}  // namespace aspen::services
