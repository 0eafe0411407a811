// The server behind an HTTP session, for the targets that play the client. Its methods answer at
// once.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "node/api/rpc/router.h"
#include "node/net/http/session.h"
#include "tests/api/fake_backend.h"
#include "tests/api/manual_executor.h"
#include "tests/contract/counting_telemetry.h"

namespace aspen::fuzz {

// `answer`: always the same; empty: the request.
class Echo final : public rpc::StreamHandler {
 public:
  Echo(rpc::CallPtr call, std::string_view answer) : call_(std::move(call)), answer_(answer) {}
  void on_open() override { call_->receive(); }
  void on_request(std::string_view message) override {
    call_->send({Bytes(answer_.empty() ? message : answer_)});
  }
  void on_half_close() override { call_->end({}); }
  void on_sent() override { call_->receive(); }

 private:
  const rpc::CallPtr call_;
  const std::string_view answer_;
};

class EchoServer {
 public:
  EchoServer() {
    static constexpr pipeline::Operation once{"fuzz.Echo", "Once"};
    static constexpr pipeline::Operation always{"fuzz.Echo", "Always", pipeline::Shape::bidi};
    add(once, {});
    add(always, {});
    // What clients of JSON can ask for: a count, and a lease.
    add(*pipeline::find_operation(pipeline::kv_service, "Range"), "\x20\x07");
    add(*pipeline::find_operation(pipeline::lease_service, "LeaseKeepAlive"), "\x10\x07");
  }

  // `check` is called with all that the client hears in one go. Afterwards each call has ended, and
  // holds nothing.
  template <class Session, class Check>
  void converse(std::string_view said, std::size_t piece_bytes, Duration pause, Check check) {
    Instant now = clock_.now();
    {
      Session session({state_, nullptr, [] {}}, now);
      while (!said.empty() && !session.over()) {
        session.receive(said.substr(0, piece_bytes), now);
        said.remove_prefix(std::min(piece_bytes, said.size()));
        check(heard(session));
        now = now + pause;
        if (now >= session.due()) session.on_time(now);
      }
      check(heard(session));
    }
    executor_.run();
    ASPEN_ASSERT(executor_.holds() == 0);
    ASPEN_ASSERT(state_.held_bytes->load() == 0);
  }

 private:
  // `answer` is a literal.
  void add(const pipeline::Operation& row, std::string_view answer) {
    const auto echo = [&row, answer](const rpc::CallPtr& call, std::string_view request) {
      if (row.streams()) return call->attach(std::make_shared<Echo>(call, answer));
      const std::string_view message = answer.empty() ? request : answer;
      call->respond(message.size(), [message] { return rpc::Message{Bytes(message)}; });
    };
    router_.add(row, echo, rpc::etcd_status);
  }
  std::string heard(net::http::Session& session) {
    std::string all;
    executor_.run();
    while (session.produce(all, SIZE_MAX)) executor_.run();
    return all;
  }

  SteadyClock clock_;
  CountingTelemetry telemetry_;
  net::FakeBackend backend_{clock_};
  rpc::Router router_{{backend_.pipeline, clock_, telemetry_}, SIZE_MAX};
  net::ManualExecutor executor_;
  net::http::ServerState state_{router_, executor_, net::http::Mode::api, std::size_t{1024} * 1024};
};

}  // namespace aspen::fuzz
