#include <google/protobuf/descriptor.h>

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "google/protobuf/descriptor.pb.h"
#include "grpc/reflection/v1/reflection.pb.h"
#include "node/api/services/services.h"

namespace aspen::services {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::DescriptorPool;
using google::protobuf::FieldDescriptor;
using google::protobuf::FileDescriptor;
using Question = ::grpc::reflection::v1::ServerReflectionRequest;
using Answer = ::grpc::reflection::v1::ServerReflectionResponse;

void refuse(rpc::StatusCode code, const char* why, Answer& answer) {
  answer.mutable_error_response()->set_error_code(static_cast<int>(code));
  answer.mutable_error_response()->set_error_message(why);
}

// With all that it imports. `file`: null if there is none.
void show(const FileDescriptor* file, Answer& answer) {
  if (file == nullptr) {
    return refuse(rpc::StatusCode::not_found, "file or symbol not found", answer);
  }
  std::vector<const FileDescriptor*> shown{file};
  std::set<const FileDescriptor*> known{file};
  for (std::size_t i = 0; i < shown.size(); ++i) {
    const FileDescriptor* each = shown[i];
    google::protobuf::FileDescriptorProto schema;
    each->CopyTo(&schema);
    each->CopyJsonNameTo(&schema);  // tools name fields by it
    answer.mutable_file_descriptor_response()->add_file_descriptor_proto(
        schema.SerializeAsString());
    for (int import = 0; import < each->dependency_count(); ++import) {
      const FileDescriptor* imported = each->dependency(import);
      if (known.insert(imported).second) shown.push_back(imported);
    }
  }
}

const FileDescriptor* file_of_extension(const std::string& type, int number) {
  const DescriptorPool& pool = *DescriptorPool::generated_pool();
  const Descriptor* extended = pool.FindMessageTypeByName(type);
  if (extended == nullptr) return nullptr;
  const FieldDescriptor* extension = pool.FindExtensionByNumber(extended, number);
  return extension == nullptr ? nullptr : extension->file();
}

void number_extensions(const std::string& type, Answer& answer) {
  const DescriptorPool& pool = *DescriptorPool::generated_pool();
  const Descriptor* extended = pool.FindMessageTypeByName(type);
  if (extended == nullptr) return refuse(rpc::StatusCode::not_found, "no such type", answer);
  std::vector<const FieldDescriptor*> extensions;
  pool.FindAllExtensions(extended, &extensions);
  auto& numbers = *answer.mutable_all_extension_numbers_response();
  numbers.set_base_type_name(type);
  for (const FieldDescriptor* each : extensions) numbers.add_extension_number(each->number());
}

void list_services(Answer& answer) {
  std::set<std::string_view> names;
  for (const pipeline::Operation& row : pipeline::operations()) names.insert(row.service);
  names.erase(pipeline::old_reflection_service);  // it has no schema of its own
  for (const std::string_view name : names) {
    answer.mutable_list_services_response()->add_service()->set_name(std::string(name));
  }
}

void answer_to(const Question& question, Answer& answer) {
  const DescriptorPool& pool = *DescriptorPool::generated_pool();
  switch (question.message_request_case()) {
    case Question::kFileByFilename:
      return show(pool.FindFileByName(question.file_by_filename()), answer);
    case Question::kFileContainingSymbol:
      return show(pool.FindFileContainingSymbol(question.file_containing_symbol()), answer);
    case Question::kFileContainingExtension: {
      const auto& extension = question.file_containing_extension();
      return show(file_of_extension(extension.containing_type(), extension.extension_number()),
                  answer);
    }
    case Question::kAllExtensionNumbersOfType:
      return number_extensions(question.all_extension_numbers_of_type(), answer);
    case Question::kListServices:
      return list_services(answer);
    case Question::MESSAGE_REQUEST_NOT_SET:
      return refuse(rpc::StatusCode::invalid_argument, "message_request is not set", answer);
  }
}

// Each request is answered before the next is read.
class ReflectionStream final : public rpc::StreamHandler {
 public:
  explicit ReflectionStream(CallPtr call) : call_(std::move(call)) {}

  void on_open() override { call_->receive(); }
  void on_request(std::string_view message) override {
    Question question;
    if (!parse(message, question)) return call_->end(malformed_request);
    Answer answer;
    answer.set_valid_host(question.host());
    answer_to(question, answer);
    *answer.mutable_original_request() = std::move(question);
    call_->send({to_bytes(answer)});
  }
  void on_half_close() override { call_->end({}); }
  void on_sent() override { call_->receive(); }

 private:
  const CallPtr call_;
};

}  // namespace

// Both versions have the same messages.
void add_reflection_service(rpc::Router& router) {
  const auto reflect = [](const CallPtr& call, std::string_view) {
    call->attach(std::make_shared<ReflectionStream>(call));
  };
  for (const auto service : {pipeline::reflection_service, pipeline::old_reflection_service}) {
    ServiceRoutes{router, service}.add("ServerReflectionInfo", reflect);
  }
}

}  // namespace aspen::services
