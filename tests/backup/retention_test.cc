// Goal: a backup of damaged state is recognized wherever backups are read, and retention deletes
// only what is expendable. On real snapshots in a folder.
#include "node/backup/retention.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>

#include "node/backup/backups.h"
#include "node/backup/store.h"
#include "node/backup/unpacked_snapshot.h"
#include "tests/storage/data_directory/sample_snapshot.h"

namespace aspen::backup {
namespace {

using data_directory::Flaw;
using Names = std::vector<std::string>;
constexpr ClusterId our_cluster(5);

class StoredBackups : public testing::Test {
 protected:
  static std::string of_day(int day) {
    return "aspen-2031040" + std::to_string(day) + "T000000Z.db";
  }
  std::string path_of(const std::string& name) const { return folder_.path() + "/" + name; }
  void save(int day, Flaw flaw = Flaw::none, ClusterId cluster = our_cluster) {
    data_directory::save_sample(path_of(of_day(day)), cluster, flaw);
  }
  // Saves the backup of a day, as `backup create` does, and applies the rules.
  RetentionResult create(int day, const RetentionPolicy& policy) {
    Location location = Location::at(folder_.path()).value();
    EXPECT_TRUE(location.read().has_value());
    const client::Options nobody;
    EXPECT_TRUE(location.admit({nobody, our_cluster, data_directory::sample_revision}).has_value());
    save(day);
    location.add(of_day(day), {our_cluster, data_directory::sample_revision, true});
    EXPECT_TRUE(location.write_catalog().has_value());
    return apply_retention(location, of_day(day), policy).value();
  }
  std::ptrdiff_t count_entries() const {
    return std::distance(std::filesystem::directory_iterator(folder_.path()), {});
  }

  support::TemporaryFolder folder_;
  const std::unique_ptr<BackupStore> store_ = open_store(folder_.path()).value();
};

TEST_F(StoredBackups, VerifyAndSaveRefuseDamagedStateAndLeaveNoFiles) {
  int day = 0;
  for (const Flaw flaw : {Flaw::none, Flaw::flipped_bit, Flaw::missing_row}) {
    save(++day, flaw);
    const std::string path = path_of(of_day(day));
    const Code expected = flaw == Flaw::none ? Code::ok : Code::corrupt;
    const auto verified = verify_snapshot(path, {});
    EXPECT_EQ(verified ? Code::ok : verified.error().code, expected);
    UnpackedSnapshot unpacked(*store_, path, {});
    std::ifstream file(path, std::ios::binary);
    const std::string content(std::istreambuf_iterator<char>(file), {});
    for (std::size_t at = 0; at < content.size(); at += 77) {
      ASSERT_TRUE(unpacked.accept(content.substr(at, 77)).has_value());
    }
    const auto checked = unpacked.check();
    EXPECT_EQ(checked ? Code::ok : checked.error().code, expected);
  }
  EXPECT_EQ(count_entries(), 3);
}

TEST_F(StoredBackups, RestorePassesOverDamagedState) {
  save(1);
  save(2, Flaw::missing_row);
  save(3, Flaw::flipped_bit);
  Member member;
  member.name = "n1";
  member.peer_address = "h:1";
  member.client_addresses = {"h:2"};
  const auto restored = restore_backup(folder_.path(), {"", path_of("data"), member}, {});
  ASSERT_TRUE(restored.has_value()) << restored.error().message;
  EXPECT_EQ(restored->damaged, (Names{of_day(3), of_day(2)}));
  EXPECT_EQ(restored->file, path_of(of_day(1)));
  EXPECT_EQ(restored->snapshot.state.source_revision, data_directory::sample_revision);
}

TEST_F(StoredBackups, ABackupGoesOnlyIfNeitherRuleKeepsIt) {
  for (const int day : {1, 2, 3, 4, 5}) save(day);
  constexpr std::chrono::hours one_day(24);
  EXPECT_EQ(create(6, {5, one_day}).removed, Names{of_day(1)});
  EXPECT_EQ(create(7, {1, 4 * one_day}).removed, Names{of_day(2)});
  EXPECT_EQ(create(8, {0, 3 * one_day}).removed, (Names{of_day(3), of_day(4)}));
}

TEST_F(StoredBackups, DamagedBackupsDoNotDisplaceASoundOne) {
  save(1);
  save(2);
  save(3, Flaw::flipped_bit);
  std::ofstream(path_of(of_day(4))) << "cut";
  const RetentionResult first = create(5, {.keep = 2});
  EXPECT_EQ(first.removed, Names{of_day(1)});
  EXPECT_EQ(first.damaged, (Names{of_day(3), of_day(4)}));
  data_directory::flip_bit(path_of(of_day(5)));  // after it was checked
  EXPECT_EQ(create(6, {.keep = 2}).removed, Names{});
  EXPECT_EQ(create(7, {.keep = 2}).removed, (Names{of_day(2), of_day(3), of_day(4), of_day(5)}));
}

TEST_F(StoredBackups, BackupsAndChangesOfAnotherClusterStay) {
  EXPECT_EQ(create(2, {.keep = 1}).removed, Names{});
  save(1, Flaw::none, ClusterId(6));
  constexpr std::int64_t at = data_directory::sample_revision;
  const Names changes{change_log_name({"", 5, 9}), change_log_name({"", at - 1, at}),
                      change_log_name({"", at + 5, at + 9})};
  for (const std::string& name : changes) std::ofstream(path_of(name)) << "changes";
  const RetentionResult pruned = create(3, {.keep = 1});
  EXPECT_EQ(pruned.removed, Names{of_day(2)});
  EXPECT_EQ(pruned.foreign, Names{of_day(1)});
  EXPECT_EQ(pruned.removed_changes, 1U);
  EXPECT_TRUE(std::filesystem::exists(path_of(changes[1])));
}

TEST_F(StoredBackups, TheFolderOfAKilledCheckIsRemovedAndOneInUseIsNot) {
  const auto in_use = Scratch::make(*store_, path_of("b.db"), 0, {}).value();
  const std::string killed = path_of(".aspen-check-killed");
  std::filesystem::create_directory(killed);
  std::ofstream(killed + "/owner").flush();
  std::stop_source stop;
  const auto next = Scratch::make(*store_, path_of("b.db"), 0, stop.get_token()).value();
  EXPECT_FALSE(std::filesystem::exists(killed));
  stop.request_stop();
  EXPECT_FALSE(std::filesystem::exists(next->path()));
  EXPECT_TRUE(std::filesystem::exists(in_use->path()));
  const auto huge = Scratch::make(*store_, path_of("b.db"), std::uint64_t{1} << 60U, {});
  ASSERT_FALSE(huge.has_value());
  EXPECT_EQ(huge.error().code, Code::no_space);
  EXPECT_NE(huge.error().message.find("TMPDIR"), std::string::npos);
}

TEST(Catalog, ComesBackWholeOrNotAtAll) {
  const Catalog catalog{{our_cluster, ClusterId(~0ULL)},
                        {{"a.db", {our_cluster, 17, true}}, {"b.db", {ClusterId(6), 19, false}}}};
  const std::string text = catalog_text(catalog);
  EXPECT_EQ(parse_catalog(text), catalog);
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string flipped = text;
    flipped[at] ^= 1;
    EXPECT_FALSE(parse_catalog(flipped).has_value()) << at;
    EXPECT_FALSE(parse_catalog(text.substr(0, at)).has_value()) << at;
  }
}

}  // namespace
}  // namespace aspen::backup
