// One call of a method as a server carries it, with a client that says one request and takes all
// answers. It aborts the program when the service ends a call twice, refuses without a status, or
// answers with bytes that are not the method's answer.
//
// Owner: who makes it, until the node has stopped. Thread: that of the simulated world.
#pragma once

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "node/actor/sim_system.h"
#include "node/api/pipeline/method.h"

namespace aspen::fuzz {

// An empty one.
[[nodiscard]] std::unique_ptr<google::protobuf::Message> message_of(
    const google::protobuf::Descriptor& type);
// Precondition: a service declares it.
[[nodiscard]] const google::protobuf::MethodDescriptor& declared(const pipeline::MethodName& name);

class PlayedCall final : public pipeline::Call,
                         public pipeline::Stream,
                         public std::enable_shared_from_this<PlayedCall> {
 public:
  PlayedCall(actor::SimWorld& world, const pipeline::Method& method, pipeline::Caller caller);

  void start(std::string_view request);
  // The client goes. A stream ends by that; a call is still the service's to end.
  void leave();

  [[nodiscard]] bool answered() const noexcept { return answers_ > 0; }
  [[nodiscard]] bool ended() const noexcept { return end_.has_value(); }

 private:
  [[nodiscard]] const pipeline::Caller& caller() const noexcept override { return caller_; }
  [[nodiscard]] bool finished() const noexcept override { return false; }
  void answer(std::size_t size_bytes, const Write& write) override;
  void refuse(const Error& error, const pipeline::StatusOf& status_of) override;
  void refuse(const Error& error) override { refuse(error, method_.status_of); }

  void receive() override;
  void send(pipeline::StreamMessage message) override;
  void end(const Error& error) override;

  void take(const std::string& answer);
  // Tells the stream's handler later, since it may be holding a lock, and only while it is open.
  void tell(std::function<void(pipeline::StreamHandler&)> what);

  actor::SimWorld& world_;
  const pipeline::Method& method_;
  const pipeline::Caller caller_;
  std::optional<std::string> unread_;  // the request of a stream that has to ask for it
  std::shared_ptr<pipeline::StreamHandler> handler_;  // until it is closed
  std::size_t answers_ = 0;
  std::optional<Error> end_;
};

}  // namespace aspen::fuzz
