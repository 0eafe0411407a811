#include "node/server/config/config_flags.h"

#include <CLI/CLI.hpp>
#include <algorithm>

#include "node/base/assert.h"
#include "node/base/flag_words.h"
#include "node/base/nearest.h"
#include "node/platform/posix/written_file.h"
#include "node/server/config/config_file.h"
#include "node/server/config/foreign_flags.h"
#include "node/version.h"

namespace aspen::config {

namespace {

constexpr std::size_t config_file_bytes_max = 1024 * 1024;

struct Flag {
  const char* name;
  const char* value;  // what it takes, for the help
  const char* help;
  const char* fallback;
};

constexpr Flag flags[] = {
    {"name", "NAME", "Name of this member in the cluster", ""},
    {"data-dir", "DIR", "Path to the data directory", ""},
    {"listen-client", "HOST:PORT", "Address to listen on for client traffic", ":2379"},
    {"listen-peer", "HOST:PORT", "Address to listen on for peer traffic", ":2380"},
    {"listen-http", "HOST:PORT", "Address to listen on for metrics and health checks", ":2381"},
    {"advertise-client", "HOST:PORT", "Client address to publish in the member list", ""},
    {"advertise-peer", "HOST:PORT", "Peer address; the node warns if the member list differs", ""},
    {"initial-cluster", "NAME=HOST:PORT,...", "Form a cluster of these members and peer addresses",
     ""},
    {"initial-cluster-state", "new|existing",
     "existing never forms a cluster: it waits to be added", "new"},
    {"initial-cluster-token", "TEXT", "Only members with the same token form a cluster", ""},
    {"control-dir", "DIR", "Directory of the control socket (default: --data-dir)", ""},
    {"peer-transport", "tcp|quic", "Protocol for peer traffic; quic falls back to TCP", "tcp"},
    {"peer-secret-file", "FILE", "Shared secret that authenticates peers", ""},
    {"client-tls-cert", "FILE", "Server certificate for the client port", ""},
    {"client-tls-key", "FILE", "Unencrypted private key for --client-tls-cert", ""},
    {"client-tls-ca", "FILE", "CA bundle; if set, clients must present a certificate", ""},
    {"client-tls-crl", "FILE", "Revocation list for client certificates", ""},
    {"client-certificate", "required|optional",
     "optional also admits clients that log in without one", "required"},
    {"peer-tls-cert", "FILE", "Peer certificate; a SAN must match the peer host or --name", ""},
    {"peer-tls-key", "FILE", "Unencrypted private key for --peer-tls-cert", ""},
    {"peer-tls-ca", "FILE", "CA bundle that verifies peer certificates", ""},
    {"peer-tls-crl", "FILE", "Revocation list for peer certificates", ""},
    {"root-common-name", "NAME", "Client certificate CN that always has the root role", ""},
    {"auth-token-ttl", "TIME", "How long an unused token from a password login stays valid", "1h"},
    {"bcrypt-cost", "NUMBER", "Cost of new password hashes", "10"},
    {"oidc-issuer", "URL|kubernetes", "Accept bearer tokens from this OpenID Connect issuer", ""},
    {"oidc-audience", "NAME", "Audience that bearer tokens must have", ""},
    {"oidc-jwks", "URL|FILE", "The issuer's keys (default: from OIDC discovery)", ""},
    {"oidc-ca", "FILE", "CA bundle that verifies the issuer (default: the system's)", ""},
    {"oidc-user-claim", "CLAIM", "Claim that names the user, who is then oidc:VALUE", "sub"},
    {"oidc-roles", "RULES", "Roles by claims: CLAIM=VALUE:ROLE, separated by commas", ""},
    {"audit-log", "FILE", "Append audit records to this file as JSON lines; - is stdout", ""},
    {"audit-level", "admin|writes|reads", "What to audit besides logins and refusals", "admin"},
    {"election-timeout", "TIME", "Minimum time without a leader before an election starts", "1s"},
    {"heartbeat-interval", "TIME", "Leader heartbeat interval (default: election timeout / 10)",
     ""},
    {"hang-after", "TIME", "Exit with status 5 if disk I/O or a handler blocks this long", "1m"},
    {"memory-limit", "SIZE", "Memory limit (default: the cgroup limit, or half of the RAM)", ""},
    {"quota-bytes", "SIZE", "Storage quota (default: limited only by the disk)", ""},
    {"max-request-bytes", "SIZE", "Largest request, up to 10MiB", "1536KiB"},
    {"max-txn-ops", "NUMBER", "Most operations in a transaction, up to 65536", "128"},
    {"auto-compaction", "TIME|COUNT",
     "History to retain, such as 1h or 10000 revisions (default: all)", ""},
    {"watch-progress-interval", "TIME", "Interval of progress notifications on idle watches",
     "10m"},
    {"grpc-keepalive-min-time", "TIME", "Minimum ping interval of plaintext clients", "5s"},
    {"grpc-keepalive-interval", "TIME", "Ping a client after this much silence", "2h"},
    {"grpc-keepalive-timeout", "TIME", "Disconnect a client that ignores a ping this long", "20s"},
    {"segment-bytes", "SIZE", "Size of a Raft log segment file", "64MiB"},
    {"log-keep-bytes", "SIZE", "Raft log to retain for slow followers (default: 8 segments)", ""},
    {"snapshot-rate", "SIZE", "Bytes per second for sending snapshots to other members", "64MiB"},
    {"log-format", "text|json", "Format of the log on stderr", "text"},
    {"log-level", "LEVEL", "Log level: debug, info, warn or error", "info"},
    {"config", "FILE", "TOML configuration file; its keys are the flag names", ""},
};

std::vector<std::string> valued_keys() {
  std::vector<std::string> keys;
  for (const Flag& flag : flags) keys.emplace_back(flag.name);
  return keys;
}

std::vector<std::string> known_keys() {
  std::vector<std::string> keys = valued_keys();
  keys.emplace_back(reflection_key);
  return keys;
}

bool known(std::string_view key) {
  const std::vector<std::string> keys = known_keys();
  return std::ranges::find(keys, key) != keys.end();
}

std::string unknown_key(const std::string& where, const std::string& key,
                        const GivenValues& given) {
  std::string text = where + "unknown key '" + key + "'";
  const std::string foreign = about_foreign_flag(key, given);
  const std::string near = foreign.empty() ? nearest(key, known_keys()) : std::string();
  if (!foreign.empty()) text += ": " + foreign;
  if (!near.empty()) text += "; did you mean '" + near + "'?";
  return text + " (see --help)";
}

std::string variable_name(const std::string& key) {
  std::string name = "ASPEN_" + key;
  std::ranges::transform(name, name.begin(), [](char c) {
    if (c == '-') return '_';
    return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  });
  return name;
}

// Variables that look like a mistyped key. Others may be meant for somebody else: a Kubernetes
// service named aspen gives every pod an ASPEN_SERVICE_HOST.
std::vector<std::string> mistyped_variables(const std::vector<std::string>& environment) {
  constexpr std::size_t distance_max = 2;
  std::vector<std::string> names;
  for (const std::string& key : known_keys()) names.push_back(variable_name(key));
  std::vector<std::string> warnings;
  for (const std::string& variable : environment) {
    const std::string name = variable.substr(0, variable.find('='));
    if (!name.starts_with("ASPEN_") || std::ranges::find(names, name) != names.end()) continue;
    const auto near = std::ranges::find_if(names, [&name](const std::string& each) {
      return edit_distance(name, each) <= distance_max;
    });
    if (near == names.end()) continue;
    warnings.push_back("unknown environment variable " + name + "; did you mean " + *near + "?");
  }
  return warnings;
}

// What is wrong with words that do not begin with two dashes.
std::string stray_word(const std::string& word) {
  const std::string key = word.substr(0, word.find('='));
  if (word.starts_with('-') && known(key.substr(1))) {
    return "'" + key + "': flags begin with two dashes: expected -" + key;
  }
  return "'" + word + "' is not a flag: expected --KEY VALUE (see --help)";
}

// Collects --key=value and --key value, for known and unknown keys.
GivenValues values_in(const std::vector<std::string>& arguments) {
  GivenValues given;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    if (!argument.starts_with("--")) continue;
    const std::size_t equals = argument.find('=');
    if (equals != std::string::npos) {
      given[argument.substr(2, equals - 2)] = argument.substr(equals + 1);
    } else if (i + 1 < arguments.size() && !arguments[i + 1].starts_with("--")) {
      given[argument.substr(2)] = arguments[i + 1];
    }
  }
  return given;
}

// What the parser stumbled over, in our words; it has no other reason than these.
std::string stumbled_over(const std::vector<std::string>& arguments) {
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    if (!argument.starts_with("--")) return stray_word(argument);
    const std::string key = argument.substr(2, argument.find('=') - 2);
    if (argument == std::string("--") + reflection_key + "=")
      return argument + ": " + switch_values;
    if (key == "help" || key == "version" || key == reflection_key) continue;
    if (!known(key)) return unknown_key("command line: ", key, values_in(arguments));
    if (argument.find('=') != std::string::npos) continue;
    if (++i == arguments.size()) return "--" + key + ": a value is required";
  }
  return "cannot parse the command line (see --help)";
}

}  // namespace

Settings::Settings() {
  for (const Flag& flag : flags)
    settings_[flag.name] = {flag.fallback, "--" + std::string(flag.name)};
  settings_[reflection_key] = {"false", "--" + std::string(reflection_key)};
}

const std::string& Settings::operator[](std::string_view key) const {
  const auto found = settings_.find(key);
  ASPEN_ASSERT(found != settings_.end());
  return found->second.value;
}

std::string Settings::refuse(std::string_view key, const std::string& why) const {
  const auto found = settings_.find(key);
  ASPEN_ASSERT(found != settings_.end());
  return found->second.source + " '" + found->second.value + "': " + why;
}

void Settings::offer(const std::string& key, Setting setting) {
  ASPEN_ASSERT(settings_.contains(key));
  if (given_.insert(key).second) settings_[key] = std::move(setting);
}

tl::expected<std::optional<Told>, std::string> read_command_line(
    const std::vector<std::string>& arguments, Settings& settings) {
  CLI::App app("Runs one node of an Aspen cluster, a key-value store with the etcd v3 API.",
               "aspen-node");
  std::map<std::string, std::string> values;
  for (const Flag& flag : flags) {
    std::string& value = values[flag.name] = flag.fallback;
    app.add_option(std::string("--") + flag.name, value, flag.help)
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeLast)
        ->option_text(std::string(flag.value) +
                      (value.empty() ? "" : " [" + std::string(flag.fallback) + "]"));
  }
  app.add_flag(std::string("--") + reflection_key, values[reflection_key],
               "Enable gRPC server reflection")
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  app.set_version_flag("--version", std::string("aspen-node ") + version);
  app.footer(
      "Without --name and --data-dir, the node is a cluster of one on 127.0.0.1, with its data in\n"
      "./default.aspen. To use etcd's flags, run aspen-etcd.\n\n"
      "Defaults are in brackets. TIME is a duration, such as 500ms or 2s. SIZE is a size, such as\n"
      "64MiB. Omit HOST to listen on all addresses. TLS files are reloaded without a restart.\n\n"
      "You can also set a flag in the environment (ASPEN_LOG_LEVEL=warn) or in the --config file\n"
      "(log-level = \"warn\"). Flags override the environment, which overrides the file.\n\n"
      "Exit status:\n"
      "  0  clean shutdown\n"
      "  2  usage or configuration error\n"
      "  3  wrong cluster or member identity, or a newer data format\n"
      "  4  storage failure: a failed fsync or corrupt data\n"
      "  5  an internal component hung or kept failing");
  if (auto wrong = flag_without_value(arguments, valued_keys())) return tl::unexpected(*wrong);
  std::vector<std::string> words = split_empty_values(arguments);
  std::ranges::reverse(words);  // CLI11 takes a vector from its back
  try {
    app.parse(words);
  } catch (const CLI::CallForHelp&) {
    return Told{app.help()};
  } catch (const CLI::CallForVersion&) {
    return Told{std::string("aspen-node ") + version + "\n"};
  } catch (const CLI::ParseError&) {
    return tl::unexpected(stumbled_over(arguments));
  }
  for (const auto& [key, value] : values) {
    const std::string flag = "--" + key;
    if (app.get_option(flag)->count() > 0) settings.offer(key, {value, flag});
  }
  return std::nullopt;
}

std::vector<std::string> read_environment(const std::vector<std::string>& environment,
                                          Settings& settings) {
  for (const std::string& key : known_keys()) {
    const std::string name = variable_name(key);
    for (const std::string& variable : environment) {
      // An empty variable is an absent one.
      if (!variable.starts_with(name + "=") || variable.size() == name.size() + 1) continue;
      settings.offer(key, {variable.substr(name.size() + 1), name});
    }
  }
  return mistyped_variables(environment);
}

tl::expected<std::vector<std::string>, std::string> read_config_file(const std::string& path,
                                                                     Settings& settings) {
  const std::string where = "--config " + path;
  const Result<std::string> text = platform::posix::read_written_text(path, config_file_bytes_max);
  if (!text) return tl::unexpected(where + ": " + text.error().what);
  tl::expected<ConfigText, std::string> parsed = parse_config_text(*text);
  if (!parsed) return tl::unexpected(where + ", " + parsed.error());
  GivenValues given;
  for (const FileSetting& setting : parsed->settings) given[setting.key] = setting.value;
  for (FileSetting& setting : parsed->settings) {
    const std::string place = where + ", line " + std::to_string(setting.line) + ": ";
    if (!known(setting.key) || setting.key == "config") {
      return tl::unexpected(unknown_key(place, setting.key, given));
    }
    settings.offer(setting.key, {std::move(setting.value), place + setting.key});
  }
  for (std::string& warning : parsed->warnings) warning.insert(0, where + ", ");
  return std::move(parsed->warnings);
}

}  // namespace aspen::config
