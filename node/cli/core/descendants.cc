#include "node/cli/core/descendants.h"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <cstring>
#include <string_view>

namespace aspen::cli {
namespace {

constexpr int ancestors_max = 4096;

// 0 unless the text starts with a number.
pid_t pid_in(std::string_view text) {
  pid_t process = 0;
  std::from_chars(text.data(), text.data() + text.size(), process);
  return process;
}

// 0 if the process has no parent, or is gone.
pid_t parent_process(int proc, pid_t process) {
  std::array<char, 32> path{};
  std::ranges::copy("/stat", std::to_chars(path.data(), path.data() + 16, process).ptr);
  const int file = ::openat(proc, path.data(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return 0;
  std::array<char, 256> bytes{};
  static_cast<void>(!::read(file, bytes.data(), bytes.size() - 1));
  ::close(file);
  // "PID (NAME) S PARENT ...", where NAME may contain parentheses.
  const std::string_view text = bytes.data();
  const std::size_t name_end = text.rfind(')');
  if (name_end == std::string_view::npos || name_end + 4 > text.size()) return 0;
  return pid_in(text.substr(name_end + 4));
}

// 0 if `root` is not among the ancestors.
int depth_below(int proc, pid_t root, pid_t process) {
  for (int depth = 1; process > 0 && depth <= ancestors_max; ++depth) {
    process = parent_process(proc, process);
    if (process == root) return depth;
  }
  return 0;
}

}  // namespace

std::span<Descendant> find_descendants(std::span<Descendant> buffer) {
  const pid_t self = ::getpid();
  std::array<char, 32> link{};
  if (::readlink("/proc/self", link.data(), link.size() - 1) < 0) return {};
  if (pid_in(link.data()) != self) return {};
  const int proc = ::open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (proc < 0) return {};
  std::size_t count = 0;
  std::array<char, 8192> entries{};
  for (ssize_t size = 0; (size = ::getdents64(proc, entries.data(), entries.size())) > 0;) {
    decltype(dirent64::d_reclen) length = 0;
    for (const char* entry = entries.data(); entry < entries.data() + size; entry += length) {
      std::memcpy(&length, entry + offsetof(dirent64, d_reclen), sizeof(length));
      const pid_t process = pid_in(entry + offsetof(dirent64, d_name));
      const int depth = depth_below(proc, self, process);
      if (depth > 0 && count < buffer.size()) buffer[count++] = {process, depth};
    }
  }
  ::close(proc);
  std::ranges::sort(buffer.first(count), {}, &Descendant::depth);
  return buffer.first(count);
}

}  // namespace aspen::cli
