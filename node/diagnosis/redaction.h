// Makes a survey fit to be shared. Pure.
#pragma once

#include <string_view>

#include "node/diagnosis/survey.h"

namespace aspen::diagnosis {

// Replaces each level of a key, and each name, host and path, by a keyed hash, and drops messages
// that may quote them. Equal names get equal hashes. `salt` must be random and not be kept.
void redact(Survey& survey, std::string_view salt);

}  // namespace aspen::diagnosis
