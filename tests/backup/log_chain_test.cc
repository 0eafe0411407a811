// Which files of changes a restore takes, and which revision a time was.
#include "node/backup/log_chain.h"

#include <gtest/gtest.h>

#include "node/backup/sightings.h"

namespace aspen::backup {
namespace {

using snapshot::Sighting;

ChangeLog changes(std::int64_t after, std::int64_t last) {
  ChangeLog file{"", after, last, last};
  file.name = change_log_name(file);
  return file;
}

std::vector<std::int64_t> ends(const std::vector<ChangeLog>& files) {
  std::vector<std::int64_t> out;
  out.reserve(files.size());
  for (const ChangeLog& file : files) out.push_back(file.last);
  return out;
}

using Ends = std::vector<std::int64_t>;

TEST(LogChain, GoesFromFileToFile) {
  const std::vector<ChangeLog> files{changes(10, 20), changes(20, 30), changes(30, 30),
                                     changes(30, 40)};
  const LogChain chain = chain_from(25, files);
  EXPECT_EQ(ends(chain.files), (Ends{30, 30, 40}));
  EXPECT_EQ(chain.reaches, 40);
  EXPECT_FALSE(chain.next);
  EXPECT_EQ(chain_from(50, files).reaches, 50);
  EXPECT_TRUE(chain_from(50, files).files.empty());
  EXPECT_TRUE(chain_from(50, {}).files.empty());
}

TEST(LogChain, EndsBeforeAGap) {
  const std::vector<ChangeLog> files{changes(10, 20), changes(21, 30), changes(30, 40)};
  const LogChain chain = chain_from(10, files);
  EXPECT_EQ(ends(chain.files), Ends{20});
  ASSERT_TRUE(chain.next);
  EXPECT_EQ(chain.next->after, 21);
  EXPECT_EQ(chain_from(21, files).reaches, 40) << "a backup leads over it";
  EXPECT_EQ(chain_from(5, files).reaches, 5);
}

TEST(LogChain, TwoWritersAreNoGap) {
  const std::vector<ChangeLog> files{changes(10, 25), changes(10, 20), changes(20, 40),
                                     changes(25, 35), changes(40, 50)};
  EXPECT_EQ(chain_from(12, files).reaches, 50);
  EXPECT_EQ(last_chain_start(files), 10);
}

TEST(LogChain, BeginsBehindTheLastGap) {
  EXPECT_EQ(last_chain_start({changes(10, 20), changes(21, 30), changes(30, 40)}), 21);
  EXPECT_EQ(last_chain_start({changes(10, 20), changes(30, 30)}), 30);
}

TEST(LogChain, IsKeptAsFarAsItIsNeeded) {
  const std::vector<ChangeLog> files{changes(10, 20), changes(20, 30), changes(30, 40)};
  EXPECT_EQ(ends(obsolete_logs(19, files)), Ends{});
  EXPECT_EQ(ends(obsolete_logs(30, files)), (Ends{20, 30}));
  EXPECT_EQ(ends(obsolete_logs(99, files)), (Ends{20, 30}))
      << "the next file goes on from the newest";
  EXPECT_TRUE(obsolete_logs(99, {}).empty());
}

TEST(AsOf, IsTheLastRevisionThatWasSeenByThen) {
  const std::vector<Sighting> seen{{10'000, 5}, {11'000, 7}, {12'001, 9}};
  EXPECT_FALSE(as_of(9, seen));
  EXPECT_EQ(as_of(10, seen)->revision, 5);
  EXPECT_EQ(as_of(11, seen)->revision, 7);
  EXPECT_EQ(as_of(12, seen)->revision, 7) << "9 was seen later";
  EXPECT_EQ(as_of(13, seen)->revision, 9);
  EXPECT_FALSE(as_of(13, seen)->ambiguous);
}

TEST(AsOf, IsAmbiguousInsideASamplingGapWithWrites) {
  const std::vector<Sighting> seen{{10'000, 5}, {500'000, 5}, {900'000, 8}};
  EXPECT_FALSE(as_of(300, seen)->ambiguous);
  EXPECT_FALSE(as_of(560, seen)->ambiguous) << "a minute is what is promised";
  EXPECT_TRUE(as_of(561, seen)->ambiguous);
}

TEST(AsOf, TakesNothingLaterWhenTheClockWasSetBack) {
  const std::vector<Sighting> seen{{10'000, 5}, {60'000, 6}, {20'000, 7}, {21'000, 8}};
  EXPECT_EQ(as_of(30, seen)->revision, 5);
}

TEST(Sightings, EachFileBeginsWithTheLastOfTheOneBefore) {
  Sightings sightings({1, 10});
  sightings.add({2, 12});
  sightings.add({3, 15});
  EXPECT_EQ(sightings.take(13), (std::vector<Sighting>{{1, 10}, {2, 12}}));
  EXPECT_EQ(sightings.take(14), (std::vector<Sighting>{{2, 12}}));
  EXPECT_EQ(sightings.take(15), (std::vector<Sighting>{{2, 12}, {3, 15}}));
}

TEST(Sightings, AQuietTimeIsItsTwoEnds) {
  Sightings sightings({1, 10});
  for (std::int64_t ms = 2; ms < 100; ++ms) sightings.add({ms, 10});
  sightings.add({100, 11});
  EXPECT_EQ(sightings.take(11), (std::vector<Sighting>{{1, 10}, {99, 10}, {100, 11}}));
}

}  // namespace
}  // namespace aspen::backup
