// Collects what node/diagnosis judges, from all members of a cluster. What a member cannot or may
// not tell becomes a gap of the survey, not a failure.
//
// Thread: one; calls block.
#pragma once

#include <optional>
#include <string>

#include "node/backup/meter.h"
#include "node/cli/cluster/cluster_status.h"
#include "node/diagnosis/survey.h"

namespace aspen::cli {

struct SurveyOptions {
  // Between two scrapes of the metrics. Without it: only the members' state and settings.
  std::optional<Duration> interval{};
  bool counts_keys = false;
  backup::Meter meter{};
  Duration window{};  // how far to look back for incidents
};
// Fails if no endpoint gives its state. If quorum loss prevents the login, a survey with an
// interval has no members instead.
[[nodiscard]] client::Outcome<diagnosis::Survey> take_survey(const ClusterAccess& access,
                                                             const SurveyOptions& options);

[[nodiscard]] diagnosis::BackupSurvey survey_backups(const std::string& location,
                                                     const diagnosis::Survey& of, Duration age_max);

}  // namespace aspen::cli
