// What carries the calls of a client in place of gRPC, so that a simulator can run the programs
// that are built on it. The type of a request names its method.
//
// Thread: any; calls block.
#pragma once

#include <chrono>
#include <memory>
#include <stop_token>
#include <string>

#include "node/client/client.h"

namespace aspen::client {

using SystemTime = std::chrono::system_clock::time_point;

// One Watch call to one member.
class WatchStream {
 public:
  enum class Got { answer, nothing_yet, end };

  virtual ~WatchStream() = default;

  [[nodiscard]] virtual const std::string& server() const noexcept = 0;
  // Nothing comes any more once `stop` is requested.
  [[nodiscard]] virtual Got next(const std::stop_token& stop, SystemTime by,
                                 etcdserverpb::WatchResponse& response) = 0;
  // Answered like a change, without one, if all changes have been told.
  virtual void ask_progress() = 0;
  // Why it is over. Precondition: next() gave `end`, or it was cancelled.
  [[nodiscard]] virtual Failure end() = 0;
};

class Transport {
 public:
  using Message = google::protobuf::MessageLite;

  // Returns with the first response.
  [[nodiscard]] virtual Outcome<void> call(const std::string& endpoint, const Message& request,
                                           Message& response, SystemTime by) = 0;
  [[nodiscard]] virtual std::unique_ptr<WatchStream> watch(
      const std::string& endpoint, const etcdserverpb::WatchCreateRequest& range) = 0;
  [[nodiscard]] virtual Outcome<etcdserverpb::SnapshotResponse> snapshot(
      const std::string& endpoint, const Client::TakePiece& take) = 0;

 protected:
  ~Transport() = default;
};

// Of the first method that takes this type of request, such as "/etcdserverpb.KV/Range".
[[nodiscard]] std::string method_path(const Transport::Message& request);

}  // namespace aspen::client
