// A member on a loopback port, whose services answer as a test says.
#pragma once

#include <grpcpp/grpcpp.h>

#include <memory>
#include <string>
#include <utility>

#include "node/client/client.h"

namespace aspen::client {

class FakeMember {
 public:
  // `port` 0: any free one.
  explicit FakeMember(::grpc::Service& service, int port = 0) {
    ::grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:" + std::to_string(port),
                             ::grpc::InsecureServerCredentials(), &port_);
    builder.RegisterService(&service);
    server_ = builder.BuildAndStart();
  }
  ~FakeMember() { stop(); }
  FakeMember(const FakeMember&) = delete;
  FakeMember& operator=(const FakeMember&) = delete;

  // Its calls end, and nobody listens any more.
  void stop() { server_->Shutdown(std::chrono::system_clock::now()); }
  [[nodiscard]] std::string address() const { return "127.0.0.1:" + std::to_string(port_); }

 private:
  int port_ = 0;
  std::unique_ptr<::grpc::Server> server_;
};

inline std::unique_ptr<Client> client_of_members(std::vector<std::string> endpoints) {
  Options options;
  options.endpoints = std::move(endpoints);
  return std::move(*Client::create(options));
}

}  // namespace aspen::client
