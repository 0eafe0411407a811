#include "node/storage/data_directory/data_directory.h"

#include <gtest/gtest.h>

#include <map>

#include "node/actors/sim/sim_entropy.h"
#include "tests/contract/sim_file_system.h"

namespace aspen::data_directory {
namespace {

constexpr Incarnation old_incarnation{0xabc, 0xdef};

// The data directory of a node whose machine may lose power.
struct Machine {
  explicit Machine(std::uint64_t seed) : prng(seed) {}

  // Everything that a member keeps, durable.
  void fill(const Identity& identity) {
    ASSERT_TRUE(files.create_directory("data").has_value());
    for (const char* folder : {"data/log", "data/state", "data/snapshots"}) {
      ASSERT_TRUE(files.create_directory(folder).has_value());
    }
    for (const auto& [name, content] : left) files.replace("data/" + name, content);
    FileIdentityStore store(files, "data");
    ASSERT_TRUE(store.save(identity).has_value());
    ASSERT_TRUE(files.sync_directory("data").has_value());
  }
  [[nodiscard]] std::unique_ptr<StartFailure> start() {
    directory.reset();
    directory = std::make_unique<DataDirectory>(DataDirectory::Parts{files, entropy, log}, "data");
    if (auto failed = directory->open()) return failed;
    return directory->load_identity("n1");
  }

  const std::map<std::string, std::string> left{{"log/1.segment", "entries"},
                                                {"state/CURRENT", "rows"},
                                                {"snapshots/m", "manifest"},
                                                {"init-plan", "plan"},
                                                {"node-key", "key"}};
  Prng prng;
  contract::SimFileSystem files;
  sim::SimEntropy entropy{Prng(1)};
  NullLog log;
  std::unique_ptr<DataDirectory> directory;
};

Identity member(bool removed) {
  Identity identity;
  identity.cluster = ClusterId(5);
  identity.self = {NodeId(7), old_incarnation};
  identity.name = "n1";
  identity.started = true;
  identity.removed = removed;
  return identity;
}

const std::string aside = "removed-" + to_hex(old_incarnation);

void expect_a_new_node(Machine& machine) {
  const Identity& identity = machine.directory->identity();
  EXPECT_FALSE(identity.initialised());
  EXPECT_FALSE(identity.removed);
  EXPECT_EQ(identity.name, "n1");
  EXPECT_NE(identity.self.incarnation, old_incarnation);
  EXPECT_EQ(machine.files.list_directories("data").value(), std::vector<std::string>{aside});
  EXPECT_EQ(machine.files.list("data").value(), std::vector<std::string>{"identity"});
  for (const auto& [name, content] : machine.left) {
    EXPECT_EQ(machine.files.content("data/" + aside + "/" + name), content) << name;
  }
  FileIdentityStore former(machine.files, "data/" + aside);
  EXPECT_EQ(former.load().value(), member(true));
}

TEST(DataDirectory, ARemovedMembersNodeStartsAsANewOne) {
  Machine machine(1);
  machine.fill(member(true));
  const auto failed = machine.start();
  ASSERT_EQ(failed, nullptr) << failed->text;
  expect_a_new_node(machine);
  const Incarnation born = machine.directory->identity().self.incarnation;
  ASSERT_EQ(machine.start(), nullptr);
  EXPECT_EQ(machine.directory->identity().self.incarnation, born);
}

TEST(DataDirectory, TheKeyOfANodeIsMadeOnce) {
  Machine machine(1);
  ASSERT_EQ(machine.start(), nullptr);
  EXPECT_EQ(machine.directory->node_key("first").value(), "first");
  EXPECT_EQ(machine.directory->node_key("second").value(), "first");
  ASSERT_EQ(machine.start(), nullptr);
  EXPECT_EQ(machine.directory->node_key("third").value(), "first");
}

// Goal: no cut loses anything, or lets the node answer as the old one. Method: the power fails at
// each file operation of the start; the next start ends what that one began.
TEST(DataDirectory, AMoveThatWasCutShortIsEndedByTheNextStart) {
  std::uint64_t cuts = 0;
  for (bool reached = true; reached;) {
    reached = false;
    ++cuts;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
      Machine machine(seed);
      machine.fill(member(true));
      const std::uint64_t operation = machine.files.operations() + cuts;
      machine.files.crash_at(operation);
      const auto cut = machine.start();
      // An operation that fails by itself causes no crash.
      reached = reached || machine.files.operations() >= operation;
      if (machine.files.crashed()) {
        machine.directory.reset();
        machine.files.restart(contract::Crash::power, machine.prng);
        const auto failed = machine.start();
        ASSERT_EQ(failed, nullptr) << "cut " << cuts << ", seed " << seed << ": " << failed->text;
      } else {
        ASSERT_EQ(cut, nullptr) << cut->text;
      }
      expect_a_new_node(machine);
    }
  }
  EXPECT_GT(cuts, 8U);
}

TEST(DataDirectory, AMemberThatWasNotRemovedKeepsEverything) {
  Machine machine(1);
  machine.fill(member(false));
  ASSERT_EQ(machine.start(), nullptr);
  EXPECT_EQ(machine.directory->identity(), member(false));
  EXPECT_EQ(machine.files.list_directories("data").value(),
            (std::vector<std::string>{"log", "snapshots", "state"}));
}

// Its own name first: the directory of another node is not touched.
TEST(DataDirectory, TheDirectoryOfAnotherRemovedNodeIsRefused) {
  Machine machine(1);
  Identity other = member(true);
  other.name = "n2";
  machine.fill(other);
  const auto failed = machine.start();
  ASSERT_NE(failed, nullptr);
  EXPECT_EQ(failed->exit_status, exit_identity);
  EXPECT_EQ(machine.files.list_directories("data").value(),
            (std::vector<std::string>{"log", "snapshots", "state"}));
}

TEST(DataDirectory, DataWithoutAnIdentityIsRefused) {
  Machine machine(1);
  machine.fill(member(false));
  machine.files.replace("data/identity", std::nullopt);
  const auto failed = machine.start();
  ASSERT_NE(failed, nullptr);
  EXPECT_EQ(failed->exit_status, exit_identity);
  EXPECT_NE(failed->text.find("its identity is lost"), std::string::npos);
}

TEST(DataDirectory, ASecondProcessIsRefused) {
  Machine machine(1);
  ASSERT_EQ(machine.start(), nullptr);
  DataDirectory second({machine.files, machine.entropy, machine.log}, "data");
  const auto failed = second.open();
  ASSERT_NE(failed, nullptr);
  EXPECT_EQ(failed->exit_status, exit_usage);
  EXPECT_NE(failed->text.find("in use"), std::string::npos);
}

}  // namespace
}  // namespace aspen::data_directory
