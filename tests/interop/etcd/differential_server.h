// One of the two servers that are compared: its calls and streams, all on one thread. gRPC's
// operations end in a Loop, which tells them so.
#pragma once

#include <google/protobuf/message.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "node/base/assert.h"

namespace aspen::interop {

inline constexpr std::size_t servers = 2;  // etcd, Aspen
using Stubs = std::array<grpc::GenericStub*, servers>;
using Difference = std::optional<std::string>;  // for people

class Loop {
 public:
  using Ended = std::function<void(bool ok)>;  // of an operation; it stays where it is until then

  ~Loop();
  [[nodiscard]] grpc::CompletionQueue& queue() { return queue_; }

  // Tells of operations until `reached()`; false if that takes longer.
  template <class Reached>
  [[nodiscard]] bool until(const Reached& reached, std::chrono::milliseconds limit) {
    const auto by = std::chrono::system_clock::now() + limit;
    while (!reached()) {
      if (!one(by)) return false;
    }
    return true;
  }

 private:
  [[nodiscard]] bool one(std::chrono::system_clock::time_point by);
  grpc::CompletionQueue queue_;
};

struct Answer {
  grpc::Status status;
  grpc::ByteBuffer body;
};

class Call {
 public:
  Call(grpc::GenericStub& stub, const std::string& path, const grpc::ByteBuffer& request,
       Loop& loop);
  [[nodiscard]] bool answered() const { return answered_; }
  // Precondition: answered.
  [[nodiscard]] Answer& answer() {
    ASPEN_ASSERT(answered_);
    return answer_;
  }

 private:
  grpc::ClientContext context_;
  Loop::Ended ended_ = [this](bool) { answered_ = true; };
  Answer answer_;
  bool answered_ = false;
  std::unique_ptr<grpc::GenericClientAsyncResponseReader> reader_;
};

// A stream in both directions.
class Stream {
 public:
  using Received = std::function<void(const grpc::ByteBuffer&)>;
  Stream(grpc::GenericStub& stub, const std::string& path, Received received, Loop& loop);
  ~Stream();

  void send(grpc::ByteBuffer message);
  // Whether the server has ended it; `status` says why.
  [[nodiscard]] bool ended() const { return finished_; }
  [[nodiscard]] const grpc::Status& status() const { return status_; }

 private:
  void write_next();
  void read_next();
  void finish();

  Loop& loop_;
  Received received_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::GenericClientAsyncReaderWriter> stream_;
  std::deque<grpc::ByteBuffer> unsent_;
  grpc::ByteBuffer read_;
  grpc::Status status_;
  bool writing_ = true;  // at first, the start
  bool reading_ = false;
  bool finishing_ = false;
  bool finished_ = false;
  Loop::Ended started_;
  Loop::Ended written_;
  Loop::Ended was_read_;
  Loop::Ended has_finished_;
};

// The bytes of a message, for either server.
[[nodiscard]] grpc::ByteBuffer encoded(const google::protobuf::Message& message);
void decode(const grpc::ByteBuffer& bytes, google::protobuf::Message& message);

[[nodiscard]] std::shared_ptr<grpc::Channel> connect(const std::string& endpoint);

}  // namespace aspen::interop
