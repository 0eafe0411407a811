// One endpoint of a cluster as gRPC sees it: a connection, and what the failures of its calls mean
// to a caller. For this library alone.
//
// Thread: any.
#pragma once

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/client/client.h"
#include "node/client/connect_failure.h"
#include "node/client/http_proxy.h"
#include "node/client/login.h"
#include "node/client/reconnect_poller.h"
#include "node/client/transport.h"

namespace aspen::client {

struct Server {
  std::string name;  // without its scheme
  std::optional<HttpProxy> proxy;
  Security security = Security::plain;
  Shown shown = Shown::nothing;
  std::string ca_pem;
  std::shared_ptr<::grpc::Channel> channel;
  // Started by the first failed connection attempt.
  std::unique_ptr<ReconnectPoller> poller = std::make_unique<ReconnectPoller>();
};

// All that a client may ask.
struct Servers {
  explicit Servers(const Credentials& credentials) : login(credentials) {}
  Login login;
  std::vector<Server> all;
  Duration timeout{};                // of a call
  std::atomic<std::size_t> next{0};  // the one that is asked first
  Transport* transport = nullptr;    // if set, the servers have only names
};

// As Client::create().
[[nodiscard]] Outcome<std::unique_ptr<Servers>> open_servers(const Options& options);

// Blocks until the server is connected, its connection attempt has failed, or `by`. What it gives
// is why there is no connection.
[[nodiscard]] std::optional<Failure> connect(Server& server, SystemTime by);

// Of a call to it that is over. Precondition: not status.ok().
[[nodiscard]] Failure failure_of(const Server& server, const ::grpc::ClientContext& context,
                                 const ::grpc::Status& status);

// Calls the unary method that takes this type of request.
[[nodiscard]] ::grpc::Status call_unary(const Server& server, ::grpc::ClientContext& context,
                                        const Transport::Message& request,
                                        Transport::Message& response);

// Makes a call that is more than call_unary(), such as a stream.
using Send = std::function<::grpc::Status(Server&, ::grpc::ClientContext&)>;

struct MethodCall {
  const Transport::Message& request;
  Transport::Message& response;
  Send send{};  // empty: call_unary()
};

// One attempt at one endpoint, which connects and logs in as needed.
[[nodiscard]] Outcome<void> attempt(Servers& servers, std::size_t i, SystemTime deadline,
                                    const MethodCall& call);

}  // namespace aspen::client
