// A TCP connection to a port of 127.0.0.1, for tests that write the bytes themselves.
//
// Owner and thread: one test, one thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace aspen::support {

class RawConnection {
 public:
  explicit RawConnection(std::uint16_t port);
  ~RawConnection();
  RawConnection(const RawConnection&) = delete;
  RawConnection& operator=(const RawConnection&) = delete;

  [[nodiscard]] bool connected() const noexcept { return fd_ >= 0; }
  void send(std::string_view bytes);
  // Reads to the end of the stream. False if the other side has not ended it in time.
  [[nodiscard]] bool ends_within(std::chrono::milliseconds timeout,
                                 std::string* received = nullptr);

 private:
  int fd_ = -1;
};

}  // namespace aspen::support
