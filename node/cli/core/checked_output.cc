#include "node/cli/core/checked_output.h"

#include <cerrno>
#include <system_error>
#include <utility>

namespace aspen::cli {

bool CheckedOutput::finish() {
  if (stream_) stream_.flush();
  return !failed_;
}

std::streamsize CheckedOutput::xsputn(const char* bytes, std::streamsize size) {
  errno = 0;
  out_.write(bytes, size);
  return check() ? size : 0;
}

int CheckedOutput::overflow(int byte) {
  if (byte == traits_type::eof()) return 0;
  const char one = traits_type::to_char_type(byte);
  return xsputn(&one, 1) == 1 ? byte : traits_type::eof();
}

int CheckedOutput::sync() {
  if (!stream_) return -1;
  errno = 0;
  out_.flush();
  return check() ? 0 : -1;
}

bool CheckedOutput::check() {
  if (out_) return true;
  const int error = errno == 0 ? EIO : errno;
  if ((error == EPIPE && broken_pipe_allowed_) || std::exchange(failed_, true)) return false;
  err_ << "aspenctl: cannot write to stdout: " << std::generic_category().message(error) << "\n";
  return false;
}

}  // namespace aspen::cli
