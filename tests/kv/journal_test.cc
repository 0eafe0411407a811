#include "node/kv/journal.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "node/auth/codec.h"

namespace aspen::kv {
namespace {

JournalEntry grant_at(std::uint64_t index, Revision revision) {
  return {.revision = revision, .timeline = 1, .index = index, .leases = {{7, 30}}};
}

TEST(Journal, ReadsAfterAnIndexOrFromARevision) {
  Journal journal;
  journal.restart({10, 4});
  const std::vector all{grant_at(11, 4), grant_at(13, 5), grant_at(14, 5)};
  for (const JournalEntry& each : all) journal.add(each);
  const auto read = [&journal](JournalPosition after) {
    return decode_journal(journal.read(after, Index(14)).entries).value();
  };
  EXPECT_EQ(read({10, 4}), all);
  EXPECT_EQ(read({13, 5}), std::vector{all[2]});
  EXPECT_EQ(read({0, 5}), (std::vector{all[1], all[2]}));
  EXPECT_FALSE(journal.read({9, 4}, Index(14)).complete);
  EXPECT_FALSE(journal.read({0, 4}, Index(14)).complete);
}

TEST(Journal, SaysWhatItsBoundHasDropped) {
  constexpr std::uint64_t count = 100'000;
  Journal journal;
  for (std::uint64_t index = 1; index <= count; ++index) journal.add(grant_at(index, 1));
  EXPECT_FALSE(journal.read({0, 1}, Index(count)).complete);
  EXPECT_FALSE(journal.read({count / 2, 1}, Index(count)).complete);
  EXPECT_TRUE(journal.read({count - 20'000, 1}, Index(count)).complete);
}

TEST(Journal, LeavesOutTheTokenKey) {
  auth::Update update;
  update.settings = {2, true, "secret"};
  JournalEntry entry;
  entry.set_policy(update, 4);
  EXPECT_EQ(auth::decode<auth::Update>(entry.policy).value().settings, (auth::Settings{2, true}));
}

TEST(Journal, RefusesATruncatedEntry) {
  const std::string text = encode(grant_at(1, 1));
  for (std::size_t size = 1; size < text.size(); ++size)
    EXPECT_FALSE(decode_journal(text.substr(0, size)));
}

}  // namespace
}  // namespace aspen::kv
