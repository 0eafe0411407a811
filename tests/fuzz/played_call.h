// The transport of one call, for a client that sends one request and takes all responses. It aborts
// the program when a call ends twice, fails without a status, or responds with bytes that are not
// the method's response.
//
// Owner: the fuzz target, until the node has stopped. Thread: the simulation's.
#pragma once

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "node/actors/runtime/sim_system.h"
#include "node/api/rpc/route.h"

namespace aspen::fuzz {

struct MethodName {
  std::string service;
  std::string method;
};

// An empty one.
[[nodiscard]] std::unique_ptr<google::protobuf::Message> message_of(
    const google::protobuf::Descriptor& type);
// Precondition: a service declares it.
[[nodiscard]] const google::protobuf::MethodDescriptor& declared(const MethodName& name);

class PlayedCall final : private rpc::CallTransport, private net::http::Executor {
 public:
  PlayedCall(actor::SimWorld& world, rpc::Route& route) : world_(world), route_(route) {}

  void start(std::string_view request);
  // The client leaves a stream or a long poll. A unary call is still the service's to end.
  void leave();

  [[nodiscard]] bool answered() const noexcept { return answers_ > 0; }
  [[nodiscard]] bool ended() const noexcept { return holds() == 0; }

 private:
  void post(std::function<void()> task) override;
  void read_next() override;
  void write(rpc::MessageView message) override;
  void write_part(rpc::MessageView part, std::size_t) override { write(part); }
  void finish(const rpc::Status& status, std::optional<rpc::MessageView> response) override;
  void take(rpc::MessageView message);

  actor::SimWorld& world_;
  rpc::Route& route_;
  rpc::Call* call_ = nullptr;          // until it is detached
  std::optional<std::string> unread_;  // the request of a stream that has to ask for it
  std::size_t answers_ = 0;
};

}  // namespace aspen::fuzz
