#include <memory>

#include "node/auth/fences.h"
#include "node/cli/backup/backup_reports.h"
#include "node/cli/core/interruption.h"
#include "node/cli/grammar.h"
#include "node/cli/replication/file_word.h"
#include "node/replication/migration/migration.h"

namespace aspen::cli {

namespace {

// Without either flag, the command fences the destination until its cutover.
struct DestinationFlags {
  bool allows_writes = false;
  bool managed = false;
};

CLI::Option* add_allow_writes(CLI::App& command, DestinationFlags& flags) {
  return command.add_flag("--allow-writes", flags.allows_writes,
                          "let clients write to the destination's keys before the cutover, "
                          "although the copy undoes their writes; required if that is etcd");
}

// Runs both `import etcd` and `mirror`, which lacks some of the flags.
client::Outcome<Report> run_import(Parsed& parsed, const client::Options& source,
                                   const client::Options& destination,
                                   const DestinationFlags& flags) {
  const Interruption interruption(-1);  // before the clients start their threads
  const auto from = client::Client::create(source);
  if (!from) return tl::unexpected(from.error());
  const auto to = client::Client::create(destination);
  if (!to) return tl::unexpected(to.error());
  const FileWord word(parsed.until_file);
  FileMark equal(parsed.equal_file);
  FileNumber copied(parsed.copied_file);
  parsed.import.copied_revision = copied.read();
  parsed.import.meter = parsed.meter;
  replication::ImportControl control{parsed.progress};
  control.cutover = interruption.token();
  if (!parsed.until_file.empty()) {
    control.stop = interruption.token();
    control.cutover = word.token();
    control.early_cutover = replication::ImportControl::EarlyCutover::waits;
  }
  control.on_sync = [&equal](bool holds) { equal.set(holds); };
  control.copied = [&copied](std::int64_t revision) { copied.write(revision); };
  if (parsed.fences) control.before_cutover = [&from] { return replication::fence_writes(**from); };
  if (!flags.managed) {
    const auto migrate = flags.allows_writes ? replication::migrate_unfenced : replication::migrate;
    return migrate(**from, **to, parsed.import, control).map(import_report);
  }
  parsed.import.fence = {"", auth::Fence::State::restoring, auth::operator_import_token};
  return replication::import_keys(**from, **to, parsed.import, control).map(import_report);
}

void add_mirror_command(CLI::App& app, Parsed& parsed) {
  auto* mirror = app.add_subcommand(
      "mirror", "replicate this cluster to another Aspen or etcd cluster until interrupted");
  add_other_cluster(*mirror, parsed, "to", "the destination");
  mirror->add_option("--prefix", parsed.import.prefix, "copy only the keys with this prefix");
  mirror->add_flag("--replace", parsed.replaces,
                   "delete or overwrite destination keys that differ from this cluster's");
  const auto flags = std::make_shared<DestinationFlags>();
  add_allow_writes(*mirror, *flags);
  mirror->callback([&parsed, flags] {
    parsed.other_flag = "--to";
    parsed.import.mode = replication::CopyMode::follow;
    if (parsed.replaces) parsed.import.extra_keys = replication::ExtraKeys::remove;
    parsed.command = [&parsed, flags] {
      return run_import(parsed, parsed.options, parsed.other_options, *flags);
    };
  });
}

void add_abort_command(CLI::App& import, Parsed& parsed) {
  auto* abort = import.add_subcommand(
      "abort", "give up an import or mirror into this cluster, and let clients write to its keys");
  abort->add_option("--prefix", parsed.import.prefix, "the --prefix of that command");
  set_client_command(*abort, parsed, [&parsed](client::Client& client) {
    return replication::abort_migration(client, parsed.import.prefix).map([&parsed] {
      Report report;
      report.note = "Clients can write again. The keys copied so far are kept.";
      if (parsed.import.prefix.empty() && parsed.flags.output() == Format::table) {
        report.verbatim = report.note + "\n";
      } else {
        report.facts = {{"prefix", Bytes{parsed.import.prefix}}};
      }
      return report;
    });
  });
}

}  // namespace

void add_other_cluster(CLI::App& command, Parsed& parsed, const std::string& word,
                       const std::string& whose) {
  const std::string flag = "--" + word;
  Flags& other = parsed.other;
  command.add_option(flag, other.endpoints, "comma-separated client endpoints of " + whose)
      ->required()
      ->multi_option_policy(CLI::MultiOptionPolicy::Join);
  command.add_option(flag + "-cacert", other.cacert, "like --cacert, for " + whose);
  auto* cert = command.add_option(flag + "-cert", other.cert, "like --cert, for " + whose);
  command.add_option(flag + "-key", other.key, "like --key, for " + whose)->needs(cert);
  const std::string variable = word == "to" ? "$ASPEN_TO" : "$ASPEN_FROM";
  command.add_option(flag + "-user", other.user,
                     "like --user, for " + whose + " (default: " + variable + "_USER)");
  command.add_option(
      flag + "-password-file", other.password_file,
      "like --password-file, for " + whose + " (default: " + variable + "_PASSWORD)");
}

void add_import_command(CLI::App& app, Parsed& parsed) {
  auto* import = app.add_subcommand("import", "migrate data from another store");
  import->require_subcommand(1);
  auto* etcd = import->add_subcommand("etcd", "copy the keys and leases of a running etcd cluster");
  add_other_cluster(*etcd, parsed, "from", "etcd");
  auto* prefix =
      etcd->add_option("--prefix", parsed.import.prefix, "copy only the keys with this prefix");
  auto* follow = etcd->add_flag(
      "--follow", parsed.follows,
      "keep copying changes until interrupted, then verify that both clusters are in sync");
  auto* fence =
      etcd->add_flag("--fence", parsed.fences,
                     "at cutover, raise etcd's NOSPACE alarm so that etcd rejects further writes; "
                     "undo with `aspenctl --endpoints ETCD alarm disarm`");
  auto* until = etcd->add_option(
      "--until-file", parsed.until_file,
      "cut over as soon as this file exists and is not empty; an interruption is then an error");
  auto* equal = etcd->add_option(
      "--while-equal", parsed.equal_file,
      "create this file while the clusters are in sync, apart from replication lag");
  auto* copied = etcd->add_option("--copied-file", parsed.copied_file,
                                  "record the last copied etcd revision in this file; an import "
                                  "that uses the file rejects an etcd at an older revision");
  for (CLI::Option* each : {fence, until, equal, copied}) each->needs(follow);
  etcd->add_option("--report", parsed.report_file, "also write the result to this file, as JSON");
  etcd->add_flag("--replace", parsed.replaces,
                 "delete or overwrite destination keys that differ from etcd's");
  const auto flags = std::make_shared<DestinationFlags>();
  auto* allow_writes = add_allow_writes(*etcd, *flags);
  etcd->add_flag("--managed", flags->managed,
                 "for the Kubernetes operator, which makes the cluster read-only and opens it")
      ->excludes(allow_writes)
      ->excludes(prefix);
  etcd->callback([&parsed, flags] {
    if (parsed.follows) parsed.import.mode = replication::CopyMode::follow;
    if (parsed.replaces) parsed.import.extra_keys = replication::ExtraKeys::remove;
    parsed.other_flag = "--from";
    parsed.command = reported(parsed, [&parsed, flags] {
      return run_import(parsed, parsed.other_options, parsed.options, *flags);
    });
  });
  add_abort_command(*import, parsed);
  add_mirror_command(app, parsed);
}

}  // namespace aspen::cli
