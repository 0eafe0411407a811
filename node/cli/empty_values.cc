#include "node/cli/empty_values.h"

#include <algorithm>
#include <string_view>

namespace aspen::cli {
namespace {

constexpr std::string_view destructive_commands[] = {
    "del",           "import etcd",    "mirror",           "member add",
    "member remove", "lease revoke",   "actors kill",      "backup create",
    "backup follow", "backup restore", "snapshot restore", "recover",
    "import abort"};

struct Selector {
  const char* name;
  const char* expected;
};

constexpr Selector selectors[] = {
    {"--endpoints", "expected client addresses, such as 10.0.0.1:2379"},
    {"--from", "expected client addresses, such as 10.0.0.1:2379"},
    {"--to", "expected client addresses, such as 10.0.0.1:2379"},
    {"--prefix", "give a prefix, or omit the option"},
    {"--replace", "the flag takes no value"},
    {"--replaces", "expected the name or ID of a member"},
    {"member", "expected the name or ID of a member"},
    {"actor", "expected the name or ID of an actor"},
    {"--data-dir", "expected the node's data directory"},
    {"location", "expected a folder, or s3://BUCKET/PATH"},
    {"file", "expected a file, or s3://BUCKET/NAME"},
    {"--name", "expected a name that `aspenctl backup list` shows; omit the option for the newest"},
    {"--until-file", "expected a file name"},
    {"--copied-file", "expected a file name"},
};

bool has_empty_value(const CLI::App& command, const std::string& name) {
  for (const CLI::App* level = &command; level != nullptr; level = level->get_parent()) {
    const CLI::Option* const option = level->get_option_no_throw(name);
    if (option != nullptr && std::ranges::count(option->results(), "") > 0) return true;
  }
  return false;
}

}  // namespace

std::string empty_selector_error(const CLI::App& app, const std::vector<std::string>& arguments) {
  const CLI::App* command = &app;
  std::string path;
  while (!command->get_subcommands().empty()) {
    command = command->get_subcommands().front();
    path.append(path.empty() ? "" : " ").append(command->get_name());
  }
  if (std::ranges::count(destructive_commands, path) == 0) return {};
  const auto flags_end = std::ranges::find(arguments, "--");
  for (const auto& [name, expected] : selectors) {
    // CLI11 takes the next argument as the value of "--name=", so the result is not empty.
    const bool bare_equals =
        *name == '-' && std::count(arguments.begin(), flags_end, std::string(name) + "=") > 0;
    if (!bare_equals && !has_empty_value(*command, name)) continue;
    return std::string("aspenctl: ") + name + " is empty: " + expected + "\nsee `aspenctl " + path +
           " --help`\n";
  }
  return {};
}

}  // namespace aspen::cli
