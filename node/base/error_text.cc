#include "node/base/error_text.h"

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>

namespace aspen {

struct ErrorText::Shared {
  std::atomic<std::size_t> owners = 1;
  std::string text;
};

ErrorText::Adopted ErrorText::adopt(const char* text) noexcept {
  Shared* const shared = std::make_unique<Shared>().release();
  return {shared->text.assign(text).c_str(), shared};
}

void ErrorText::retain(Shared* shared) noexcept {
  ++shared->owners;
}

void ErrorText::release(Shared* shared) noexcept {
  if (--shared->owners == 0) std::unique_ptr<Shared>(shared).reset();
}

}  // namespace aspen
