#include "node/cli/grammar.h"

#include <chrono>

#include "node/base/flag_words.h"
#include "node/cli/control_socket.h"

namespace aspen::cli {
namespace {

Duration wait_of(const Parsed& parsed) {
  return duration_of(parsed.wait_seconds);
}

// Runs `verb` with the node on this machine, which its folder's permissions protect.
template <class Verb>
Command with_control_socket(Parsed& parsed, Verb verb) {
  parsed.asks = Asks::this_machine;
  return [&parsed, verb]() -> client::Outcome<Report> {
    const auto endpoint = control_endpoint(parsed.data_directory);
    if (!endpoint) return tl::unexpected(endpoint.error());
    client::Options options;
    options.endpoints = {*endpoint};
    options.timeout = duration_of(parsed.flags.timeout_seconds);
    const auto client = client::Client::create(options);
    if (!client) return tl::unexpected(client.error());
    auto outcome = verb(**client);
    if (!outcome && outcome.error().conclusion == client::Conclusion::unreachable) {
      const std::string& why = outcome.error().message;
      const bool denied = why.find("permission denied") != std::string::npos;
      outcome.error().message =
          "--data-dir " + parsed.data_directory +
          (denied ? ": permission denied: run this as the node's user"
                  : ": its node does not run: nobody answers at its control socket");
    }
    return outcome;
  };
}

std::string what_is_wrong_with_member(const std::string& text) {
  const auto member = parse_member(text);
  return member ? std::string() : member.error();
}

void add_global_flags(CLI::App& app, Flags& flags) {
  app.add_option("--endpoints", flags.endpoints,
                 "client addresses, host:port separated by commas (environment: ASPEN_ENDPOINTS)")
      ->multi_option_policy(CLI::MultiOptionPolicy::Join);
  app.add_option("--cacert", flags.cacert,
                 "CA certificate: connect with TLS (https:// alone trusts the machine's roots)");
  auto* cert = app.add_option("--cert", flags.cert, "client certificate");
  app.add_option("--key", flags.key,
                 "key of the client certificate; default: it is in the file of --cert")
      ->needs(cert);
  app.add_option("-o,--output", flags.format, "table or json")
      ->check(CLI::IsMember({"table", "json"}));
  app.add_option("--timeout", flags.timeout_seconds,
                 "how long each request may take, in seconds or as 500ms")
      ->transform(as_seconds())
      ->check(CLI::Range(0.001, 3600.0))
      ->capture_default_str();
}

void add_cluster_commands(CLI::App& app, Parsed& parsed) {
  auto* cluster = app.add_subcommand("cluster", "make and look at a cluster");
  cluster->require_subcommand(1);
  auto* init = cluster->add_subcommand("init", "make a cluster of empty nodes");
  init->add_option("--member", parsed.member_texts,
                   "name=NAME,peer=HOST:PORT,client=HOST:PORT; once for each member")
      ->required()
      ->allow_extra_args(false)
      ->check(what_is_wrong_with_member);
  init->add_option("--cluster-id", parsed.init.cluster_id, "default: a random one");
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
  auto* status = cluster->add_subcommand("status", "what every member says about itself");
  status->callback(
      [&parsed] { parsed.command = [&parsed] { return cluster_status(parsed.options); }; });
  auto* transfer = cluster->add_subcommand("transfer-leader", "hand the leadership over");
  transfer->add_option("member", parsed.who,
                       "name or id of a voter; default: the one whose log is the longest");
  transfer->callback([&parsed] {
    parsed.command = with_client(
        parsed, [&parsed](client::Client& client) { return transfer_leader(client, parsed.who); });
  });
}

void add_wait_flag(CLI::App& app, Parsed& parsed) {
  app.add_option("--wait", parsed.wait_seconds,
                 "how long catching up may take, in seconds or as 10m")
      ->transform(as_seconds())
      ->check(CLI::Range(0.0, 86400.0))
      ->capture_default_str();
}

void add_member_commands(CLI::App& app, Parsed& parsed) {
  auto* member = app.add_subcommand("member", "members of the cluster");
  member->require_subcommand(1);
  member->add_subcommand("list", "the members as the leader knows them")->callback([&parsed] {
    parsed.command = with_client(parsed, member_list);
  });
  auto* add = member->add_subcommand(
      "add", "add an empty node: it learns, and votes once it has caught up");
  add->add_option("--member", parsed.member_texts, "name=NAME,peer=HOST:PORT,client=HOST:PORT")
      ->required()
      ->expected(1)
      ->check(what_is_wrong_with_member);
  auto* learner = add->add_flag("--learner", parsed.stays_learner, "it stays a learner");
  add->add_option("--replaces", parsed.add.replaces,
                  "name or id of the member at this address whose disk is lost: the new one votes "
                  "in its place, in one change")
      ->excludes(learner);
  add_wait_flag(*add, parsed);
  add->callback([&parsed] {
    parsed.add.member = *parse_member(parsed.member_texts.front());
    parsed.add.joining = parsed.stays_learner ? Joining::learner : Joining::voter;
    parsed.add.wait = wait_of(parsed);
    parsed.command = with_client(parsed, [&parsed](client::Client& client) {
      return member_add(client, parsed.add, parsed.progress);
    });
  });
  auto* promote = member->add_subcommand("promote", "let a learner vote once it has caught up");
  promote->add_option("member", parsed.who, "its name or id")->required();
  add_wait_flag(*promote, parsed);
  promote->callback([&parsed] {
    parsed.command = with_client(parsed, [&parsed](client::Client& client) {
      return member_promote(client, parsed.who, wait_of(parsed), parsed.progress);
    });
  });
  auto* remove = member->add_subcommand("remove", "remove a member, dead or alive");
  remove->add_option("member", parsed.who, "its name or id")->required();
  remove->callback([&parsed] {
    parsed.command = with_client(parsed, [&parsed](client::Client& client) {
      return member_remove(client, parsed.who, parsed.progress);
    });
  });
}

void add_node_commands(CLI::App& app, Parsed& parsed) {
  auto* node = app.add_subcommand("node", "the node on this machine");
  node->require_subcommand(1);
  auto* drain = node->add_subcommand(
      "drain",
      "hand over what it leads and be not ready for new clients until it is started again");
  drain->add_option("--data-dir", parsed.data_directory, "the node's, for its control.sock")
      ->required();
  drain->callback([&parsed] { parsed.command = with_control_socket(parsed, node_drain); });
}

void add_snapshot_commands(CLI::App& app, Parsed& parsed) {
  auto* snapshot = app.add_subcommand("snapshot", "the state of a cluster as a file");
  snapshot->require_subcommand(1);
  auto* save = snapshot->add_subcommand("save", "write the data of a member that is current");
  auto* verify = snapshot->add_subcommand("verify", "check a file from end to end");
  auto* restore =
      snapshot->add_subcommand("restore", "make a new cluster of one member from a file");
  for (CLI::App* each : {save, verify, restore}) {
    each->add_option("file", parsed.file, "the snapshot file, or s3://BUCKET/NAME")->required();
  }
  save->add_flag(
      "--allow-stale", parsed.allow_stale,
      "if no member can show that its data is current, as the majority is lost: save the "
      "newest that is left");
  save->callback([&parsed] {
    parsed.command = [&parsed] {
      const Backup backup = parsed.allow_stale ? Backup::newest_left : Backup::current;
      const CleanupOnSignal cleanup;
      return snapshot_save(parsed.options, {parsed.file, backup, cleanup.token()});
    };
  });
  verify->callback([&parsed] {
    parsed.asks = Asks::this_machine;
    parsed.command = [&parsed] {
      const CleanupOnSignal cleanup;
      return snapshot_verify(parsed.file, cleanup.token());
    };
  });
  add_restore_flags(*restore, parsed);
  restore->callback([&parsed] {
    parsed.asks = Asks::this_machine;
    parsed.command = [&parsed] { return snapshot_restore(restore_request(parsed)); };
  });
}

void add_actor_commands(CLI::App& app, Parsed& parsed) {
  auto* actors = app.add_subcommand("actors", "the actors of one node");
  actors->require_subcommand(1);
  actors->add_subcommand("tree", "who supervises whom, at the first endpoint")->callback([&parsed] {
    parsed.command = with_client(parsed, actors_tree);
  });
  auto* top = actors->add_subcommand("top", "who does most, at the first endpoint");
  top->add_option("--by", parsed.top.by, "what counts")
      ->check(CLI::IsMember({"busy", "messages", "mailbox", "restarts"}))
      ->capture_default_str();
  top->add_option("--limit", parsed.top.limit, "how many to show")
      ->check(CLI::Range(1, 100'000))
      ->capture_default_str();
  top->add_option("--interval", parsed.top.seconds, "for how long to look, in seconds or as 500ms")
      ->transform(as_seconds())
      ->check(CLI::Range(0.01, 10.0))
      ->capture_default_str();
  top->callback([&parsed] {
    parsed.command = with_client(
        parsed, [&parsed](client::Client& client) { return actors_top(client, parsed.top); });
  });
  auto* inspect =
      actors->add_subcommand("inspect", "what one actor holds, says of itself, and waits for");
  inspect->add_option("actor", parsed.who, "its name or id")->required();
  inspect->callback([&parsed] {
    parsed.command = with_client(
        parsed, [&parsed](client::Client& client) { return actors_inspect(client, parsed.who); });
  });
  auto* kill = actors->add_subcommand(
      "kill", "end an actor of the node on this machine, to see how the tree heals");
  kill->add_option("actor", parsed.who, "its name or id")->required();
  kill->add_option("--data-dir", parsed.data_directory, "the node's, for its control.sock")
      ->required();
  kill->add_option("--as", parsed.end_as, "failed: as if its handler had failed; stopped: in order")
      ->check(CLI::IsMember({"failed", "stopped"}))
      ->capture_default_str();
  kill->callback([&parsed] {
    parsed.command = with_control_socket(parsed, [&parsed](client::Client& client) {
      const EndAs how = parsed.end_as == "failed" ? EndAs::failed : EndAs::stopped;
      return actors_kill(client, parsed.who, how);
    });
  });
}

void add_kv_commands(CLI::App& app, Parsed& parsed) {
  const auto extent = [&parsed] { return parsed.prefix ? Extent::prefix : Extent::one_key; };
  auto* get_command = app.add_subcommand("get", "read a key");
  get_command->add_option("key", parsed.get.key, "the key")->required();
  get_command->add_flag("--prefix", parsed.prefix, "every key with this prefix");
  get_command->add_flag("--keys-only", parsed.keys_only, "leave the values out");
  get_command->add_flag("--serializable", parsed.serializable,
                        "from the node asked, which may lag");
  get_command->add_option("--limit", parsed.get.limit, "at most so many keys")
      ->check(CLI::NonNegativeNumber);
  get_command->add_option("--rev", parsed.get.revision, "as of this revision")
      ->check(CLI::NonNegativeNumber);
  get_command->callback([&parsed, extent] {
    parsed.get.extent = extent();
    parsed.get.values = parsed.keys_only ? Values::keys_only : Values::with;
    parsed.get.reading = parsed.serializable ? Reading::serializable : Reading::linearizable;
    parsed.command =
        with_client(parsed, [&parsed](client::Client& client) { return get(client, parsed.get); });
  });
  auto* put_command = app.add_subcommand("put", "write a key");
  put_command->add_option("key", parsed.key, "the key")->required();
  put_command->add_option("value", parsed.value, "the value")->required();
  put_command->callback([&parsed] {
    parsed.command = with_client(parsed, [&parsed](client::Client& client) {
      return put(client, parsed.key, parsed.value);
    });
  });
  auto* del_command = app.add_subcommand("del", "delete a key");
  del_command->add_option("key", parsed.key, "the key")->required();
  del_command->add_flag("--prefix", parsed.prefix, "every key with this prefix");
  del_command->callback([&parsed, extent] {
    parsed.command = with_client(parsed, [&parsed, extent](client::Client& client) {
      return del(client, parsed.key, extent());
    });
  });
}

}  // namespace

void add_restore_flags(CLI::App& app, Parsed& parsed) {
  app.add_option("--data-dir", parsed.data_directory, "of the new node: absent or empty")
      ->required();
  app.add_option("--member", parsed.member_texts, "name=NAME,peer=HOST:PORT,client=HOST:PORT")
      ->required()
      ->expected(1)
      ->check(what_is_wrong_with_member);
  app.add_option("--bump-revision", parsed.revision_bump,
                 "added to the revision, and what is below is compacted, so that watches from "
                 "revisions of the lost cluster end; 0: keep revision and history")
      ->check(CLI::Range(std::int64_t{0}, data_directory::revision_bump_max))
      ->capture_default_str();
}

data_directory::RestoreRequest restore_request(const Parsed& parsed) {
  return {parsed.file, parsed.data_directory, *parse_member(parsed.member_texts.front()),
          parsed.revision_bump};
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

void add_grammar(CLI::App& app, Parsed& parsed) {
  add_global_flags(app, parsed.flags);
  add_cluster_commands(app, parsed);
  add_member_commands(app, parsed);
  add_node_commands(app, parsed);
  add_snapshot_commands(app, parsed);
  add_backup_commands(app, parsed);
  add_recover_command(app, parsed);
  add_actor_commands(app, parsed);
  add_kv_commands(app, parsed);
  add_coordination_commands(app, parsed);
  add_import_command(app, parsed);
}

}  // namespace aspen::cli
