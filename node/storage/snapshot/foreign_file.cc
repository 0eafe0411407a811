#include "node/storage/snapshot/foreign_file.h"

#include <algorithm>
#include <array>

#include "node/base/assert.h"
#include "node/storage/snapshot/container.h"

namespace aspen::snapshot {
namespace {

using namespace std::string_view_literals;

struct Kind {
  std::size_t at;
  std::string_view mark;
  const char* text;
};

constexpr std::array<Kind, 9> kinds{{
    {0, "\x1f\x8b"sv, "the file is compressed with gzip: decompress it first with `gunzip FILE`"},
    {0, "\x28\xb5\x2f\xfd"sv,
     "the file is compressed with zstd: decompress it first with `unzstd FILE`"},
    {0, "\xfd\x37zXZ\0"sv, "the file is compressed with xz: decompress it first with `unxz FILE`"},
    {0, "BZh"sv, "the file is compressed with bzip2: decompress it first with `bunzip2 FILE`"},
    {0, "\x04\x22\x4d\x18"sv,
     "the file is compressed with lz4: decompress it first with `unlz4 FILE`"},
    {0, "PK\x03\x04"sv, "the file is a zip archive: extract it first with `unzip FILE`"},
    {257, "ustar"sv, "the file is a tar archive: extract it first with `tar -xf FILE`"},
    {0, "Salted__"sv, "the file is encrypted with openssl: decrypt it first"},
    {0, "age-encryption.org/"sv, "the file is encrypted with age: decrypt it first"},
}};

constexpr bool fits_head(const Kind& kind) {
  return kind.at + kind.mark.size() <= foreign_head_bytes;
}
static_assert(std::ranges::all_of(kinds, fits_head), "the head has the mark of every kind");

}  // namespace

const char* foreign_file(std::string_view head) noexcept {
  ASPEN_ASSERT(head.size() <= foreign_head_bytes);
  // What follows may be anything, also the mark of another kind.
  if (head.starts_with(container_magic)) return nullptr;
  for (const Kind& kind : kinds) {
    const bool long_enough = head.size() >= kind.at + kind.mark.size();
    if (long_enough && head.substr(kind.at, kind.mark.size()) == kind.mark) return kind.text;
  }
  return nullptr;
}

}  // namespace aspen::snapshot
