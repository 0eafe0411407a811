// Words that came from another node. An Error points to a text that lives as long as the process,
// so these are kept as long.
//
// Any thread. Bound: words_max texts of word_bytes_max; others are replaced by a general one.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>

#include "node/port/log.h"

namespace aspen::remote {

inline constexpr std::size_t words_max = 4096;
inline constexpr std::size_t word_bytes_max = 256;

[[nodiscard]] const char* kept_words(std::string_view text);

// The links and transports name the flags of aspen-node in their errors. This gives the text with
// the options of the library in their place.
[[nodiscard]] std::string with_option_names(std::string text);

// "component: message name=value ...".
[[nodiscard]] std::string log_line(std::string_view component, std::string_view message,
                                   std::initializer_list<LogField> fields);

}  // namespace aspen::remote
