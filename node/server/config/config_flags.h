// The flags of aspen-node, and its configuration file. config.cc checks what the values mean.
#pragma once

#include <string>
#include <tl/expected.hpp>
#include <vector>

#include "node/platform/flags/settings.h"

namespace aspen::config {

using platform::Setting;
using platform::Settings;

inline constexpr const char* reflection_key = "grpc-reflection";

extern const platform::Program node_program;

// Gives warnings; the error is what is wrong with the file.
[[nodiscard]] tl::expected<std::vector<std::string>, std::string> read_config_file(
    const std::string& path, Settings& settings);

}  // namespace aspen::config
