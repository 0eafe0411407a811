// The codec of commands: what was encoded comes back; damaged bytes are errors.
#include "node/kv/command.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "node/base/limits.h"
#include "tests/kv/machine.h"
#include "tests/kv/random_requests.h"

namespace aspen::kv {
namespace {

TEST(Command, EveryRequestComesBack) {
  for (std::uint64_t seed = 1; seed <= 2000; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomRequests requests{Prng(seed)};
    requests.around(-1, 1'000'000'000'000);
    const Request request = requests.any();
    const CommandHeader header{{seed, ~seed}, seed * 1000};
    const auto command = decode_command(encode_command(header, encode_request(request)));
    ASSERT_TRUE(command.has_value()) << command.error().what;
    EXPECT_EQ(command->header, header);
    EXPECT_EQ(command->request, request);
  }
}

struct ReleasedCommand {
  Request request;
  std::string_view bytes;
  CommandTraits traits;
};

// Logs of released builds hold these bytes, under these formats.
std::vector<ReleasedCommand> released_commands() {
  using namespace std::string_view_literals;
  const RangeRequest range{"a", "b", 1, 2, SortOrder::descend, SortTarget::mod, true, false, true,
                           4,   5,   6, 7};
  const Compare compare{CompareResult::less, CompareTarget::value, "k", "l", -1, "v"};
  const TxnRequest txn{{compare}, {{PutRequest{"p", "q"}}, {}}, {{TxnRequest{}}}};
  return {
      {PutRequest{"k", "v", 64, true, false, true}, "\1\1k\1v\x80\1\5"sv, {1}},
      {DeleteRangeRequest{"k", "l", true}, "\2\1k\1l\1"sv, {1, true}},
      {txn, "\3\1\4\6\1k\1l\1\1v\2\1\1p\1q\0\0\0\1\3\0\0\0"sv, {1}},
      {CompactRequest{3, true}, "\4\6\1"sv, {1, true}},
      {range, "\5\1a\1b\2\4\4\6\5\x08\x0a\x0c\x0e"sv, {1}},
      {LeaseGrantRequest{-2, 3}, "\6\3\6"sv, {2, false, true}},
      {LeaseRevokeRequest{2}, "\7\4"sv, {2, true, true}},
      {LeaseRenewRequest{{1, 2}}, "\x08\2\2\4"sv, {2, true, true}},
      {LeaseClockRequest{}, "\x09"sv, {2, true, true}},
      {EraseRequest{"k", "l"}, "\x0a\1k\1l"sv, {2, true}},
      {AlarmRequest{false, {NodeId(5), AlarmKind::corrupt, true}},
       "\x0b\2\5\2"sv,
       {2, true, false, true}},
  };
}

TEST(Command, ReleasedCommandsKeepTheirBytesFormatsAndTraits) {
  for (const ReleasedCommand& each : released_commands()) {
    SCOPED_TRACE("alternative " + std::to_string(each.request.index()));
    EXPECT_EQ(encode_request(each.request), each.bytes);
    EXPECT_EQ(decode_request(each.bytes).value(), each.request);
    EXPECT_EQ(encode_command({}, each.bytes).view().front(), each.traits.format);
    const CommandTraits traits = traits_of(each.request);
    EXPECT_EQ(traits.format, each.traits.format);
    EXPECT_EQ(traits.frees_space, each.traits.frees_space);
    EXPECT_EQ(traits.uses_lease_clock, each.traits.uses_lease_clock);
    EXPECT_EQ(traits.changes_alarms, each.traits.changes_alarms);
  }
}

TEST(Command, UnknownTagsFlagsAndValuesThatCannotBeAppliedAreRefused) {
  using namespace std::string_view_literals;
  for (const std::string_view bytes : {
           ""sv, "\0"sv, "\xff"sv,                       // no command has the tag
           "\3\0\1\4\6\1\0"sv,                           // a compaction inside a transaction
           "\1\1k\1v\0\x08"sv,                           // an unknown flag of a put
           "\4\6\2"sv,                                   // and of a compaction
           "\6\0\6"sv, "\6\2\0"sv,                       // a lease without an ID, and without a TTL
           "\x08\3\2\4"sv,                               // fewer leases than announced
           "\x0a\0\1l"sv,                                // a large delete without a key
           "\3\1\x80\x80\x80\x80\x10\0\1k\0\0\0\0\0"sv,  // an enumeration beyond 32 bits
       }) {
    const auto traits = decode_traits(Bytes(bytes));
    ASSERT_FALSE(traits.has_value()) << testing::PrintToString(bytes);
    EXPECT_EQ(traits.error().code, Code::corrupt);
  }
}

TEST(Command, ExtremeNumbersComeBack) {
  RangeRequest request = get("k");
  request.limit = INT64_MIN;
  request.revision = INT64_MAX;
  request.sort_order = SortOrder(INT32_MAX);
  request.sort_target = SortTarget(INT32_MIN);
  const auto decoded = decode_request(encode_request(request));
  ASSERT_TRUE(decoded.has_value());
  EXPECT_EQ(std::get<RangeRequest>(*decoded), request);
}

TEST(Command, AlarmsComeBackAndUnknownOnesAreRefused) {
  for (const AlarmKind kind : {AlarmKind::no_space, AlarmKind::corrupt}) {
    for (const bool found : {false, true}) {
      const AlarmRequest request{!found, {NodeId(UINT64_MAX), kind, found}};
      const std::string text = encode_request(request);
      EXPECT_TRUE(decode_traits(Bytes(text)).value().changes_alarms);
      EXPECT_EQ(decode_traits(Bytes(text)).value().format, 2);
      EXPECT_EQ(decode_request(text).value(), Request(request));
    }
  }
  const AlarmRequest unknown{true, {NodeId(1), AlarmKind(7)}};
  EXPECT_FALSE(decode_request(encode_request(unknown)).has_value());
}

TEST(Command, AnOperationThatNamesNothingComesBack) {
  TxnRequest txn;
  txn.success = {{}, {put("a", "1")}, {}};
  const auto decoded = decode_request(encode_request(txn));
  ASSERT_TRUE(decoded.has_value());
  EXPECT_EQ(std::get<TxnRequest>(*decoded), txn);
}

TEST(Command, ANewerFormatIsRefusedByName) {
  std::string text(encode_command({}, encode_request(put("a", "1"))).view());
  text[0] = newest_command_format + 1;
  const auto command = decode_command(Bytes(text));
  ASSERT_FALSE(command.has_value());
  EXPECT_EQ(command.error().code, Code::unsupported);
  EXPECT_EQ(command.error().detail, newest_command_format + 1U);
}

TEST(Command, TooDeepNestingIsRefused) {
  TxnRequest txn;
  for (std::size_t depth = 1; depth < limits::txn_depth_max; ++depth) {
    TxnRequest outer;
    outer.success.push_back({std::move(txn)});
    txn = std::move(outer);
  }
  EXPECT_TRUE(decode_request(encode_request(txn)).has_value());
  TxnRequest outer;
  outer.success.push_back({std::move(txn)});
  EXPECT_EQ(decode_request(encode_request(outer)).error().code, Code::corrupt);
}

// Goal: a few bytes from another node never become objects without bound. An operation that names
// nothing takes one byte there, and some hundred in memory.
TEST(Command, MoreOperationsThanATransactionMayHaveAreRefused) {
  TxnRequest txn;
  txn.success.resize(limits::txn_operations_ceiling);
  EXPECT_TRUE(decode_request(encode_request(txn)).has_value());
  txn.success.emplace_back();
  EXPECT_EQ(decode_request(encode_request(txn)).error().code, Code::corrupt);
}

std::uint8_t format_after_round_trip(const Request& request, const auth::Caller* caller = nullptr) {
  const std::string text = encode_request(request, caller);
  const Bytes entry = encode_command({}, text);
  EXPECT_TRUE(decode_command(entry).value().request == request);
  EXPECT_EQ(decode_traits(Bytes(text)).value().format, entry.view()[0]);
  return static_cast<std::uint8_t>(entry.view()[0]);
}

TEST(Command, OnlyANameThatOlderReleasesRefuseNeedsFormatNine) {
  AuthRequest request{{.kind = auth::Change::Kind::delete_user,
                       .user = std::string(limits::auth_name_bytes_max, 'u')}};
  EXPECT_EQ(format_after_round_trip(request), command_format_auth);
  request.change.user += 'u';
  EXPECT_EQ(format_after_round_trip(request), 9);
  std::swap(request.change.user, request.change.role);
  EXPECT_EQ(format_after_round_trip(request), 9);
}

TEST(Command, OnlyWhatOlderReleasesRefuseHasTheLargeFormat) {
  const auth::Caller caller{.trusted = true};
  TxnRequest txn;
  txn.failure.resize(limits::txn_operations_max);
  EXPECT_EQ(format_after_round_trip(txn), command_format_first);
  std::string narrow = encode_request(txn);
  txn.failure.emplace_back();
  EXPECT_EQ(format_after_round_trip(txn), command_format_large);
  EXPECT_EQ(format_after_round_trip(txn, &caller), command_format_large);
  TxnRequest outer;
  outer.success.push_back({txn});
  EXPECT_EQ(format_after_round_trip(outer), command_format_large);

  std::string wide = encode_request(txn);
  std::swap(narrow[0], wide[0]);
  EXPECT_FALSE(decode_request(narrow).has_value());
  EXPECT_FALSE(decode_request(wide).has_value());

  PutRequest large = put("k", std::string(limits::request_bytes_max, 'v'));
  large.value.append(
      limits::ordinary_entry_bytes_max - command_header_bytes - encode_request(large).size(), 'v');
  EXPECT_EQ(format_after_round_trip(large), command_format_first);
  large.value.push_back('v');
  EXPECT_EQ(format_after_round_trip(large), command_format_large);
}

TEST(Command, ACutCommandIsDamage) {
  RandomRequests requests{Prng(7)};
  const Bytes bytes = encode_command({}, encode_request(requests.txn(3)));
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    const auto command = decode_command(bytes.slice(0, size));
    ASSERT_FALSE(command.has_value()) << size;
    EXPECT_EQ(command.error().code, Code::corrupt);
  }
  EXPECT_EQ(decode_command(Bytes(std::string(bytes.view()) + "x")).error().code, Code::corrupt);
}

// Goal: no bytes whatsoever crash the decoder or make it allocate without bound; what it accepts is
// encoded back to the same request.
TEST(Command, DamagedBytesNeverCrashTheDecoder) {
  for (std::uint64_t seed = 1; seed <= 20'000; ++seed) {
    RandomRequests requests{Prng(seed)};
    Prng& prng = requests.prng();
    std::string text = encode_request(requests.any());
    for (std::uint64_t i = 1 + prng.below(4); i > 0; --i) {
      switch (prng.below(4)) {
        case 0:
          text[prng.below(text.size())] = static_cast<char>(prng.next());
          break;
        case 1:
          text.insert(prng.below(text.size() + 1), 1 + prng.below(9), '\xff');
          break;
        case 2:
          text.resize(1 + prng.below(text.size()));
          break;
        default:
          text.append(1, static_cast<char>(prng.next()));
      }
    }
    const auto decoded = decode_request(text);
    if (!decoded) continue;
    const auto again = decode_request(encode_request(*decoded));
    ASSERT_TRUE(again.has_value()) << "seed " << seed;
    EXPECT_EQ(*again, *decoded) << "seed " << seed;
  }
}

TEST(Command, ItsOriginIsReadWithoutTheRequest) {
  const Bytes bytes = encode_command({{3, 4}, 5}, encode_request(put("a", "1")));
  EXPECT_EQ(command_origin(bytes), (Origin{3, 4}));
  EXPECT_EQ(command_origin(Bytes("")), std::nullopt);
  EXPECT_EQ(command_origin(bytes.slice(0, 9)), std::nullopt);
}

}  // namespace
}  // namespace aspen::kv
