// Preloaded into a node (LD_PRELOAD) by copies.py. Adds the bytes of large copies and the number of
// allocations to two counters in the file $ASPEN_COPY_COUNTS, which all members share.
//
// It misses copies that the compiler inlines, and those inside libc, LZ4 and the kernel.
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

namespace {

constexpr std::size_t copy_bytes_min = 1024;  // a quarter of the values that copies.py writes

struct Counts {
  std::atomic<std::uint64_t> copied_bytes;
  std::atomic<std::uint64_t> allocations;
};

constinit Counts before_start{};  // other libraries allocate before this one is initialized
constinit Counts* counts = &before_start;

[[gnu::constructor]] void map_counts() {
  const char* const path = std::getenv("ASPEN_COPY_COUNTS");
  const int file = path == nullptr ? -1 : ::open(path, O_RDWR | O_CLOEXEC);
  void* const mapped = ::mmap(nullptr, sizeof(Counts), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) std::abort();
  ::close(file);
  counts = static_cast<Counts*>(mapped);
}

// Calls the definition of `name` that `replacement` hides.
template <auto replacement, class... Arguments>
auto call_next(const char* name, Arguments... arguments) {
  // A guarded static would abort if dlsym() came back here.
  static constinit std::atomic<void*> next = nullptr;
  if (next == nullptr) next = ::dlsym(RTLD_NEXT, name);
  return reinterpret_cast<decltype(replacement)>(next.load())(arguments...);
}

// A thread is named after it has started, so the name is read again at intervals.
bool in_rocksdb_thread() {
  constexpr unsigned calls_per_read = 256;
  static constinit thread_local unsigned calls = 0;
  static constinit thread_local std::array<char, 16> name{};
  if (calls++ % calls_per_read == 0) ::prctl(PR_GET_NAME, name.data());
  return std::string_view(name.data()).starts_with("rocksdb:");
}

template <auto replacement, class... Arguments>
auto allocate(const char* name, Arguments... arguments) {
  if (!in_rocksdb_thread()) ++counts->allocations;
  return call_next<replacement>(name, arguments...);
}

}  // namespace

// The labels give the functions their symbols without redeclaring those of the standard headers.
#define ASPEN_REPLACE(symbol, signature)                    \
  [[gnu::visibility("default")]] signature __asm__(symbol); \
  signature

namespace aspen::bench {

ASPEN_REPLACE("memmove", void* move(void* to, const void* from, std::size_t bytes)) {
  if (bytes >= copy_bytes_min) counts->copied_bytes += bytes;
  return call_next<move>("memmove", to, from, bytes);
}

ASPEN_REPLACE("memcpy", void* copy(void* to, const void* from, std::size_t bytes)) {
  return move(to, from, bytes);
}

// These two ignore their fourth argument, the size of the destination.
ASPEN_REPLACE("__memmove_chk", void* move_checked(void* to, const void* from, std::size_t bytes)) {
  return move(to, from, bytes);
}

ASPEN_REPLACE("__memcpy_chk", void* copy_checked(void* to, const void* from, std::size_t bytes)) {
  return move(to, from, bytes);
}

ASPEN_REPLACE("malloc", void* plain(std::size_t bytes)) {
  return allocate<plain>("malloc", bytes);
}

ASPEN_REPLACE("calloc", void* zeroed(std::size_t count, std::size_t bytes)) {
  return allocate<zeroed>("calloc", count, bytes);
}

ASPEN_REPLACE("realloc", void* resized(void* old, std::size_t bytes)) {
  return allocate<resized>("realloc", old, bytes);
}

ASPEN_REPLACE("aligned_alloc", void* aligned(std::size_t alignment, std::size_t bytes)) {
  return allocate<aligned>("aligned_alloc", alignment, bytes);
}

ASPEN_REPLACE("posix_memalign", int posix(void** out, std::size_t alignment, std::size_t bytes)) {
  return allocate<posix>("posix_memalign", out, alignment, bytes);
}

// The forms of operator new. jemalloc's bypass malloc and libstdc++'s call it, so forwarding to
// them would count twice in a build without jemalloc.
ASPEN_REPLACE("_Znwm", void* object(std::size_t bytes)) {
  return plain(bytes);
}

ASPEN_REPLACE("_Znam", void* array(std::size_t bytes)) {
  return plain(bytes);
}

ASPEN_REPLACE("_ZnwmRKSt9nothrow_t", void* object_or_null(std::size_t bytes)) {
  return plain(bytes);
}

ASPEN_REPLACE("_ZnwmSt11align_val_t", void* aligned_object(std::size_t bytes, std::size_t to)) {
  return aligned(to, bytes);
}

}  // namespace aspen::bench
