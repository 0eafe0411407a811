// A survey as one page without scripts or references to other files. Pure.
#pragma once

#include <string>

#include "node/diagnosis/findings.h"
#include "node/diagnosis/survey.h"

namespace aspen::diagnosis {

[[nodiscard]] std::string html_report(const Survey& survey, const Findings& findings);

// "ready", or what is wrong with the member.
[[nodiscard]] std::string condition_text(const MemberSurvey& member);

}  // namespace aspen::diagnosis
