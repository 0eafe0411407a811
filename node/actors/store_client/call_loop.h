// What the store client's thread does: it connects, logs in, sends requests, and retries them.
//
// Owner: the client. Thread: the poller's; it blocks only to read certificate and token files.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/actors/store/backend.h"
#include "node/actors/store_client/grpc_connection.h"
#include "node/actors/store_client/store_client.h"
#include "node/net/tcp/address.h"
#include "node/port/transport.h"

namespace aspen::net {

struct StoreEndpoint {
  tcp::HostPort address;
  bool tls = false;
};

// Possible errors: those of read_written_text(), invalid_argument.
[[nodiscard]] Result<std::string> read_token(const std::string& path);

class CallLoop {
 public:
  CallLoop(Transport& transport, StoreClientOptions options, std::vector<StoreEndpoint> endpoints);

  void add(store::Request request, store::Done done, Instant now);
  // After each wait of the poller. Returns how long the next wait may last.
  [[nodiscard]] Duration step(Instant now);

 private:
  struct Call {
    store::Request request;
    store::Done done;
    Instant deadline;
    Instant sent_at = {};
    std::uint64_t login = 0;  // the number of the login whose token it has
    bool token_refused = false;
  };
  struct Link {
    std::unique_ptr<GrpcConnection> connection;
    Instant opened_at;
    Instant heard_at = {};
    std::map<GrpcConnection::CallId, Call> calls = {};
    std::optional<GrpcConnection::CallId> login = {};
    bool retired = false;  // it takes no more calls, and is closed after its last one
  };

  void connect(Instant now);
  void check(Link& link, Instant now);
  void retire(Link& link, const Error& why, Instant now);
  void note_failure(const Error& why, Instant now);
  [[nodiscard]] bool log_in(Link& link, Instant now);
  void on_login(Link& link, const Result<std::string>& reply, Instant now);
  void on_news(Link& link, GrpcConnection::CallId id, const Result<std::string>& news, Instant now);
  void retry_or_fail(Call call, const Error& why);
  void send_waiting(Link& link, Instant now);
  void expire(Instant now);
  void fail_waiting(const Error& why);

  Transport& transport_;
  StoreClientOptions options_;
  std::vector<StoreEndpoint> endpoints_;
  std::size_t next_endpoint_ = 0;
  std::list<Link> links_;  // only the last one may be in use
  std::deque<Call> waiting_;
  std::size_t failures_ = 0;  // of connections, since the last reply
  std::size_t refusals_ = 0;  // consecutive failures of TLS
  Error last_failure_{Code::unavailable, "no endpoint answered in time"};
  Instant connect_at_;
  Instant expire_at_;
  std::string token_;
  Instant token_until_;
  std::uint64_t logins_ = 0;
};

}  // namespace aspen::net
