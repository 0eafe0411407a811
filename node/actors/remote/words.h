// The texts of errors and log lines. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "node/base/error.h"
#include "node/port/log.h"

namespace aspen::remote {

inline constexpr std::size_t word_bytes_max = 4096;

// An error from another node, an entity or a store, with at most word_bytes_max of its text.
[[nodiscard]] Error received_error(Code code, std::string_view text, std::uint64_t detail = 0);

// The links and transports name the flags of aspen-node in their errors. This gives the text with
// the options of the library in their place.
[[nodiscard]] std::string with_option_names(std::string text);

// "component: message name=value ...".
[[nodiscard]] std::string log_line(std::string_view component, std::string_view message,
                                   std::initializer_list<LogField> fields);

}  // namespace aspen::remote
