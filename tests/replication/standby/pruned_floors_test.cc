#include "node/replication/standby/pruned_floors.h"

#include <gtest/gtest.h>

#include "node/auth/codec.h"

namespace aspen::replication {
namespace {

TEST(PrunedFloors, StayUntilTheStandbyHasPassedThem) {
  const auth::Fences earlier{{{"/b/", auth::Fence::State::restoring, 1}},
                             {{"/a/", 20}, {"/b/", 5}}};
  const auto fences_after = [&earlier](kv::Revision revision) {
    kv::ReplicationBatch batch{
        .source = {.compact_revision = 30}, .after = revision, .sync = {true}};
    keep_floors(batch, earlier);
    return batch.sync.fences;
  };
  EXPECT_EQ(fences_after(19), auth::encode(auth::Fences{{}, {{"/b/", 30}, {"/a/", 20}}}));
  EXPECT_EQ(fences_after(20), auth::encode(auth::Fences{{}, {{"/b/", 30}}}));
  EXPECT_EQ(fences_after(30), "");
}

}  // namespace
}  // namespace aspen::replication
