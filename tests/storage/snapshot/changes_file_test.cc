// A file of changes says again what it was told, and what is not whole is refused.
#include "node/storage/snapshot/changes_file.h"

#include <gtest/gtest.h>

#include <tuple>

#include "node/port/files.h"
#include "tests/contract/sim_file_system.h"

namespace aspen::snapshot {
namespace {

using Told = std::tuple<std::int64_t, std::uint32_t, bool, std::string, std::string, std::int64_t,
                        std::int64_t, std::int64_t>;

std::vector<Told> told_by(const ChangesFile& file) {
  std::vector<Told> told;
  const auto walked = file.walk([&told](const Change& change) {
    told.emplace_back(change.revision, change.number, change.deletes, change.key, change.value,
                      change.create_revision, change.version, change.lease);
    return Result<void>();
  });
  EXPECT_TRUE(walked.has_value()) << walked.error().what;
  return told;
}

std::string sample() {
  ChangesWriter writer(ClusterId(7), 10);
  writer.add({11, 0, false, "a", "1", 11, 1, 0});
  writer.add({13, 0, true, std::string_view("b\0", 2), "", 0, 0, 0});
  writer.add({13, 1, false, "c", "", 3, 9, -77});
  writer.add({14, 0, false, "a", "2", 11, 2, -77});
  writer.leases().front().ttl_s = 30;
  return writer.finish(15, {{1000, 10}, {2000, 15}});
}

TEST(ChangesFile, SaysWhatItWasTold) {
  const auto file = ChangesFile::decode(sample());
  ASSERT_TRUE(file.has_value()) << file.error().what;
  EXPECT_EQ(file->head().cluster, ClusterId(7));
  EXPECT_EQ(file->head().after, 10);
  EXPECT_EQ(file->head().last, 15);
  EXPECT_EQ(file->head().sightings, (std::vector<Sighting>{{1000, 10}, {2000, 15}}));
  ASSERT_EQ(file->head().leases.size(), 1U);
  EXPECT_EQ(file->head().leases.front().id, -77);
  EXPECT_EQ(file->head().leases.front().ttl_s, 30);
  const std::vector<Told> expected{{11, 0, false, "a", "1", 11, 1, 0},
                                   {13, 0, true, std::string("b\0", 2), "", 0, 0, 0},
                                   {13, 1, false, "c", "", 3, 9, -77},
                                   {14, 0, false, "a", "2", 11, 2, -77}};
  EXPECT_EQ(told_by(*file), expected);
}

TEST(ChangesFile, HasTheSecondFormatOnlyIfARevisionDeletesAKeyAndPutsItAgain) {
  ChangesWriter writer(ClusterId(7), 10);
  const auto format = [&writer] { return writer.finish(12, {})[changes_magic.size()]; };
  writer.add({11, 0, true, "a", "", 0, 0, 0});
  writer.add({12, 0, true, "b", "", 0, 0, 0});
  writer.add({12, 1, false, "a", "1", 12, 1, 0});
  EXPECT_EQ(format(), 1);
  writer.add({12, 2, false, "b", "2", 12, 1, 0});
  EXPECT_EQ(format(), 2);
  EXPECT_EQ(told_by(ChangesFile::decode(writer.finish(12, {})).value()).back(),
            Told(12, 2, false, "b", "2", 12, 1, 0));
}

TEST(ChangesFile, MayHoldNothingButTime) {
  const auto file = ChangesFile::decode(ChangesWriter(ClusterId(7), 10).finish(10, {{1, 10}}));
  ASSERT_TRUE(file.has_value()) << file.error().what;
  EXPECT_TRUE(told_by(*file).empty());
}

TEST(ChangesFile, IsWholeOrRefused) {
  const std::string whole = sample();
  for (std::size_t i = 0; i < whole.size(); ++i) {
    std::string damaged = whole;
    damaged[i] = static_cast<char>(damaged[i] ^ 1);
    EXPECT_FALSE(ChangesFile::decode(damaged).has_value()) << "byte " << i;
    EXPECT_FALSE(ChangesFile::decode(whole.substr(0, i)).has_value()) << i << " bytes";
  }
  EXPECT_FALSE(ChangesFile::decode(whole + '\0').has_value());
}

TEST(ChangesFile, SaysWhatIsWrong) {
  contract::SimFileSystem files;
  EXPECT_EQ(ChangesFile::read(files, "none").error().code, Code::not_found);
  files.replace("text", "some text");
  EXPECT_EQ(ChangesFile::read(files, "text").error().code, Code::unsupported);
  std::string newer = sample();
  newer[changes_magic.size()] = changes_format + 1;
  files.replace("newer", newer);
  EXPECT_EQ(ChangesFile::read(files, "newer").error().code, Code::unsupported);
  files.replace("whole", sample());
  EXPECT_TRUE(ChangesFile::read(files, "whole").has_value());
}

TEST(ChangesFile, AJournalIsNoPolicy) {
  contract::SimFileSystem files;
  const ArchivedJournal journal{std::string(1'000'000, 'j'), true};
  ChangesWriter writer(ClusterId(7), 10);
  for (const std::size_t policies : {0U, 1U}) {
    const std::string path = "/" + std::to_string(policies);
    ASSERT_TRUE(create_file(files, path, writer.finish(10, {{1000, 10}}, journal)));
    const ChangesFile file = ChangesFile::read(files, path).value();
    EXPECT_TRUE(file.head().journal == journal);
    EXPECT_EQ(file.head().policies.size(), policies);
    EXPECT_EQ(ChangesFile::lacks_policies(files, path), policies == 0);
    writer.add(SeenPolicy{1000, "users"});
  }
}

}  // namespace
}  // namespace aspen::snapshot
