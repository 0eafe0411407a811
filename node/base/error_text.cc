#include "node/base/error_text.h"

#include <link.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

namespace aspen {

namespace {

struct LoadedSegment {
  std::uintptr_t begin = 0;
  std::size_t size = 0;
  [[nodiscard]] bool contains(const char* text) const noexcept {
    return reinterpret_cast<std::uintptr_t>(text) - begin < size;
  }
};

// A type cannot tell a literal from a buffer, but its address can. Literals of other shared objects
// are copied, since those may be unloaded.
LoadedSegment find_literals() noexcept {
  const auto visit = [](dl_phdr_info* object, std::size_t, void* result) {
    for (const auto& header : std::span(object->dlpi_phdr, object->dlpi_phnum)) {
      const LoadedSegment segment{object->dlpi_addr + header.p_vaddr, header.p_memsz};
      if (header.p_type == PT_LOAD && (header.p_flags & PF_W) == 0 && segment.contains("literal")) {
        *static_cast<LoadedSegment*>(result) = segment;
      }
    }
    return 0;
  };
  LoadedSegment found;
  ::dl_iterate_phdr(visit, &found);
  return found;
}

}  // namespace

struct ErrorText::Shared {
  std::atomic<std::size_t> owners = 1;
  std::string text;
};

ErrorText::Adopted ErrorText::adopt(const char* text) noexcept {
  static const LoadedSegment literals = find_literals();
  if (literals.contains(text)) return {text, nullptr};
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
