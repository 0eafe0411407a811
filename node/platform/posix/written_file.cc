#include "node/platform/posix/written_file.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>

#include "node/base/assert.h"
#include "node/base/written_text.h"

namespace aspen::platform::posix {

namespace {

tl::unexpected<Error> cannot_read(int error) noexcept {
  const auto detail = static_cast<std::uint64_t>(error);
  if (error == ENOENT) return fail(Code::not_found, "no such file", detail);
  if (error == ENOTDIR)
    return fail(Code::not_found, "a component of the path is not a directory", detail);
  if (error == EISDIR) return fail(Code::invalid_argument, "it is a directory, not a file", detail);
  if (error == EACCES || error == EPERM) {
    return fail(Code::permission_denied, "no permission to read the file", detail);
  }
  return fail(Code::io_error, "the file cannot be read", detail);
}

// A pipe is opened before anybody has written to it.
bool wait_for_bytes(int fd) noexcept {
  constexpr std::chrono::milliseconds wait = written_file_wait;
  pollfd polled{fd, POLLIN, 0};
  const ssize_t ready = TEMP_FAILURE_RETRY(::poll(&polled, 1, static_cast<int>(wait.count())));
  return ready > 0;
}

// 0 or an errno. Reads until `text` is full or the file ends; `size_bytes` says how much there is.
int read_all(int fd, std::string& text, std::size_t& size_bytes) noexcept {
  while (size_bytes < text.size()) {
    const ssize_t n = ::read(fd, text.data() + size_bytes, text.size() - size_bytes);
    if (n == 0) return 0;
    if (n > 0) {
      size_bytes += static_cast<std::size_t>(n);
    } else if (errno == EAGAIN) {
      if (!wait_for_bytes(fd)) return ETIMEDOUT;
    } else if (errno != EINTR) {
      return errno;
    }
  }
  return 0;
}

}  // namespace

Result<std::string> read_written_bytes(const std::string& path, std::size_t bytes_max) {
  // Without waiting for somebody who opens the other end of a pipe.
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return cannot_read(errno);
  // One byte beyond the maximum tells a file that is too long.
  std::string text(bytes_max + 1, '\0');
  std::size_t size_bytes = 0;
  const int error = read_all(fd, text, size_bytes);
  ::close(fd);
  if (error != 0) return cannot_read(error);
  ASPEN_ASSERT(size_bytes <= text.size());
  if (size_bytes > bytes_max) {
    return fail(Code::invalid_argument, "the file is too large", bytes_max);
  }
  text.resize(size_bytes);
  return text;
}

Result<std::string> read_written_text(const std::string& path, std::size_t bytes_max) {
  return read_written_bytes(path, bytes_max).and_then([](const std::string& bytes) {
    return decode_written_text(bytes);
  });
}

}  // namespace aspen::platform::posix
