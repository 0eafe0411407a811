// What a program has open already as a byte stream: a socket, two pipes, a terminal or a serial
// line. It is served by the epoll set of the transport that carries the other links.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "node/base/error.h"
#include "node/net/tcp/event_loop.h"
#include "node/net/tcp/file.h"
#include "node/port/transport.h"

namespace aspen::net::tcp {

// File descriptors: one for both directions, or one for each.
struct Descriptors {
  Descriptors(int both) noexcept : read(both), write(both) {}  // NOLINT: fds are what people have
  Descriptors(int reads, int writes) noexcept : read(reads), write(writes) {}
  int read;
  int write;
};

// The standard input and output, for a child process whose parent holds their other ends. From now
// on the program reads nothing there, and what it prints goes to the standard error.
[[nodiscard]] Descriptors take_standard_streams() noexcept;

// They are closed with it, and do not block.
class OpenFiles {
 public:
  // Takes the descriptors, also when it fails. Possible errors: invalid_argument (not open, or a
  // file on a disk; detail: errno).
  [[nodiscard]] static Result<OpenFiles> take(Descriptors descriptors);

  [[nodiscard]] int reads() const noexcept { return read_.get(); }
  [[nodiscard]] int writes() const noexcept { return write_.open() ? write_.get() : read_.get(); }
  void close() noexcept {
    read_.reset();
    write_.reset();
  }

 private:
  File read_;
  File write_;  // not open: the other one is for both
};

class DescriptorStream final : public Stream, public Source {
 public:
  // Possible errors: invalid_argument (epoll does not know such files; detail: errno).
  [[nodiscard]] static Result<std::unique_ptr<Stream>> open(EventLoop& events, OpenFiles files);
  DescriptorStream(EventLoop& events, OpenFiles files);
  ~DescriptorStream() override;

  void set_sink(StreamSink* sink) override;
  [[nodiscard]] Result<std::size_t> read(std::span<char> space) override;
  [[nodiscard]] Result<std::size_t> write(std::span<const std::string_view> parts) override;
  [[nodiscard]] std::string peer_address() const override { return name_; }

  void on_events(std::uint32_t events) override;
  void on_later() override;

 private:
  [[nodiscard]] bool watch() noexcept;
  [[nodiscard]] tl::unexpected<Error> break_off(const char* what, int error) noexcept;

  EventLoop& events_;
  const std::uint64_t key_;
  OpenFiles files_;
  const std::string name_;
  StreamSink* sink_ = nullptr;
  bool hung_up_ = false;  // epoll has told, and does not tell again, that there will be no more
  Error error_;           // ok: it is whole
};

}  // namespace aspen::net::tcp
