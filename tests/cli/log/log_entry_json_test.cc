// Goal: every kind of entry has its documented JSON, without secrets. Method: encode, compare.
#include "node/cli/log/log_entry_json.h"

#include <gtest/gtest.h>

#include <set>

#include "node/kv/command.h"

namespace aspen::cli {
namespace {

std::string dumped_request(const kv::Request& request, const auth::Caller* caller = nullptr) {
  const auto payload = kv::encode_command({{}, 5}, kv::encode_request(request, caller));
  return log_entry_json({{Term(2), Index(7)}, EntryKind::command, payload}).line;
}

TEST(LogEntryJsonTest, ShowsEveryKindOfRequest) {
  std::set<std::size_t> kinds;
  const auto shows = [&kinds](const kv::Request& request, const std::string& json) {
    kinds.insert(request.index());
    const std::string line = dumped_request(request);
    EXPECT_EQ(line.substr(line.find("\"request\":")), "\"request\":{" + json + "}}\n");
  };
  shows(kv::PutRequest{"k\n", "\xff", 26},
        R"("put":{"key":"k\n","value_base64":"/w==","lease":"000000000000001a"})");
  shows(kv::DeleteRangeRequest{"a", "b", true},
        R"("delete_range":{"key":"a","range_end":"b","prev_kv":true})");
  shows(kv::EraseRequest{"a", "b"}, R"("delete_range":{"key":"a","range_end":"b","large":true})");
  shows(kv::RangeRequest{"a", "", 3, 0, kv::SortOrder::descend},
        R"("range":{"key":"a","limit":3,"sort_order":"descend","sort_target":"key"})");
  shows(kv::TxnRequest{{{kv::CompareResult::less, kv::CompareTarget::mod, "a", "", 0, ""}},
                       {{kv::PutRequest{"a", ""}}},
                       {{kv::TxnRequest{}}}},
        R"("txn":{"compare":[{"key":"a","target":"mod","result":"less","number":0}],)"
        R"("success":[{"put":{"key":"a"}}],"failure":[{"txn":{}}]})");
  shows(kv::CompactRequest{9, true}, R"("compact":{"revision":9,"physical":true})");
  shows(kv::LeaseGrantRequest{-1, 60}, R"("lease_grant":{"id":"ffffffffffffffff","ttl":60})");
  shows(kv::LeaseRevokeRequest{1}, R"("lease_revoke":{"id":"0000000000000001"})");
  shows(kv::LeaseRenewRequest{{1}}, R"("lease_renew":{"ids":["0000000000000001"]})");
  shows(kv::LeaseClockRequest{}, R"("lease_clock":{})");
  shows(kv::AlarmRequest{true, {NodeId(1)}},
        R"("alarm":{"action":"activate","alarm":"NOSPACE","node_id":"0000000000000001"})");
  using Kind = auth::Change::Kind;
  const std::string secret(auth::token_key_bytes, 's');
  shows(kv::AuthRequest{{Kind::enable, "", "", secret}}, R"("auth":{"action":"enable"})");
  shows(kv::AuthRequest{{Kind::change_password, "u", "", secret}},
        R"("auth":{"action":"change_password","user":"u"})");
  shows(kv::AuthRequest{{.kind = Kind::set_limits, .role = "r", .limits = {.watches = 2}}},
        R"("auth":{"action":"set_limits","role":"r","watches":2})");
  shows(kv::FenceRequest{{"/a/", auth::Fence::State::moved, 1}, 9},
        R"("fence":{"prefix":"/a/","state":"moved","token":"0000000000000001","min_revision":9})");
  shows(kv::FencedTxnRequest{"/a/", 1, {}},
        R"("fenced_txn":{"prefix":"/a/","token":"0000000000000001","txn":{}})");
  shows(kv::RoleRequest{.timeline = 2, .nonce = 1, .source = "a:1"},
        R"("role":{"action":"follow","timeline":2,"source":"a:1"})");
  shows(kv::ReplayRequest{{1, 2}, 0, true, false, "abc"},
        R"("replay":{"sequence":2,"more":true,"bytes":3})");
  shows(kv::ReplayEraseRequest{{1, 2}, {"a", "b"}},
        R"("replay_delete":{"sequence":2,"key":"a","range_end":"b"})");
  EXPECT_EQ(kinds.size(), std::variant_size_v<kv::Request>);
}

TEST(LogEntryJsonTest, ShowsPositionTimeAndUser) {
  const auth::Caller caller{.name = "ann"};
  EXPECT_EQ(dumped_request(kv::PutRequest{"k", "v"}, &caller),
            R"({"index":7,"term":2,"type":"request","time_ms":5,"user":"ann",)"
            R"("request":{"put":{"key":"k","value":"v"}}})"
            "\n");
}

TEST(LogEntryJsonTest, HidesThePayloadOfAnUnknownFormat) {
  for (const EntryKind kind : {EntryKind::command, EntryKind::config}) {
    const LogEntryJson json =
        log_entry_json({{}, kind, aspen::Bytes(std::string_view("\x7f secret"))});
    EXPECT_FALSE(json.decoded);
    EXPECT_NE(json.line.find("\"error\":"), std::string::npos);
    EXPECT_EQ(json.line.find("secret"), std::string::npos);
  }
}

}  // namespace
}  // namespace aspen::cli
