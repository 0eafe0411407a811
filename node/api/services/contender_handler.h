// The long poll of Lock and Campaign: it waits until its client is the first under a name.
//
// Owner: the call. Thread: any.
#pragma once

#include <functional>
#include <memory>

#include "node/api/rpc/call.h"
#include "node/api/services/contender.h"

namespace aspen::services {

class ContenderHandler final : public rpc::StreamHandler {
 public:
  using Respond = std::function<void(const pipeline::Reply<FirstPlace>&)>;
  ContenderHandler(const rpc::CallPtr& call, Candidacy candidacy, Respond respond);

  void on_open() override { contender_->enter(); }
  // A client that has left leaves no key behind. One that gets an error from this node keeps its
  // position, so that it can continue at another member.
  void on_closed(const Error& why) override;

 private:
  const std::shared_ptr<Contender> contender_;
};

}  // namespace aspen::services
