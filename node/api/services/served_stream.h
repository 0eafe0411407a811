// pipeline::Stream over any server: carries the messages of a StreamHandler, and ends with its
// client, with the server, and without a leader if the client wants one.
//
// A server derives from it for methods whose `serve` is not a ServeCall, and makes it by
// std::make_shared. Owner: itself, from begin() to closed(). Thread: any; the server tells one
// thing of a kind at a time. Bound: the handler's; one message is with the server at a time.
#pragma once

#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>

#include "node/api/pipeline/stream.h"
#include "node/api/services/call_head.h"
#include "node/api/services/served_method.h"

namespace aspen::services {

class ServedStream : public pipeline::Stream, public std::enable_shared_from_this<ServedStream> {
 public:
  [[nodiscard]] const pipeline::Caller& caller() const noexcept final { return caller_; }
  void receive() final;
  void send(pipeline::StreamMessage message) final;
  void end(const Error& error) final;
  // The server is about to stop: the stream ends soon.
  void stop();

 protected:
  ServedStream(ServedMethod& method, const CallHead& head);

  // ---- what the server tells
  // Once, first. `request` is the only one of a method that has one, else empty.
  void begin(std::string_view request);
  // The answer to a start_read(): a request, or that the client says no more.
  void received(std::string_view request);
  void half_closed();
  // The answer to a start_write(): the client's side has room for another message, or is gone.
  void written(bool ok);
  // The client has gone, or its time is over.
  void cancel() { end(Error{Code::cancelled}); }
  // The last, after finish(): the server touches the stream no more.
  void closed();

 private:
  // ---- what the server does. Called under the lock, so that nothing is told from inside.
  virtual void start_read() = 0;
  // The message is valid until written(). False: it goes with the end, and no written() follows.
  [[nodiscard]] virtual bool start_write(const pipeline::StreamMessage& message) = 0;
  // Once, with no write under way; nothing follows but closed().
  virtual void finish(const pipeline::Status& status) = 0;

  void refuse_unserved();
  // Preconditions: the lock is held; nothing is being written.
  void write_next();
  void finish_with(const Error& error);

  ServedMethod& method_;
  const Instant started_;
  const pipeline::Caller caller_;
  const pipeline::LeaderNeeded leader_;
  std::shared_ptr<ServedStream> self_;                // until closed()
  std::shared_ptr<pipeline::StreamHandler> handler_;  // null: the stream was refused

  std::mutex mutex_;                              // of what follows
  std::deque<pipeline::StreamMessage> messages_;  // the first is with the server
  std::optional<Error> end_;                      // how to finish when there are none
  bool open_ = false;                             // on_open() has returned
};

}  // namespace aspen::services
