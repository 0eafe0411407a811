// A member on a loopback port, whose services answer as a test says.
#pragma once

#include <grpcpp/grpcpp.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "node/client/client.h"
#include "node/wire/etcd_names.h"

namespace aspen::client {

class FakeMember {
 public:
  // `port` 0: any free one.
  explicit FakeMember(::grpc::Service& service, int port = 0,
                      const std::shared_ptr<::grpc::ServerCredentials>& credentials =
                          ::grpc::InsecureServerCredentials()) {
    ::grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:" + std::to_string(port), credentials, &port_);
    builder.RegisterService(&service);
    server_ = builder.BuildAndStart();
  }
  ~FakeMember() { stop(); }
  FakeMember(const FakeMember&) = delete;
  FakeMember& operator=(const FakeMember&) = delete;

  // Its calls end, and nobody listens any more.
  void stop() { server_->Shutdown(std::chrono::system_clock::now()); }
  [[nodiscard]] std::string address() const { return "127.0.0.1:" + std::to_string(port_); }
  [[nodiscard]] int port() const { return port_; }

 private:
  int port_ = 0;
  std::unique_ptr<::grpc::Server> server_;
};

using FakeAnswer = std::function<::grpc::Status(::grpc::ServerContext&)>;

// Refuses as our servers do: with the name of the code beside the status.
inline FakeAnswer refusing(Code code) {
  return [code](::grpc::ServerContext& context) {
    context.AddTrailingMetadata(wire::code_metadata, aspen::to_string(code));
    return ::grpc::Status(::grpc::StatusCode::UNAVAILABLE, "because");
  };
}
// Answers nothing until its client gives up.
inline ::grpc::Status hang(::grpc::ServerContext& context) {
  while (!context.IsCancelled()) std::this_thread::sleep_for(std::chrono::milliseconds(1));
  return ::grpc::Status::CANCELLED;
}

inline std::unique_ptr<Client> client_of_members(std::vector<std::string> endpoints) {
  Options options;
  options.endpoints = std::move(endpoints);
  return std::move(*Client::create(options));
}

}  // namespace aspen::client
