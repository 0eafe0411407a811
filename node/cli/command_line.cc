#include "node/cli/command_line.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <exception>
#include <filesystem>
#include <optional>
#include <ostream>

#include "node/base/assert.h"
#include "node/base/utf8.h"
#include "node/cli/completion.h"
#include "node/cli/core/checked_output.h"
#include "node/cli/core/control_socket.h"
#include "node/cli/core/password.h"
#include "node/cli/core/progress_bar.h"
#include "node/cli/empty_values.h"
#include "node/cli/grammar.h"
#include "node/cli/kubectl/kubectl_plugin.h"
#include "node/cli/manual.h"
#include "node/cli/usage_error.h"
#include "node/net/tls/client_certificates.h"
#include "node/platform/posix/clock.h"
#include "node/version.h"

namespace aspen::cli {
namespace {

constexpr int exit_refused = 1;
constexpr int exit_usage = 2;
constexpr int exit_unknown = 3;

constexpr const char* default_endpoint = "127.0.0.1:2379";

// What to do where the server's words, which are etcd's, do not say it.
std::string next_step(const client::Failure& failure) {
  if (failure.reason == Reason::login_required) {
    return "with authentication enabled, log in with --user, --token-file or a client certificate";
  }
  if (failure.code == Code::no_space && !failure.endpoint.empty()) {
    return "`aspenctl cluster status` names the full members, their volumes and what fills them";
  }
  if (failure.code != Code::no_leader || failure.reason == Reason::quorum_loss) return "";
  return "a majority of the voters must be running and able to reach each other; check `aspenctl "
         "cluster status`";
}

int report_failure(const client::Failure& failure, std::ostream& err) {
  err << "aspenctl: " << failure.message;
  if (!failure.endpoint.empty()) err << " (" << failure.endpoint << ")";
  // Of a request; what else is unknown, the message says.
  if (failure.conclusion == client::Conclusion::unknown && !failure.endpoint.empty()) {
    err << "\naspenctl: the outcome is unknown: the request may have taken effect";
  }
  err << "\n";
  if (const std::string next = next_step(failure); !next.empty()) err << next << "\n";
  return failure.conclusion == client::Conclusion::unknown ? exit_unknown : exit_refused;
}

// May lie beyond the end. Each flag that stands before the command has a value.
std::size_t command_position(const std::vector<std::string>& arguments) {
  std::size_t at = 0;
  while (at < arguments.size() && arguments[at].starts_with('-')) {
    const std::string& flag = arguments[at];
    const bool has_value =
        flag.starts_with("--") ? flag.find('=') != std::string::npos : flag.size() > 2;
    at += has_value ? 1 : 2;
  }
  return at;
}

// `aspenctl help member add` is `aspenctl member add --help`.
void put_help_last(std::vector<std::string>& arguments) {
  const std::size_t at = command_position(arguments);
  if (at >= arguments.size() || arguments[at] != "help") return;
  arguments.erase(arguments.begin() + static_cast<std::ptrdiff_t>(at));
  arguments.emplace_back("--help");
}

// The command behind `lock NAME --`, word for word: CLI11 would read something into it. Nothing if
// there is no such --.
std::optional<std::vector<std::string>> take_program(std::vector<std::string>& arguments) {
  const std::size_t at = command_position(arguments);
  if (at >= arguments.size() || arguments[at] != "lock") return std::nullopt;
  const auto dashes = std::ranges::find(arguments, "--");
  if (dashes == arguments.end()) return std::nullopt;
  std::vector<std::string> program(dashes + 1, arguments.end());
  arguments.erase(dashes, arguments.end());
  return program;
}

// CLI11 takes "++" for the end of a subcommand, and cannot be told otherwise. So it gets this word
// instead, which no real argument can equal.
constexpr std::string_view escaped_pluses{"++\0", 3};

void unescape_pluses_in(CLI::App& command) {
  for (CLI::Option* option : command.get_options()) {
    option->transform([](const std::string& word) { return word == escaped_pluses ? "++" : word; });
  }
  for (CLI::App* below : command.get_subcommands({})) unescape_pluses_in(*below);
}

void parse_arguments(CLI::App& app, const std::vector<std::string>& arguments) {
  // CLI11 takes the arguments from the back.
  std::vector<std::string> reversed(arguments.rbegin(), arguments.rend());
  if (std::ranges::find(reversed, "++") != reversed.end()) {
    std::ranges::replace(reversed, std::string_view("++"), escaped_pluses);
    unescape_pluses_in(app);
  }
  app.parse(reversed);
}

// What the flags say about reaching a cluster. Fails with a text for people.
tl::expected<client::Options, std::string> options_of(const Flags& flags, const char* flag) {
  client::Options options;
  auto endpoints =
      client::read_endpoints(flags.endpoints.empty() ? default_endpoint : flags.endpoints);
  if (!endpoints) return tl::unexpected(std::string(flag) + ": " + endpoints.error());
  options.endpoints = std::move(*endpoints);
  options.timeout = duration_of(flags.timeout_seconds);
  return options;
}

// What is wrong with a file of the flags is said here: the other side would only refuse it.
tl::expected<client::Credentials, std::string> credentials_of(const Flags& flags,
                                                              std::vector<std::string>& doubts) {
  const platform::posix::PosixClock clock;
  auto loaded =
      net::tls::load_client_certificates({flags.cacert, flags.cert, flags.key}, clock.wall());
  if (!loaded) return tl::unexpected(loaded.error().text);
  doubts = std::move(loaded->doubts);
  client::Credentials credentials;
  credentials.ca = std::move(loaded->ca);
  credentials.cert = std::move(loaded->cert);
  credentials.key = std::move(loaded->key);
  return credentials;
}

std::string variable(const std::string& name) {
  const char* const value = std::getenv(name.c_str());
  return value == nullptr ? "" : value;
}

// The variables are `stem`_USER and `stem`_PASSWORD.
tl::expected<client::Credentials, std::string> with_login(client::Credentials credentials,
                                                          const Flags& flags,
                                                          const std::string& stem) {
  credentials.token_file = flags.token_file;
  if (!flags.token_file.empty()) return credentials;
  credentials.user = flags.user.empty() ? variable(stem + "_USER") : flags.user;
  if (credentials.user.empty()) {
    if (flags.password_file.empty()) return credentials;
    return tl::unexpected("a password file needs a user: give one with its flag, or set " + stem +
                          "_USER");
  }
  Password password = variable(stem + "_PASSWORD");
  if (!flags.password_file.empty()) {
    password = read_password(flags.password_file);
  } else if (password->empty()) {
    password = ask_password("Password of " + credentials.user + ": ",
                            "give a password file, or set " + stem + "_PASSWORD");
  }
  if (!password) return tl::unexpected(password.error());
  if (!is_valid_utf8(credentials.user) || !is_valid_utf8(*password)) {
    return tl::unexpected<std::string>(not_utf8);
  }
  credentials.password = std::move(*password);
  return credentials;
}

client::Outcome<Report> run_with_progress(Parsed& parsed, const Environment& environment,
                                          Format format) {
  ProgressBar bar(environment.err, environment.err_columns);
  parsed.progress = [&environment, &bar, format](const std::string& line) {
    bar.clear();
    if (format == Format::table) environment.err << line << std::endl;
  };
  if (environment.err_columns && format == Format::table) {
    parsed.meter = [&bar](const backup::Measure& measure) {
      bar.show(measure, std::chrono::steady_clock::now().time_since_epoch());
    };
  }
  parsed.output = environment.out_descriptor;
  return parsed.command();
}

// Inside a member's pod, a command that names no endpoint and no login uses the control socket, and
// reaches the other members with this one's certificate. The paths are the operator's.
void use_own_member(Parsed& parsed) {
  const Flags& flags = parsed.flags;
  const std::string given = flags.endpoints + flags.cacert + flags.cert + flags.user +
                            flags.token_file + variable("ASPEN_USER");
  const auto socket = control_endpoint("/var/lib/aspen/data");
  if (!given.empty() || !socket) return;
  parsed.flags.endpoints = *socket;
  const std::string tls = "/etc/aspen/tls/";
  std::error_code unreadable;
  if (std::filesystem::exists(tls + "tls.key", unreadable)) {
    parsed.member_credentials = {tls + "ca.crt", tls + "tls.crt", tls + "tls.key"};
  }
}

// The cluster's own certificate is used unless the flags give one.
void use_tunnel(const KubeTunnel& tunnel, Parsed& parsed) {
  parsed.options.endpoints = tunnel.endpoints;
  parsed.backups = tunnel.backups;
  client::Credentials& credentials = parsed.options.credentials;
  if (credentials.ca.empty()) credentials.ca = tunnel.credentials.ca;
  if (!credentials.cert.empty()) return;
  credentials.cert = tunnel.credentials.cert;
  credentials.key = tunnel.credentials.key;
}

// Returns 0, or the exit status of what is wrong.
int read_connection_flags(Parsed& parsed, const Environment& environment,
                          std::vector<std::string>& doubts) {
  if (environment.in_member_pod) use_own_member(parsed);
  struct Reached {
    const Flags& flags;
    const char* flag;
    client::Options& options;
    const char* variables = "ASPEN";
  };
  std::vector<Reached> reached;
  if (parsed.asks != Asks::this_machine) {
    reached.push_back({parsed.flags, "--endpoints (or ASPEN_ENDPOINTS)", parsed.options});
  }
  if (!parsed.other.endpoints.empty()) {
    parsed.other.timeout_seconds = parsed.flags.timeout_seconds;
    reached.push_back({parsed.other, parsed.other_flag.c_str(), parsed.other_options,
                       parsed.other_flag == "--to" ? "ASPEN_TO" : "ASPEN_FROM"});
  }
  for (const Reached& each : reached) {
    auto options = options_of(each.flags, each.flag);
    if (!options) {
      environment.err << "aspenctl: " << options.error() << "\n";
      return exit_usage;
    }
    each.options = std::move(*options);
    auto credentials = credentials_of(each.flags, doubts);
    if (credentials) credentials = with_login(*credentials, each.flags, each.variables);
    if (!credentials) {
      environment.err << "aspenctl: " << credentials.error() << "\n";
      return exit_refused;
    }
    each.options.credentials = std::move(*credentials);
  }
  return 0;
}

// Exit status of what was parsed and is ready to run.
int run_command(Parsed& parsed, const Environment& environment, CheckedOutput& out,
                const KubeTunnel* tunnel) {
  ASPEN_ASSERT(parsed.command);
  std::vector<std::string> doubts;
  if (const int status = read_connection_flags(parsed, environment, doubts)) return status;
  if (tunnel != nullptr) use_tunnel(*tunnel, parsed);
  parsed.output_is_terminal = environment.out_is_terminal;
  parsed.input = environment.in;
  parsed.input_is_terminal = environment.in_is_terminal;
  if (const std::string error = parsed.read_input(); !error.empty()) {
    environment.err << "aspenctl: " << error << "\n";
    return exit_usage;
  }
  const Format format = parsed.flags.output();
  parsed.out = &out.stream();
  parsed.err = &environment.err;
  parsed.feed.emplace(out.stream(), format);
  out.allow_broken_pipe(true);
  const auto report = run_with_progress(parsed, environment, format);
  out.allow_broken_pipe(false);
  if (!report) {
    const int status = report_failure(report.error(), environment.err);
    const bool met = report.error().conclusion != client::Conclusion::unreachable;
    for (const std::string& doubt : doubts) {
      if (!met) environment.err << doubt << "\n";
    }
    const Reason reason = report.error().reason;
    if (reason != Reason::none && (format == Format::json || !parsed.report_file.empty())) {
      environment.err << render_line({{"reason", std::string(to_string(reason))}});
    }
    return status;
  }
  out.stream() << render(*report, format);
  return parsed.exit_status;
}

int run_on_kubernetes(const KubeTarget& target, Parsed& parsed, const Environment& environment,
                      CheckedOutput& out) {
  if (parsed.asks != Asks::cluster) {
    environment.err
        << "kubectl aspen: this command does not reach a cluster: run it with aspenctl\n";
    return exit_usage;
  }
  if (target.cluster.empty()) {
    environment.err
        << "kubectl aspen: name the cluster after the command, as in `kubectl aspen status demo`\n";
    return exit_usage;
  }
  const auto tunnel = open_tunnel(target);
  if (tunnel) return run_command(parsed, environment, out, &*tunnel);
  environment.err << "kubectl aspen: " << tunnel.error() << "\n";
  return exit_refused;
}

int parse_and_run(std::vector<std::string> arguments, const Environment& environment,
                  CheckedOutput& out) {
  CLI::App app("Command-line client for Aspen clusters", "aspenctl");
  Parsed parsed;
  parsed.flags.endpoints = environment.endpoints;
  app.require_subcommand(1);
  app.fallthrough();
  app.set_version_flag("--version", std::string("aspenctl ") + version);
  add_grammar(app, parsed);
  add_manual(app);
  if (!arguments.empty() && arguments.front() == "__complete") {
    out.stream() << complete(app, std::span(arguments).subspan(1));
    return 0;
  }
  std::optional<KubeTarget> target;
  if (environment.is_kubectl_plugin) target = take_kube_target(app, arguments);
  put_help_last(arguments);
  if (target && (arguments.empty() || arguments.front() == "--help" || arguments.front() == "-h")) {
    out.stream() << plugin_help;
    return 0;
  }
  if (auto program = take_program(arguments)) {
    if (program->empty()) {
      environment.err << "aspenctl: expected a command after --\nsee `aspenctl lock --help`\n";
      return exit_usage;
    }
    parsed.hold.program = std::move(*program);
  }
  try {
    parse_arguments(app, arguments);
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return app.exit(error, out.stream(), environment.err);
    environment.err << usage_error(app, error, arguments);
    return exit_usage;
  }
  if (const std::string error = empty_selector_error(app, arguments); !error.empty()) {
    environment.err << error;
    return exit_usage;
  }
  try {
    if (target) return run_on_kubernetes(*target, parsed, environment, out);
    return run_command(parsed, environment, out, nullptr);
  } catch (const std::exception& error) {
    // The machine refuses memory or threads, at any point of the command.
    environment.err << "aspenctl: " << error.what() << "\n";
    return exit_unknown;
  }
}

}  // namespace

int run(std::vector<std::string> arguments, const Environment& environment) {
  CheckedOutput out(environment.out, environment.err);
  const int status = parse_and_run(std::move(arguments), environment, out);
  return out.finish() || status != 0 ? status : exit_refused;
}

}  // namespace aspen::cli
