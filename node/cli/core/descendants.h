// The processes below this one, as /proc lists them.
#pragma once

#include <sys/types.h>

#include <span>

namespace aspen::cli {

struct Descendant {
  pid_t process = 0;
  int depth = 0;  // 1: a child
};

// As many as fit into `buffer`, parents before their children. None without a /proc of this PID
// namespace. It allocates nothing, so that it is safe after fork().
[[nodiscard]] std::span<Descendant> find_descendants(std::span<Descendant> buffer);

}  // namespace aspen::cli
