#include "node/cli/grammar.h"

#include <chrono>

#include "node/base/flag_words.h"
#include "node/cli/completion.h"
#include "node/cli/core/control_socket.h"

namespace aspen::cli {
namespace {

void add_global_flags(CLI::App& app, Flags& flags) {
  app.add_option("--endpoints", flags.endpoints,
                 "comma-separated client endpoints, each HOST:PORT (default: $ASPEN_ENDPOINTS, or "
                 "127.0.0.1:2379)")
      ->multi_option_policy(CLI::MultiOptionPolicy::Join);
  app.add_option("--cacert", flags.cacert,
                 "connect with TLS and verify servers against this CA file (without it, https:// "
                 "endpoints use the system trust store)");
  auto* cert = app.add_option("--cert", flags.cert, "TLS client certificate file");
  app.add_option("--key", flags.key,
                 "private key file of the client certificate (default: the --cert file)")
      ->needs(cert);
  auto* user = app.add_option("--user", flags.user, "log in as this user (default: $ASPEN_USER)");
  app.add_option("--password-file", flags.password_file,
                 "read the user's password from this file (default: $ASPEN_PASSWORD, or a prompt)");
  app.add_option("--token-file", flags.token_file, "log in with the OIDC token in this file")
      ->excludes(user);
  app.add_option("-o,--output", flags.format, "output format (default: table)")
      ->check(CLI::IsMember({"table", "json"}));
  add_duration(app, {"--timeout", "timeout for each request, in seconds or with a unit (500ms)"},
               flags.timeout_seconds, {0.001, 3600.0});
}

void add_completion_command(CLI::App& app, Parsed& parsed) {
  auto* completion = app.add_subcommand("completion", "print a shell completion script");
  completion->add_option("shell", parsed.value, "the shell")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh"}));
  set_command(*completion, parsed, Asks::this_machine,
              [&parsed] { return Report{.verbatim = completion_script(parsed.value)}; });
}

}  // namespace

Duration duration_of(double seconds) {
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

CLI::Validator as_seconds() {
  return {convert_to_seconds, "DURATION"};
}

CLI::Option* add_duration(CLI::App& command, const std::pair<const char*, const char*>& text,
                          double& seconds, std::pair<double, double> range) {
  return command.add_option(text.first, seconds, text.second)
      ->transform(as_seconds())
      ->check(CLI::Range(range.first, range.second))
      ->capture_default_str();
}

std::string refuse_empty(const std::string& text) {
  return text.empty() ? "must not be empty" : "";
}

Command with_client(const Parsed& parsed, ClientVerb verb) {
  return [&parsed, verb = std::move(verb)]() -> client::Outcome<Report> {
    const auto client = client::Client::create(parsed.options);
    if (!client) return tl::unexpected(client.error());
    return verb(**client);
  };
}

Command with_control_socket(Parsed& parsed, ClientVerb verb) {
  parsed.asks = Asks::this_machine;
  return [&parsed, verb = std::move(verb)]() -> client::Outcome<Report> {
    const auto endpoint = control_endpoint(parsed.data_directory);
    if (!endpoint) return tl::unexpected(endpoint.error());
    client::Options options;
    options.endpoints = {*endpoint};
    options.timeout = duration_of(parsed.flags.timeout_seconds);
    const auto client = client::Client::create(options);
    if (!client) return tl::unexpected(client.error());
    auto outcome = verb(**client);
    if (!outcome && outcome.error().conclusion == client::Conclusion::unreachable) {
      outcome.error().message = "--data-dir " + parsed.data_directory +
                                ": the node is not running: its control socket does not respond";
    }
    return outcome;
  };
}

void set_command(CLI::App& app, Parsed& parsed, Asks asks, Command command) {
  app.callback([&parsed, asks, command = std::move(command)] {
    parsed.asks = asks;
    parsed.command = command;
  });
}

void set_client_command(CLI::App& app, Parsed& parsed, ClientVerb verb) {
  set_command(app, parsed, Asks::cluster, with_client(parsed, std::move(verb)));
}

void add_grammar(CLI::App& app, Parsed& parsed) {
  add_global_flags(app, parsed.flags);
  add_cluster_commands(app, parsed);
  add_member_commands(app, parsed);
  add_node_commands(app, parsed);
  add_snapshot_commands(app, parsed);
  add_backup_commands(app, parsed);
  add_prefix_commands(app, parsed);
  add_standby_commands(app, parsed);
  add_recover_command(app, parsed);
  add_actor_commands(app, parsed);
  add_log_commands(app, parsed);
  add_kv_commands(app, parsed);
  add_coordination_commands(app, parsed);
  add_auth_commands(app, parsed);
  add_diagnosis_commands(app, parsed);
  add_import_command(app, parsed);
  add_completion_command(app, parsed);
}

}  // namespace aspen::cli
