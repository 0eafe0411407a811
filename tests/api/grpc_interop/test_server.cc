#include "tests/api/grpc_interop/test_server.h"

#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/net/http2/doors.h"
#include "tests/api/grpc_interop/test_service.h"

namespace aspen::net::interop {

TestServer::TestServer(const std::string& address)
    : shared_{node_, clock_, services::AnswerBudget(limits::answers_in_flight_bytes_max),
              streams_} {
  for (pipeline::Method& method : test_service_methods()) {
    services::MethodMetrics metrics(telemetry_, method);
    served_.push_back(std::make_unique<services::ServedMethod>(
        services::ServedMethod{std::move(method), metrics, shared_}));
  }
  methods_ = std::make_unique<http2::Methods>(served_);
  auto doors = open_doors({.listen = {address}, .version = {}}, nullptr);
  ASPEN_ASSERT(doors.has_value());
  port_ = doors->ports.at(0);
  auto loop = http2::ServerLoop::start({*methods_, clock_});
  ASPEN_ASSERT(loop.has_value());
  loop_ = std::move(*loop);
  doors->all.at(0).serve = [to = loop_.get()](tcp::File connection, int) {
    to->serve(std::move(connection), http2::ServerLoop::Wire::plain);
  };
  auto accepting = tcp::AcceptLoop::start(std::move(doors->all));
  ASPEN_ASSERT(accepting.has_value());
  accepting_ = std::move(*accepting);
}

TestServer::~TestServer() {
  accepting_.reset();
  streams_.end_all();
  loop_->stop(Duration::zero());
}

}  // namespace aspen::net::interop
