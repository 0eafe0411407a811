#include <fstream>
#include <functional>
#include <memory>
#include <utility>

#include "node/backup/continuous_backup.h"
#include "node/backup/keys.h"
#include "node/base/quantity.h"
#include "node/cli/backup/backup_reports.h"
#include "node/cli/grammar.h"

namespace aspen::cli {

namespace {

// A container's termination message has so many bytes.
constexpr std::size_t report_bytes_max = 4000;

// Shortened by its last facts, if need be. Fails with a text for people.
std::string write_report(Report report, const std::string& path) {
  std::string text = render(report, Format::json);
  while (text.size() > report_bytes_max && !report.facts.empty()) {
    report.facts.pop_back();
    text = render(report, Format::json);
  }
  std::ofstream file(path);
  file << text << std::flush;
  return file ? "" : "--report " + path + ": cannot write the file";
}

}  // namespace

// What was done is done, whether or not it is told there.
Command reported(Parsed& parsed, std::function<client::Outcome<Report>()> verb) {
  return [&parsed, verb = std::move(verb)] {
    auto report = verb();
    if (!report || parsed.report_file.empty()) return report;
    const std::string wrong = write_report(*report, parsed.report_file);
    if (!wrong.empty()) parsed.progress(wrong);
    return report;
  };
}

namespace {

void add_follow_command(CLI::App& backup, Parsed& parsed) {
  auto* follow = backup.add_subcommand(
      "follow", "continuous backup: archive change logs for point-in-time recovery");
  follow->add_option("location", parsed.backup.location, "a folder, or s3://BUCKET/PATH")
      ->required();
  add_duration(*follow, {"--interval", "how often to write a change log, such as 60, 30s or 5m"},
               parsed.interval_seconds, {1.0, 3600.0});
  set_command(*follow, parsed, Asks::cluster, [&parsed] {
    const Interruption interruption(-1);  // before the client starts its threads
    const auto show = [&parsed](const backup::ArchivedLog& log) { parsed.feed->show(row_of(log)); };
    const auto retrying = [&parsed](const backup::Failure& failure) {
      if (parsed.flags.format != "json") return;  // people get it as progress
      *parsed.err << render_line(
          {{"reason", std::string(to_string(Reason::retrying))}, {"error", failure.message}});
    };
    return backup::run_continuous_backup(
               parsed.options, {parsed.backup.location, duration_of(parsed.interval_seconds),
                                interruption.token(), parsed.progress, show, retrying})
        .map([] { return Report{}; });
  });
}

void add_retention_flags(CLI::App& create, backup::RetentionPolicy& retention) {
  create
      .add_option("--keep", retention.keep,
                  "keep this many backups, the new one included; default: all")
      ->check(CLI::Range(1U, 100'000U));
  create
      .add_option_function<std::string>(
          "--keep-for",
          [&retention](const std::string& text) { retention.keep_for = *parse_duration(text); },
          "keep backups up to this age, such as 30d; with --keep, a backup is deleted only if "
          "neither keeps it")
      ->type_name("DURATION")
      ->check([](const std::string& text) {
        const auto age = parse_duration(text);
        if (!age) return "'" + text + "': " + age.error().what;
        return *age > Duration::zero() ? std::string() : "'" + text + "': expected an age above 0";
      });
}

void add_restore_flags(CLI::App& app, Parsed& parsed) {
  app.add_option("--data-dir", parsed.data_directory,
                 "data directory of the new node; must be empty or not exist")
      ->required();
  app.add_option("--member", parsed.member_texts, "name=NAME,peer=HOST:PORT,client=HOST:PORT")
      ->required()
      ->expected(1)
      ->check(what_is_wrong_with_member);
  app.add_option("--bump-revision", parsed.revision_bump,
                 "add this amount to the revision and compact all older history, so that watches "
                 "that resume from the old cluster are canceled; 0 keeps the revision and the "
                 "history; default: above all earlier revisions, by the clock")
      ->check(CLI::Range(std::int64_t{0}, data_directory::revision_bump_max));
}

data_directory::RestoreRequest restore_request(const Parsed& parsed) {
  return {parsed.file, parsed.data_directory, *parse_member(parsed.member_texts.front()),
          parsed.revision_bump};
}

void add_export_command(CLI::App& snapshot, Parsed& parsed) {
  auto* command = snapshot.add_subcommand("export", "write a snapshot that etcd can restore");
  const auto request = std::make_shared<backup::ExportOptions>();
  command->add_option("file", parsed.file, "the file to create")->required();
  command->add_option("--format", "the file's format")->required()->check(CLI::IsMember({"etcd"}));
  command
      ->add_option("--from", request->from,
                   "a snapshot or backup file, or s3://BUCKET/NAME, to export instead of the "
                   "running cluster")
      ->check([](const std::string& value) { return value.empty() ? "expected a file" : ""; });
  command->callback([&parsed, request] {
    if (!request->from.empty()) parsed.asks = Asks::this_machine;
    parsed.command = [&parsed, request] {
      const CleanupOnSignal cleanup;
      return backup::export_for_etcd(parsed.options,
                                     {parsed.file, request->from, cleanup.token(), parsed.meter})
          .map(export_report);
    };
  });
}

}  // namespace

void add_point_flags(CLI::App& restore, Parsed& parsed) {
  auto* name = restore.add_option("--name", parsed.file,
                                  "restore this backup from `backup list`, without change logs; "
                                  "default: the newest intact backup and its change logs");
  auto* revision = restore
                       .add_option("--revision", parsed.restore_point.revision,
                                   "point-in-time recovery: restore the state at this revision")
                       ->check(CLI::PositiveNumber)
                       ->excludes(name);
  restore
      .add_option_function<std::string>(
          "--until",
          [&parsed](const std::string& text) { parsed.restore_point.until = parse_time(text); },
          "point-in-time recovery: restore the state at this time, such as 2031-04-01T12:30:00Z")
      ->check([](const std::string& text) {
        return parse_time(text)
                   ? std::string()
                   : "'" + text + "': expected an RFC 3339 time such as 2031-04-01T12:30:00Z";
      })
      ->excludes(name)
      ->excludes(revision);
  add_id(restore, "--cluster-id", parsed.restore_point.cluster.value,
         "restore the backups of this cluster, if several clusters share the location")
      ->excludes(name);
  restore
      .add_option("--timeline", parsed.restore_point.timeline,
                  "after a promotion, end at this timeline from `backup list`; default: the newest")
      ->check(CLI::PositiveNumber)
      ->excludes(name)
      ->excludes("--cluster-id");
}

void add_snapshot_commands(CLI::App& app, Parsed& parsed) {
  auto* snapshot = app.add_subcommand("snapshot", "save, verify, restore or export a snapshot");
  snapshot->require_subcommand(1);
  auto* save = snapshot->add_subcommand("save", "save a snapshot from an up-to-date member");
  auto* verify = snapshot->add_subcommand("verify", "verify the integrity of a snapshot file");
  auto* restore =
      snapshot->add_subcommand("restore", "restore a snapshot as a new single-member cluster");
  add_export_command(*snapshot, parsed);
  for (CLI::App* each : {save, verify, restore}) {
    each->add_option("file", parsed.file, "the snapshot file, or s3://BUCKET/NAME")->required();
  }
  save->add_flag("--allow-stale", parsed.allow_stale,
                 "after quorum loss, save from the reachable member with the newest data; the "
                 "snapshot may lack recent writes");
  set_command(*save, parsed, Asks::cluster, [&parsed] {
    const CleanupOnSignal cleanup;
    return backup::save_snapshot(parsed.options, {.file = parsed.file,
                                                  .allow_stale = parsed.allow_stale,
                                                  .stop = cleanup.token(),
                                                  .meter = parsed.meter})
        .map(save_report);
  });
  set_command(*verify, parsed, Asks::this_machine, [&parsed] {
    const CleanupOnSignal cleanup;
    return backup::verify_snapshot(parsed.file, cleanup.token())
        .map(std::bind_front(verify_report, parsed.file));
  });
  add_restore_flags(*restore, parsed);
  set_command(*restore, parsed, Asks::this_machine, [&parsed] {
    const auto request = restore_request(parsed);
    return backup::restore_snapshot(request, parsed.meter)
        .map(std::bind_front(restore_report, request.member.name));
  });
}

void add_backup_commands(CLI::App& app, Parsed& parsed) {
  auto* backup = app.add_subcommand("backup", "manage backups in a folder or an S3 bucket");
  backup->require_subcommand(1);
  auto* create = backup->add_subcommand("create", "create a backup and apply retention");
  auto* list = backup->add_subcommand("list", "list the backups, oldest first");
  auto* restore = backup->add_subcommand(
      "restore", "restore a backup and its change logs as a new single-member cluster");
  add_follow_command(*backup, parsed);
  for (CLI::App* each : {create, list, restore}) {
    each->add_option("location", parsed.backup.location, "a folder, or s3://BUCKET/PATH")
        ->required();
  }
  add_retention_flags(*create, parsed.backup.retention);
  add_id(*create, "--take-over", parsed.backup.take_over.value,
         "this cluster's id, to declare that it replaces the clusters that it was restored from: "
         "retention then also deletes their backups, and a restore chooses this cluster");
  for (CLI::App* each : {create, restore}) {
    each->add_option("--report", parsed.report_file, "also write the result to this file, as JSON");
  }
  auto* key = backup->add_subcommand("key", "generate a key for backup encryption");
  key->add_option("file", parsed.file, "the key file to create; store it apart from the backups")
      ->required();
  set_command(*key, parsed, Asks::this_machine, [&parsed] {
    return backup::generate_key(parsed.file).map(std::bind_front(key_report, parsed.file));
  });
  set_command(*create, parsed, Asks::cluster, reported(parsed, [&parsed] {
    const CleanupOnSignal cleanup;
    parsed.backup.stop = cleanup.token();
    parsed.backup.meter = parsed.meter;
    return backup::create_backup(parsed.options, parsed.backup).map(create_report);
  }));
  set_command(*list, parsed, Asks::this_machine,
              [&parsed] { return backup::list_backups(parsed.backup.location).map(list_report); });
  add_point_flags(*restore, parsed);
  add_restore_flags(*restore, parsed);
  set_command(*restore, parsed, Asks::this_machine, reported(parsed, [&parsed] {
    const auto request = restore_request(parsed);
    const CleanupOnSignal cleanup;
    parsed.restore_point.stop = cleanup.token();
    return backup::restore_backup(parsed.backup.location, request, parsed.restore_point,
                                  parsed.meter)
        .map(std::bind_front(backup_restore_report, request.member.name));
  }));
}

}  // namespace aspen::cli
