// What can be said to aspenctl: its commands with their flags and arguments, in CLI11's terms.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <iosfwd>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/backup/backups.h"
#include "node/cli/actors/actors.h"
#include "node/cli/auth/users.h"
#include "node/cli/cluster/membership.h"
#include "node/cli/coordination/lock.h"
#include "node/cli/coordination/watch.h"
#include "node/cli/core/feed.h"
#include "node/cli/kv/keys.h"
#include "node/cli/log/log_dump.h"
#include "node/cli/recover/recover.h"
#include "node/client/client.h"
#include "node/diagnosis/survey.h"
#include "node/replication/migration/importer.h"

namespace aspen::cli {

struct Flags {
  std::string endpoints;
  std::string cacert;
  std::string cert;
  std::string key;
  std::string user;
  std::string password_file;
  std::string token_file;
  std::string format = "table";
  double timeout_seconds = 5;

  [[nodiscard]] Format output() const { return format == "json" ? Format::json : Format::table; }
};

using Command = std::function<client::Outcome<Report>()>;
using ClientVerb = std::function<client::Outcome<Report>(client::Client&)>;

// Whom a command asks: a cluster at its endpoints, or nothing but this machine.
// local_member: its control socket, and the other members with the given credentials.
enum class Asks { cluster, local_member, this_machine };

// Everything that parsing fills; `command` reads it when it runs.
struct Parsed {
  Flags flags;
  Asks asks = Asks::cluster;
  client::Options options;  // made of the flags before the command runs, if it asks a cluster
  std::optional<client::Credentials> member_credentials;  // see ClusterAccess
  std::optional<diagnosis::BackupSurvey> backups;         // as Kubernetes knows them
  std::vector<std::string> member_texts;
  InitArguments init;
  GetArguments get;
  std::string key;
  std::string value;
  etcdserverpb::TxnRequest txn;
  std::int64_t compact_revision = 0;
  bool prefix = false;
  bool keys_only = false;
  bool serializable = false;
  AddArguments add;
  std::string who;
  bool stays_learner = false;
  double wait_seconds = 300;
  std::string data_directory;
  std::string file;
  std::optional<std::int64_t> revision_bump{};  // unset: by the clock
  bool allow_stale = false;
  backup::BackupOptions backup;
  RecoverArguments recover;
  LogDumpArguments log_dump;
  backup::RestorePoint restore_point;
  double interval_seconds = 60;
  std::string report_file;
  std::string end_as = "failed";
  TopWanted top;
  WatchArguments watch;
  std::string lease;
  double ttl_seconds = 10;
  bool keys = false;
  bool once = false;
  HoldArguments hold;
  auth::Change change;
  std::string access;
  bool from_key = false;
  LimitArguments limits;
  Flags other;  // another cluster, to copy from or to
  std::string other_flag;
  client::Options other_options;
  replication::ImportOptions import;
  bool follows = false;
  bool replaces = false;
  bool fences = false;
  std::string until_file;
  std::string equal_file;
  std::string copied_file;
  Progress progress;
  backup::Meter meter;  // empty unless a progress bar is shown
  std::ostream* out = nullptr;
  std::ostream* err = nullptr;
  std::istream* input = nullptr;
  bool input_is_terminal = false;
  bool output_is_terminal = false;
  // Runs before `command`, and after a password was read from stdin. Returns a usage error, or "".
  std::function<std::string()> read_input = [] { return std::string(); };
  std::optional<Feed> feed;  // there when the command runs, as `progress` is
  int output = -1;           // descriptor behind the feed, if its reader counts
  int exit_status = 0;       // of a command that succeeds
  Command command;
};

[[nodiscard]] Duration duration_of(double seconds);
// Of an option: seconds, or with a unit, as the node's flags take them.
[[nodiscard]] CLI::Validator as_seconds();
// Adds an option that takes a duration and shows its default. `text`: its name and its help.
CLI::Option* add_duration(CLI::App& command, const std::pair<const char*, const char*>& text,
                          double& seconds, std::pair<double, double> range);
// Adds an option that takes a cluster id.
CLI::Option* add_id(CLI::App& app, const std::string& flag, std::uint64_t& id,
                    const std::string& help);

// Runs `verb` with a connected client.
[[nodiscard]] Command with_client(const Parsed& parsed, ClientVerb verb);

// Runs `verb` with the node on this machine, which its folder's permissions protect.
[[nodiscard]] Command with_control_socket(Parsed& parsed, ClientVerb verb);

// Makes `command` run if the command line selects the subcommand `app`.
void set_command(CLI::App& app, Parsed& parsed, Asks asks, Command command);
// The same for with_client(parsed, verb).
void set_client_command(CLI::App& app, Parsed& parsed, ClientVerb verb);

// `parsed` outlives `app`.
void add_grammar(CLI::App& app, Parsed& parsed);
// Its parts, each in the folder of its command group.
void add_cluster_commands(CLI::App& app, Parsed& parsed);
void add_member_commands(CLI::App& app, Parsed& parsed);
void add_node_commands(CLI::App& app, Parsed& parsed);
void add_actor_commands(CLI::App& app, Parsed& parsed);
void add_coordination_commands(CLI::App& app, Parsed& parsed);
void add_kv_commands(CLI::App& app, Parsed& parsed);
void add_auth_commands(CLI::App& app, Parsed& parsed);
void add_diagnosis_commands(CLI::App& app, Parsed& parsed);
void add_import_command(CLI::App& app, Parsed& parsed);
void add_prefix_commands(CLI::App& app, Parsed& parsed);
void add_standby_commands(CLI::App& app, Parsed& parsed);
void add_snapshot_commands(CLI::App& app, Parsed& parsed);
void add_backup_commands(CLI::App& app, Parsed& parsed);
void add_log_commands(CLI::App& app, Parsed& parsed);
void add_recover_command(CLI::App& app, Parsed& parsed);
// How another cluster is reached: --WORD, --WORD-cacert and so on.
void add_other_cluster(CLI::App& command, Parsed& parsed, const std::string& word,
                       const std::string& whose);
// Which backup of a location is restored, and up to where.
void add_point_flags(CLI::App& restore, Parsed& parsed);
// Writes what `verb` says to the file of --report, too, if there is one.
[[nodiscard]] Command reported(Parsed& parsed, std::function<client::Outcome<Report>()> verb);
[[nodiscard]] std::string what_is_wrong_with_lease(const std::string& text);
// An empty name is usually an unset shell variable: two locks without a name would be one.
[[nodiscard]] std::string refuse_empty(const std::string& text);
// The validator of --member.
[[nodiscard]] std::string what_is_wrong_with_member(const std::string& text);

}  // namespace aspen::cli
