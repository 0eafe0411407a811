#include "node/wire/event_codec.h"

#include <gtest/gtest.h>

#include "etcd/rpc.pb.h"

namespace aspen::wire {
namespace {

mvccpb::Event parse(const Bytes& bytes) {
  etcdserverpb::WatchResponse piece;
  EXPECT_TRUE(piece.ParseFromString(std::string(bytes.view())));
  EXPECT_EQ(piece.events_size(), 1);
  return piece.events(0);
}

// The law: the bytes are those that protobuf makes of the same message.
TEST(EventCodec, TheBytesAreThoseOfProtobuf) {
  etcdserverpb::WatchResponse piece;
  mvccpb::Event& expected = *piece.add_events();
  expected.mutable_kv()->set_key(std::string("a\0b", 3));
  expected.mutable_kv()->set_create_revision(2);
  expected.mutable_kv()->set_mod_revision(300);
  expected.mutable_kv()->set_version(7);
  expected.mutable_kv()->set_value(std::string(200, 'v'));
  expected.mutable_kv()->set_lease(-5);
  const std::string key = expected.kv().key();
  const std::string value = expected.kv().value();
  const kv::Event event{false, {2, 300, 7, -5}, 299, key, value};
  EXPECT_EQ(encode_event(event).view(), piece.SerializeAsString());
  const kv::Replaced before{key, {2, 299, 6, 0}, Bytes("old")};
  expected.mutable_prev_kv()->set_key(key);
  expected.mutable_prev_kv()->set_create_revision(2);
  expected.mutable_prev_kv()->set_mod_revision(299);
  expected.mutable_prev_kv()->set_version(6);
  expected.mutable_prev_kv()->set_value("old");
  EXPECT_EQ(encode_event(event, &before).view(), piece.SerializeAsString());
}

TEST(EventCodec, ADeletionHasItsKeyAndItsRevisionAlone) {
  kv::Event event;
  event.erased = true;
  event.meta.mod = 9;
  event.key = "a";
  const mvccpb::Event parsed = parse(encode_event(event));
  EXPECT_EQ(parsed.type(), mvccpb::Event::DELETE);
  EXPECT_EQ(parsed.kv().key(), "a");
  EXPECT_EQ(parsed.kv().mod_revision(), 9);
  EXPECT_EQ(parsed.kv().version(), 0);
}

TEST(EventCodec, RangePairsAreThoseOfProtobufAndLargeValuesAreNotCopied) {
  etcdserverpb::RangeResponse expected;
  std::vector<kv::KeyValue> pairs;
  for (const std::size_t size : {2000U, 0U, 1023U, 1024U, 1025U, 5U, 70'000U}) {
    const auto lease = static_cast<std::int64_t>(size % 2);
    pairs.push_back({"k", 0, 0, 0, std::string(size, static_cast<char>(size)), lease});
    mvccpb::KeyValue& pair = *expected.add_kvs();
    pair.set_key("k");
    pair.set_value(pairs.back().value);
    pair.set_lease(lease);
    std::vector<kv::KeyValue> copy = pairs;
    const void* const first_value = copy.front().value.data();
    const std::vector<Bytes> pieces = encode_range_pairs(std::move(copy));
    std::string joined;
    for (const Bytes& piece : pieces) joined += piece.view();
    EXPECT_EQ(joined, expected.SerializeAsString());
    EXPECT_EQ(pieces.at(1).data(), first_value);
  }
}

}  // namespace
}  // namespace aspen::wire
