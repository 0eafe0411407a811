#include "node/cli/backup/backup_reports.h"

#include <optional>
#include <variant>

#include "node/base/ids.h"
#include "node/history/revision_bump.h"
#include "node/platform/posix/clock.h"

namespace aspen::cli {
namespace {

Report manifest_report(const std::string& file, const snapshot::Manifest& manifest) {
  return Report{.facts = {{"file", file},
                          {"cluster_id", to_hex(manifest.cluster.value)},
                          {"revision", manifest.revision},
                          {"term", manifest.id.term.value},
                          {"index", manifest.id.index.value},
                          {"state_bytes", manifest.size_bytes()}}};
}

void add_window(const std::optional<backup::RestoreWindow>& window, Report& report) {
  if (!window) return;
  report.facts.emplace_back("restorable_from", time_text(window->from));
  report.facts.emplace_back("restorable_until", time_text(window->until));
}

void add_note(const std::string& text, Report& report) {
  report.note += (report.note.empty() ? "" : "\n") + text;
}

// The lists come last: --report drops facts from the end when they do not fit.
void add_retention(const backup::RetentionResult& result, Report& report) {
  report.facts.emplace_back("removed_changes", result.removed_changes);
  if (!result.damaged.empty()) report.facts.emplace_back("damaged", result.damaged);
  if (!result.foreign.empty()) {
    add_note(
        "Retention skips the foreign backups: another cluster wrote them, or this key cannot "
        "decrypt them. Delete them manually when you no longer need them",
        report);
    report.facts.emplace_back("foreign", result.foreign);
  }
  report.facts.emplace_back("removed", result.removed);
}

}  // namespace

std::string ahead_of_clock_note(std::int64_t revision) {
  const WallTime soon = platform::posix::PosixClock().wall() + std::chrono::minutes(1);
  if (revision <= history::bumped_revision(0, soon)) return "";
  return "The revision is ahead of the clock. Take a new backup and let standbys catch up: a "
         "restore or failover from older data might not bump the revision far enough.";
}

Report save_report(const backup::SavedSnapshot& saved) {
  Report report = manifest_report(saved.file, saved.manifest);
  report.facts.emplace_back("member", saved.member);
  report.facts.emplace_back("node_id", to_hex(saved.node.value));
  report.facts.emplace_back("current", saved.current);
  return report;
}

Report export_report(const backup::ExportedSnapshot& exported) {
  Report report{.facts = {{"file", exported.file},
                          {"revision", exported.revision},
                          {"bytes", exported.size_bytes}}};
  if (!exported.warning.empty()) report.facts.emplace_back("warning", exported.warning);
  return report;
}

Report verify_report(const std::string& file, const backup::VerifiedSnapshot& found) {
  const auto* etcd = std::get_if<backup::EtcdSnapshot>(&found);
  if (etcd == nullptr) return manifest_report(file, std::get<snapshot::Manifest>(found));
  Report report{.facts = {{"file", file},
                          {"from", std::string("etcd")},
                          {"revision", etcd->revision},
                          {"compacted_revision", etcd->compacted_revision},
                          {"changes", etcd->changes},
                          {"leases", etcd->leases}}};
  if (etcd->warning) report.facts.emplace_back("warning", *etcd->warning);
  return report;
}

Report restore_report(const std::string& member, const backup::RestoredSnapshot& restored) {
  Report report{.facts = {{"cluster_id", to_hex(restored.state.cluster.value)},
                          {"node_id", to_hex(restored.state.self.id.value)},
                          {"name", member},
                          {"revision", restored.state.revision},
                          {"old_revision", restored.state.source_revision}}};
  if (restored.replayed > 0) report.facts.emplace_back("replayed_from_wal", restored.replayed);
  if (restored.warning) report.facts.emplace_back("warning", *restored.warning);
  const data_directory::RestoredAuth& users = restored.state.auth;
  if (users.in_use) {
    report.facts.emplace_back("auth_enabled", users.enabled);
    add_note(
        "Users, passwords and roles are restored too, so all later changes of them are "
        "undone: repeat those that withdrew access",
        report);
  }
  if (users.in_use && !users.enabled) {
    add_note("Authentication is disabled in the restored cluster", report);
  }
  return report;
}

Report create_report(const backup::CreatedBackup& created) {
  Report report = save_report(created.snapshot);
  if (created.catalog_error) report.facts.emplace_back("catalog_error", *created.catalog_error);
  if (created.named_later) {
    report.facts.emplace_back("named_later", *created.named_later);
    add_note(*created.named_later +
                 " has a later timestamp than this backup, so a restore would treat it as the "
                 "newest: correct the wrong clock, or delete that backup",
             report);
  }
  add_window(created.window, report);
  if (created.warning) report.facts.emplace_back("warning", *created.warning);
  if (created.retention) add_retention(*created.retention, report);
  return report;
}

Report list_report(const backup::BackupList& list) {
  Report report;
  add_window(list.window, report);
  report.list = "backups";
  report.columns = {"name", "size_bytes", "restorable_until", "cluster_id"};
  const bool promoted =
      std::ranges::any_of(list.backups, [](const auto& each) { return each.timeline > 0; });
  if (promoted) report.columns.emplace_back("timeline");
  for (const auto& [file, until, cluster, timeline] : list.backups) {
    report.rows.push_back({file.name, file.size_bytes,
                           until ? Cell(time_text(*until)) : Cell(Absent{}),
                           cluster ? Cell(to_hex(cluster->value)) : Cell(Absent{})});
    if (promoted)
      report.rows.back().push_back(timeline > 0 ? Cell(std::uint64_t{timeline}) : Cell(Absent{}));
  }
  return report;
}

Report backup_restore_report(const std::string& member, const backup::RestoredBackup& restored) {
  Report report = restore_report(member, restored.snapshot);
  report.facts.emplace_back("file", restored.file);
  report.facts.emplace_back("damaged", restored.damaged);
  if (!restored.warning.empty()) report.facts.emplace_back("warning", restored.warning);
  const data_directory::RestoredAuth& users = restored.snapshot.state.auth;
  if (users.logs_skipped) {
    report.facts.emplace_back("undone_incomplete", true);
    add_note(
        "Not all later change logs were read, so the restore may have undone changes of "
        "users that it does not list",
        report);
  }
  if (users.undone.empty()) return report;
  report.list = "undone_auth_changes";
  report.columns = {"undone"};
  for (const std::string& change : users.undone) report.rows.push_back({Bytes{change}});
  return report;
}

Report key_report(const std::string& file, const std::string& public_key) {
  return Report{.facts = {{"file", file}, {"public_key", public_key}}};
}

Report import_report(const replication::ImportResult& result) {
  return Report{.facts = {{"keys", result.keys},
                          {"revision", result.revision},
                          {"written", result.written},
                          {"deleted", result.deleted},
                          {"leases", result.leases}}};
}

Facts row_of(const backup::ArchivedLog& archived) {
  return {{"revision", archived.log.last},
          {"until", time_text(archived.log.until)},
          {"changes", archived.changes},
          {"size_bytes", archived.size_bytes},
          {"file", archived.log.name}};
}

}  // namespace aspen::cli
