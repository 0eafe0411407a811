// The output of `aspenctl status` and `aspenctl diagnose`. Pure.
#pragma once

#include "node/cli/core/report.h"
#include "node/diagnosis/findings.h"

namespace aspen::cli {

[[nodiscard]] Report status_report(const diagnosis::Survey& survey);
// Sentences for a table, a list for JSON.
[[nodiscard]] Report findings_report(const diagnosis::Survey& survey,
                                     const diagnosis::Findings& findings, Format format);
// 0 without findings, 4 for warnings, 5 if one is critical.
[[nodiscard]] int exit_status_of(const diagnosis::Findings& findings);

}  // namespace aspen::cli
