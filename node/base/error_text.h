// Keeps the text of an Error alive. That of a constant needs nothing; any other text is copied once
// and shared by all copies of the Error.
//
// Thread: any. Out of memory ends the process.
#pragma once

#include <type_traits>

namespace aspen {

class ErrorText {
 public:
  // Points `text` to the copy, if it makes one.
  constexpr explicit ErrorText(const char*& text) noexcept {
    if (!std::is_constant_evaluated()) {
      const Adopted adopted = text == nullptr || *text == '\0' ? Adopted{"", nullptr} : adopt(text);
      text = adopted.text;
      shared_ = adopted.shared;
    }
  }
  // No move: Error::what of a moved-from Error stays valid.
  constexpr ErrorText(const ErrorText& other) noexcept : shared_(other.shared_) {
    if (shared_ != nullptr) retain(shared_);
  }
  constexpr ErrorText& operator=(const ErrorText& other) noexcept {
    if (this == &other) return *this;
    if (other.shared_ != nullptr) retain(other.shared_);
    if (shared_ != nullptr) release(shared_);
    shared_ = other.shared_;
    return *this;
  }
  constexpr ~ErrorText() {
    if (shared_ != nullptr) release(shared_);
  }

 private:
  struct Shared;
  struct Adopted {
    const char* text;
    Shared* shared;
  };
  [[nodiscard]] static Adopted adopt(const char* text) noexcept;
  [[gnu::cold]] static void retain(Shared* shared) noexcept;
  [[gnu::cold]] static void release(Shared* shared) noexcept;

  Shared* shared_ = nullptr;
};

}  // namespace aspen
