#include "node/cli/diagnosis/survey_reports.h"

#include <algorithm>

#include "node/base/ids.h"
#include "node/base/text.h"
#include "node/diagnosis/html_report.h"
#include "node/diagnosis/wording.h"

namespace aspen::cli {
namespace {

std::string backups_text(const diagnosis::Survey& survey) {
  if (!survey.backups) return "unknown: give their location with --backups";
  const diagnosis::BackupSurvey& backups = *survey.backups;
  if (backups.location.empty()) {
    const auto standby = survey.standby();
    return standby && is_standby(standby->role) ? "see the primary" : "not configured";
  }
  std::string text = "none in " + backups.location;
  if (backups.newest) {
    const auto age = static_cast<double>(std::max<UnixSeconds>(survey.time - *backups.newest, 1));
    text = "restorable until " + time_text(*backups.newest) + " (" + diagnosis::seconds_text(age) +
           " ago) in " + backups.location;
  }
  return text + (backups.overdue ? "; overdue" : "") +
         (backups.failure.empty() ? "" : "; " + backups.failure);
}

std::string certificates_text(const diagnosis::Survey& survey) {
  UnixSeconds first = INT64_MAX;
  for (const auto& member : survey.members)
    first = std::min(first, member.certificate_expiry().value_or(INT64_MAX));
  if (first == INT64_MAX) return survey.inspected() ? "none: TLS is off" : "unknown";
  if (first <= survey.time) return "expired at " + time_text(first);
  return "valid until " + time_text(first) + " (" +
         diagnosis::seconds_text(static_cast<double>(first - survey.time)) + ")";
}

std::vector<std::string> gap_lines(const diagnosis::Survey& survey) {
  std::vector<std::string> lines;
  lines.reserve(survey.gaps.size());
  for (const auto& gap : survey.gaps) lines.push_back(gap.what + ": " + gap.why);
  return lines;
}

}  // namespace

Report status_report(const diagnosis::Survey& survey) {
  const auto leader = std::ranges::find(survey.members, "leader", &diagnosis::MemberSurvey::role);
  Report report;
  report.facts = {{"cluster_id", to_hex(survey.cluster_id)},
                  {"leader", leader != survey.members.end() ? leader->name : std::string()},
                  {"revision", survey.revision},
                  {"authentication", std::string(!survey.auth_enabled   ? "unknown"
                                                 : *survey.auth_enabled ? "enabled"
                                                                        : "disabled")},
                  {"certificates", certificates_text(survey)},
                  {"backups", backups_text(survey)}};
  const auto standby = survey.standby();
  report.facts.emplace_back("cluster_role",
                            std::string(standby ? name_of(standby->role) : "unknown"));
  if (standby && (standby->role == ClusterRole::standby || standby->role == ClusterRole::demoted))
    report.facts.emplace_back("lag_seconds", static_cast<std::int64_t>(standby->lag_seconds));
  if (standby && standby->restoring_prefixes > 0)
    report.facts.emplace_back("incomplete_prefixes", standby->restoring_prefixes);
  report.list = "members";
  report.columns = {"name",       "role",           "version",  "lag_entries",
                    "size_bytes", "capacity_bytes", "condition"};
  for (const diagnosis::MemberSurvey& member : survey.members) {
    const auto capacity =
        static_cast<std::uint64_t>(diagnosis::value_of(member.metrics, "aspen_db_capacity_bytes"));
    report.rows.push_back({member.name, member.role, member.version,
                           member.lag_entries ? Cell(*member.lag_entries) : Cell(Absent{}),
                           member.answered ? Cell(Size{member.db_bytes}) : Cell(Absent{}),
                           capacity > 0 ? Cell(Size{capacity}) : Cell(Absent{}),
                           diagnosis::condition_text(member)});
  }
  return report;
}

Report findings_report(const diagnosis::Survey& survey, const diagnosis::Findings& findings,
                       Format format) {
  Report report;
  if (format == Format::json) {
    report.facts = {{"cluster_id", to_hex(survey.cluster_id)}, {"not_checked", gap_lines(survey)}};
    report.list = "findings";
    report.columns = {"check", "severity", "summary", "evidence", "advice"};
    for (const diagnosis::Finding& each : findings) {
      report.rows.push_back({std::string(each.check), std::string(name_of(each.severity)),
                             each.summary, each.evidence, each.advice});
    }
    return report;
  }
  std::vector<std::string> paragraphs;
  for (const diagnosis::Finding& each : findings) {
    paragraphs.push_back(upper_case(name_of(each.severity)) + " " + each.check + ": " +
                         each.summary + "\n  Evidence: " + each.evidence +
                         "\n  Fix: " + each.advice + "\n");
  }
  if (findings.empty()) paragraphs.emplace_back("No problems found.\n");
  report.verbatim = join_list(paragraphs, "\n");
  if (!survey.gaps.empty())
    report.verbatim += "\nNot checked:\n  " + join_list(gap_lines(survey), "\n  ") + "\n";
  return report;
}

int exit_status_of(const diagnosis::Findings& findings) {
  if (findings.empty()) return 0;
  return findings.front().severity == diagnosis::Severity::critical ? 5 : 4;
}

}  // namespace aspen::cli
