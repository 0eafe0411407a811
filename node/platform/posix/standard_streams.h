// A process that starts with stdin, stdout or stderr closed gives that number to the next file or
// socket that it opens, and then prints into it. Every program prevents that with the macro below.
#pragma once

#include <fcntl.h>
#include <unistd.h>

namespace aspen::platform::posix {

// Opens /dev/null for each closed one, as Go programs do. Precondition: no other thread runs.
inline void open_standard_streams() {
  for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; ++stream) {
    if (::fcntl(stream, F_GETFD) >= 0) continue;
    // open() takes the lowest free number. A chroot may have no /dev.
    if (::open("/dev/null", O_RDWR) < 0) static_cast<void>(::open("/", O_PATH));
  }
}

}  // namespace aspen::platform::posix

// Put it beside main(). A call in main() would be too late: the static initializers of shared
// libraries open descriptors, and only .preinit_array runs before them.
#define ASPEN_OPEN_STANDARD_STREAMS_AT_START                                 \
  [[gnu::used, gnu::section(".preinit_array")]] static auto* aspen_preinit = \
      &aspen::platform::posix::open_standard_streams
