// What is kept until the other side has it, and in which order it leaves.
#include "node/actors/remote/outbox.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace aspen::remote {
namespace {

// Takes parcels as the other side does: entries in their order, pieces put together.
class Receiver {
 public:
  void take(const Bytes& parcel) {
    std::string_view rest = parcel.view().substr(parcel_head_bytes);
    while (const auto entry = take_entry(rest)) take(*entry);
    EXPECT_TRUE(rest.empty());
  }
  std::vector<std::uint64_t> got;  // the keys

 private:
  void take(const Entry& entry) {
    if (entry.head.kind != EntryKind::piece) return got.push_back(entry.head.key);
    std::uint32_t total = 0;
    std::memcpy(&total, entry.body.data(), sizeof(total));
    large_.append(entry.body.substr(sizeof(total)));
    if (large_.size() < total) return;
    const std::string whole = std::exchange(large_, {});
    std::string_view rest = whole;
    take(*take_entry(rest));
  }
  std::string large_;
};

struct OutboxLaw : testing::Test {
  Outbox outbox{1};
  Outbox::Lane lane;
  Outbox::Lane other;
  Receiver receiver;
  std::uint64_t parcels = 0;

  std::size_t write(std::uint64_t key, std::size_t body_bytes) {
    std::string& text = outbox.text();
    const std::size_t from = text.size();
    const auto head =
        encode(EntryHead{static_cast<std::uint32_t>(body_bytes), EntryKind::tell, 1, key});
    text.append(head.data(), head.size()).append(body_bytes, 'x');
    return from;
  }
  void add(std::uint64_t key, Outbox::Lane& to, std::size_t body_bytes = 40) {
    outbox.commit(write(key, body_bytes), to);
  }
  // Sends what may leave; the other side says at once that it has it.
  void send_all() {
    while (const auto parcel = outbox.next()) {
      receiver.take(*parcel);
      EXPECT_TRUE(outbox.acknowledge(++parcels));
    }
  }
};

TEST_F(OutboxLaw, HoldsWhatWasNotAcknowledgedAndSendsItAgain) {
  for (std::uint64_t key = 1; key <= 3; ++key) {
    add(key, lane);
    ASSERT_TRUE(outbox.next().has_value());
  }
  EXPECT_FALSE(outbox.next().has_value());
  EXPECT_TRUE(outbox.acknowledge(1));
  outbox.again();
  while (const auto parcel = outbox.next()) receiver.take(*parcel);
  EXPECT_EQ(receiver.got, (std::vector<std::uint64_t>{2, 3}));
  EXPECT_FALSE(outbox.acknowledge(4)) << "it was never sent";
  EXPECT_TRUE(outbox.acknowledge(3));
  EXPECT_EQ(outbox.held_bytes(), 0U);
}

TEST_F(OutboxLaw, OthersPassALargeEntryAndItsOwnLaneWaits) {
  add(1, lane, 10 * pieces_window_bytes);
  add(2, lane);
  add(3, other);
  outbox.commit_last(write(4, 40));
  std::size_t before_three = 0;
  while (receiver.got.empty()) {
    const auto parcel = outbox.next();
    ASSERT_TRUE(parcel.has_value());
    before_three += parcel->size();
    receiver.take(*parcel);
    EXPECT_TRUE(outbox.acknowledge(++parcels));
  }
  EXPECT_EQ(receiver.got.front(), 3U);
  EXPECT_LT(before_three, 2 * pieces_window_bytes);
  send_all();
  EXPECT_EQ(receiver.got, (std::vector<std::uint64_t>{3, 1, 2, 4}));
  EXPECT_EQ(outbox.held_bytes(), 0U);
}

TEST_F(OutboxLaw, FewPiecesAreOnTheirWayAtATime) {
  add(1, lane, 10 * pieces_window_bytes);
  std::size_t sent = 0;
  while (const auto parcel = outbox.next()) sent += parcel->size();
  EXPECT_GE(sent, pieces_window_bytes);
  EXPECT_LE(sent, pieces_window_bytes + 2 * parcel_bytes);
}

TEST_F(OutboxLaw, KnowsWhatCannotHaveArrived) {
  add(1, lane);
  ASSERT_TRUE(outbox.next().has_value());
  add(2, lane);
  add(3, lane, 2 * large_entry_bytes);
  add(4, lane);
  std::vector<std::pair<std::uint64_t, bool>> left;
  outbox.for_each_left(
      [&left](const Outbox::Left& one) { left.emplace_back(one.entry.head.key, one.sent); });
  using Left = std::vector<std::pair<std::uint64_t, bool>>;
  EXPECT_EQ(left, (Left{{1, true}, {3, false}, {4, false}, {2, false}}));
}

}  // namespace
}  // namespace aspen::remote
