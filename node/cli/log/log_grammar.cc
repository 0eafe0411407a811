
#include "node/base/text.h"
#include "node/cli/grammar.h"

namespace aspen::cli {
namespace {

// CLI11 would read 010 as octal. 0: it is no index.
std::uint64_t parse_log_index(std::string_view text) {
  return parse_number<std::uint64_t>(text).value_or(0);
}

void add_log_index(CLI::App& app, const char* flag, std::uint64_t& index, const char* help) {
  app.add_option_function<std::string>(
         flag, [&index](const std::string& text) { index = parse_log_index(text); }, help)
      ->type_name("INDEX")
      ->check([](const std::string& text) {
        return parse_log_index(text) != 0 ? std::string() : "expected a log index of 1 or more";
      });
}

}  // namespace

void add_log_commands(CLI::App& app, Parsed& parsed) {
  auto* log = app.add_subcommand("log", "inspect a member's Raft log")->require_subcommand(1);
  auto* dump = log->add_subcommand("dump", "print the entries of the Raft log as JSON lines");
  LogDumpArguments& arguments = parsed.log_dump;
  dump->add_option("--data-dir", arguments.data_directory,
                   "data directory of the member, which may be running")
      ->required();
  add_log_index(*dump, "--from-index", arguments.from, "first entry to print; default: the oldest");
  add_log_index(*dump, "--to-index", arguments.to, "last entry to print; default: the newest");
  dump->callback([&parsed, &arguments] {
    parsed.asks = Asks::this_machine;
    parsed.read_input = [&arguments]() -> std::string {
      if (arguments.data_directory.empty()) return "--data-dir is empty: expected a directory";
      return arguments.from > arguments.to ? "--from-index must not exceed --to-index" : "";
    };
    parsed.command = [&parsed] { return dump_log(parsed.log_dump, *parsed.out, *parsed.err); };
  });
}

}  // namespace aspen::cli
