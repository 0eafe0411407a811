#include "tests/fuzz/played_call.h"

#include <utility>

#include "node/base/assert.h"

namespace aspen::fuzz {

std::unique_ptr<google::protobuf::Message> message_of(const google::protobuf::Descriptor& type) {
  return std::unique_ptr<google::protobuf::Message>(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(&type)->New());
}

const google::protobuf::MethodDescriptor& declared(const pipeline::MethodName& name) {
  const auto* const found = google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(
      name.service + "." + name.method);
  ASPEN_ASSERT(found != nullptr);
  return *found;
}

PlayedCall::PlayedCall(actor::SimWorld& world, const pipeline::Method& method,
                       pipeline::Caller caller)
    : world_(world), method_(method), caller_(std::move(caller)) {}

void PlayedCall::start(std::string_view request) {
  if (const auto* const serve = std::get_if<pipeline::ServeCall>(&method_.serve)) {
    return (*serve)(*this, {&request, 1});
  }
  if (method_.shape == pipeline::Shape::bidi) unread_ = std::exchange(request, {});
  handler_ = std::get<pipeline::MakeStreamHandler>(method_.serve)(shared_from_this(), request);
  handler_->on_open();
}

void PlayedCall::leave() {
  if (handler_ != nullptr) end({Code::cancelled, "the client has gone"});
}

void PlayedCall::take(const std::string& answer) {
  ASPEN_ASSERT(message_of(*declared(method_.name).output_type())->ParseFromString(answer));
  ++answers_;
  ASPEN_ASSERT(answers_ == 1 || method_.shape != pipeline::Shape::unary);
}

void PlayedCall::answer(std::size_t size_bytes, const Write& write) {
  ASPEN_ASSERT(!ended());
  std::string bytes(size_bytes, '\0');
  write(bytes.data());
  take(bytes);
  end_ = Error{Code::ok};
}

void PlayedCall::refuse(const Error& error, const pipeline::StatusOf& status_of) {
  ASPEN_ASSERT(!ended());
  ASPEN_ASSERT(status_of(error).code != pipeline::StatusCode::ok);
  end_ = error;
}

void PlayedCall::tell(std::function<void(pipeline::StreamHandler&)> what) {
  world_.schedule(world_.now(), [self = shared_from_this(), what = std::move(what)] {
    if (!self->ended()) what(*self->handler_);
  });
}

void PlayedCall::receive() {
  tell([request = std::exchange(unread_, std::nullopt)](pipeline::StreamHandler& handler) {
    request ? handler.on_request(*request) : handler.on_half_close();
  });
}

void PlayedCall::send(pipeline::StreamMessage message) {
  if (ended()) return;
  std::string bytes;
  for (const Bytes& part : message) bytes.append(part.view());
  take(bytes);
  if (method_.shape == pipeline::Shape::unary) return;
  tell([size = bytes.size()](pipeline::StreamHandler& handler) { handler.on_sent(size); });
}

void PlayedCall::end(const Error& error) {
  if (ended()) return;
  end_ = error;
  world_.schedule(world_.now(), [self = shared_from_this()] {
    std::exchange(self->handler_, nullptr)->on_closed(*self->end_);
  });
}

}  // namespace aspen::fuzz
