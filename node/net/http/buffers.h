// Frees the memory of buffers that live as long as a connection or a stream. A std::string keeps
// its capacity when it is cleared, and also when an empty string is assigned to it.
#pragma once

#include <cstddef>
#include <string>
#include <utility>

namespace aspen::net::http {

// For a string, or an object that has strings.
template <class T>
void free_buffer(T& buffer) {
  [[maybe_unused]] const T old = std::exchange(buffer, T());
}

// Shrinks a large buffer of which little follows the first `used_bytes`, and drops those.
inline void trim_buffer(std::string& buffer, std::size_t& used_bytes) {
  constexpr std::size_t kept_bytes = 1024;
  if (buffer.capacity() <= kept_bytes + 4 * (buffer.size() - used_bytes)) return;
  buffer.erase(0, std::exchange(used_bytes, 0));
  buffer.shrink_to_fit();
}

}  // namespace aspen::net::http
