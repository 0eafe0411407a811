// One HTTP/1.1 connection: its requests are handled one after the other. It knows no socket, thread
// or clock, so that tests and fuzzers can drive it.
//
// Owner: the Connection. Thread: the server's. Bounds: the parser's and the handler's for a
// request; pipelined_bytes_max and one read for those that follow; a timeout for stalled and for
// idle clients.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "node/base/time.h"
#include "node/net/http/http1_parser.h"
#include "node/net/http/request_handler.h"
#include "node/net/http/session.h"

namespace aspen::net::http {

// For a whole request in Mode::probes.
inline constexpr Duration probe_request_time = std::chrono::seconds(5);

class Http1Session final : public Session {
 public:
  Http1Session(ConnectionState connection, Instant now);
  Http1Session(const Http1Session&) = delete;
  Http1Session& operator=(const Http1Session&) = delete;

  void receive(std::string_view bytes, Instant now) override;
  [[nodiscard]] bool listens() const override;
  [[nodiscard]] bool expects_rest() const override;
  [[nodiscard]] bool produce(std::string& output, std::size_t bytes_max) override;
  [[nodiscard]] bool over() const override;
  void go_away() override;
  void cancel_requests() override;
  [[nodiscard]] Instant due() const override;
  void on_time(Instant now) override;
  void on_slow_reader(Instant now) override { last_moved_ = now; }

 private:
  [[nodiscard]] bool probes() const noexcept { return connection_.server.mode == Mode::probes; }
  void count_held();
  void parse();
  void begin_request();
  void reject(int status, const std::string& reason);
  void close();
  [[nodiscard]] bool respond(std::string& output, std::size_t bytes_max);
  void write_headers(const Response& response, std::string& output);
  [[nodiscard]] BodyChunk write_body(std::string& output, std::size_t bytes_max);
  void end_response();

  ConnectionState connection_;
  Http1Parser parser_;
  std::string unparsed_;
  HeldBytes held_;                           // for `unparsed_`
  std::unique_ptr<RequestHandler> handler_;  // of the request whose headers have been read
  std::string own_output_;                   // 100 Continue, or a rejection; it goes first
  const Instant opened_;
  Instant last_moved_;  // bytes, in either direction
  bool moved_ = false;  // since then
  bool request_complete_ = false;
  bool headers_sent_ = false;
  std::size_t chunk_left_ = 0;  // of the response's chunk that has begun
  bool chunked_ = false;
  bool last_request_;
  bool closing_ = false;  // nothing follows but `own_output_`
};

}  // namespace aspen::net::http
