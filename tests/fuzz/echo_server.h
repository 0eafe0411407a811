// The node behind a conversation with a client, for the targets that play the client: its methods
// answer at once, and what they want of the connection is done at once.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/api/services/open_streams.h"
#include "node/api/services/served_method.h"
#include "node/api/services/status.h"
#include "node/net/http2/conversation.h"
#include "node/net/http2/home.h"
#include "tests/api/grpc/fake_service.h"
#include "tests/contract/counting_telemetry.h"

namespace aspen::fuzz {

// Sends what it was made with, or what it gets.
class Echo final : public pipeline::StreamHandler {
 public:
  Echo(std::shared_ptr<pipeline::Stream> stream, std::string answer)
      : stream_(std::move(stream)), answer_(std::move(answer)) {}
  void on_open() override { stream_->receive(); }
  void on_request(std::string_view message) override {
    stream_->send({Bytes(answer_.empty() ? message : std::string_view(answer_))});
  }
  void on_half_close() override { stream_->end({}); }
  void on_sent(std::size_t /*size_bytes*/) override { stream_->receive(); }

 private:
  const std::shared_ptr<pipeline::Stream> stream_;
  const std::string answer_;
};

// `answer`: always the same; empty: the request.
inline pipeline::Method echo_once(const pipeline::MethodName& name,
                                  const std::string& answer = {}) {
  const auto serve = [answer](pipeline::Call& call, pipeline::MessageParts request) {
    const std::string_view message = answer.empty() ? request.front() : std::string_view(answer);
    call.answer(message.size(), [message](char* to) { message.copy(to, message.size()); });
  };
  return {name, pipeline::Shape::unary, pipeline::ServeCall(serve), services::etcd_status};
}

inline pipeline::Method echo_always(const pipeline::MethodName& name,
                                    const std::string& answer = {}) {
  const auto serve = [answer](std::shared_ptr<pipeline::Stream> stream, std::string_view) {
    return std::make_shared<Echo>(std::move(stream), answer);
  };
  return {name, pipeline::Shape::bidi, pipeline::MakeStreamHandler(serve), services::etcd_status};
}

class EchoServer final : public net::http2::Deeds {
 public:
  EchoServer() {
    // What clients of JSON can ask for: a count, and a lease.
    for (pipeline::Method& method : std::vector<pipeline::Method>{
             echo_once({"fuzz.Echo", "Once"}), echo_always({"fuzz.Echo", "Always"}),
             echo_once({"etcdserverpb.KV", "Range"}, "\x20\x07"),
             echo_always({"etcdserverpb.Lease", "LeaseKeepAlive"}, "\x10\x07")}) {
      services::MethodMetrics metrics(telemetry_, method);
      table_.push_back(std::make_unique<services::ServedMethod>(
          services::ServedMethod{std::move(method), std::move(metrics), shared_}));
    }
    methods_.emplace(table_);
  }
  void post(net::http2::Deed deed) override { deeds_.push_back(deed); }

  // `check` is called with all that the client hears in one go. Afterwards each call has ended, and
  // holds nothing.
  template <class Session, class Check>
  void converse(std::string_view said, std::size_t piece_bytes, Duration pause, Check check) {
    Instant now = clock_.now();
    {
      Session session({*methods_, calls_, nullptr, [] {}}, now);
      while (!said.empty() && !session.over()) {
        session.receive(said.substr(0, piece_bytes), now);
        said.remove_prefix(std::min(piece_bytes, said.size()));
        check(heard(session));
        now = now + pause;
        if (now >= session.due()) session.on_time(now);
      }
      check(heard(session));
    }
    perform();
    ASPEN_ASSERT(calls_.open == 0);
    ASPEN_ASSERT(calls_.held_bytes == 0);
  }

 private:
  void perform() {
    while (!deeds_.empty()) {
      for (const auto& deed : std::exchange(deeds_, {})) deed.call->perform(deed.kind);
    }
  }
  std::string heard(net::http2::Conversation& session) {
    std::string all;
    perform();
    while (session.produce(all, SIZE_MAX)) perform();
    return all;
  }

  net::SteadyClock clock_;
  CountingTelemetry telemetry_;
  net::FakeService service_{clock_};
  services::OpenStreams streams_{service_};
  services::Shared shared_{service_, clock_, services::AnswerBudget(SIZE_MAX), streams_};
  std::vector<std::unique_ptr<services::ServedMethod>> table_;
  std::optional<net::http2::Methods> methods_;
  std::vector<net::http2::Deed> deeds_;
  net::http2::Calls calls_{*this, 1024 * 1024};
};

}  // namespace aspen::fuzz
