// How much an Inbox reads to find its mail.
#include "node/actors/durable/inbox.h"

#include <gtest/gtest.h>

#include "node/actors/store/memory_store.h"

namespace aspen::durable::test {
namespace {

class InboxTest : public testing::Test {
 protected:
  InboxTest() {
    for (int i = 0; entities.size() < 100; ++i) {
      if (shard_of(std::to_string(i)) == 0) entities.push_back(std::to_string(i));
    }
    inbox.open(0, contents.revision());
  }
  void post_to_all() {
    for (const std::string& to : entities) {
      const store::Put put{layout.mail({}, contents.revision(), ""), encode(Mail{to, 0, ""})};
      contents.apply(store::Txn{.then = {put}}, {}).value();
      inbox.notice({{{false, contents.items().at(put.key)}}, contents.revision()});
    }
  }
  std::vector<Delivery> read(WallTime now, bool flooded = false) {
    const auto all = [](const Inbox::ScanId&) { return true; };
    store::Txn txn;
    const std::optional<Inbox::Read> next = inbox.next_read(now, all, txn);
    if (!next) return {};
    if (flooded) post_to_all();
    const store::Response response = contents.apply(txn, {}).value();
    for (const store::Range& range : response.ranges) values_read += range.items.size();
    return inbox.on_read(*next, store::TxnResult{true, 0, response.ranges}, now, all).deliveries;
  }

  const Layout layout{"/", "things"};
  std::vector<std::string> entities;
  store::MemoryStore contents;
  Inbox inbox{layout};
  std::size_t values_read = 0;
};

TEST_F(InboxTest, DeliversWhilePostsArriveFasterThanItReads) {
  EXPECT_TRUE(read({1}, true).empty());
  EXPECT_FALSE(read({1}, true).empty());
}

TEST_F(InboxTest, WaitingEntitiesDoNotReadEachOthersPosts) {
  for (int i = 0; i < 3; ++i) post_to_all();
  for (int i = 0; i < 100; ++i) {
    for (const Delivery& each : read({1})) inbox.defer(each.place, {2});
  }
  int delivered = 0;
  for (int i = 0; i < 100; ++i) {
    for (const Delivery& each : read({2})) inbox.consumed(each.place), ++delivered;
  }
  EXPECT_EQ(delivered, 300);
  EXPECT_EQ(values_read, 600U);
}

}  // namespace
}  // namespace aspen::durable::test
