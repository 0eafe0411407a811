// Reader and LogReader alone: scans that end early, and reads of the log that are asked for often.
#include "node/replica/state/reader.h"

#include <gtest/gtest.h>

#include "node/actors/runtime/sim_system.h"
#include "node/kv/command.h"
#include "node/kv/errors.h"
#include "node/kv/store.h"
#include "node/replica/log/log_reader.h"
#include "node/replica/log/log_reads.h"
#include "tests/contract/memory_log_store.h"
#include "tests/contract/memory_state_store.h"
#include "tests/replica/faulty_log.h"
#include "tests/replica/probe.h"
#include "tests/replica/sim_cluster.h"

namespace aspen::replica {
namespace {

using std::chrono::seconds;

// A clock on which each look takes a second.
class HastyClock final : public Clock {
 public:
  [[nodiscard]] Instant now() const noexcept override { return now_ = now_ + seconds(1); }
  [[nodiscard]] WallTime wall() const noexcept override { return {}; }

 private:
  mutable Instant now_{};
};

void fill(StateStore& state, std::uint64_t keys) {
  kv::Store store = kv::Store::open(state).value();
  for (std::uint64_t i = 1; i <= keys; ++i) {
    kv::PutRequest put;
    put.key = "key" + std::to_string(i);
    put.value = std::string(500, 'v');  // a hash takes several steps
    const Entry entry{LogId{Term(1), Index(i)}, EntryKind::command,
                      kv::encode_command({{1, i}, 0}, Bytes(kv::encode_request(put)).view())};
    ASSERT_TRUE(store.apply(std::span(&entry, 1)).has_value());
  }
}

struct ReaderLaw : testing::Test {
  void SetUp() override { fill(state, keys); }
  void hash(Instant deadline, const ClientWait& client = {}) {
    const kv::Revision revision = kv::Store::open(state).value().revision();
    ReadResponder responder =
        ReadResponder::calling([this](Result<ReadReply>&& reply) { answer = std::move(reply); });
    told(reader.tell(ScanRead{state.snapshot(),
                              {HashRead{}, std::move(responder), deadline, {}, client},
                              ReplyHeader{ClusterId(1), NodeId(1), revision, Term(1)}}));
  }

  static constexpr std::uint64_t keys = 5000;
  contract::MemoryStateStore state;
  HastyClock clock;
  NullTelemetry telemetry;
  actor::SimSystem system;
  actor::Ref<ReaderProtocol> reader =
      system.spawn<Reader>({}, Reader::Parts{state, clock, telemetry}).value();
  std::optional<Result<ReadReply>> answer;
};

TEST_F(ReaderLaw, AResponseThatFitsAloneIsNeverTooLarge) {
  MemoryBudget memory(80'000'000);
  reader = system.spawn<Reader>({}, Reader::Parts{state, clock, telemetry, &memory}).value();
  const ReplyHeader header{ClusterId(1), NodeId(1), kv::Store::open(state)->revision(), Term(1)};
  kv::RangeRequest all;
  all.key = "key";
  all.range_end = "kez";
  const auto read = [&](std::size_t ranges) {
    kv::TxnRequest txn;
    txn.success.resize(ranges, kv::RequestOp{all});
    ReadResponder responder =
        ReadResponder::calling([this](Result<ReadReply>&& reply) { answer = std::move(reply); });
    told(reader.tell(
        ScanRead{state.snapshot(), {txn, std::move(responder), Instant::never(), {}, {}}, header}));
    system.run_until_idle();
    return *answer ? Error{} : answer->error();
  };
  std::size_t most = 10;
  while (read(most + 1).code == Code::ok) ++most;
  EXPECT_EQ(read(most + 1), kv::errors::response_too_large);
  memory.charge(9'000'000);
  EXPECT_EQ(read(most).code, Code::ok);
  memory.charge(9'000'000);
  EXPECT_EQ(read(most).code, Code::overloaded);
}

TEST_F(ReaderLaw, AScanInTimeIsAnswered) {
  hash(Instant::never());
  system.run_until_idle();
  ASSERT_TRUE(answer.has_value());
  EXPECT_TRUE(answer->has_value());
}

// Method: each look at the clock takes a second, and there is one look in a few hundred steps.
TEST_F(ReaderLaw, AScanEndsSoonAfterItsDeadline) {
  hash(clock.now() + seconds(8));
  system.run_until_idle();
  ASSERT_TRUE(answer.has_value());
  ASSERT_FALSE(answer->has_value());
  EXPECT_EQ(answer->error().code, Code::deadline_before_send);
  EXPECT_LT(clock.now(), Instant{} + seconds(20));
}

TEST_F(ReaderLaw, AScanGoesOnWhileItsClientWaits) {
  const auto gone = std::make_shared<std::atomic<bool>>(false);
  const auto answered = [&](Duration timeout) {
    hash(clock.now() + seconds(8), {clock.now() + timeout, gone});
    system.run_until_idle();
    return answer.value().has_value();
  };
  ASSERT_TRUE(answered(seconds(1000)));
  EXPECT_EQ(std::get<kv::HashResponse>((*answer)->result),
            kv::Snapshot::open(state.snapshot())->hash().value());
  EXPECT_FALSE(answered(seconds(12)));
  *gone = true;
  EXPECT_FALSE(answered(seconds(1000)));
}

TEST_F(ReaderLaw, AScanWhoseDeadlinePassedInTheQueueIsNotExecuted) {
  hash(Instant{});
  system.run_until_idle();
  ASSERT_TRUE(answer.has_value());
  ASSERT_FALSE(answer->has_value());
  EXPECT_LE(clock.now(), Instant{} + seconds(3));
}

raft::AppendSpec spec(std::uint64_t lo, std::uint64_t hi) {
  return {Term(2), Index(lo), Index(hi), {}};
}

TEST(LogReads, EachMemberHasOneUnlessItIsLost) {
  LogReads reads;
  EXPECT_TRUE(reads.begin(NodeId(2), Instant{}));
  EXPECT_FALSE(reads.begin(NodeId(2), Instant{}));
  EXPECT_TRUE(reads.begin(NodeId(3), Instant{}));
  reads.finish(NodeId(2));
  EXPECT_TRUE(reads.begin(NodeId(2), Instant{}));
  EXPECT_TRUE(reads.begin(NodeId(3), Instant{} + LogReads::lost_after));
}

TEST(LogReader, AnswersWithWhatIsThereAndWithNothingIfThatIsGone) {
  actor::SimSystem system;
  RecordedFatal fatal;
  Told noted;
  const auto raft = system.spawn<Probe>({}, std::ref(noted)).value();
  auto log = std::make_shared<contract::MemoryLogStore>();
  LogBatch batch;
  for (std::uint64_t i = 1; i <= 9; ++i) {
    batch.entries.push_back({LogId{Term(1), Index(i)}, EntryKind::blank, {}});
  }
  told(log->append(batch));
  const auto reader = system.spawn<LogReader>({}, LogReader::Parts{log, raft, 7, fatal}).value();
  const PeerId to{NodeId(2), {}};
  told(reader.tell(ReadLog{to, spec(5, 9)}));
  told(reader.tell(ReadLog{to, spec(8, 12)}));
  system.run_until_idle();
  ASSERT_EQ(noted.read.size(), 2U);
  EXPECT_EQ(noted.read[0].entries.size(), 5U);
  EXPECT_EQ(noted.read[0].boot, 7U);
  EXPECT_TRUE(noted.read[1].entries.empty());
  EXPECT_EQ(noted.read[1].spec, spec(8, 12));
  EXPECT_TRUE(fatal.errors.empty());
}

// What is damaged is not purged: no follower gets a snapshot because of it.
TEST(LogReader, AReadThatFindsDamageEndsTheProcess) {
  actor::SimSystem system;
  Told noted;
  const auto raft = system.spawn<Probe>({}, std::ref(noted)).value();
  for (const Code code : {Code::corrupt, Code::io_error}) {
    RecordedFatal fatal;
    LogFaults faults;
    faults.read = code;
    const auto log =
        std::make_shared<FaultyLog>(std::make_shared<contract::MemoryLogStore>(), faults);
    const auto reader = system.spawn<LogReader>({}, LogReader::Parts{log, raft, 7, fatal}).value();
    told(reader.tell(ReadLog{PeerId{NodeId(2), {}}, spec(5, 9)}));
    system.run_until_idle();
    ASSERT_EQ(fatal.errors.size(), 1U);
    EXPECT_EQ(fatal.errors[0].code, code);
    EXPECT_TRUE(noted.read.empty());
  }
}

}  // namespace
}  // namespace aspen::replica
