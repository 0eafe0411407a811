// gRPC's interoperability cases with its client for C++. README.md has the table.
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <memory>
#include <string>

#include "test_service.grpc.pb.h"
#include "tests/api/grpc_interop/test_server.h"

namespace aspen::net::interop {
namespace {

namespace schema = ::grpc::testing;
using ::grpc::StatusCode;

constexpr std::int32_t large_request_bytes = 271'828;
constexpr std::int32_t large_response_bytes = 314'159;
constexpr std::array<std::int32_t, 4> request_sizes{27'182, 8, 1'828, 45'904};
constexpr std::array<std::int32_t, 4> response_sizes{31'415, 9, 2'653, 58'979};

class Cases : public testing::Test {
 protected:
  template <class Request>
  static Request with_payload(std::int32_t size_bytes) {
    Request request;
    request.mutable_payload()->set_body(std::string(static_cast<std::size_t>(size_bytes), '\0'));
    return request;
  }
  static std::size_t payload_in(const auto& response) { return response.payload().body().size(); }

  void unary_call_is_large_both_ways() {
    auto request = with_payload<schema::SimpleRequest>(large_request_bytes);
    request.set_response_size(large_response_bytes);
    schema::SimpleResponse response;
    const ::grpc::Status status = stub->UnaryCall(&context, request, &response);
    ASSERT_TRUE(status.ok()) << status.error_message();
    EXPECT_EQ(payload_in(response), large_response_bytes);
  }
  void all_that_is_streamed_arrives() {
    schema::StreamingInputCallResponse response;
    const auto stream = stub->StreamingInputCall(&context, &response);
    std::int32_t sum = 0;
    for (const std::int32_t size : request_sizes) {
      ASSERT_TRUE(stream->Write(with_payload<schema::StreamingInputCallRequest>(size)));
      sum += size;
    }
    stream->WritesDone();
    const ::grpc::Status status = stream->Finish();
    ASSERT_TRUE(status.ok()) << status.error_message();
    EXPECT_EQ(response.aggregated_payload_size(), sum);
  }
  void status_arrives(const std::string& text) {
    schema::SimpleRequest request;
    request.mutable_response_status()->set_code(StatusCode::UNKNOWN);
    request.mutable_response_status()->set_message(text);
    schema::SimpleResponse response;
    const ::grpc::Status status = stub->UnaryCall(&context, request, &response);
    EXPECT_EQ(status.error_code(), StatusCode::UNKNOWN);
    EXPECT_EQ(status.error_message(), text);
  }

  TestServer server{"127.0.0.1:0"};
  std::shared_ptr<::grpc::Channel> channel = ::grpc::CreateChannel(
      "127.0.0.1:" + std::to_string(server.port()), ::grpc::InsecureChannelCredentials());
  std::unique_ptr<schema::TestService::Stub> stub = schema::TestService::NewStub(channel);
  ::grpc::ClientContext context;
};

TEST_F(Cases, EmptyUnary) {
  schema::Empty response;
  const ::grpc::Status status = stub->EmptyCall(&context, {}, &response);
  EXPECT_TRUE(status.ok()) << status.error_message();
}

TEST_F(Cases, LargeUnary) {
  unary_call_is_large_both_ways();
}

TEST_F(Cases, ClientCompressedUnary) {
  context.set_compression_algorithm(GRPC_COMPRESS_GZIP);
  unary_call_is_large_both_ways();
}

TEST_F(Cases, ClientStreaming) {
  all_that_is_streamed_arrives();
}

TEST_F(Cases, ClientCompressedStreaming) {
  context.set_compression_algorithm(GRPC_COMPRESS_GZIP);
  all_that_is_streamed_arrives();
}

TEST_F(Cases, ServerStreaming) {
  schema::StreamingOutputCallRequest request;
  for (const std::int32_t size : response_sizes) request.add_response_parameters()->set_size(size);
  const auto stream = stub->StreamingOutputCall(&context, request);
  schema::StreamingOutputCallResponse response;
  for (const std::int32_t size : response_sizes) {
    ASSERT_TRUE(stream->Read(&response));
    EXPECT_EQ(payload_in(response), size);
  }
  EXPECT_FALSE(stream->Read(&response));
  EXPECT_TRUE(stream->Finish().ok());
}

TEST_F(Cases, PingPong) {
  const auto stream = stub->FullDuplexCall(&context);
  schema::StreamingOutputCallResponse response;
  for (std::size_t i = 0; i < request_sizes.size(); ++i) {
    auto request = with_payload<schema::StreamingOutputCallRequest>(request_sizes[i]);
    request.add_response_parameters()->set_size(response_sizes[i]);
    ASSERT_TRUE(stream->Write(request));
    ASSERT_TRUE(stream->Read(&response));
    EXPECT_EQ(payload_in(response), response_sizes[i]);
  }
  stream->WritesDone();
  EXPECT_FALSE(stream->Read(&response));
  EXPECT_TRUE(stream->Finish().ok());
}

TEST_F(Cases, EmptyStream) {
  const auto stream = stub->FullDuplexCall(&context);
  stream->WritesDone();
  schema::StreamingOutputCallResponse response;
  EXPECT_FALSE(stream->Read(&response));
  EXPECT_TRUE(stream->Finish().ok());
}

TEST_F(Cases, CancelAfterBegin) {
  schema::StreamingInputCallResponse response;
  const auto stream = stub->StreamingInputCall(&context, &response);
  context.TryCancel();
  EXPECT_EQ(stream->Finish().error_code(), StatusCode::CANCELLED);
}

TEST_F(Cases, CancelAfterFirstResponse) {
  const auto stream = stub->FullDuplexCall(&context);
  auto request = with_payload<schema::StreamingOutputCallRequest>(request_sizes[0]);
  request.add_response_parameters()->set_size(response_sizes[0]);
  ASSERT_TRUE(stream->Write(request));
  schema::StreamingOutputCallResponse response;
  ASSERT_TRUE(stream->Read(&response));
  context.TryCancel();
  EXPECT_EQ(stream->Finish().error_code(), StatusCode::CANCELLED);
}

TEST_F(Cases, TimeoutOnSleepingServer) {
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::milliseconds(1));
  const auto stream = stub->FullDuplexCall(&context);
  stream->Write(with_payload<schema::StreamingOutputCallRequest>(request_sizes[0]));
  EXPECT_EQ(stream->Finish().error_code(), StatusCode::DEADLINE_EXCEEDED);
}

TEST_F(Cases, CustomMetadata) {
  context.AddMetadata("token", "test_initial_metadata_value");
  context.AddMetadata("x-grpc-test-echo-trailing-bin", "\xab\xab\xab");
  schema::SimpleRequest request;
  request.set_fill_username(true);
  schema::SimpleResponse response;
  const ::grpc::Status status = stub->UnaryCall(&context, request, &response);
  ASSERT_TRUE(status.ok()) << status.error_message();
  EXPECT_EQ(response.username(), "test_initial_metadata_value");
}

TEST_F(Cases, StatusCodeAndMessage) {
  status_arrives("test status message");
  ::grpc::ClientContext streaming;
  const auto stream = stub->FullDuplexCall(&streaming);
  schema::StreamingOutputCallRequest request;
  request.mutable_response_status()->set_code(StatusCode::UNKNOWN);
  request.mutable_response_status()->set_message("test status message");
  ASSERT_TRUE(stream->Write(request));
  stream->WritesDone();
  const ::grpc::Status status = stream->Finish();
  EXPECT_EQ(status.error_code(), StatusCode::UNKNOWN);
  EXPECT_EQ(status.error_message(), "test status message");
}

TEST_F(Cases, SpecialStatusMessage) {
  status_arrives("\t\ntest with whitespace\r\nand Unicode BMP ☺ and non-BMP 😈\t\n");
}

TEST_F(Cases, UnimplementedMethod) {
  schema::Empty response;
  EXPECT_EQ(stub->UnimplementedCall(&context, {}, &response).error_code(),
            StatusCode::UNIMPLEMENTED);
}

TEST_F(Cases, UnimplementedService) {
  schema::Empty response;
  EXPECT_EQ(schema::UnimplementedService::NewStub(channel)
                ->UnimplementedCall(&context, {}, &response)
                .error_code(),
            StatusCode::UNIMPLEMENTED);
}

}  // namespace
}  // namespace aspen::net::interop
