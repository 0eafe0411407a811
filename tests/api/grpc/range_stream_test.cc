// Goal: RangeStream answers as etcd does: pairs in parts, and in the last what the same Range says
// beside them.
#include <grpcpp/grpcpp.h>

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "etcd/rpc.grpc.pb.h"
#include "tests/api/grpc/server_fixture.h"

namespace aspen::net {
namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;
using etcdserverpb::RangeStreamResponse;
using ::grpc::StatusCode;

// A node with as many keys as the test wants, and one key a part.
class RangeStreams : public ServerFixture {
 protected:
  void SetUp() override {
    ServerFixture::SetUp();
    service.on_range_part = [this](const kv::RangeRequest& asked, const pipeline::RequestContext&,
                                   auto done) {
      const int at = ++reads;
      if (at == compacted_at) {
        return done(refusal<kv::RangeResponse>(
            {Code::compacted, "etcdserver: mvcc: required revision has been compacted"}));
      }
      EXPECT_EQ(asked.revision, at == 1 ? 0 : 42);
      if (asked.count_only) return done(reply(kv::RangeResponse{42, {}, false, keys}));
      kv::KeyValue pair;
      pair.key = std::to_string(1'000 + at);
      const bool limited = asked.limit == 1;
      const std::int64_t count = limited ? keys - at + 1 : 1;
      done(reply(kv::RangeResponse{42, {std::move(pair)}, at < keys, count}));
    };
    kv = etcdserverpb::KV::NewStub(channel);
    request.set_key("a");
    request.set_range_end("z");
  }
  // All parts, and how it ended.
  ::grpc::Status read_all() {
    const auto stream = kv->RangeStream(&context, request);
    for (RangeStreamResponse part; stream->Read(&part);) parts.push_back(part.range_response());
    return stream->Finish();
  }

  std::atomic<int> reads = 0;
  int keys = 5;
  int compacted_at = 0;
  ::grpc::ClientContext context;
  std::unique_ptr<etcdserverpb::KV::Stub> kv;
  RangeRequest request;
  std::vector<RangeResponse> parts;
};

TEST_F(RangeStreams, TheLastPartAloneSaysWhatTheWholeIs) {
  ASSERT_TRUE(read_all().ok());
  ASSERT_EQ(parts.size(), 5U);
  for (std::size_t i = 0; i < parts.size(); ++i) {
    EXPECT_EQ(parts[i].kvs_size(), 1);
    EXPECT_EQ(parts[i].has_header(), i == 4);
  }
  EXPECT_EQ(parts[4].count(), 5);
  EXPECT_FALSE(parts[4].more());
  EXPECT_EQ(parts[4].header().revision(), 42);
  EXPECT_EQ(parts[4].header().raft_term(), 7U);
  EXPECT_EQ(parts[0].count(), 0);
}

TEST_F(RangeStreams, ALimitLeavesTheCountOfTheWholeRange) {
  request.set_limit(2);
  ASSERT_TRUE(read_all().ok());
  ASSERT_EQ(parts.size(), 2U);
  EXPECT_FALSE(parts[0].more());
  EXPECT_TRUE(parts[1].more());
  EXPECT_EQ(parts[1].count(), 5);
}

// A small part is ready sooner than the large one before it is encoded.
TEST_F(RangeStreams, PartsFromDifferentThreadsStayInOrder) {
  constexpr int count = 300;
  std::mutex mutex;
  std::vector<std::jthread> readers;
  service.on_range_part = [&](const auto&, const auto&, auto done) {
    const std::lock_guard lock(mutex);
    readers.emplace_back([at = ++reads, done] {
      kv::KeyValue pair;
      pair.key = std::to_string(1'000 + at);
      pair.value.resize(at % 3 == 0 ? 0 : 2'000'000);
      done(reply(kv::RangeResponse{42, {std::move(pair)}, at < count, 1}));
    });
  };
  const auto stream = kv->RangeStream(&context, request);
  int seen = 0;
  for (RangeStreamResponse part; stream->Read(&part);)
    EXPECT_EQ(part.range_response().kvs(0).key(), std::to_string(1'000 + ++seen));
  EXPECT_TRUE(stream->Finish().ok());
  const std::lock_guard lock(mutex);
  EXPECT_EQ(seen, count);
}

TEST_F(RangeStreams, ACountIsOneMessage) {
  request.set_count_only(true);
  ASSERT_TRUE(read_all().ok());
  ASSERT_EQ(parts.size(), 1U);
  EXPECT_EQ(parts[0].count(), 5);
  EXPECT_TRUE(parts[0].has_header());
}

TEST_F(RangeStreams, ACompactionOfItsRevisionEndsIt) {
  compacted_at = 3;
  const ::grpc::Status status = read_all();
  EXPECT_EQ(status.error_code(), StatusCode::OUT_OF_RANGE);
  EXPECT_EQ(status.error_message(), "etcdserver: mvcc: required revision has been compacted");
}

TEST_F(RangeStreams, WhatEtcdDoesNotStreamIsUnimplemented) {
  request.set_sort_order(RangeRequest::DESCEND);
  const ::grpc::Status status = read_all();
  EXPECT_EQ(status.error_code(), StatusCode::UNIMPLEMENTED);
  EXPECT_EQ(status.error_message(), "RangeStream does not support custom sort orders");
  EXPECT_EQ(reads, 0);
}

}  // namespace
}  // namespace aspen::net
