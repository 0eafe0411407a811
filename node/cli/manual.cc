#include "node/cli/manual.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "node/base/text.h"

namespace aspen::cli {
namespace {

struct Page {
  std::string_view command;
  std::string_view example;
  std::string_view keys;
};

constexpr auto pages = std::to_array<Page>({
    {"cluster init",
     "aspenctl cluster init --member name=n1,peer=10.0.0.1:2380,client=10.0.0.1:2379 \\\n"
     "      --member name=n2,peer=10.0.0.2:2380,client=10.0.0.2:2379 --member ...",
     "cluster_id, members[]: name, node_id, peer_address, client_addresses[]"},
    {"cluster status", "aspenctl --endpoints 10.0.0.1:2379 cluster status",
     "cluster_id, leader (a name, empty if none is known), members[]: name, node_id,\n"
     "endpoint, role (leader, follower, candidate, learner, -), term, commit_index,\n"
     "applied_index, db_size_bytes, reachable, condition, links[]: peer, transport (tcp,\n"
     "tls, quic, custom, down, unknown), encrypted (absent if down or unknown);\n"
     "other_clusters[]: the same keys for each other cluster among the endpoints"},
    {"cluster transfer-leader", "aspenctl cluster transfer-leader n2",
     "leader (a name), node_id, term"},
    {"member list", "aspenctl member list",
     "cluster_id, members[]: name, node_id, peer_addresses[], client_addresses[], role"},
    {"member add", "aspenctl member add --member name=n4,peer=10.0.0.4:2380,client=10.0.0.4:2379",
     "node_id, name, role (voter, learner)"},
    {"member promote", "aspenctl member promote n4", "node_id, name, role (voter)"},
    {"member remove", "aspenctl member remove n4", "node_id, name, role (removed)"},
    {"node drain", "aspenctl node drain --data-dir /var/lib/aspen",
     "node_id, name, role (drained)"},
    {"snapshot save", "aspenctl --endpoints 10.0.0.1:2379,10.0.0.2:2379 snapshot save backup.db",
     "file, cluster_id, revision, term, index, state_bytes, member (a name), node_id,\n"
     "current (false if --allow-stale saved possibly stale data)"},
    {"snapshot verify", "aspenctl snapshot verify backup.db",
     "file, cluster_id, revision, term, index, state_bytes; for an etcd snapshot: file, from,\n"
     "revision, compacted_revision, changes, leases, warning (if the file may lack writes)"},
    {"snapshot export", "aspenctl snapshot export --format etcd etcd.db", "file, revision, bytes"},
    {"snapshot restore",
     "aspenctl snapshot restore backup.db --data-dir /var/lib/aspen \\\n"
     "      --member name=n1,peer=10.0.0.1:2380,client=10.0.0.1:2379",
     "cluster_id, node_id, name, revision (of the new cluster), old_revision (of the snapshot),\n"
     "warning (if an etcd database may lack writes), auth_enabled (if there are users),\n"
     "replayed_from_wal (requests, if an etcd database lacked any)"},
    {"backup create",
     "AWS_ACCESS_KEY_ID=... AWS_SECRET_ACCESS_KEY=... AWS_REGION=eu-central-1 \\\n"
     "      aspenctl --endpoints 10.0.0.1:2379 backup create s3://backups/shop --keep 30\n\n"
     "For an S3-compatible server, set AWS_ENDPOINT_URL=https://HOST:PORT. Credentials can also\n"
     "come from a profile (AWS_PROFILE), a web identity token or a container endpoint.\n"
     "See docs/data-protection/s3.md.",
     "the keys of snapshot save, plus restorable_from, restorable_until, removed[] (names),\n"
     "removed_changes (files); only when they apply: damaged[], foreign[] (both skipped by\n"
     "retention), named_later, catalog_error, warning"},
    {"backup follow", "aspenctl --endpoints 10.0.0.1:2379 backup follow /srv/backups/shop",
     "one line per file: revision, until (the change log is complete up to both), changes,\n"
     "size_bytes, file (its name)"},
    {"backup key",
     "aspenctl backup key backup.key\n"
     "  ASPEN_BACKUP_KEY_FILE=backup.key aspenctl backup create /srv/backups/shop\n\n"
     "Every command that writes or reads backups loads the key from ASPEN_BACKUP_KEY_FILE.\n"
     "Backups are encrypted in the age format: decrypt one with `age -d -i backup.key FILE`.",
     "file, public_key"},
    {"backup list", "aspenctl backup list /srv/backups/shop",
     "restorable_from, restorable_until, backups[]: name, size_bytes, restorable_until (if\n"
     "a change log continues the backup), cluster_id"},
    {"backup restore",
     "aspenctl backup restore /srv/backups/shop --data-dir /var/lib/aspen \\\n"
     "      --member name=n1,peer=10.0.0.1:2380,client=10.0.0.1:2379 \\\n"
     "      --until 2031-04-01T12:30:00Z",
     "the keys of snapshot restore, plus file, damaged[] (newer backups that were skipped),\n"
     "undone_auth_changes[]: undone (a later change of users or roles), undone_incomplete"},
    {"recover", "aspenctl recover --data-dir /var/lib/aspen --give-up 5d3cbd64a1c97d3e",
     "cluster_id, node_id, name, term, index (last log entry of the old cluster), revision (of\n"
     "the new cluster); without --give-up: cluster_id, name, term, index, members[]: name,\n"
     "peer_address, votes"},
    {"log dump", "aspenctl log dump --data-dir /var/lib/aspen --from-index 1200",
     "one line per entry, with or without -o json: index, term, type (request, membership,\n"
     "noop), time_ms or lease_clock_ms, user, roles[], request, members[], error"},
    {"actors tree", "aspenctl --endpoints 10.0.0.1:2379 actors tree",
     "node_id, actors[]: id, parent, level, name, kind, state, worker, mailbox,\n"
     "mailbox_max, restarts (actor IDs are decimal; the root's parent is 0)"},
    {"actors top", "aspenctl --endpoints 10.0.0.1:2379 actors top --by messages",
     "node_id, interval_ms, actors[]: id, name, kind, worker, busy_us and messages (during\n"
     "the interval), mailbox, longest_us (longest turn), restarts"},
    {"actors inspect", "aspenctl --endpoints 10.0.0.1:2379 actors inspect raft",
     "id, name, kind, state, worker, restarts, last_failure, answered (false if the actor hangs),\n"
     "turn_us (duration of the current turn), behind_us (upper bound on the wait of any queued\n"
     "message), children, waits_for, messages, timers, requests (each with a _max key),\n"
     "details[]: name, value"},
    {"actors kill", "aspenctl actors kill raft --data-dir /var/lib/aspen",
     "id, name, kind, restarts (before this kill)"},
    {"get", "aspenctl get config/ --prefix\n  aspenctl get tls/cert --raw > cert.pem",
     "revision, count, more, kvs[]: key, value, version, create_revision, mod_revision;\n"
     "a key or value that is not UTF-8 is in key_base64 or value_base64 instead"},
    {"put",
     "aspenctl put greeting 'hello world'\n"
     "  aspenctl put tls/cert < cert.pem\n"
     "  aspenctl put -- -key -value      # arguments after -- are never read as flags",
     "revision"},
    {"del", "aspenctl del config/ --prefix", "revision, deleted"},
    {"txn",
     "aspenctl txn <<'END'\nvalue(\"color\") = \"blue\"\n\nput color green\n\nget color\nEND\n\n"
     "Empty lines separate the comparisons, the success requests and the failure requests.\n"
     "Compare value, version, create, mod or lease with =, !=, < or >. Request get, put or del.",
     "revision, succeeded, responses[]: type (get, put, del); for get: count, more, kvs[] as in\n"
     "get; for del: deleted; for put and del: prev_kvs[] (--prev-kv)"},
    {"compact", "aspenctl compact 1200", "revision, compacted_revision"},
    {"completion",
     "source <(aspenctl completion bash)   # in ~/.bashrc\n"
     "  source <(aspenctl completion zsh)    # in ~/.zshrc, after compinit",
     "none: the output is a script"},
    {"watch", "aspenctl watch config/ --prefix --rev 120",
     "one line per event: revision, type (put, delete), key, value, previous_value\n"
     "(--prev), version, create_revision; a delete has no value, version or create_revision"},
    {"lease grant", "aspenctl lease grant 5m", "lease, ttl_seconds"},
    {"lease revoke", "aspenctl lease revoke 694d89bb3c1e0a05", "lease, revision"},
    {"lease keep-alive", "aspenctl lease keep-alive 694d89bb3c1e0a05",
     "one line per renewal: lease, ttl_seconds"},
    {"lease time-to-live", "aspenctl lease time-to-live 694d89bb3c1e0a05 --keys",
     "lease, ttl_seconds, granted_ttl_seconds, keys[] (--keys): key"},
    {"lease list", "aspenctl lease list", "leases[]: lease"},
    {"lock",
     "aspenctl lock backup -- sh -c 'pg_dump shop > shop.$ASPEN_LOCK_FENCE'\n\n"
     "The command gets the lock key in ASPEN_LOCK_KEY and the fencing token in ASPEN_LOCK_FENCE.\n"
     "Each holder's token is larger than all earlier ones. aspenctl exits with the command's\n"
     "exit code. If the lock is lost, aspenctl terminates the command with all its child\n"
     "processes and exits with code 3.",
     "without a command, once the lock is acquired: fence (the fencing token), lease, key"},
    {"elect", "aspenctl elect scheduler 10.0.0.7:8080\n  aspenctl elect scheduler --listen",
     "once elected: fence (the fencing token), lease, key, value;\n"
     "with --listen, one line per leader: fence, key, value"},
    {"alarm list", "aspenctl alarm list", "alarms[]: alarm (nospace, corrupt), node_id, member"},
    {"alarm disarm", "aspenctl alarm disarm",
     "alarms[] (the disarmed alarms): alarm, node_id, member"},
    {"user add", "aspenctl user add shop\n  aspenctl user add web --no-password", "user"},
    {"user delete", "aspenctl user delete shop", "user"},
    {"user get", "aspenctl user get shop", "user, roles[]"},
    {"user list", "aspenctl user list", "users[]: user"},
    {"user passwd",
     "aspenctl --user root user passwd shop\n"
     "  aspenctl user passwd root --data-dir /var/lib/aspen   # resets a lost root password",
     "user"},
    {"user grant-role", "aspenctl user grant-role shop shop-rw", "user, role"},
    {"user revoke-role", "aspenctl user revoke-role shop shop-rw", "user, role"},
    {"role add", "aspenctl role add shop-rw", "role"},
    {"role delete", "aspenctl role delete shop-rw", "role"},
    {"role get", "aspenctl role get shop-rw",
     "role, permissions[]: access, key, range_end; with limits: prefix, bytes, max_bytes, keys,\n"
     "max_keys, leases, max_leases, max_requests_per_second, max_watches"},
    {"role list", "aspenctl role list", "roles[]: role"},
    {"role grant-permission", "aspenctl role grant-permission shop-rw readwrite shop/ --prefix",
     "role"},
    {"role revoke-permission", "aspenctl role revoke-permission shop-rw shop/ --prefix", "role"},
    {"role limit", "aspenctl role limit shop-rw --prefix shop/ --max-bytes 1GiB --max-watches 500",
     "the keys of role get"},
    {"auth enable", "aspenctl user add root\n  aspenctl auth enable", "enabled"},
    {"auth disable", "aspenctl --user root auth disable", "enabled"},
    {"auth status", "aspenctl --user root auth status", "enabled, auth_revision"},
    {"status", "aspenctl status --backups s3://backups/main",
     "cluster_id, leader, revision, authentication, certificates, backups, members[]: name, role,\n"
     "version, lag_entries, size_bytes, capacity_bytes, condition"},
    {"diagnose", "aspenctl diagnose --report report.html --redact",
     "cluster_id, not_checked[], findings[]: check, severity (warning, critical), summary,\n"
     "evidence, advice. The exit code is 4 for warnings, and 5 for a critical finding"},
    {"usage", "aspenctl usage /registry/ --depth 1",
     "revision, compact_revision, keys, live_bytes, history_versions, history_bytes,\n"
     "compaction_frees_bytes, omitted_prefixes, prefixes[]: prefix, keys, live_bytes,\n"
     "history_versions, history_bytes; largest_keys[]: key and the last three"},
    {"top", "aspenctl top --window 10m",
     "interval_ms, clients[]: principal or address, waiting, and during the interval: requests,\n"
     "refused, received_bytes, sent_bytes; window_seconds, prefixes[] and keys[]: prefix or key,\n"
     "access (write, read, list, watch), operations, bytes, main_client; lagging_watches[]:\n"
     "watcher, keys, lag_revisions, unread_bytes, stalled_seconds; limits[]: roles[]: role and\n"
     "the limits of role get; not_included[] (only if a member is left out: why)"},
    {"slow", "aspenctl slow --window 10m",
     "window_seconds, slow_requests, not_included[], requests[]: start, endpoint, operation, "
     "keys,\n"
     "request_bytes, response_bytes, client, status, took_ms, queue_ms, disk_ms, consensus_ms,\n"
     "apply_ms, read_ms, send_ms"},
    {"import etcd",
     "aspenctl import etcd --from https://10.0.1.1:2379 --from-cacert ca.crt --follow",
     "keys, revision (source revision that the copy matches), written, deleted, leases"},
    {"import abort", "aspenctl import abort --prefix /shop/", "prefix"},
    {"mirror", "aspenctl mirror --to https://10.0.2.1:2379 --to-cacert ca.crt",
     "keys, revision (source revision that the copy matches), written, deleted, leases"},
});

std::string indented(std::string_view text, const std::string& indent) {
  std::string out(text);
  replace_all(out, "\n", "\n" + indent);
  return indent + out;
}

std::string below(const Page& page) {
  return "Example:\n  " + std::string(page.example) +
         "\n\nJSON keys with -o json (IDs are 16 hex digits):\n" + indented(page.keys, "  ") +
         "\n\nGlobal flags: --endpoints, --cacert, --cert, --key, --user, --password-file,\n"
         "--token-file, --output, --timeout. "
         "See `aspenctl --help-all`.";
}

void add_below(CLI::App& app, const std::string& above) {
  for (CLI::App* command : app.get_subcommands({})) {
    const std::string name = above + command->get_name();
    command->footer("Run `aspenctl " + name + " COMMAND --help` for the options of a command.");
    for (const Page& page : pages) {
      if (page.command == name) command->footer(below(page));
    }
    add_below(*command, name + " ");
  }
}

struct Topic {
  std::string_view title;
  std::string_view commands;  // each between spaces
};

constexpr auto topics = std::to_array<Topic>({
    {"Keys", " get put del txn watch compact "},
    {"Coordination", " lease lock elect "},
    {"Cluster", " cluster member node alarm "},
    {"Backup", " snapshot backup recover "},
    {"Replication", " standby prefix import mirror "},
    {"Access", " user role auth "},
    {"Diagnosis", " status diagnose usage top slow actors log "},
    {"Other", ""},  // every command that is not listed above
});

std::string_view topic_of(const std::string& command) {
  const auto lists = [&command](const Topic& topic) {
    return topic.commands.find(" " + command + " ") != std::string_view::npos;
  };
  return std::find_if(topics.begin(), topics.end() - 1, lists)->title;
}

// At most 24 lines of 80 columns.
std::string overview(const CLI::App& app) {
  constexpr std::size_t title_columns = 14;
  std::string text = app.get_description() + "\nUsage: aspenctl [FLAGS] COMMAND [ARGUMENTS]\n\n";
  for (const Topic& topic : topics) {
    text.append("  ").append(topic.title).append(title_columns - topic.title.size(), ' ');
    for (const CLI::App* command : app.get_subcommands({})) {
      if (topic_of(command->get_name()) == topic.title) text += " " + command->get_name();
    }
    text += "\n";
  }
  return text + R"(
  --endpoints HOST:PORT,...    default: $ASPEN_ENDPOINTS, or 127.0.0.1:2379
  --cacert, --cert, --key      TLS files
  --user, --password-file      log in with a password; --token-file for OIDC
  -o, --output table|json      output format
  --timeout DURATION           for each request (default: 5s)

Exit codes: 0 success, 1 request failed, 2 usage error, 3 outcome unknown.
`aspenctl COMMAND --help` shows a command's options, an example and JSON keys.
`aspenctl --help-all` describes every flag and command.
)";
}

std::string manual() {
  std::string text = "JSON keys with -o json (IDs are 16 hex digits):";
  for (const Page& page : pages) {
    text.append("\n  ").append(page.command).append("\n").append(indented(page.keys, "      "));
  }
  return text +
         "\n\nErrors go to stderr. With table output, progress messages go to stderr too.\n"
         "Exit codes: 0 success, 1 request failed, 2 usage error, 3 outcome unknown (the request\n"
         "may have taken effect, or may still take effect).";
}

}  // namespace

void add_manual(CLI::App& app) {
  add_below(app, "");
  app.footer(manual());
  app.set_help_all_flag("--help-all", "describe every flag and command");
  app.formatter_fn([](const CLI::App* top, const std::string& name, CLI::AppFormatMode mode) {
    if (mode != CLI::AppFormatMode::All) return overview(*top);
    return CLI::Formatter().make_help(top, name, CLI::AppFormatMode::Normal);
  });
}

}  // namespace aspen::cli
