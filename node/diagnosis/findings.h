// What is wrong with a cluster. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/diagnosis/survey.h"

namespace aspen::diagnosis {

enum class Severity : std::uint8_t {
  warning,
  critical,  // requests fail, or data is at risk
};

[[nodiscard]] constexpr const char* name_of(Severity severity) noexcept {
  return severity == Severity::critical ? "critical" : "warning";
}

// The texts are printable sentences.
struct Finding {
  const char* check;  // its name, on which scripts may rely
  Severity severity;
  std::string summary;
  std::string evidence;
  std::string advice;
};
using Findings = std::vector<Finding>;

// The critical ones first, and causes before their symptoms.
[[nodiscard]] Findings diagnose(const Survey& survey);

}  // namespace aspen::diagnosis
