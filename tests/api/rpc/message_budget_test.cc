// Goal: messages of every size are bounded, and large ones cannot lock out small ones.
#include <gtest/gtest.h>

#include "node/api/rpc/route.h"

namespace aspen::rpc {
namespace {

constexpr std::size_t budget_bytes = 16'000'000;

std::size_t take_all(MessageBudget& budget, std::size_t bytes) {
  std::size_t count = 0;
  while (count < 10'000 && budget.take(bytes)) ++count;
  return count;
}

TEST(MessageBudget, SmallMessagesCountWithTheirCopies) {
  MemoryBudget node(budget_bytes);
  MessageBudget budget(budget_bytes, &node, 4);
  EXPECT_EQ(take_all(budget, 10'000), 400U);
  EXPECT_EQ(node.left_bytes(), 0U);
  EXPECT_TRUE(budget.take(MessageBudget::tiny_bytes));
  budget.give_back(MessageBudget::tiny_bytes);
  for (int i = 0; i < 400; ++i) budget.give_back(10'000);
  EXPECT_EQ(node.left_bytes(), budget_bytes);
}

TEST(MessageBudget, SmallMessagesHaveAReserveWhileOthersHoldTheMemory) {
  MemoryBudget node(budget_bytes);
  MessageBudget budget(budget_bytes, &node, 1);
  node.charge(budget_bytes / 2);
  EXPECT_EQ(take_all(budget, 1'000'000), 8U);
  EXPECT_EQ(take_all(budget, 10'000), 200U);
}

}  // namespace
}  // namespace aspen::rpc
