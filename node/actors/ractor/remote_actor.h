// An actor of a ractor node as a Ref like any other:
//
//   RemoteActor remote(node, found.id);
//   ActorRef counter(remote);
//   counter.tell(Cast{"Add", ArgumentWriter().number(std::uint64_t{42}).take()});
//
// It outlives the refs made of it. Any thread.
#pragma once

#include <utility>

#include "node/actors/ractor/messages.h"

namespace aspen::ractor {

class RemoteActor final : public actor::RemoteActor<ActorProtocol> {
 public:
  // The other side is told the timeout of a call; who asks waits for its own.
  RemoteActor(NodeRef node, ActorId id, Duration timeout = std::chrono::seconds(10))
      : node_(node), id_(id), timeout_(timeout) {}

  using actor::RemoteActor<ActorProtocol>::send;
  Result<void> send(Cast&& cast) noexcept override {
    SendCast message{id_, std::move(cast)};
    const Result<void> sent = node_.tell(std::move(message));
    if (!sent) cast = std::move(message.cast);  // NOLINT(bugprone-use-after-move): not taken
    return sent;
  }
  Result<void> send(Call&& call, actor::Responder<std::string>&& responder) noexcept override {
    SendCall message{id_, std::move(call), timeout_};
    const Result<void> sent = node_.request(std::move(message), std::move(responder));
    if (!sent) call = std::move(message.call);  // NOLINT(bugprone-use-after-move): not taken
    return sent;
  }

 private:
  NodeRef node_;
  ActorId id_;
  Duration timeout_;
};

}  // namespace aspen::ractor
