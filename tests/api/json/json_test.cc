// The texts are those of etcd 3.7's gateway.
#include <gtest/gtest.h>

#include <set>

#include "etcd/election.pb.h"
#include "etcd/lock.pb.h"
#include "etcd/rpc.pb.h"
#include "node/api/json/json_reader.h"
#include "node/api/json/json_writer.h"
#include "node/api/pipeline/operations.h"
#include "node/base/prng.h"

namespace aspen::api::json {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

// Written in steps of that size.
std::string json_of(const Message& message, std::size_t step_bytes = SIZE_MAX) {
  const std::string bytes = message.SerializeAsString();
  JsonWriter writer(*message.GetDescriptor(), bytes);
  std::string text;
  bool more = true;
  while (more) {
    std::string part;
    more = writer.write(part, step_bytes);
    text += part;
  }
  return text;
}

template <class T>
std::string read_as(std::string_view text) {
  const auto bytes = read_json(text, *T::descriptor());
  if (!bytes) return "refused: " + bytes.error();
  T message;
  EXPECT_TRUE(message.ParseFromString(*bytes));
  return message.ShortDebugString();
}

etcdserverpb::TxnResponse large_answer() {
  etcdserverpb::TxnResponse answer;
  answer.mutable_header()->set_cluster_id(UINT64_MAX);
  answer.set_succeeded(true);
  auto* range = answer.add_responses()->mutable_response_range();
  range->set_count(2);
  for (const char* key : {"a", "\xff"}) {
    auto* kv = range->add_kvs();
    kv->set_key(key);
    kv->set_mod_revision(-3);
  }
  answer.add_responses()->mutable_response_put();
  return answer;
}

TEST(JsonWriterTest, AMessageThatArrivesInPartsHasTheSameText) {
  etcdserverpb::RangeResponse part;
  part.add_kvs()->set_value(std::string(100, 'v'));
  etcdserverpb::RangeResponse whole;
  for (int i = 0; i < 3; ++i) whole.MergeFrom(part);
  for (const std::size_t step_bytes : {std::size_t{1}, std::size_t{50}, SIZE_MAX}) {
    JsonWriter writer(*whole.GetDescriptor(), std::string_view());
    std::string text;
    for (std::size_t later = 3; later-- > 0;) {
      const Bytes bytes(part.SerializeAsString());
      writer.feed({&bytes, 1}, later * bytes.size());
      for (bool more = true; more && !writer.awaits_input();) {
        std::string step;
        more = writer.write(step, step_bytes);
        text += step;
      }
    }
    EXPECT_EQ(text, json_of(whole)) << step_bytes;
  }
}

TEST(JsonWriterTest, WritesWhatIsSetAsEtcdDoes) {
  EXPECT_EQ(json_of(large_answer()),
            R"({"header":{"cluster_id":"18446744073709551615"},"succeeded":true,"responses":[)"
            R"({"response_range":{"kvs":[{"key":"YQ==","mod_revision":"-3"},)"
            R"({"key":"/w==","mod_revision":"-3"}],"count":"2"}},{"response_put":{}}]})");
  EXPECT_EQ(json_of(etcdserverpb::RangeResponse()), "{}");
  etcdserverpb::HashKVResponse hash;
  hash.set_hash(4'000'000'000);
  EXPECT_EQ(json_of(hash), R"({"hash":4000000000})");
  etcdserverpb::AlarmResponse alarms;
  alarms.add_alarms()->set_alarm(etcdserverpb::NOSPACE);
  EXPECT_EQ(json_of(alarms), R"({"alarms":[{"alarm":"NOSPACE"}]})");
  etcdserverpb::MemberListResponse members;
  auto* member = members.add_members();
  member->set_name("n\"1\n");
  member->add_clienturls("http://a");
  member->add_clienturls("http://b");
  EXPECT_EQ(json_of(members),
            R"({"members":[{"name":"n\"1\n","clientURLs":["http://a","http://b"]}]})");
  etcdserverpb::WatchCreateRequest filtered;
  filtered.add_filters(etcdserverpb::WatchCreateRequest::NOPUT);
  filtered.add_filters(etcdserverpb::WatchCreateRequest::NODELETE);
  EXPECT_EQ(json_of(filtered), R"({"filters":["NOPUT","NODELETE"]})");
}

TEST(JsonWriterTest, TheStepsDoNotMatter) {
  const std::string whole = json_of(large_answer());
  for (const std::size_t step : {1U, 2U, 7U, 50U}) EXPECT_EQ(json_of(large_answer(), step), whole);
}

// Goal: no message that a method answers with has a field that cannot be written.
TEST(JsonWriterTest, EveryAnswerHasKnownKindsOfFieldsAlone) {
  // Their schemas are linked for that.
  ASSERT_NE(v3lockpb::LockRequest::descriptor(), v3electionpb::LeaderKey::descriptor());
  std::set<const Descriptor*> seen;
  std::vector<const Descriptor*> open;
  for (const pipeline::Operation& route : pipeline::operations()) {
    if (route.json_routes[0].empty()) continue;
    const auto* method = google::protobuf::DescriptorPool::generated_pool()->FindMethodByName(
        std::string(route.service) + "." + std::string(route.method));
    ASSERT_NE(method, nullptr) << route.method;
    open.push_back(method->output_type());
  }
  const std::set<FieldDescriptor::Type> known{
      FieldDescriptor::TYPE_MESSAGE, FieldDescriptor::TYPE_STRING, FieldDescriptor::TYPE_BYTES,
      FieldDescriptor::TYPE_BOOL,    FieldDescriptor::TYPE_ENUM,   FieldDescriptor::TYPE_INT32,
      FieldDescriptor::TYPE_UINT32,  FieldDescriptor::TYPE_INT64,  FieldDescriptor::TYPE_UINT64};
  while (!open.empty()) {
    const Descriptor* type = open.back();
    open.pop_back();
    if (!seen.insert(type).second) continue;
    for (int i = 0; i < type->field_count(); ++i) {
      const FieldDescriptor* field = type->field(i);
      EXPECT_TRUE(known.contains(field->type())) << field->full_name();
      if (field->message_type() != nullptr) open.push_back(field->message_type());
    }
  }
  EXPECT_GT(seen.size(), 40U);
}

TEST(JsonReaderTest, RefusesTextBehindTheValue) {
  const auto& put = *etcdserverpb::PutRequest::descriptor();
  const std::string first = R"({"key":"YQ=="})";
  EXPECT_TRUE(read_json(first + " \r\n", put));
  EXPECT_FALSE(read_json(first + R"({"value":"Yg=="})", put));
  EXPECT_FALSE(read_json(first + R"(,"value":"Yg=="})", put));
  EXPECT_FALSE(read_json(first + '\0' + R"({"value":"Yg=="})", put));
}

TEST(JsonReaderTest, TakesEverySpellingThatEtcdTakes) {
  using Range = etcdserverpb::RangeRequest;
  for (const char* text : {R"({"key":"+/8=","range_end":"AA==","limit":"5"})",
                           R"({"key":"+/\r\n8=\n","range_end":"AA=\n=","limit":"5"})",
                           R"( {"key":"-_8","rangeEnd":"AA","limit":5} )",
                           R"({"unknown":{"a":[1,{"b":null}]},"key":"+/8","range_end":"AA==",)"
                           R"("revision":null,"limit":5.0})"}) {
    EXPECT_EQ(read_as<Range>(text), R"(key: "\373\377" range_end: "\000" limit: 5)") << text;
  }
  EXPECT_EQ(read_as<Range>(R"({"sort_order":"DESCEND","sort_target":3,"keys_only":true})"),
            "sort_order: DESCEND sort_target: MOD keys_only: true");
  EXPECT_EQ(read_as<Range>(""), "");
  EXPECT_EQ(read_as<etcdserverpb::LeaseGrantRequest>(R"({"ID":"-7","TTL":60})"), "TTL: 60 ID: -7");
  EXPECT_EQ(read_as<etcdserverpb::TxnRequest>(
                R"({"compare":[{"target":"CREATE","key":"YQ==","createRevision":0}],"success":[)"
                R"({"requestPut":{"key":"YQ=="}},{"request_range":{"key":"YQ=="}}],"failure":[]})"),
            R"(compare { target: CREATE key: "a" create_revision: 0 } )"
            R"(success { request_put { key: "a" } } success { request_range { key: "a" } })");
  EXPECT_EQ(read_as<etcdserverpb::WatchCreateRequest>(R"({"filters":["NOPUT",1]})"),
            "filters: NOPUT filters: NODELETE");
}

TEST(JsonReaderTest, SaysWhatItCannotTake) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"key":"%%%"})", R"(invalid value for bytes field key: "%%%")"},
      {R"({"key":"AAAAA"})", R"(invalid value for bytes field key: "AAAAA")"},
      {R"({"limit":"x"})", R"(invalid value for int64 field limit: "x")"},
      {R"({"limit":1.5})", "invalid value for int64 field limit: 1.5"},
      {R"({"limit":18446744073709551615})",
       "invalid value for int64 field limit: 18446744073709551615"},
      {R"({"keys_only":"true"})", R"(invalid value for bool field keys_only: "true")"},
      {R"({"limit":true})", "invalid value for int64 field limit: true"},
      {R"({"sort_order":"UP"})", R"(invalid value for enum field sort_order: "UP")"},
      {R"({"key":{}})", "invalid value for bytes field key: an object"},
      {R"({"key":["AA=="]})", "invalid value for bytes field key: a list"},
      {"[]", "the request must be a JSON object"},
      {"7", "the request must be a JSON object"}};
  for (const auto& [text, why] : cases) {
    EXPECT_EQ(read_as<etcdserverpb::RangeRequest>(text), "refused: " + std::string(why));
  }
  for (const char* text : {"{", "hello", R"({"key":"YQ==")", R"({"key":"YQ==",})", "{key:1}"}) {
    EXPECT_TRUE(read_as<etcdserverpb::RangeRequest>(text).starts_with("refused: parse error"))
        << text;
  }
}

TEST(JsonReaderTest, DepthIsBounded) {
  std::string text;
  for (int i = 0; i < 100'000; ++i) text += R"({"success":[{"request_txn":)";
  EXPECT_EQ(read_as<etcdserverpb::TxnRequest>(text), "refused: the request is nested too deeply");
}

TEST(JsonEndTest, FindsTheEndWhereverTheTextIsCut) {
  const std::string value = R"( {"a\"}":"{\\","b":[{"c":{}}]})";
  const std::string text = value + R"({"next":)";
  for (std::size_t cut = 0; cut <= text.size(); ++cut) {
    JsonEnd end;
    const std::size_t first = end.find(std::string_view(text).substr(0, cut));
    EXPECT_EQ(first, cut < value.size() ? std::string::npos : value.size()) << cut;
    if (first != std::string::npos) continue;
    EXPECT_EQ(end.find(text), value.size()) << cut;
  }
  EXPECT_EQ(JsonEnd().find("  "), std::string::npos);
  EXPECT_EQ(JsonEnd().find("nonsense"), 8U);
}

// Method: a good request with some bytes changed or doubled.
TEST(JsonReaderTest, WhatItTakesIsAlwaysAMessage) {
  const std::string good =
      R"({"compare":[{"target":"CREATE","key":"YQ==","create_revision":"0"}],"success":[)"
      R"({"request_put":{"key":"YQ==","value":"Yg==","lease":-1}}],"x":[{}]})";
  int taken = 0;
  for (std::uint64_t seed = 1; seed <= 20'000; ++seed) {
    Prng random(seed);
    std::string text = good;
    for (std::uint64_t i = random.below(3); i < 3; ++i) {
      const std::size_t at = random.below(text.size());
      if (random.below(2) == 0) {
        text[at] = good[random.below(good.size())];
      } else {
        text.insert(at, good.substr(random.below(good.size()), random.below(9)));
      }
    }
    const auto bytes = read_json(text, *etcdserverpb::TxnRequest::descriptor());
    etcdserverpb::TxnRequest message;
    if (!bytes) {
      EXPECT_FALSE(bytes.error().empty()) << text;
    } else {
      EXPECT_TRUE(message.ParseFromString(*bytes)) << text;
      ++taken;
    }
  }
  EXPECT_GT(taken, 100);
}

}  // namespace
}  // namespace aspen::api::json
