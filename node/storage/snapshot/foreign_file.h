// Files that people take for a snapshot, told by their first bytes. Pure.
#pragma once

#include <cstddef>
#include <string_view>

namespace aspen::snapshot {

// As many of them as tell all kinds.
inline constexpr std::size_t foreign_head_bytes = 512;

// What the file is and what to do with it, a string literal; null if it is none of the known ones.
[[nodiscard]] const char* foreign_file(std::string_view head) noexcept;

}  // namespace aspen::snapshot
