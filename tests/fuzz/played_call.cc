#include "tests/fuzz/played_call.h"

#include <utility>

#include "node/base/assert.h"

namespace aspen::fuzz {

std::unique_ptr<google::protobuf::Message> message_of(const google::protobuf::Descriptor& type) {
  return std::unique_ptr<google::protobuf::Message>(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(&type)->New());
}

const google::protobuf::MethodDescriptor& declared(const MethodName& name) {
  const auto* const found = google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(
      name.service + "." + name.method);
  ASPEN_ASSERT(found != nullptr);
  return *found;
}

void PlayedCall::start(std::string_view request) {
  if (route_.operation.shape == pipeline::Shape::bidi) unread_ = std::exchange(request, {});
  call_ = &rpc::Call::start({route_, *this, *this}, {}, request);
}

void PlayedCall::leave() {
  if (call_ == nullptr || route_.operation.shape == pipeline::Shape::unary) return;
  std::exchange(call_, nullptr)->on_detached();
}

void PlayedCall::post(std::function<void()> task) {
  world_.schedule(world_.now(), std::move(task));
}

void PlayedCall::read_next() {
  const std::optional<std::string> request = std::exchange(unread_, std::nullopt);
  request ? call_->on_request(*request) : call_->on_half_close();
}

void PlayedCall::take(rpc::MessageView message) {
  std::string bytes;
  for (const Bytes& part : message) bytes.append(part.view());
  const pipeline::Operation& row = route_.operation;
  const MethodName name{std::string(row.service), std::string(row.method)};
  const auto& method = declared(name);
  ASPEN_ASSERT(message_of(*method.output_type())->ParseFromString(bytes));
  ++answers_;
}

void PlayedCall::write(rpc::MessageView message) {
  take(message);
  call_->on_written();
}

void PlayedCall::finish(const rpc::Status& status, std::optional<rpc::MessageView> response) {
  ASPEN_ASSERT(call_ != nullptr);
  const bool ok = status.code == rpc::StatusCode::ok;
  ASPEN_ASSERT(route_.operation.streams() || ok == response.has_value());
  if (response) take(*response);
  std::exchange(call_, nullptr)->on_detached();
}

}  // namespace aspen::fuzz
