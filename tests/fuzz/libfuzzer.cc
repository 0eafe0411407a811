// Lets libFuzzer drive the one target of a program. With ASPEN_FUZZ_SEEDS=FOLDER the program writes
// the target's seeds there, one a file, and ends.
#include <cstdint>
#include <cstdlib>
#include <fstream>

#include "tests/fuzz/target.h"

extern "C" int LLVMFuzzerInitialize(int* count, char*** arguments);
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size_bytes);

namespace {
const aspen::fuzz::Target* chosen = nullptr;
}  // namespace

int LLVMFuzzerInitialize(int* /*count*/, char*** /*arguments*/) {
  ASPEN_ASSERT(aspen::fuzz::all_targets().size() == 1);
  chosen = aspen::fuzz::all_targets().front();
  const char* const folder = std::getenv("ASPEN_FUZZ_SEEDS");
  if (folder == nullptr) {
    chosen->warm_up();
    return 0;
  }
  int number = 0;
  for (const std::string& seed : chosen->seeds()) {
    std::ofstream out(std::string(folder) + "/seed-" + std::to_string(number++), std::ios::binary);
    out << seed;
    if (!out.flush()) std::exit(1);
  }
  std::exit(0);
}

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size_bytes) {
  (*chosen)({reinterpret_cast<const char*>(data), size_bytes});
  return 0;
}
