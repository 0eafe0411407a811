#include "tests/interop/etcd/differential_server.h"

#include <grpcpp/support/proto_buffer_reader.h>

#include <utility>

namespace aspen::interop {
namespace {

constexpr std::chrono::seconds call_time{30};

}  // namespace

Loop::~Loop() {
  queue_.Shutdown();
  void* tag = nullptr;
  bool ok = false;
  while (queue_.Next(&tag, &ok)) (*static_cast<Ended*>(tag))(ok);
}

bool Loop::one(std::chrono::system_clock::time_point by) {
  void* tag = nullptr;
  bool ok = false;
  if (queue_.AsyncNext(&tag, &ok, by) != grpc::CompletionQueue::GOT_EVENT) return false;
  (*static_cast<Ended*>(tag))(ok);
  return true;
}

Call::Call(grpc::GenericStub& stub, const std::string& path, const grpc::ByteBuffer& request,
           Loop& loop) {
  context_.set_deadline(std::chrono::system_clock::now() + call_time);
  reader_ = stub.PrepareUnaryCall(&context_, path, request, &loop.queue());
  reader_->StartCall();
  reader_->Finish(&answer_.body, &answer_.status, &ended_);
}

Stream::Stream(grpc::GenericStub& stub, const std::string& path, Received received, Loop& loop)
    : loop_(loop), received_(std::move(received)) {
  started_ = [this](bool ok) {
    writing_ = false;
    if (!ok) return finish();
    read_next();
    write_next();
  };
  written_ = [this](bool ok) {
    writing_ = false;
    if (ok) write_next();
  };
  was_read_ = [this](bool ok) {
    reading_ = false;
    if (!ok) return finish();
    received_(read_);
    read_next();
  };
  has_finished_ = [this](bool) { finished_ = true; };
  stream_ = stub.PrepareCall(&context_, path, &loop.queue());
  stream_->StartCall(&started_);
}

Stream::~Stream() {
  received_ = [](const grpc::ByteBuffer&) {};
  context_.TryCancel();
  const auto idle = [this] { return finished_ && !writing_ && !reading_; };
  ASPEN_ASSERT(loop_.until(idle, call_time));
}

void Stream::send(grpc::ByteBuffer message) {
  unsent_.push_back(std::move(message));
  write_next();
}

void Stream::write_next() {
  if (writing_ || finishing_ || unsent_.empty()) return;
  writing_ = true;
  const grpc::ByteBuffer message = std::move(unsent_.front());
  unsent_.pop_front();
  stream_->Write(message, &written_);
}

void Stream::read_next() {
  reading_ = true;
  stream_->Read(&read_, &was_read_);
}

void Stream::finish() {
  if (std::exchange(finishing_, true)) return;
  stream_->Finish(&status_, &has_finished_);
}

grpc::ByteBuffer encoded(const google::protobuf::Message& message) {
  const grpc::Slice slice(message.SerializeAsString());
  return {&slice, 1};
}

void decode(const grpc::ByteBuffer& bytes, google::protobuf::Message& message) {
  grpc::ByteBuffer copy = bytes;
  grpc::ProtoBufferReader reader(&copy);
  ASPEN_ASSERT(message.ParseFromZeroCopyStream(&reader));
}

std::shared_ptr<grpc::Channel> connect(const std::string& endpoint) {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(-1);
  arguments.SetMaxSendMessageSize(-1);
  return grpc::CreateCustomChannel(endpoint, grpc::InsecureChannelCredentials(), arguments);
}

}  // namespace aspen::interop
