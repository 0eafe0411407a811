#include "tests/api/grpc_interop/test_service.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "node/api/services/handler.h"
#include "node/api/services/status.h"
#include "test_service.pb.h"

namespace aspen::net::interop {
namespace {

namespace schema = ::grpc::testing;
using pipeline::Shape;

// The status that the client wants. It points to the text of the request.
Error wanted_end(const schema::EchoStatus& status) {
  return {Code::failed_precondition, status.message().c_str(),
          static_cast<std::uint64_t>(status.code())};
}

rpc::Status status_of(const Error& error) {
  if (error.code != Code::failed_precondition) return services::etcd_status(error);
  return {static_cast<rpc::StatusCode>(error.detail), error.what};
}

void fill(schema::Payload& payload, std::int32_t size_bytes) {
  payload.set_body(std::string(static_cast<std::size_t>(size_bytes), '\0'));
}

void answer_simple(const rpc::CallPtr& call, const schema::SimpleRequest& request) {
  if (request.response_status().code() != 0)
    return call->end(wanted_end(request.response_status()));
  schema::SimpleResponse response;
  fill(*response.mutable_payload(), request.response_size());
  if (request.fill_username()) response.set_username(call->context().token.value_or("nobody"));
  services::respond(*call, response);
}

class Handler : public rpc::StreamHandler {
 public:
  explicit Handler(rpc::CallPtr stream) : stream_(std::move(stream)) {}

 protected:
  void send_payloads(const schema::StreamingOutputCallRequest& request) {
    for (const schema::ResponseParameters& each : request.response_parameters()) {
      schema::StreamingOutputCallResponse response;
      fill(*response.mutable_payload(), each.size());
      stream_->send({services::to_bytes(response)});
    }
  }

  const rpc::CallPtr stream_;
};

class Output final : public Handler {
 public:
  Output(rpc::CallPtr stream, std::string_view request)
      : Handler(std::move(stream)), well_formed_(services::parse(request, request_)) {}
  void on_open() override {
    if (!well_formed_) return stream_->end(services::malformed_request);
    send_payloads(request_);
    stream_->end({});
  }

 private:
  schema::StreamingOutputCallRequest request_;
  const bool well_formed_;
};

// Tells at the end how much the client has said.
class Input final : public Handler {
 public:
  Input(rpc::CallPtr stream, std::string_view) : Handler(std::move(stream)) {}
  void on_open() override { stream_->receive(); }
  void on_request(std::string_view message) override {
    schema::StreamingInputCallRequest request;
    if (!services::parse(message, request)) return stream_->end(services::malformed_request);
    said_bytes_ += request.payload().body().size();
    stream_->receive();
  }
  void on_half_close() override {
    schema::StreamingInputCallResponse response;
    response.set_aggregated_payload_size(static_cast<std::int32_t>(said_bytes_));
    stream_->send({services::to_bytes(response)});
    stream_->end({});
  }

 private:
  std::size_t said_bytes_ = 0;
};

class Dialogue final : public Handler {
 public:
  Dialogue(rpc::CallPtr stream, std::string_view) : Handler(std::move(stream)) {}
  void on_open() override { stream_->receive(); }
  void on_request(std::string_view message) override {
    if (!services::parse(message, request_)) return stream_->end(services::malformed_request);
    if (request_.response_status().code() != 0) {
      return stream_->end(wanted_end(request_.response_status()));
    }
    send_payloads(request_);
    stream_->receive();
  }
  void on_half_close() override { stream_->end({}); }

 private:
  schema::StreamingOutputCallRequest request_;  // the end of the stream may point into it
};

template <class Each>
void handled_by(const rpc::CallPtr& call, std::string_view request) {
  call->attach(std::make_shared<Each>(call, request));
}

constexpr std::string_view test_service = "grpc.testing.TestService";
constexpr pipeline::Operation empty_call{test_service, "EmptyCall"};
constexpr pipeline::Operation unary_call{test_service, "UnaryCall"};
constexpr pipeline::Operation output_call{test_service, "StreamingOutputCall",
                                          Shape::server_stream};
constexpr pipeline::Operation input_call{test_service, "StreamingInputCall", Shape::bidi};
constexpr pipeline::Operation duplex_call{test_service, "FullDuplexCall", Shape::bidi};

}  // namespace

void add_test_service(rpc::Router& router) {
  const auto answer_nothing = [](const rpc::CallPtr& call, const schema::Empty& nothing) {
    services::respond(*call, nothing);
  };
  router.add(empty_call, services::on<schema::Empty>(answer_nothing), status_of);
  router.add(unary_call, services::on<schema::SimpleRequest>(answer_simple), status_of);
  router.add(output_call, handled_by<Output>, status_of);
  router.add(input_call, handled_by<Input>, status_of);
  router.add(duplex_call, handled_by<Dialogue>, status_of);
}

}  // namespace aspen::net::interop
