// What an import makes of members that are away for a moment. tests/interop has real ones.
#include "node/replication/migration/importer.h"

#include <gtest/gtest.h>

#include "etcd/rpc.grpc.pb.h"
#include "tests/client/fake_member.h"

namespace aspen::replication {
namespace {

// Has so many pairs, and refuses each page behind the first one once, as when a leader dies.
class RestlessCluster final : public etcdserverpb::KV::Service {
 public:
  RestlessCluster(std::uint64_t id, int pairs) : id_(id), pairs_(pairs) {}

  ::grpc::Status Range(::grpc::ServerContext* /*context*/,
                       const etcdserverpb::RangeRequest* request,
                       etcdserverpb::RangeResponse* response) override {
    if (request->revision() != 0 && (refused_ = !refused_)) {
      return {::grpc::StatusCode::UNAVAILABLE, "etcdserver: no leader"};
    }
    response->mutable_header()->set_cluster_id(id_);
    response->mutable_header()->set_revision(1);
    for (int number = 0; number < pairs_; ++number) {
      const std::string key =
          std::to_string(pairs_ + number);  // of one length, so that they ascend
      if (key < request->key()) continue;
      response->set_more(response->kvs_size() == request->limit());
      if (response->more()) break;
      response->add_kvs()->set_key(key);
    }
    return ::grpc::Status::OK;
  }
  ::grpc::Status Txn(::grpc::ServerContext* /*context*/, const etcdserverpb::TxnRequest* request,
                     etcdserverpb::TxnResponse* response) override {
    for (const auto& operation : request->success()) {
      if (operation.request_put().key() != refused_key_) continue;
      return {::grpc::StatusCode::INVALID_ARGUMENT, "etcdserver: request is too large"};
    }
    response->set_succeeded(true);
    written_ += request->success_size();
    return ::grpc::Status::OK;
  }
  [[nodiscard]] int written() const noexcept { return written_; }
  void refuse(const std::string& key) { refused_key_ = key; }

 private:
  const std::uint64_t id_;
  const int pairs_;
  bool refused_ = false;
  int written_ = 0;
  std::string refused_key_;
};

auto import_between(RestlessCluster& etcd, RestlessCluster& aspen) {
  const client::FakeMember from_member(etcd);
  const client::FakeMember to_member(aspen);
  const auto from = client::client_of_members({from_member.address()});
  const auto to = client::client_of_members({to_member.address()});
  const Progress quiet = [](const std::string&) {};
  return import_keys(*from, *to, {}, {quiet});
}

TEST(Importer, GoesOnWhenTheEtcdHasALeaderAgain) {
  constexpr int pairs = 400;  // several pages
  RestlessCluster etcd(1, pairs);
  RestlessCluster aspen(2, 0);
  const auto result = import_between(etcd, aspen);
  ASSERT_TRUE(result) << result.error().message;
  EXPECT_EQ(aspen.written(), pairs);
  EXPECT_EQ(result->keys, std::uint64_t{pairs});
  EXPECT_EQ(result->written, std::uint64_t{pairs});
}

TEST(Importer, NamesTheRefusedKeyOfABatch) {
  RestlessCluster etcd(1, 20);
  RestlessCluster aspen(2, 0);
  aspen.refuse("27");
  const auto result = import_between(etcd, aspen);
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().message,
            "cannot copy key 27 (value of 0 bytes): etcdserver: request is too large");
}

}  // namespace
}  // namespace aspen::replication
