// aspenctl prefix: restore or move the keys of one tenant.
#include <chrono>
#include <memory>
#include <string>

#include "node/auth/fences.h"
#include "node/base/printable.h"
#include "node/cli/backup/backup_reports.h"
#include "node/cli/core/interruption.h"
#include "node/cli/grammar.h"
#include "node/replication/prefix/prefix_move.h"
#include "node/replication/prefix/prefix_restore.h"

namespace aspen::cli {
namespace {

struct PrefixFlags {
  bool skips_space_check = false;
  bool discards = false;
  bool forces = false;
};

replication::ExistingKeys existing_keys(const Parsed& parsed) {
  return parsed.replaces ? replication::ExistingKeys::replace : replication::ExistingKeys::refuse;
}

Report copied_prefix_report(const replication::ImportResult& copied, std::int64_t revision) {
  Report report;
  report.facts = {
      {"keys", copied.keys},     {"written", copied.written},       {"deleted", copied.deleted},
      {"leases", copied.leases}, {"old_revision", copied.revision}, {"revision", revision}};
  report.note = ahead_of_clock_note(revision);
  return report;
}

Report prefix_restore_report(const replication::RestoredPrefix& restored) {
  Report report = copied_prefix_report(restored.copied, restored.revision);
  const backup::RestoredBackup& from = restored.backup;
  report.facts.emplace_back("file", from.file);
  if (!from.damaged.empty()) report.facts.emplace_back("damaged", from.damaged);
  const std::string warning = from.snapshot.warning.value_or(from.warning);
  if (!warning.empty()) report.facts.emplace_back("warning", warning);
  return report;
}

client::Outcome<Report> run_prefix_restore(const Parsed& parsed, const std::string& snapshot,
                                           bool forces) {
  const CleanupOnSignal cleanup;  // before the client starts its threads
  const auto to = client::Client::create(parsed.options);
  if (!to) return tl::unexpected(to.error());
  return replication::restore_prefix(
             **to, {parsed.key, parsed.backup.location, snapshot.empty() ? parsed.file : snapshot,
                    parsed.restore_point, existing_keys(parsed), parsed.revision_bump,
                    cleanup.token(), parsed.meter, forces})
      .map(prefix_restore_report);
}

client::Outcome<Report> run_prefix_move(const Parsed& parsed, const PrefixFlags& flags) {
  const Interruption interruption(-1);  // before the clients start their threads
  const auto from = client::Client::create(parsed.options);
  if (!from) return tl::unexpected(from.error());
  const auto to = client::Client::create(parsed.other_options);
  if (!to) return tl::unexpected(to.error());
  const auto moved =
      replication::move_prefix(**from, **to,
                               {parsed.key, existing_keys(parsed), interruption.token(),
                                parsed.meter, !flags.skips_space_check});
  if (!moved) return tl::unexpected(moved.error());
  Report report = copied_prefix_report(moved->copied, moved->revision);
  report.facts.emplace_back("write_pause_ms",
                            std::int64_t{moved->write_pause / std::chrono::milliseconds(1)});
  return report;
}

Report fences_report(const replication::FenceList& list) {
  Report report;
  report.list = "fences";
  report.columns = {"prefix", "state"};
  for (const auth::Fence& fence : list.fences) {
    const std::string state = auth::is_import(fence) ? "importing" : auth::name_of(fence.state);
    report.rows.push_back({Bytes{fence.prefix}, state});
  }
  return report;
}

client::Outcome<Report> unfence(client::Client& client, const std::string& prefix,
                                const PrefixFlags& flags) {
  const auto list = replication::list_fences(client);
  if (!list) return tl::unexpected(list.error());
  const auth::Fence::State state = list->of(prefix).state;
  if (state == auth::Fence::State::none) {
    return client::refused("the prefix " + printable(prefix) +
                           " is not fenced: `aspenctl prefix list` shows those that are");
  }
  const bool incomplete = auth::is_hidden(list->of(prefix));
  if (incomplete && !flags.discards && !flags.forces) {
    return client::refused("the prefix " + printable(prefix) +
                           " is incomplete: run its restore or move again. To give up, pass "
                           "--discard to delete its keys, or --force to serve them as they are");
  }
  if (flags.discards && state != auth::Fence::State::restoring)
    return client::refused(
        "--discard is for a prefix in the state `restoring`. Nothing was changed");
  replication::PrefixFence fence(client, prefix,
                                 flags.discards
                                     ? replication::new_fencing_token() | auth::hiding_token_bits
                                 : incomplete ? list->of(prefix).token
                                              : 0);
  if (flags.discards) {
    const auto deleted =
        fence.begin_restore(replication::ExistingKeys::replace, 0).and_then([&fence](const auto&) {
          return fence.discard();
        });
    if (!deleted) return tl::unexpected(deleted.error());
  }
  return fence.lift(list->revision_to_unfence(prefix)).map([&](std::int64_t revision) {
    Report report;
    report.facts = {{"prefix", Bytes{prefix}}, {"was", std::string(auth::name_of(state))}};
    report.note = ahead_of_clock_note(revision);
    return report;
  });
}

void add_prefix_restore_flags(CLI::App& restore, Parsed& parsed) {
  const auto snapshot = std::make_shared<std::string>();
  restore
      .add_option("--from", parsed.backup.location,
                  "a backup location: a folder, or s3://BUCKET/PATH")
      ->check(refuse_empty);
  auto* file = restore
                   .add_option("--snapshot", *snapshot,
                               "a snapshot file of Aspen or etcd, or s3://BUCKET/NAME")
                   ->check(refuse_empty);
  add_point_flags(restore, parsed);
  for (const char* flag :
       {"--from", "--name", "--revision", "--until", "--cluster-id", "--timeline"})
    file->excludes(restore.get_option(flag));
  restore
      .add_option("--bump-revision", parsed.revision_bump,
                  "if the backup is of another cluster, raise this cluster's revision to the "
                  "backup's plus this amount; default: by the clock")
      ->check(CLI::Range(std::int64_t{0}, data_directory::revision_bump_max));
  const auto forces = std::make_shared<bool>();
  restore.add_flag("--force", *forces,
                   "accept a prefix that change logs from before 0.5.0 may have "
                   "left incomplete");
  restore.callback([&parsed, snapshot, forces] {
    if (snapshot->empty() && parsed.backup.location.empty())
      parsed.read_input = [] { return "prefix restore needs --from LOCATION or --snapshot FILE"; };
    parsed.command = [&parsed, snapshot, forces] {
      return run_prefix_restore(parsed, *snapshot, *forces);
    };
  });
}

}  // namespace

void add_prefix_commands(CLI::App& app, Parsed& parsed) {
  auto* prefix = app.add_subcommand("prefix", "restore or move the keys of one tenant");
  prefix->require_subcommand(1);
  auto* restore = prefix->add_subcommand(
      "restore", "restore a key prefix from a backup into this running cluster");
  auto* move = prefix->add_subcommand(
      "move", "move a key prefix from this cluster to another, with a short pause of its writes");
  auto* list =
      prefix->add_subcommand("list", "list the prefixes that a restore, move or import has fenced");
  auto* lift = prefix->add_subcommand("unfence", "let clients read and write a fenced prefix");
  for (CLI::App* each : {restore, move, lift}) {
    each->add_option("prefix", parsed.key, "such as /tenant-a/")->required()->check(refuse_empty);
  }
  for (CLI::App* each : {restore, move}) {
    each->add_flag("--replace", parsed.replaces,
                   "replace the keys that the destination has with this prefix");
  }
  add_prefix_restore_flags(*restore, parsed);
  add_other_cluster(*move, parsed, "to", "the destination");
  const auto flags = std::make_shared<PrefixFlags>();
  move->add_flag("--skip-space-check", flags->skips_space_check,
                 "move the prefix although it may not fit the destination");
  lift->add_flag("--discard", flags->discards,
                 "first delete the keys of an unfinished restore or move");
  lift->add_flag("--force", flags->forces,
                 "serve the keys of an unfinished restore or move as they are")
      ->excludes("--discard");
  move->callback([&parsed, flags] {
    parsed.other_flag = "--to";
    parsed.command = [&parsed, flags] { return run_prefix_move(parsed, *flags); };
  });
  set_client_command(*list, parsed, [](client::Client& client) {
    return replication::list_fences(client).map(fences_report);
  });
  set_client_command(*lift, parsed, [&parsed, flags](client::Client& client) {
    return unfence(client, parsed.key, *flags);
  });
}

}  // namespace aspen::cli
