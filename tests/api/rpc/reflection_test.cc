// What tools learn of the services that were not given their schemas.
#include <set>

#include "google/protobuf/descriptor.pb.h"
#include "grpc/reflection/v1/reflection.pb.h"
#include "tests/api/rpc/session_fixture.h"

namespace aspen::net::http {
namespace {

using ::grpc::reflection::v1::ServerReflectionRequest;
using ::grpc::reflection::v1::ServerReflectionResponse;

class ReflectionTest : public SessionFixture {
 protected:
  ServerReflectionResponse ask(const ServerReflectionRequest& request,
                               const std::string& version = "v1") {
    const std::int32_t stream =
        client->ask("/grpc.reflection." + version + ".ServerReflection/ServerReflectionInfo",
                    framed(request.SerializeAsString()));
    exchange();
    EXPECT_EQ(answer(stream).status(), "0");
    ServerReflectionResponse response;
    EXPECT_TRUE(response.ParseFromString(answer(stream).body.substr(rpc::message_prefix_bytes)));
    EXPECT_EQ(response.original_request().SerializeAsString(), request.SerializeAsString());
    return response;
  }
  static std::set<std::string> files_in(const ServerReflectionResponse& response) {
    std::set<std::string> names;
    for (const std::string& each : response.file_descriptor_response().file_descriptor_proto()) {
      google::protobuf::FileDescriptorProto file;
      EXPECT_TRUE(file.ParseFromString(each));
      names.insert(file.name());
    }
    return names;
  }
};

TEST_F(ReflectionTest, EveryServiceIsListedInBothVersions) {
  ServerReflectionRequest request;
  request.set_list_services("*");
  for (const char* version : {"v1", "v1alpha"}) {
    std::set<std::string> names;
    const ServerReflectionResponse response = ask(request, version);
    for (const auto& each : response.list_services_response().service()) {
      names.insert(each.name());
    }
    for (const char* name :
         {"etcdserverpb.KV", "etcdserverpb.Watch", "etcdserverpb.Lease", "etcdserverpb.Cluster",
          "etcdserverpb.Maintenance", "etcdserverpb.Auth", "v3lockpb.Lock", "v3electionpb.Election",
          "aspen.v1.Cluster", "aspen.v1.Actors", "grpc.health.v1.Health",
          "grpc.reflection.v1.ServerReflection"}) {
      EXPECT_TRUE(names.contains(name)) << name;
    }
  }
}

TEST_F(ReflectionTest, ASchemaComesWithAllThatItImports) {
  const std::set<std::string> all{"etcd/rpc.proto", "etcd/kv.proto", "etcd/auth.proto"};
  ServerReflectionRequest by_symbol;
  by_symbol.set_file_containing_symbol("etcdserverpb.KV.Range");
  EXPECT_EQ(files_in(ask(by_symbol)), all);
  ServerReflectionRequest by_name;
  by_name.set_file_by_filename("etcd/rpc.proto");
  EXPECT_EQ(files_in(ask(by_name)), all);
}

TEST_F(ReflectionTest, ASchemaTellsHowFieldsAreNamedInJson) {
  ServerReflectionRequest request;
  request.set_file_containing_symbol("mvccpb.KeyValue");
  google::protobuf::FileDescriptorProto file;
  ASSERT_TRUE(
      file.ParseFromString(ask(request).file_descriptor_response().file_descriptor_proto(0)));
  EXPECT_EQ(file.message_type(0).field(1).name(), "create_revision");
  EXPECT_EQ(file.message_type(0).field(1).json_name(), "createRevision");
}

TEST_F(ReflectionTest, WhatIsNotThereIsToldWithoutEndingTheStream) {
  ServerReflectionRequest symbol;
  symbol.set_file_containing_symbol("nobody.Nothing");
  ServerReflectionRequest extension;
  extension.mutable_file_containing_extension()->set_containing_type("etcdserverpb.PutRequest");
  extension.mutable_file_containing_extension()->set_extension_number(7);
  ServerReflectionRequest numbers;
  numbers.set_all_extension_numbers_of_type("nobody.Nothing");
  for (const ServerReflectionRequest& each : {symbol, extension, numbers}) {
    EXPECT_EQ(ask(each).error_response().error_code(), 5) << each.DebugString();
  }
  EXPECT_EQ(ask({}).error_response().error_code(), 3);
}

}  // namespace
}  // namespace aspen::net::http
