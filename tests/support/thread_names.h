// What the threads of a process are called, for tests.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <system_error>

namespace aspen::support {

// Without the first thread, whose name is that of the program.
[[nodiscard]] inline std::multiset<std::string> thread_names(pid_t pid) {
  std::multiset<std::string> names;
  const std::string process = std::to_string(pid);
  std::error_code ended;
  for (const auto& thread :
       std::filesystem::directory_iterator("/proc/" + process + "/task", ended)) {
    std::ifstream file(thread.path() / "comm");
    std::string name;
    if (thread.path().filename() != process && std::getline(file, name)) names.insert(name);
  }
  return names;
}

}  // namespace aspen::support
