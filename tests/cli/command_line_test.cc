#include "node/cli/command_line.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>

#include "node/cli/cluster/membership.h"

namespace aspen::cli {
namespace {

struct Ran {
  int status;
  std::string out;
  std::string err;
};

const std::string nobody_there =
    "aspenctl: cannot connect: connection refused: start the node, or correct the endpoint "
    "(127.0.0.1:1)\n";

// Nothing listens on port 1.
Ran run_with(std::vector<std::string> arguments) {
  std::ostringstream out;
  std::ostringstream err;
  const int status = run(std::move(arguments), {"127.0.0.1:1", out, err});
  return {status, out.str(), err.str()};
}

TEST(CommandLine, WhatIsNotUnderstoodIsUsage) {
  EXPECT_EQ(run_with({}).status, 2);
  EXPECT_EQ(run_with({"nonsense"}).status, 2);
  EXPECT_EQ(run_with({"get"}).status, 2);
  EXPECT_EQ(run_with({"get", "k", "--limit", "-1"}).status, 2);
  EXPECT_EQ(run_with({"-o", "xml", "get", "k"}).status, 2);
  EXPECT_EQ(run_with({"--key", "k.pem", "get", "k"}).status, 2);
  for (const char* nothing : {",", " ", ", ,"}) {
    const Ran without = run_with({"--endpoints", nothing, "cluster", "status"});
    EXPECT_EQ(without.status, 2);
    EXPECT_NE(without.err.find("--endpoints"), std::string::npos) << without.err;
  }
  const Ran member = run_with({"cluster", "init", "--member", "name=n1,peer=h:1"});
  EXPECT_EQ(member.status, 2);
  EXPECT_NE(member.err.find("client= is missing"), std::string::npos) << member.err;
}

TEST(CommandLine, WhatAMemberCommandLacksIsUsage) {
  EXPECT_EQ(run_with({"member", "add"}).status, 2);
  EXPECT_EQ(run_with({"member", "promote"}).status, 2);
  EXPECT_EQ(run_with({"member", "remove"}).status, 2);
  EXPECT_EQ(run_with({"member", "remove", "n1", "n2"}).status, 2);
  EXPECT_EQ(run_with({"node", "drain"}).status, 2);
  const std::string spec = "name=n4,peer=h:1,client=h:2";
  EXPECT_EQ(run_with({"member", "add", "--member", spec, "--wait", "-1"}).status, 2);
  const Ran incomplete = run_with({"member", "add", "--member", "name=n4,peer=h:1"});
  EXPECT_EQ(incomplete.status, 2);
  EXPECT_NE(incomplete.err.find("client= is missing"), std::string::npos) << incomplete.err;
}

TEST(CommandLine, AMembershipCommandWithoutANodeIsARefusal) {
  const std::string spec = "name=n4,peer=h:1,client=h:2";
  const Ran add = run_with({"member", "add", "--member", spec});
  EXPECT_EQ(add.status, 1);
  EXPECT_EQ(add.err, "adding n4 as a learner\n" + nobody_there);
  const Ran quiet = run_with({"-o", "json", "member", "add", "--member", spec});
  EXPECT_EQ(quiet.err, nobody_there);
  EXPECT_EQ(run_with({"member", "remove", "n4"}).status, 1);
  EXPECT_EQ(run_with({"cluster", "transfer-leader"}).status, 1);
}

TEST(CommandLine, ADataDirectoryWithoutItsNodeIsNamed) {
  const auto drain = [](const std::string& directory) {
    const Ran ran = run_with({"node", "drain", "--data-dir", directory});
    EXPECT_EQ(ran.status, 1);
    EXPECT_NE(ran.err.find("--data-dir " + directory + ": "), std::string::npos) << ran.err;
    return ran.err;
  };
  EXPECT_NE(drain("/nonexistent").find("no such directory"), std::string::npos);
  EXPECT_NE(drain("/dev/null").find("not a directory"), std::string::npos);
  EXPECT_NE(drain("/usr").find("not an Aspen data directory"), std::string::npos);
  EXPECT_NE(drain("/" + std::string(200, 'x')).find("too long"), std::string::npos);
}

TEST(CommandLine, AFileOfTheFlagsThatIsOfNoUseIsNamedBeforeAnybodyIsAsked) {
  for (const char* flag : {"--cacert", "--cert"}) {
    for (const std::string file : {"/nonexistent.pem", "/dev/null", "/usr"}) {
      const Ran ran = run_with({flag, file, "get", "k"});
      EXPECT_EQ(ran.status, 1);
      EXPECT_NE(ran.err.find(flag + (" " + file)), std::string::npos) << ran.err;
    }
  }
}

// It ends as wrong usage, with these words.
void says(std::vector<std::string> arguments, const std::string& text) {
  const Ran ran = run_with(std::move(arguments));
  EXPECT_EQ(ran.status, 2) << ran.err;
  EXPECT_NE(ran.err.find(text), std::string::npos) << ran.err;
}

// CLI11 alone says only what is missing.
TEST(CommandLine, WhatWasNotUnderstoodIsNamed) {
  says({"member", "lst"}, "`aspenctl member` has no command 'lst', did you mean list?");
  says({"member", "ls"}, "available commands: list, add, promote, remove");
  says({"member"}, "`aspenctl member` needs a command: list, add, promote, remove");
  says({"clustre", "status"}, "`aspenctl` has no command 'clustre', did you mean cluster?");
  says({"get", "k", "--prefx"}, "`aspenctl get` has no flag '--prefx', did you mean --prefix?");
  says({"member", "list", "--endpoint=h:1"}, "did you mean --endpoints?");
  says({"put", "k", "hello", "world"}, "quote arguments that contain spaces");
  says({"put", "k", "-v"}, "put -- before a key or value");
  says({"put", "k"}, "value is required");
  says({"--endpoints", "localhost", "get", "k"}, "'localhost' is not a valid endpoint");
  says({"--timeout", "nan", "get", "k"}, "--timeout");
  says({"get", "k", "--limit", "many"}, "--limit");
  says({"snapshot", "restore", "f", "--data-dir", "d", "--member", "name=n,peer=h:1,client=h:2",
        "--bump-revision", "-1"},
       "--bump-revision");
}

TEST(CommandLine, WhatCoordinationCommandsDoNotUnderstandIsUsage) {
  says({"watch"}, "key is required");
  says({"watch", "a", "b", "--prefix"}, "--prefix");
  says({"watch", "a", "--no-put", "--no-delete"}, "--no-put");
  says({"watch", "a", "--rev", "-1"}, "--rev");
  says({"lease"}, "needs a command: grant, revoke");
  says({"lease", "grant", "0"}, "ttl");
  says({"lease", "revoke", "xyz"}, "expected a hexadecimal number");
  says({"lock"}, "name is required");
  says({"lock", ""}, "must not be empty");
  says({"lock", "n", "ls"}, "`aspenctl lock NAME -- ls`");
  says({"lock", "n", "--"}, "expected a command after --");
  says({"--timeout=2s", "-o", "json", "lock", "n", "--"}, "expected a command after --");
  says({"elect", "n"}, "value is required");
  says({"elect", "n", "v", "--listen"}, "--listen");
  says({"alarm", "disrm"}, "did you mean disarm?");
}

TEST(CommandLine, CoordinationCommandsWithoutANodeAreRefused) {
  for (const std::vector<std::string>& command :
       {std::vector<std::string>{"watch", "k"},
        {"lease", "grant", "1m"},
        {"lease", "keep-alive", "7f"},
        {"lock", "n"},
        {"lock", "n", "--", "ls", "--endpoints", "[1,2]", "--"},
        {"elect", "n", "v"},
        {"elect", "n", "--listen"},
        {"alarm", "list"}}) {
    const Ran ran = run_with(command);
    EXPECT_EQ(ran.status, 1) << command.front();
    EXPECT_EQ(ran.out, "");
    EXPECT_EQ(ran.err, nobody_there);
  }
}

TEST(CommandLine, AnEmptyValueNeverSelectsWhatIsDeleted) {
  const std::string spec = "name=n4,peer=h:1,client=h:2";
  const std::string other = "127.0.0.1:2";
  const std::pair<std::vector<std::string>, std::string> refused[] = {
      {{"del", "k", "--prefix="}, "--prefix"},
      {{"--endpoints", "", "--endpoints", other, "del", "k"}, "--endpoints"},
      {{"member", "remove", ""}, "member"},
      {{"member", "add", "--member", spec, "--replaces", ""}, "--replaces"},
      {{"import", "etcd", "--from", ""}, "--from"},
      {{"import", "etcd", "--from", other, "--prefix", "", "--replace"}, "--prefix"},
      {{"import", "etcd", "--from", other, "--prefix=", "--replace"}, "--prefix"},
      {{"import", "etcd", "--from", other, "--replace="}, "--replace"},
      {{"import", "etcd", "--from", other, "--follow", "--copied-file", ""}, "--copied-file"},
      {{"mirror", "--to", other, "--prefix", "", "--replace"}, "--prefix"},
      {{"mirror", "--to", ""}, "--to"}};
  for (const auto& [arguments, option] : refused) {
    const Ran ran = run_with(arguments);
    EXPECT_EQ(ran.status, 2) << ran.err;
    EXPECT_TRUE(ran.err.starts_with("aspenctl: " + option + " is empty")) << ran.err;
  }
  EXPECT_EQ(run_with({"del"}).status, 2);
  EXPECT_EQ(run_with({"del", "", "--prefix"}).status, 2);
  EXPECT_EQ(run_with({"del", "k", "--all"}).status, 2);
  EXPECT_EQ(run_with({"del", "--all"}).err, nobody_there);
  EXPECT_EQ(run_with({"del", "--", "--prefix="}).err, nobody_there);
  EXPECT_EQ(run_with({"get", "", "--prefix"}).err, nobody_there);
}

TEST(CommandLine, AnEmptyValueNeverSelectsWhatIsRestored) {
  const std::string member = "--member=name=n1,peer=h:1,client=h:2";
  const auto expect_usage = [](const std::vector<std::string>& arguments, const std::string& name) {
    const Ran ran = run_with(arguments);
    EXPECT_EQ(ran.status, 2) << ran.err;
    EXPECT_NE(ran.err.find(name), std::string::npos) << ran.err;
  };
  for (const std::string flag : {"--name", "--until", "--revision", "--bump-revision"}) {
    expect_usage({"backup", "restore", "p", "--data-dir", "d", member, flag, ""}, flag);
    expect_usage({"backup", "restore", "p", "--data-dir", "d", flag + "=", member}, "aspenctl");
  }
  for (const std::string flag : {"--keep", "--keep-for"}) {
    expect_usage({"backup", "create", "p", flag, ""}, flag);
    expect_usage({"backup", "create", "p", flag, "0"}, flag);
  }
  expect_usage({"backup", "create", ""}, "location");
  expect_usage({"backup", "follow", ""}, "location");
  expect_usage({"backup", "restore", "", "--data-dir", "d", member}, "location");
  expect_usage({"snapshot", "restore", "", "--data-dir", "d", member}, "file");
  expect_usage({"snapshot", "restore", "f", "--data-dir", "", member}, "--data-dir");
  expect_usage({"recover", "--data-dir", ""}, "--data-dir");
  expect_usage({"recover", "--data-dir", "d", "--give-up", ""}, "--give-up");
}

TEST(CommandLine, DurationsAcceptTheSpellingsOfTheNode) {
  for (const char* ttl : {"60", "5M", "1h30m", "7d", "10 minutes", "1e3"}) {
    EXPECT_EQ(run_with({"lease", "grant", ttl}).err, nobody_there) << ttl;
  }
  EXPECT_EQ(run_with({"actors", "top", "--interval", "500ms"}).err, nobody_there);
  EXPECT_EQ(run_with({"--timeout", "1d", "get", "k"}).status, 2);
}

// Before a wait for the lock, which may take hours.
TEST(CommandLine, ACommandThatIsNotThereIsNamedAtOnce) {
  const Ran ran = run_with({"lock", "n", "--", "no-such-program"});
  EXPECT_EQ(ran.status, 1);
  EXPECT_EQ(ran.err, "aspenctl: cannot run no-such-program: No such file or directory\n");
}

// They are understood: what fails is the connection.
TEST(CommandLine, KeysAndValuesMayLookLikeAnything) {
  for (const std::string value : {"-5", "-5.5", "", "[1,2]", "get", "{}", "%%"}) {
    EXPECT_EQ(run_with({"put", "k", value}).err, nobody_there) << value;
  }
  EXPECT_EQ(run_with({"put", "--", "-k", "-v"}).err, nobody_there);
  EXPECT_EQ(run_with({"put", "k", "--timeout", "2s", "--", "--v"}).err, nobody_there);
  EXPECT_EQ(run_with({"get", "--prefix", "--", "-k"}).err, nobody_there);
}

TEST(CommandLine, TheHelpOfACommandShowsWhatItTakes) {
  for (const std::vector<std::string>& asked :
       {std::vector<std::string>{"snapshot", "save", "--help"},
        {"help", "snapshot", "save"},
        {"--endpoints", "127.0.0.1:1", "-ojson", "--timeout=1s", "help", "snapshot", "save"}}) {
    const Ran help = run_with(asked);
    EXPECT_EQ(help.status, 0);
    for (const char* part :
         {"file", "--allow-stale", "aspenctl --endpoints", "state_bytes", "--cacert"}) {
      EXPECT_NE(help.out.find(part), std::string::npos) << part << " in " << help.out;
    }
  }
}

TEST(CommandLine, HelpAndVersionAreDone) {
  EXPECT_EQ(run_with({"--version"}).status, 0);
  const Ran help = run_with({"--help"});
  EXPECT_EQ(help.status, 0);
  EXPECT_LE(std::ranges::count(help.out, '\n'), 23);
  std::istringstream lines(help.out);
  for (std::string line; std::getline(lines, line);) EXPECT_LE(line.size(), 80U) << line;
  EXPECT_NE(help.out.find(" txn "), std::string::npos);
  EXPECT_NE(run_with({"--help-all"}).out.find("applied_index"), std::string::npos);
}

TEST(CommandLine, AnEndpointThatIsDownIsARefusal) {
  const Ran ran = run_with({"put", "k", "v"});
  EXPECT_EQ(ran.status, 1);
  EXPECT_EQ(ran.out, "");
  EXPECT_EQ(ran.err, nobody_there);
}

TEST(ParseMember, TakesItsPartsInAnyOrder) {
  const auto member = parse_member("client=h:1,name=n1,peer=h:2,client=h:3");
  ASSERT_TRUE(member);
  EXPECT_EQ(member->name, "n1");
  EXPECT_EQ(member->peer_address, "h:2");
  EXPECT_EQ(member->client_addresses, (std::vector<std::string>{"h:1", "h:3"}));
}

TEST(ParseMember, TakesAddressesAsTheyArePasted) {
  const auto member = parse_member("name=n1, peer=http://h:2/, client=https://[::1]:1");
  ASSERT_TRUE(member);
  EXPECT_EQ(member->peer_address, "h:2");
  EXPECT_EQ(member->client_addresses, std::vector<std::string>{"[::1]:1"});
}

TEST(ParseMember, SaysWhatIsWrong) {
  EXPECT_EQ(parse_member("peer=h:2,client=h:1").error(), "name= is missing");
  EXPECT_EQ(parse_member("name=,peer=h:2,client=h:1").error(), "'name=' has no value");
  EXPECT_EQ(parse_member("nam=x").error(), "'nam' is not one of name, peer, client");
  EXPECT_EQ(parse_member("name=n1,peer=h,client=h:1").error(), "'peer=h' is not HOST:PORT");
  EXPECT_EQ(parse_member("name=n1,peer=h:1,client=unix:/a").error(),
            "'client=unix:/a' is not HOST:PORT");
  EXPECT_FALSE(parse_member("name=" + std::string(256, 'x') + ",peer=h:1,client=h:2"));
}

}  // namespace
}  // namespace aspen::cli
