#include "node/cli/grammar.h"

namespace aspen::cli {

void add_actor_commands(CLI::App& app, Parsed& parsed) {
  auto* actors = app.add_subcommand("actors", "inspect the actors inside a node");
  actors->require_subcommand(1);
  auto* tree = actors->add_subcommand("tree", "show the supervision tree of the first endpoint");
  set_client_command(*tree, parsed, actors_tree);
  auto* top = actors->add_subcommand("top", "show the busiest actors of the first endpoint");
  top->add_option("--by", parsed.top.by, "sort order")
      ->check(CLI::IsMember({"busy", "messages", "mailbox", "restarts"}))
      ->capture_default_str();
  top->add_option("--limit", parsed.top.limit, "maximum number of actors to show")
      ->check(CLI::Range(1, 100'000))
      ->capture_default_str();
  add_duration(*top, {"--interval", "sampling interval, in seconds or with a unit (500ms)"},
               parsed.top.seconds, {0.01, 10.0});
  set_client_command(*top, parsed,
                     [&parsed](client::Client& client) { return actors_top(client, parsed.top); });
  auto* inspect =
      actors->add_subcommand("inspect", "show an actor's state, queues and pending requests");
  inspect->add_option("actor", parsed.who, "actor name or ID")->required();
  set_client_command(*inspect, parsed, [&parsed](client::Client& client) {
    return actors_inspect(client, parsed.who);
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

}  // namespace aspen::cli
