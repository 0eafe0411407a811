#include "node/cli/coordination/alarm.h"
#include "node/cli/coordination/lease.h"
#include "node/cli/grammar.h"

namespace aspen::cli {
namespace {

constexpr double ttl_seconds_max = 9e9;  // etcd's

using LiveVerb = std::function<client::Outcome<int>(client::Client&, const Live&)>;

// Makes `app` run `verb`, which goes on until it is interrupted and gives the exit status.
void set_live_command(CLI::App& app, Parsed& parsed, LiveVerb verb) {
  Command command = [&parsed, verb = std::move(verb)]() -> client::Outcome<Report> {
    Interruption interruption(parsed.output);  // before the client starts its threads
    const auto client = client::Client::create(parsed.options);
    if (!client) return tl::unexpected(client.error());
    const auto status = verb(**client, {*parsed.feed, interruption, parsed.progress});
    if (!status) return tl::unexpected(status.error());
    parsed.exit_status = *status;
    return Report{};
  };
  set_command(app, parsed, Asks::cluster, std::move(command));
}

std::chrono::seconds whole_seconds(double seconds) {
  return std::chrono::ceil<std::chrono::seconds>(std::chrono::duration<double>(seconds));
}

void add_watch_command(CLI::App& app, Parsed& parsed) {
  WatchArguments& arguments = parsed.watch;
  auto* watch = app.add_subcommand("watch", "watch a key or a range of keys for changes");
  watch->add_option("key", arguments.key, "key to watch, or start of the range")->required();
  auto* end = watch->add_option("range_end", arguments.range_end, "end of the range (exclusive)");
  watch->add_flag("--prefix", arguments.prefix, "watch all keys with this prefix")->excludes(end);
  watch
      ->add_option("--rev", arguments.revision, "start at this revision (default: the next change)")
      ->check(CLI::NonNegativeNumber);
  watch->add_flag("--prev", arguments.shows_previous, "also show the previous value");
  auto* no_puts = watch->add_flag("--no-put", arguments.no_puts, "show only delete events");
  watch->add_flag("--no-delete", arguments.no_deletes, "show only put events")->excludes(no_puts);
  set_live_command(*watch, parsed, [&arguments](client::Client& client, const Live& live) {
    return cli::watch(client, arguments, live);
  });
}

void add_lease_id(CLI::App& command, Parsed& parsed) {
  command.add_option("lease", parsed.lease, "lease ID, as printed by `lease grant`")
      ->required()
      ->check(what_is_wrong_with_lease);
}

void add_lease_commands(CLI::App& app, Parsed& parsed) {
  auto* lease = app.add_subcommand("lease", "grant, renew, inspect or revoke leases");
  lease->require_subcommand(1);
  auto* grant = lease->add_subcommand("grant", "create a lease");
  grant->add_option("ttl", parsed.ttl_seconds, "time to live, such as 60, 90s or 5m")
      ->required()
      ->transform(as_seconds())
      ->check(CLI::Range(1.0, ttl_seconds_max));
  set_client_command(*grant, parsed, [&parsed](client::Client& client) {
    return lease_grant(client, whole_seconds(parsed.ttl_seconds).count());
  });
  auto* revoke = lease->add_subcommand("revoke", "revoke a lease and delete its keys");
  set_client_command(*revoke, parsed, [&parsed](client::Client& client) {
    return lease_revoke(client, *parse_lease(parsed.lease));
  });
  auto* keep_alive = lease->add_subcommand("keep-alive", "renew a lease until interrupted");
  keep_alive->add_flag("--once", parsed.once, "renew the lease once and exit");
  set_live_command(*keep_alive, parsed, [&parsed](client::Client& client, const Live& live) {
    const Renewals renewals = parsed.once ? Renewals::once : Renewals::until_ended;
    return lease_keep_alive(client, *parse_lease(parsed.lease), renewals, live);
  });
  auto* time_to_live = lease->add_subcommand("time-to-live", "show the remaining TTL of a lease");
  time_to_live->add_flag("--keys", parsed.keys, "also list the keys attached to the lease");
  set_client_command(*time_to_live, parsed, [&parsed](client::Client& client) {
    const AttachedKeys keys = parsed.keys ? AttachedKeys::listed : AttachedKeys::left_out;
    return lease_time_to_live(client, *parse_lease(parsed.lease), keys);
  });
  for (CLI::App* each : {revoke, keep_alive, time_to_live}) add_lease_id(*each, parsed);
  auto* list = lease->add_subcommand("list", "list all active leases");
  set_client_command(*list, parsed, lease_list);
}

// What lock and elect share.
void add_hold_flags(CLI::App& command, Parsed& parsed) {
  add_duration(command,
               {"--ttl", "lease TTL: how soon the next waiter takes over if this process dies"},
               parsed.ttl_seconds, {2.0, ttl_seconds_max});
  command
      .add_option_function<double>(
          "--wait", [&parsed](double seconds) { parsed.hold.wait = duration_of(seconds); },
          "give up after waiting this long (default: wait forever)")
      ->transform(as_seconds())
      ->check(CLI::Range(0.0, 1e9));
}

void add_hold_commands(CLI::App& app, Parsed& parsed) {
  const auto run_hold = [&parsed](client::Client& client, const Live& live) {
    parsed.hold.ttl = whole_seconds(parsed.ttl_seconds);
    return hold(client, parsed.hold, live);
  };
  auto* lock = app.add_subcommand(
      "lock", "hold a distributed lock until interrupted, or while `-- COMMAND...` runs");
  lock->add_option("name", parsed.hold.name, "lock name")->required()->check(refuse_empty);
  add_hold_flags(*lock, parsed);
  set_live_command(*lock, parsed, run_hold);

  auto* elect = app.add_subcommand(
      "elect", "campaign in a leader election and lead until interrupted, or observe the election");
  elect->add_option("name", parsed.hold.name, "election name")->required()->check(refuse_empty);
  auto* value = elect
                    ->add_option("value", parsed.hold.value,
                                 "value that observers see while this candidate leads")
                    ->required();
  auto* listen = elect->add_flag_callback(
      "-l,--listen", [value] { value->required(false); },
      "do not campaign; print the current leader and every later one");
  listen->excludes(value);
  add_hold_flags(*elect, parsed);
  const auto run_elect = [&parsed, run_hold, listen](client::Client& client, const Live& live) {
    return listen->count() == 0 ? run_hold(client, live) : observe(client, parsed.hold.name, live);
  };
  set_live_command(*elect, parsed, run_elect);
}

void add_alarm_commands(CLI::App& app, Parsed& parsed) {
  auto* alarm = app.add_subcommand("alarm", "list or disarm the alarms that block writes");
  alarm->require_subcommand(1);
  auto* list = alarm->add_subcommand("list", "list the active alarms");
  set_client_command(*list, parsed, alarm_list);
  auto* disarm = alarm->add_subcommand("disarm", "disarm all alarms; fix their cause first");
  set_client_command(*disarm, parsed, alarm_disarm);
}

}  // namespace

std::string what_is_wrong_with_lease(const std::string& text) {
  return parse_lease(text) ? "" : "'" + text + "' is not a lease ID: expected a hexadecimal number";
}

void add_coordination_commands(CLI::App& app, Parsed& parsed) {
  add_watch_command(app, parsed);
  add_lease_commands(app, parsed);
  add_hold_commands(app, parsed);
  add_alarm_commands(app, parsed);
}

}  // namespace aspen::cli
