#include "node/api/services/reflection_stream.h"

#include <google/protobuf/descriptor.h>

#include <set>

#include "google/protobuf/descriptor.pb.h"
#include "grpc/reflection/v1/reflection.pb.h"
#include "node/api/pipeline/status.h"
#include "node/api/services/messages.h"
#include "node/api/services/status.h"
#include "node/api/services/tables.h"

namespace aspen::services {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::DescriptorPool;
using google::protobuf::FieldDescriptor;
using google::protobuf::FileDescriptor;
using Question = ::grpc::reflection::v1::ServerReflectionRequest;
using Answer = ::grpc::reflection::v1::ServerReflectionResponse;

void refuse(pipeline::StatusCode code, const char* why, Answer& answer) {
  answer.mutable_error_response()->set_error_code(static_cast<int>(code));
  answer.mutable_error_response()->set_error_message(why);
}

// With all that it imports. `file`: null if there is none.
void show(const FileDescriptor* file, Answer& answer) {
  if (file == nullptr) {
    return refuse(pipeline::StatusCode::not_found, "file or symbol not found", answer);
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
  if (extended == nullptr) return refuse(pipeline::StatusCode::not_found, "no such type", answer);
  std::vector<const FieldDescriptor*> extensions;
  pool.FindAllExtensions(extended, &extensions);
  auto& numbers = *answer.mutable_all_extension_numbers_response();
  numbers.set_base_type_name(type);
  for (const FieldDescriptor* each : extensions) numbers.add_extension_number(each->number());
}

void answer_to(const Question& question, const std::vector<std::string>& services, Answer& answer) {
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
      for (const std::string& name : services) {
        answer.mutable_list_services_response()->add_service()->set_name(name);
      }
      return;
    case Question::MESSAGE_REQUEST_NOT_SET:
      return refuse(pipeline::StatusCode::invalid_argument, "message_request is not set", answer);
  }
}

}  // namespace

void ReflectionStream::on_request(std::string_view message) {
  Question question;
  if (!parse({&message, 1}, question)) return stream_->end(malformed_request);
  Answer answer;
  answer.set_valid_host(question.host());
  answer_to(question, *services_, answer);
  *answer.mutable_original_request() = std::move(question);
  stream_->send({to_bytes(answer)});
}

pipeline::MethodTable reflection_methods(std::vector<std::string> services) {
  const std::string newest = "grpc.reflection.v1.ServerReflection";
  services.push_back(newest);
  const auto names = std::make_shared<const std::vector<std::string>>(std::move(services));
  const auto make = [names](std::shared_ptr<pipeline::Stream> stream, std::string_view) {
    return std::make_shared<ReflectionStream>(names, std::move(stream));
  };
  // The messages of both are the same.
  pipeline::MethodTable table;
  for (const std::string& service :
       {newest, std::string("grpc.reflection.v1alpha.ServerReflection")}) {
    table.push_back({{service, "ServerReflectionInfo"}, pipeline::Shape::bidi, make, etcd_status});
  }
  return table;
}

}  // namespace aspen::services
