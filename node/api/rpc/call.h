// One call of one operation, unary or streaming, over gRPC or JSON: the only thing that a service
// sees of its client.
//
// A service may use it from any thread, while the connection lives on the server's thread and has
// no locks. So the call queues what the service does and posts it to that thread. It also
// guarantees that a call ends exactly once, whether the service ends it, the client leaves or the
// server stops.
//
// Owner: shared. It keeps itself alive until its transport has detached and its end has run. After
// its end every method is a no-op, so a service may hold it longer than the server lives. Nothing
// blocks. Bound: the service's; it asks for each request, and hears when a message has been sent.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "node/api/pipeline/request_context.h"
#include "node/api/rpc/fair_queue.h"
#include "node/api/rpc/status.h"
#include "node/base/bytes.h"
#include "node/base/error.h"
#include "node/base/time.h"
#include "node/net/http/executor.h"
#include "node/observability/request_observer.h"

namespace aspen::pipeline {
class Pipeline;
}

namespace aspen::rpc {

struct Route;

// An encoded message in parts, so that an event for many watchers is encoded once and shared.
// Each part ends after a field, or after a field's length.
using Message = std::vector<Bytes>;
using MessageView = std::span<const Bytes>;

[[nodiscard]] inline std::size_t size_bytes(MessageView message) noexcept {
  std::size_t bytes = 0;
  for (const Bytes& part : message) bytes += part.size();
  return bytes;
}

// A service's side of a streaming call. Different methods may run on different threads at once.
class StreamHandler {
 public:
  virtual ~StreamHandler() = default;
  // The first call.
  virtual void on_open() = 0;
  virtual void on_request(std::string_view /*message*/) {}
  // The client sends no more requests, but may keep listening.
  virtual void on_half_close() {}
  // The oldest unsent message has been sent.
  virtual void on_sent() {}
  // The server is about to stop. False ends the call at once, with Code::shutting_down. True: the
  // handler has a last message, and ends the call soon.
  virtual bool on_stop() { return false; }
  // The last call. `why` is what end() was given, or Code::cancelled if the client has left.
  virtual void on_closed(const Error& /*why*/) {}
};

// The encoding that carries a call: gRPC or JSON. Thread: the server's.
class CallTransport {
 public:
  // Call::on_request() or Call::on_half_close() follows.
  virtual void read_next() = 0;
  // The message is valid until Call::on_written().
  virtual void write(MessageView message) = 0;
  // Like write(), for the next part of a unary call's response, which has `later_bytes` more. Each
  // part ends after a field of the response. A failure after the first one breaks the response off.
  virtual void write_part(MessageView part, std::size_t later_bytes) = 0;
  // With the response of a unary call, if it succeeded. Both are valid until Call::on_detached().
  virtual void finish(const Status& status, std::optional<MessageView> response) = 0;
  // Breaks off the message that is being written, and detaches.
  virtual void abort(const Status& /*status*/) {}

 protected:
  ~CallTransport() = default;
};

// What the calls of one connection share. Thread: the server's.
struct CallConnection {
  pipeline::ConnectionLogin login;
  std::shared_ptr<Flow> flow;  // of the last call
  auth::CallerPtr flow_of;     // null: the flow is the connection's own
  std::size_t refused_streams = 0;
};

// What the request's headers say.
struct CallMetadata {
  pipeline::RequestContext context{};  // the call sets its deadline and operation
  std::optional<Duration> timeout{};
  bool requires_leader = false;  // etcd's `hasleader: true`
  bool go_client = false;        // etcd's Go client, which retries by the text of a status
  std::shared_ptr<CallConnection> connection{};  // null: it shares nothing
  std::optional<observability::TraceParent> trace_parent{};
};

class Call final : public std::enable_shared_from_this<Call> {
 public:
  struct Parts {
    Route& route;
    CallTransport& transport;
    net::http::Executor& executor;
  };
  // Use start().
  Call(const Parts& parts, CallMetadata&& metadata);

  // ---- for the transport, on the server's thread

  // `request` is read before this returns; it is empty for a bidirectional stream. The call is
  // valid until on_detached(), and never uses the transport from inside one of these methods.
  [[nodiscard]] static Call& start(const Parts& parts, CallMetadata&& metadata,
                                   std::string_view request);
  void on_request(std::string_view message);
  void on_half_close();
  void on_written();
  // Nothing reaches the client any more.
  void on_detached();

  // ---- for the service, on any thread

  [[nodiscard]] pipeline::Pipeline& pipeline() const noexcept { return pipeline_; }
  // For a request that starts now. A unary call has one deadline; each request of a stream or a
  // long poll gets its own.
  [[nodiscard]] pipeline::RequestContext context() const;
  [[nodiscard]] bool ended() const;
  // Null if there is none. It may be used until the call has closed.
  [[nodiscard]] observability::RequestObserver* observer() const noexcept { return observer_; }
  [[nodiscard]] observability::Requester requester() const noexcept;
  // The keys of the request, for the observer.
  void note_keys(std::vector<observability::KeyAccess> keys);
  // The method may write, but this request does not. Call it before the request is submitted.
  void note_read_only() noexcept { read_only_ = true; }
  // Runs `action` unless the call has ended. Meanwhile the server cannot be destroyed.
  void unless_ended(const std::function<void()>& action);

  // Ends a unary call or a long poll. `encode` makes a response of that size, unless
  // the call has ended or the budget for unread responses is exhausted.
  void respond(std::size_t response_bytes, const std::function<Message()>& encode);
  // For a unary response that is too large for memory. `handler` sends parts of exactly
  // `response_bytes` together, holds at most `held_bytes` at a time, and then ends the call.
  void respond_in_parts(const std::shared_ptr<StreamHandler>& handler, std::size_t response_bytes,
                        std::size_t held_bytes);
  // Code::ok ends a stream after its messages. An error ends a call at once; only a message that is
  // being written still arrives. `status_of` defaults to the route's.
  void end(const Error& error, const StatusOf& status_of = nullptr);
  // Like end(), but a message that is being written is broken off and freed.
  void abort(const Error& error);

  [[nodiscard]] bool renews_leases() const noexcept;

  // For streams and long polls, from the route's handler.
  void attach(const std::shared_ptr<StreamHandler>& handler);
  // Asks for the next request. Precondition: the previous one has arrived.
  void receive();
  // The parts of a range count as unread responses: beyond that budget the call ends.
  void send(Message message);

  // The server is about to stop.
  void stop();

 private:
  void begin(std::string_view request);
  void admit(std::string_view request);
  void admit_later(std::string_view request);
  void find_flow(CallConnection& connection);
  void take_turn(std::string_view request);
  void serve(std::string_view request);
  void leave_queue(Instant now);
  void begin_with_leader(std::string_view request);
  void written(bool ok);
  void close();
  void report();
  [[nodiscard]] bool budgets_each_message() const noexcept;
  // Precondition: the lock is held.
  void drop_message(std::list<Message>::iterator message);
  // Preconditions: the lock is held, and no message is being written.
  void write_next();
  // Once, when `end_` is set and no message is left.
  void finish();

  Route& route_;
  pipeline::Pipeline& pipeline_;
  net::http::Executor& executor_;
  observability::RequestObserver* const observer_;
  const bool unary_;
  const Instant started_;
  StageTimer stages_;
  CallMetadata metadata_;  // constant once the handler runs
  std::atomic<bool> detached_{false};

  // The server's thread.
  CallTransport* transport_;    // null once detached
  std::shared_ptr<Call> self_;  // until close()
  bool writing_ = false;
  bool finished_ = false;       // the transport has the end
  std::shared_ptr<Flow> flow_;  // from admission until close()
  FairQueue::Ticket ticket_;
  Duration held_for_{};             // by the fair queue
  std::size_t request_bytes_ = 0;   // in the budget for requests
  std::size_t received_bytes_ = 0;  // of the first request
  std::size_t streamed_bytes_ = 0;
  bool has_turn_ = false;  // it has entered the fair queue
  bool read_only_ = false;
  bool holds_stream_ = false;  // as the observer was told

  mutable std::mutex mutex_;  // guards the rest, until `end_` is set
  std::shared_ptr<StreamHandler> handler_;
  bool open_ = false;            // on_open() has returned
  std::list<Message> messages_;  // the first is being written
  std::optional<Error> end_;
  Status status_;
  std::optional<Message> response_;
  std::size_t parts_budget_bytes_ = 0;  // taken for all parts of a unary response; 0: it has none
  std::size_t unwritten_bytes_ = 0;     // of these parts
  std::vector<observability::KeyAccess> keys_;
};

using CallPtr = std::shared_ptr<Call>;

}  // namespace aspen::rpc
