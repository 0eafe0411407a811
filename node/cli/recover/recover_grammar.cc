
#include "node/base/text.h"
#include "node/cli/grammar.h"

namespace aspen::cli {

namespace {

// As every command shows it: 16 hex digits. 0: it is none.
std::uint64_t cluster_id_of(const std::string& text) {
  return text.size() == 16 ? parse_number<std::uint64_t>(text, 16).value_or(0) : 0;
}

}  // namespace

CLI::Option* add_id(CLI::App& app, const std::string& flag, std::uint64_t& id,
                    const std::string& help) {
  return app
      .add_option_function<std::string>(
          flag, [&id](const std::string& text) { id = cluster_id_of(text); }, help)
      ->type_name("ID")
      ->check([](const std::string& text) {
        return cluster_id_of(text) != 0 ? std::string() : "expected 16 hex digits, not all 0";
      });
}

void add_recover_command(CLI::App& app, Parsed& parsed) {
  auto* recover = app.add_subcommand(
      "recover",
      "recover from permanent quorum loss: create a new cluster from a surviving member");
  RecoverArguments& arguments = parsed.recover;
  recover
      ->add_option("--data-dir", arguments.data_directory,
                   "data directory of the surviving member; stop the member first")
      ->required();
  auto* given_up = add_id(*recover, "--give-up", arguments.given_up,
                          "id of the old cluster, to confirm that its other members can never "
                          "rejoin; without this flag, the command changes nothing");
  add_id(*recover, "--cluster-id", arguments.cluster_id, "id of the new cluster; default: random")
      ->needs(given_up);
  recover
      ->add_flag("--drop-damaged-tail", arguments.drop_damaged_tail,
                 "end the log before the first damaged record of its newest segment, and lose the "
                 "acknowledged writes from there on")
      ->needs(given_up);
  recover->add_option("--report", parsed.report_file,
                      "also write the result to this file, as JSON");
  set_command(*recover, parsed, Asks::this_machine,
              reported(parsed, [&parsed] { return cli::recover(parsed.recover); }));
}

}  // namespace aspen::cli
