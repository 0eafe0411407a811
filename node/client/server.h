// One endpoint of a cluster as gRPC sees it: a connection with a stub of each service, and what the
// failures of its calls mean to a caller. For this library alone.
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

#include "aspen/v1/access.grpc.pb.h"
#include "aspen/v1/actors.grpc.pb.h"
#include "aspen/v1/cluster.grpc.pb.h"
#include "aspen/v1/standby.grpc.pb.h"
#include "etcd/rpc.grpc.pb.h"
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
  std::unique_ptr<etcdserverpb::KV::Stub> kv;
  std::unique_ptr<etcdserverpb::Watch::Stub> watch;
  std::unique_ptr<etcdserverpb::Lease::Stub> lease;
  std::unique_ptr<etcdserverpb::Cluster::Stub> etcd_cluster;
  std::unique_ptr<etcdserverpb::Maintenance::Stub> maintenance;
  std::unique_ptr<aspen::v1::Cluster::Stub> cluster;
  std::unique_ptr<aspen::v1::Actors::Stub> actors;
  std::unique_ptr<etcdserverpb::Auth::Stub> auth;
  std::unique_ptr<aspen::v1::Access::Stub> access;
  std::unique_ptr<aspen::v1::Standby::Stub> standby;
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

// Makes one call. Its type does not name the response's, so the code around it is compiled once.
using Send =
    std::function<::grpc::Status(Server&, ::grpc::ClientContext&, google::protobuf::MessageLite&)>;

// A Send that needs a `Response`.
template <class Response>
struct Invoke {
  template <class Call>
  // NOLINTNEXTLINE(google-explicit-constructor)
  Invoke(Call call, const Transport::Message* sent = nullptr)
      : send([call](Server& to, ::grpc::ClientContext& context,
                    google::protobuf::MessageLite& response) {
          return call(to, context, static_cast<Response&>(response));
        }),
        request(sent) {}
  Send send;
  const Transport::Message* request;  // null: only gRPC can make the call
};

// A call together with the message that receives its response.
struct BoundCall {
  template <class Response>
  BoundCall(const Invoke<Response>& invoke, Response& into)
      : send(invoke.send), request(invoke.request), response(into) {}
  const Send& send;
  const Transport::Message* request;
  google::protobuf::MessageLite& response;
};

// One attempt at one endpoint, which connects and logs in as needed.
[[nodiscard]] Outcome<void> attempt(Servers& servers, std::size_t i, SystemTime deadline,
                                    BoundCall call);

}  // namespace aspen::client
