// The range of all keys that begin with a prefix, as etcd's API writes it. Pure.
#pragma once

#include <string>

namespace aspen {

// The empty prefix is every key, whose start is one zero byte.
[[nodiscard]] inline std::string prefix_start(const std::string& prefix) {
  return prefix.empty() ? std::string(1, '\0') : prefix;
}

// The first key after all that begin with `prefix`; one zero byte means the end of the key space.
[[nodiscard]] inline std::string prefix_end(std::string prefix) {
  while (!prefix.empty() && prefix.back() == '\xff') prefix.pop_back();
  if (prefix.empty()) return std::string(1, '\0');
  prefix.back() = static_cast<char>(static_cast<unsigned char>(prefix.back()) + 1);
  return prefix;
}

}  // namespace aspen
