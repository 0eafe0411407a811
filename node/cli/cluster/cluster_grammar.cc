#include "node/cli/cluster/cluster_status.h"
#include "node/cli/cluster/join_meter.h"
#include "node/cli/grammar.h"

namespace aspen::cli {
namespace {

CatchUp catch_up_of(const Parsed& parsed) {
  return {duration_of(parsed.wait_seconds), join_meter(parsed.options, parsed.meter)};
}

void add_wait_flag(CLI::App& app, Parsed& parsed) {
  add_duration(
      app,
      {"--wait", "how long to wait for the learner to catch up, in seconds or with a unit (10m)"},
      parsed.wait_seconds, {0.0, 86400.0});
}

}  // namespace

std::string what_is_wrong_with_member(const std::string& text) {
  const auto member = parse_member(text);
  return member ? std::string() : member.error();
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
  set_command(*status, parsed, Asks::cluster, [&parsed] {
    return cluster_status({parsed.options, parsed.member_credentials});
  });
  auto* transfer =
      cluster->add_subcommand("transfer-leader", "transfer leadership to another voter");
  transfer->add_option("member", parsed.who,
                       "name or ID of a voter (default: the voter with the longest log)");
  set_client_command(*transfer, parsed, [&parsed](client::Client& client) {
    return transfer_leader(client, parsed.who);
  });
}

void add_member_commands(CLI::App& app, Parsed& parsed) {
  auto* member = app.add_subcommand("member", "list, add, promote or remove cluster members");
  member->require_subcommand(1);
  auto* list = member->add_subcommand("list", "list the members of the cluster");
  set_client_command(*list, parsed, member_list);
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
  set_client_command(*promote, parsed, [&parsed](client::Client& client) {
    return member_promote(client, parsed.who, catch_up_of(parsed), parsed.progress);
  });
  auto* remove = member->add_subcommand("remove", "remove a member, whether or not it is running");
  remove->add_option("member", parsed.who, "member name or ID")->required();
  set_client_command(*remove, parsed, [&parsed](client::Client& client) {
    return member_remove(client, parsed.who, parsed.progress);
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

}  // namespace aspen::cli
