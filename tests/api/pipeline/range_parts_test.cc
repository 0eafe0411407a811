// Goal: a large range is one answer of one revision, also if there is no room for it.
#include "node/api/pipeline/range_parts.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "node/kv/errors.h"
#include "tests/api/fake_backend.h"

namespace aspen::pipeline {
namespace {

kv::KeyValue pair(std::string key) {
  kv::KeyValue pair;
  pair.key = std::move(key);
  pair.value = std::string(100, 'v');
  return pair;
}

kv::RangeRequest everything() {
  kv::RangeRequest request;
  request.key = "a";
  request.range_end = "z";
  return request;
}

// Parts of one key each, "b" to "e", of a store that grows with each read.
class Ranges : public ::testing::Test {
 protected:
  Reply<kv::RangeResponse> part(char key) {
    kv::RangeResponse response{revision++, {pair(std::string(1, key))}, key < last_key, 1};
    return {net::test_header(), std::move(response)};
  }
  void read_all(std::size_t room_bytes, WholeRange::Pairs pairs = WholeRange::Pairs::typed) {
    MemoryBudget room(room_bytes);
    room.charge(others_bytes);
    const auto read = [this](kv::RangeRequest rest, const Done<kv::RangeResponse>& done) {
      asked.push_back(rest);
      if (failure.code != Code::ok) return done(tl::unexpected<Error>(failure));
      done(part(static_cast<char>(rest.key.front() + 1)));
    };
    std::make_shared<WholeRange>(room, pairs, read, [this](auto&& reply) {
      ++answers;
      answer = std::move(reply);
    })->follow(everything(), part('b'));
    EXPECT_TRUE(room.take(room_bytes - others_bytes)) << "what was held is given back";
  }

  char last_key = 'e';
  std::size_t others_bytes = 0;
  kv::Revision revision = 7;
  Error failure{Code::ok};
  std::vector<kv::RangeRequest> asked;
  int answers = 0;
  Result<Reply<EncodedRangeResponse>> answer;
};

TEST_F(Ranges, PartsBecomeOneAnswerOfTheFirstOnesRevision) {
  read_all(10'000);
  EXPECT_EQ(answers, 1);
  ASSERT_TRUE(answer.has_value());
  EXPECT_EQ(answer->body.rest.revision, 7);
  EXPECT_EQ(answer->body.rest.count, 4);
  EXPECT_FALSE(answer->body.rest.more);
  ASSERT_EQ(answer->body.rest.kvs.size(), 4U);
  EXPECT_EQ(answer->body.rest.kvs.back().key, "e");
  ASSERT_EQ(asked.size(), 3U);
  for (const kv::RangeRequest& rest : asked) EXPECT_EQ(rest.revision, 7);
  EXPECT_EQ(asked[0].key, std::string("b\0", 2));
}

TEST_F(Ranges, AnAnswerWithoutRoomIsRefused) {
  read_all(600);
  EXPECT_EQ(answers, 1);
  ASSERT_FALSE(answer.has_value());
  EXPECT_EQ(answer.error(), kv::errors::response_too_large);
}

TEST_F(Ranges, AnAnswerWhoseRoomOthersHoldIsNotTooLarge) {
  others_bytes = 9500;
  read_all(10'000);
  ASSERT_FALSE(answer.has_value());
  EXPECT_EQ(answer.error().code, Code::overloaded);
}

TEST_F(Ranges, EncodedPairsTakeOnlyTheirSizeOnTheWire) {
  read_all(600, WholeRange::Pairs::encoded);
  ASSERT_TRUE(answer.has_value());
  EXPECT_EQ(answer->body.rest.count, 4);
  ASSERT_EQ(answer->body.kvs.size(), 4U);
  EXPECT_EQ(answer->body.kvs.back().view(),
            "\x12\x69\x0a\x01"
            "e\x2a\x64" +
                std::string(100, 'v'));
}

TEST_F(Ranges, EncodedPairsWithoutRoomAreMeasuredAndReadAgainAtTheSameRevision) {
  read_all(300, WholeRange::Pairs::encoded);
  ASSERT_TRUE(answer.has_value() && answer->body.unread.has_value());
  EXPECT_TRUE(answer->body.kvs.empty());
  EXPECT_EQ(answer->body.rest.count, 4);
  const UnreadPairs unread = *answer->body.unread;
  EXPECT_EQ(unread.size_bytes, 4 * 107U);
  std::string keys;
  for (int i = 0; i < 4; ++i) {
    unread.read_part([&keys](auto&& part) { keys += part.value().body.front().view()[4]; });
    EXPECT_EQ(asked.back().revision, 7);
  }
  EXPECT_EQ(keys, "bcde");
}

TEST_F(Ranges, EncodedPairsNeedRoomForOnePartBesideOthers) {
  others_bytes = 9'800;
  read_all(10'000, WholeRange::Pairs::encoded);
  EXPECT_EQ(answer.value().body.unread.value().size_bytes, 4 * 107U);
  others_bytes = 9'900;
  read_all(10'000, WholeRange::Pairs::encoded);
  EXPECT_EQ(answer.error().code, Code::overloaded);
}

TEST_F(Ranges, ASecondReadThatEndsEarlyFails) {
  read_all(300, WholeRange::Pairs::encoded);
  last_key = 'b';
  Code code = Code::ok;
  answer.value().body.unread->read_part([&code](auto&& part) { code = part.error().code; });
  EXPECT_EQ(code, Code::corrupt);
}

TEST_F(Ranges, APartThatFailsFailsTheWhole) {
  failure = kv::errors::compacted;
  read_all(10'000);
  EXPECT_EQ(answers, 1);
  ASSERT_FALSE(answer.has_value());
  EXPECT_EQ(answer.error(), kv::errors::compacted);
}

TEST(RangeParts, ALimitEndsTheParts) {
  kv::RangeRequest request = everything();
  request.limit = 3;
  Reply<kv::RangeResponse> part{{}, {5, {pair("b"), pair("c")}, true, 2}};
  const auto rest = rest_of(request, part);
  ASSERT_TRUE(rest.has_value());
  EXPECT_EQ(rest->limit, 1);
  part.body.kvs.pop_back();
  EXPECT_FALSE(rest_of(*rest, part).has_value());
}

TEST(RangeParts, AStreamTakesASortTargetWithoutAnOrder) {
  kv::RangeRequest request = everything();
  request.sort_target = kv::SortTarget::version;
  EXPECT_TRUE(validate_streamed(request).has_value());
}

TEST(RangeParts, AStreamNeitherSortsNorFilters) {
  kv::RangeRequest request = everything();
  EXPECT_TRUE(validate_streamed(request).has_value());
  request.sort_order = kv::SortOrder::ascend;
  EXPECT_TRUE(validate_streamed(request).has_value());
  request.min_mod_revision = 1;
  EXPECT_EQ(validate_streamed(request).error().code, Code::unsupported);
  request.sort_target = kv::SortTarget::version;
  EXPECT_STREQ(validate_streamed(request).error().what,
               "RangeStream does not support custom sort orders");
  request.key.clear();
  EXPECT_EQ(validate_streamed(request).error(), kv::errors::empty_key);
}

}  // namespace
}  // namespace aspen::pipeline
