#include "node/cli/grammar.h"

#include <chrono>

#include "node/base/flag_words.h"
#include "node/cli/cluster/cluster_status.h"
#include "node/cli/cluster/join_meter.h"
#include "node/cli/completion.h"
#include "node/cli/core/control_socket.h"

namespace aspen::cli {
namespace {

CatchUp catch_up_of(const Parsed& parsed) {
  return {duration_of(parsed.wait_seconds), join_meter(parsed.options, parsed.meter)};
}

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
  app.add_option("--timeout", flags.timeout_seconds,
                 "timeout for each request, in seconds or with a unit (500ms)")
      ->transform(as_seconds())
      ->check(CLI::Range(0.001, 3600.0))
      ->capture_default_str();
}

void add_cluster_commands(CLI::App& app, Parsed& parsed) {
  auto* cluster = app.add_subcommand(
      "cluster", "initialize a cluster, show its status, or transfer leadership");
  cluster->require_subcommand(1);
  auto* init =
      cluster->add_subcommand("init", "initialize a new cluster from running, empty nodes");
  init->add_option("--member", parsed.member_texts,
                   "name=NAME,peer=HOST:PORT,client=HOST:PORT; repeat for each member")
      ->required()
      ->allow_extra_args(false)
      ->check(what_is_wrong_with_member);
  init->add_option("--cluster-id", parsed.init.cluster_id,
                   "cluster ID: decimal, or hexadecimal with 0x (default: random)");
  init->add_flag("--standby", parsed.init.standby, "take no writes, and wait for `standby follow`");
  init->callback([&parsed] {
    for (const std::string& text : parsed.member_texts) {
      parsed.init.members.push_back(*parse_member(text));
    }
    // The first member is asked unless another endpoint was named.
    if (parsed.flags.endpoints.empty()) {
      parsed.flags.endpoints = parsed.init.members.front().client_addresses.front();
    }
    parsed.command = with_client(
        parsed, [&parsed](client::Client& client) { return cluster_init(client, parsed.init); });
  });
  auto* status = cluster->add_subcommand("status", "show the role and health of every member");
  status->callback([&parsed] {
    parsed.command = [&parsed] {
      return cluster_status({parsed.options, parsed.member_credentials});
    };
  });
  auto* transfer =
      cluster->add_subcommand("transfer-leader", "transfer leadership to another voter");
  transfer->add_option("member", parsed.who,
                       "name or ID of a voter (default: the voter with the longest log)");
  transfer->callback([&parsed] {
    parsed.command = with_client(
        parsed, [&parsed](client::Client& client) { return transfer_leader(client, parsed.who); });
  });
}

void add_wait_flag(CLI::App& app, Parsed& parsed) {
  app.add_option("--wait", parsed.wait_seconds,
                 "how long to wait for the learner to catch up, in seconds or with a unit (10m)")
      ->transform(as_seconds())
      ->check(CLI::Range(0.0, 86400.0))
      ->capture_default_str();
}

void add_member_commands(CLI::App& app, Parsed& parsed) {
  auto* member = app.add_subcommand("member", "list, add, promote or remove cluster members");
  member->require_subcommand(1);
  member->add_subcommand("list", "list the members of the cluster")->callback([&parsed] {
    parsed.command = with_client(parsed, member_list);
  });
  auto* add = member->add_subcommand(
      "add", "add an empty node as a learner, and promote it once it has caught up");
  add->add_option("--member", parsed.member_texts, "name=NAME,peer=HOST:PORT,client=HOST:PORT")
      ->required()
      ->expected(1)
      ->check(what_is_wrong_with_member);
  auto* learner = add->add_flag("--learner", parsed.stays_learner, "do not promote the new member");
  add->add_option("--replaces", parsed.add.replaces,
                  "replace this member (name or ID), which had the same peer address and lost its "
                  "data directory; its vote moves to the new member in one membership change")
      ->excludes(learner);
  add_wait_flag(*add, parsed);
  add->callback([&parsed] {
    parsed.add.member = *parse_member(parsed.member_texts.front());
    parsed.add.joining = parsed.stays_learner ? Joining::learner : Joining::voter;
    parsed.command = with_client(parsed, [&parsed](client::Client& client) {
      parsed.add.catch_up = catch_up_of(parsed);
      return member_add(client, parsed.add, parsed.progress);
    });
  });
  auto* promote =
      member->add_subcommand("promote", "promote a learner to voter once it has caught up");
  promote->add_option("member", parsed.who, "member name or ID")->required();
  add_wait_flag(*promote, parsed);
  promote->callback([&parsed] {
    parsed.command = with_client(parsed, [&parsed](client::Client& client) {
      return member_promote(client, parsed.who, catch_up_of(parsed), parsed.progress);
    });
  });
  auto* remove = member->add_subcommand("remove", "remove a member, whether or not it is running");
  remove->add_option("member", parsed.who, "member name or ID")->required();
  remove->callback([&parsed] {
    parsed.command = with_client(parsed, [&parsed](client::Client& client) {
      return member_remove(client, parsed.who, parsed.progress);
    });
  });
}

void add_node_commands(CLI::App& app, Parsed& parsed) {
  auto* node = app.add_subcommand("node", "manage the node on this machine");
  node->require_subcommand(1);
  auto* drain = node->add_subcommand(
      "drain", "transfer leadership away from the node and mark it not ready until it restarts");
  drain
      ->add_option("--data-dir", parsed.data_directory,
                   "the node's data directory, which contains control.sock")
      ->required();
  drain->callback([&parsed] { parsed.command = with_control_socket(parsed, node_drain); });
}

void add_actor_commands(CLI::App& app, Parsed& parsed) {
  auto* actors = app.add_subcommand("actors", "inspect the actors inside a node");
  actors->require_subcommand(1);
  actors->add_subcommand("tree", "show the supervision tree of the first endpoint")
      ->callback([&parsed] { parsed.command = with_client(parsed, actors_tree); });
  auto* top = actors->add_subcommand("top", "show the busiest actors of the first endpoint");
  top->add_option("--by", parsed.top.by, "sort order")
      ->check(CLI::IsMember({"busy", "messages", "mailbox", "restarts"}))
      ->capture_default_str();
  top->add_option("--limit", parsed.top.limit, "maximum number of actors to show")
      ->check(CLI::Range(1, 100'000))
      ->capture_default_str();
  top->add_option("--interval", parsed.top.seconds,
                  "sampling interval, in seconds or with a unit (500ms)")
      ->transform(as_seconds())
      ->check(CLI::Range(0.01, 10.0))
      ->capture_default_str();
  top->callback([&parsed] {
    parsed.command = with_client(
        parsed, [&parsed](client::Client& client) { return actors_top(client, parsed.top); });
  });
  auto* inspect =
      actors->add_subcommand("inspect", "show an actor's state, queues and pending requests");
  inspect->add_option("actor", parsed.who, "actor name or ID")->required();
  inspect->callback([&parsed] {
    parsed.command = with_client(
        parsed, [&parsed](client::Client& client) { return actors_inspect(client, parsed.who); });
  });
  auto* kill =
      actors->add_subcommand("kill", "kill an actor of the local node, to test supervision");
  kill->add_option("actor", parsed.who, "actor name or ID")->required();
  kill->add_option("--data-dir", parsed.data_directory,
                   "the node's data directory, which contains control.sock")
      ->required();
  kill->add_option("--as", parsed.end_as,
                   "failed simulates a handler failure; stopped is a graceful stop")
      ->check(CLI::IsMember({"failed", "stopped"}))
      ->capture_default_str();
  kill->callback([&parsed] {
    parsed.command = with_control_socket(parsed, [&parsed](client::Client& client) {
      const EndAs how = parsed.end_as == "failed" ? EndAs::failed : EndAs::stopped;
      return actors_kill(client, parsed.who, how);
    });
  });
}

void add_completion_command(CLI::App& app, Parsed& parsed) {
  auto* completion = app.add_subcommand("completion", "print a shell completion script");
  completion->add_option("shell", parsed.value, "the shell")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh"}));
  completion->callback([&parsed] {
    parsed.asks = Asks::this_machine;
    parsed.command = [&parsed] {
      Report report;
      report.verbatim = completion_script(parsed.value);
      return report;
    };
  });
}

}  // namespace

std::string what_is_wrong_with_member(const std::string& text) {
  const auto member = parse_member(text);
  return member ? std::string() : member.error();
}

Duration duration_of(double seconds) {
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

CLI::Validator as_seconds() {
  return {convert_to_seconds, "DURATION"};
}

Command with_client(const Parsed& parsed,
                    std::function<client::Outcome<Report>(client::Client&)> verb) {
  return [&parsed, verb = std::move(verb)]() -> client::Outcome<Report> {
    const auto client = client::Client::create(parsed.options);
    if (!client) return tl::unexpected(client.error());
    return verb(**client);
  };
}

Command with_control_socket(Parsed& parsed,
                            std::function<client::Outcome<Report>(client::Client&)> verb) {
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
