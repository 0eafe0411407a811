// Goal: a stream of watches says what the node tells it, and ends when either side does.
#include <grpcpp/grpcpp.h>

#include <atomic>
#include <future>

#include "etcd/rpc.grpc.pb.h"
#include "tests/api/grpc/server_fixture.h"

namespace aspen::net {
namespace {

using etcdserverpb::WatchRequest;
using etcdserverpb::WatchResponse;
using ::grpc::StatusCode;

Bytes event(const std::string& key, const std::string& value) {
  WatchResponse piece;
  mvccpb::KeyValue& pair = *piece.add_events()->mutable_kv();
  pair.set_key(key);
  pair.set_value(value);
  return Bytes(piece.SerializeAsString());
}

// The node: answers each request by a message that shows it.
class Node final : public WatchStream {
 public:
  explicit Node(std::shared_ptr<WatchSink> sink) : sink_(std::move(sink)) {}
  ~Node() override { closed->set_value(); }

  void create(WatchSpec spec) override {
    WatchMessage message{spec.id, spec.start_revision};
    message.created = true;
    tell(std::move(message));
    if (spec.key == "events") {
      WatchMessage events{spec.id, 9};
      events.events = {event("a", "1"), event("b", std::string(5000, 'x')), event("c", "3")};
      tell(std::move(events));
    }
    if (spec.key == "end") sink_->end({Code::no_leader, "etcdserver: no leader"});
  }
  void cancel(WatchId id) override {
    WatchMessage message{id, 10};
    message.cancelled = true;
    tell(std::move(message));
  }
  void ask_progress() override { tell({watch_id_none, 11}); }
  void taken(std::size_t bytes) override { taken_bytes->fetch_add(bytes); }

  std::shared_ptr<std::promise<void>> closed = std::make_shared<std::promise<void>>();
  std::shared_ptr<std::atomic<std::size_t>> taken_bytes =
      std::make_shared<std::atomic<std::size_t>>(0);

 private:
  void tell(WatchMessage&& message) {
    std::vector<WatchMessage> messages;
    messages.push_back(std::move(message));
    sink_->deliver(std::move(messages));
  }
  const std::shared_ptr<WatchSink> sink_;
};

class WatchCalls : public ServerFixture {
 protected:
  void SetUp() override {
    ServerFixture::SetUp();
    service.on_watch = [this](std::shared_ptr<WatchSink> sink,
                              const pipeline::Done<std::shared_ptr<WatchStream>>& done) {
      auto node = std::make_shared<Node>(std::move(sink));
      closed = node->closed->get_future();
      done(reply(std::shared_ptr<WatchStream>(std::move(node))));
    };
    stub = etcdserverpb::Watch::NewStub(channel);
    stream = stub->Watch(&context);
  }
  void ask_for(const std::string& key, std::int64_t id = 1) {
    WatchRequest request;
    request.mutable_create_request()->set_key(key);
    request.mutable_create_request()->set_watch_id(id);
    request.mutable_create_request()->set_start_revision(5);
    ASSERT_TRUE(stream->Write(request));
  }
  WatchResponse next() {
    WatchResponse response;
    EXPECT_TRUE(stream->Read(&response));
    return response;
  }

  std::unique_ptr<etcdserverpb::Watch::Stub> stub;
  ::grpc::ClientContext context;
  std::unique_ptr<::grpc::ClientReaderWriter<WatchRequest, WatchResponse>> stream;
  std::future<void> closed;
};

TEST_F(WatchCalls, EventsArriveAsTheyWereEncodedWhateverTheirSize) {
  ask_for("events");
  const WatchResponse created = next();
  EXPECT_TRUE(created.created());
  EXPECT_EQ(created.watch_id(), 1);
  EXPECT_EQ(created.header().revision(), 5);
  EXPECT_EQ(created.header().member_id(), test_header().member.value);
  const WatchResponse events = next();
  ASSERT_EQ(events.events_size(), 3);
  EXPECT_EQ(events.events(0).kv().value(), "1");
  EXPECT_EQ(events.events(1).kv().value(), std::string(5000, 'x'));
  EXPECT_EQ(events.events(2).kv().key(), "c");
}

TEST_F(WatchCalls, CancelAndProgressReachTheNode) {
  WatchRequest cancel;
  cancel.mutable_cancel_request()->set_watch_id(4);
  ASSERT_TRUE(stream->Write(cancel));
  EXPECT_TRUE(next().canceled());
  WatchRequest progress;
  progress.mutable_progress_request();
  ASSERT_TRUE(stream->Write(progress));
  const WatchResponse answer = next();
  EXPECT_EQ(answer.watch_id(), -1);
  EXPECT_EQ(answer.header().revision(), 11);
}

TEST_F(WatchCalls, AClientThatSaysNoMoreGoesOnListening) {
  ask_for("events");
  ASSERT_TRUE(stream->WritesDone());
  EXPECT_TRUE(next().created());
  EXPECT_EQ(next().events_size(), 3);
}

TEST_F(WatchCalls, TheNodeEndsAStreamWithItsReason) {
  ask_for("end");
  EXPECT_TRUE(next().created());
  WatchResponse response;
  while (stream->Read(&response)) {
  }
  const ::grpc::Status status = stream->Finish();
  EXPECT_EQ(status.error_code(), StatusCode::UNAVAILABLE);
  EXPECT_EQ(status.error_message(), "etcdserver: no leader");
}

TEST_F(WatchCalls, AStreamIsClosedWithItsClient) {
  ask_for("a");
  EXPECT_TRUE(next().created());
  context.TryCancel();
  EXPECT_EQ(stream->Finish().error_code(), StatusCode::CANCELLED);
  EXPECT_EQ(closed.wait_for(std::chrono::seconds(20)), std::future_status::ready);
}

TEST_F(WatchCalls, AStopSendsClientsElsewhereAtOnce) {
  ask_for("a");
  EXPECT_TRUE(next().created());
  server->stop(std::chrono::hours(1));
  WatchResponse response;
  EXPECT_FALSE(stream->Read(&response));
  EXPECT_EQ(stream->Finish().error_code(), StatusCode::UNAVAILABLE);
}

}  // namespace
}  // namespace aspen::net
