// An open file that is closed with its owner.
#pragma once

#include <unistd.h>

#include <utility>

namespace aspen::net::tcp {

class File {
 public:
  File() noexcept = default;
  explicit File(int number) noexcept : number_(number) {}
  ~File() { reset(); }
  File(File&& other) noexcept : number_(other.release()) {}
  File& operator=(File&& other) noexcept {
    reset(other.release());
    return *this;
  }
  File(const File&) = delete;
  File& operator=(const File&) = delete;

  // Negative if there is none.
  [[nodiscard]] int get() const noexcept { return number_; }
  [[nodiscard]] bool open() const noexcept { return number_ >= 0; }
  [[nodiscard]] int release() noexcept { return std::exchange(number_, -1); }
  void reset(int number = -1) noexcept {
    if (number_ >= 0) ::close(number_);
    number_ = number;
  }

 private:
  int number_ = -1;
};

}  // namespace aspen::net::tcp
