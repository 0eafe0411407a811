// etcd's WAL. The choice: whether the input is a file, or records that get their frames and CRCs
// here, or no mutation would get past those. The laws: a refusal says why, and every entry of an
// accepted log can be read.
#include "tests/contract/sim_file_system.h"
#include "tests/fuzz/target.h"
#include "tests/storage/etcd_files/wal_sample.h"

namespace aspen::fuzz::etcd_wal {
namespace {

using etcd_files::WalSample;

constexpr int framed = 1;

// Each record is a type and its data.
std::string file_of(Reader& in) {
  WalSample sample;
  while (in.ok() && in.left() > 0) {
    const std::uint8_t type = in.u8();
    sample.record(type, in.bytes());
  }
  return sample.take();
}

std::vector<std::string> seeds() {
  Writer records;
  records.u8(2).bytes("\x10\x01\x18\x01").u8(5).bytes("\x08\x09\x10\x02").u8(3).bytes("\x18\x09");
  records.u8(2).bytes("\x10\x02\x18\x0a");
  return {input_of({framed}, records.view()),
          input_of({0}, WalSample().entry(1, 1, "a").entry(1, 2).commit(1).entry(2, 2).take())};
}

void attempt(std::string_view input) {
  Reader in(input);
  const bool is_framed = (in.u8() & framed) != 0;
  contract::SimFileSystem files;
  const Result<void> made = files.create_directory("wal");
  ASPEN_ASSERT(made.has_value());
  files.replace("wal/0.wal", is_framed ? file_of(in) : std::string(in.rest()));
  const auto wal = etcd_files::WalReader::open(files, "wal");
  if (!wal) {
    ASPEN_ASSERT(!std::string_view(wal.error().what).empty());
    return;
  }
  for (Index index = wal->last().index; wal->term_at(index); index = index - 1) {
    ASPEN_ASSERT(wal->read(index).has_value());
  }
}

const Target target{"etcd_wal", seeds, attempt, {256, 1024 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::etcd_wal
