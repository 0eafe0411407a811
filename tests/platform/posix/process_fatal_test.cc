#include "node/platform/posix/process_fatal.h"

#include <gtest/gtest.h>

#include "node/base/start_failure.h"

namespace aspen::platform::posix {
namespace {

// A log of which a read found something.
class DamagedLog final : public LogStore {
 public:
  [[nodiscard]] const LogRecovered& recovered() const override { return recovered_; }
  [[nodiscard]] Result<void> append(const LogBatch&) override { return {}; }
  void sync(std::function<void(Result<void>)> done) override { done({}); }
  [[nodiscard]] Result<std::vector<Entry>> read(Index, Index, std::uint64_t) const override {
    return fail(Code::corrupt, "damaged");
  }
  [[nodiscard]] Result<void> purge(Index) override { return {}; }
  [[nodiscard]] std::optional<LogDamage> damage() const override { return found; }
  [[nodiscard]] Index last() const override { return {}; }
  [[nodiscard]] std::uint64_t size_bytes() const override { return 0; }

  std::optional<LogDamage> found;

 private:
  LogRecovered recovered_;
};

class LastLine final : public LogSink {
 public:
  void write(LogLevel, std::string_view, std::string_view,
             std::initializer_list<LogField> fields) override {
    for (const LogField& field : fields) std::fprintf(stderr, "%s ", field.value.c_str());
  }
};

TEST(ProcessFatal, SaysWhereTheOpenLogIsDamaged) {
  NullLog log;
  ProcessFatal fatal(log);
  EXPECT_EQ(fatal.describe_damage(), "");
  auto store = std::make_shared<DamagedLog>();
  fatal.watch(store);
  EXPECT_EQ(fatal.describe_damage(), "");
  store->found = LogDamage{"/data/log/3.segment", 4096, "a checksum differs"};
  const std::string said = fatal.describe_damage();
  EXPECT_NE(said.find("/data/log/3.segment at byte 4096: a checksum differs"), std::string::npos);
  store.reset();
  EXPECT_EQ(fatal.describe_damage(), "");
}

TEST(ProcessFatal, SaysWhyALogCouldNotBeOpenedUntilOneIsOpen) {
  NullLog log;
  ProcessFatal fatal(log);
  fatal.note({"/data/log", 0, "the log is missing"});
  EXPECT_NE(fatal.describe_damage().find("the log is missing"), std::string::npos);
  const auto store = std::make_shared<DamagedLog>();
  fatal.watch(store);
  EXPECT_EQ(fatal.describe_damage(), "");
}

TEST(ProcessFatal, EndsWithTheStatusOfTheErrorAndThePlace) {
  LastLine log;
  ProcessFatal fatal(log);
  fatal.note({"/data/log", 12, "torn"});
  EXPECT_EXIT(fatal.fail("log", {Code::corrupt, "damaged"}), testing::ExitedWithCode(4),
              "/data/log at byte 12: torn");
  EXPECT_EXIT(fatal.fail("log", {Code::unsupported, "newer"}), testing::ExitedWithCode(3), "newer");
}

}  // namespace
}  // namespace aspen::platform::posix
