#include "node/net/tcp/descriptor_stream.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <ctime>
#include <utility>

#include "node/base/assert.h"
#include "node/base/limits.h"

namespace aspen::net::tcp {

namespace {

std::uint64_t last_error() noexcept {
  return static_cast<std::uint64_t>(errno);
}

// Nothing is written at once to a file on a disk, and epoll does not know it.
Result<void> prepare(int fd) {
  struct stat status {};
  if (::fstat(fd, &status) != 0) {
    return fail(Code::invalid_argument, "the file descriptor is not open", last_error());
  }
  if (S_ISREG(status.st_mode) || S_ISDIR(status.st_mode)) {
    return fail(Code::invalid_argument,
                "the file descriptor must be a pipe, socket or terminal, not a file on disk");
  }
  const int flags = ::fcntl(fd, F_GETFL);
  if (flags < 0 || ::fcntl(fd, F_SETFL, flags | O_NONBLOCK) != 0) {
    return fail(Code::invalid_argument, "the file descriptor cannot be used", last_error());
  }
  return {};
}

// A pipe that nobody reads raises a signal, which ends programs that do not expect it. It is for
// the thread that writes.
class WithoutPipeSignal {
 public:
  WithoutPipeSignal() noexcept {
    ::sigemptyset(&pipe_);
    ::sigaddset(&pipe_, SIGPIPE);
    sigset_t pending;
    ::sigpending(&pending);
    foreign_ = ::sigismember(&pending, SIGPIPE) == 1;
    ::pthread_sigmask(SIG_BLOCK, &pipe_, &before_);
  }
  ~WithoutPipeSignal() {
    const int error = errno;
    const timespec now{};
    if (error == EPIPE && !foreign_) ::sigtimedwait(&pipe_, nullptr, &now);
    ::pthread_sigmask(SIG_SETMASK, &before_, nullptr);
    errno = error;
  }
  WithoutPipeSignal(const WithoutPipeSignal&) = delete;
  WithoutPipeSignal& operator=(const WithoutPipeSignal&) = delete;

 private:
  sigset_t pipe_{};
  sigset_t before_{};
  bool foreign_ = false;  // it was pending already
};

}  // namespace

Descriptors take_standard_streams() noexcept {
  const Descriptors taken(::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1),
                          ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
  const File nothing(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  if (nothing.open()) ::dup2(nothing.get(), STDIN_FILENO);
  ::dup2(STDERR_FILENO, STDOUT_FILENO);
  return taken;
}

Result<OpenFiles> OpenFiles::take(Descriptors descriptors) {
  OpenFiles files;
  files.read_.reset(descriptors.read);
  if (descriptors.write != descriptors.read) files.write_.reset(descriptors.write);
  for (const int fd : {descriptors.read, descriptors.write}) {
    const Result<void> prepared = prepare(fd);
    if (!prepared) return tl::unexpected<Error>(prepared.error());
  }
  return files;
}

Result<std::unique_ptr<Stream>> DescriptorStream::open(EventLoop& events, OpenFiles files) {
  auto stream = std::make_unique<DescriptorStream>(events, std::move(files));
  if (stream->watch()) return stream;
  return fail(Code::invalid_argument, "the file descriptor cannot be polled", last_error());
}

DescriptorStream::DescriptorStream(EventLoop& events, OpenFiles files)
    : events_(events),
      key_(events.add(*this)),
      files_(std::move(files)),
      name_("descriptor " + std::to_string(files_.reads())) {
  ASPEN_ASSERT(files_.reads() >= 0 && files_.writes() >= 0);
}

DescriptorStream::~DescriptorStream() {
  files_.close();
  events_.remove(key_);
}

bool DescriptorStream::watch() noexcept {
  constexpr std::uint32_t reading = EPOLLIN | EPOLLRDHUP | EPOLLET;
  constexpr std::uint32_t writing = EPOLLOUT | EPOLLET;
  if (files_.reads() == files_.writes()) {
    return events_.watch(files_.reads(), reading | writing, key_);
  }
  return events_.watch(files_.reads(), reading, key_) &&
         events_.watch(files_.writes(), writing, key_);
}

void DescriptorStream::set_sink(StreamSink* sink) {
  sink_ = sink;
  if (sink != nullptr) events_.call_later(key_);
}

void DescriptorStream::on_events(std::uint32_t events) {
  if ((events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0) hung_up_ = true;
  on_later();
}

void DescriptorStream::on_later() {
  if (sink_ != nullptr) sink_->on_ready();
}

tl::unexpected<Error> DescriptorStream::break_off(const char* what, int error) noexcept {
  files_.close();
  error_ = {Code::connection_lost, what, static_cast<std::uint64_t>(error)};
  return tl::unexpected<Error>(error_);
}

Result<std::size_t> DescriptorStream::read(std::span<char> space) {
  ASPEN_ASSERT(!space.empty());
  if (error_.code != Code::ok) return tl::unexpected<Error>(error_);
  const ssize_t n = TEMP_FAILURE_RETRY(::read(files_.reads(), space.data(), space.size()));
  if (n == 0) return break_off("the other side closed", 0);
  if (n < 0 && errno != EAGAIN) return break_off("the stream broke", errno);
  const std::size_t bytes = n < 0 ? 0 : static_cast<std::size_t>(n);
  // The end came together with the last bytes and is not told again.
  if (bytes > 0 && bytes < space.size() && hung_up_) events_.call_later(key_);
  return bytes;
}

Result<std::size_t> DescriptorStream::write(std::span<const std::string_view> parts) {
  if (error_.code != Code::ok) return tl::unexpected<Error>(error_);
  if (parts.empty()) return std::size_t{0};
  std::array<iovec, limits::link_write_parts_max> vectors;
  const std::size_t count = std::min(parts.size(), vectors.size());
  for (std::size_t i = 0; i < count; ++i) {
    vectors[i] = {const_cast<char*>(parts[i].data()), parts[i].size()};
  }
  const WithoutPipeSignal quiet;
  const ssize_t n =
      TEMP_FAILURE_RETRY(::writev(files_.writes(), vectors.data(), static_cast<int>(count)));
  if (n >= 0) return static_cast<std::size_t>(n);
  if (errno == EAGAIN) return std::size_t{0};
  // What the other side sent before it closed can still be read: read() will find the end.
  if (errno == EPIPE || errno == ECONNRESET) {
    return fail(Code::connection_lost, "the other side closed", last_error());
  }
  return break_off("the stream broke", errno);
}

}  // namespace aspen::net::tcp
