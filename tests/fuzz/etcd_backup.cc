// A backup of etcd. The choice: whether its sum and its meta pages are made right first, or no
// mutation would get past them. The laws: a refusal says why, a tree has an end, and whoever has
// read it once reads the same again.
#include "node/storage/etcd_files/etcd_backup.h"

#include "tests/contract/sim_file_system.h"
#include "tests/fuzz/target.h"
#include "tests/storage/etcd_files/etcd_sample.h"

namespace aspen::fuzz::etcd_backup {
namespace {

using namespace etcd_files;

constexpr int made = 1;

// The pages behind the two meta pages, which name the last one as the root.
std::string database_of(std::string_view pages) {
  std::string text(pages.substr(0, 16 * sample_page_bytes));
  text.resize((text.size() / sample_page_bytes + 1) * sample_page_bytes);
  const std::uint64_t root = 1 + text.size() / sample_page_bytes;
  return EtcdSample::meta(root, 1) + EtcdSample::meta(root, 2) + text;
}

// The number of changes, or of those before it failed, from the highest number down.
std::int64_t walk(const EtcdBackup& backup) {
  std::int64_t seen = 0;
  const auto walked = backup.walk([&seen](const EtcdBackup::Change& change) {
    ASPEN_ASSERT(change.revision >= 0);
    ++seen;
    return Result<void>();
  });
  if (walked) return seen;
  ASPEN_ASSERT(!std::string_view(walked.error().what).empty());
  return -seen - 1;
}

std::vector<std::string> seeds() {
  const std::string whole = etcd_sample().database();
  return {input_of({made}, whole.substr(2 * sample_page_bytes)),
          input_of({0}, etcd_sample().backup()), input_of({0}, whole)};
}

void attempt(std::string_view input) {
  Reader in(input);
  const bool is_made = (in.u8() & made) != 0;
  contract::SimFileSystem files;
  files.replace("backup", is_made ? database_of(in.rest()) : std::string(in.rest()));
  const auto backup = EtcdBackup::open(files, "backup");
  if (!backup) {
    ASPEN_ASSERT(!std::string_view(backup.error().what).empty());
    return;
  }
  ASPEN_ASSERT(walk(*backup) == walk(*backup));
}

const Target target{"etcd_backup", seeds, attempt, {64, 8 * 1024 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::etcd_backup
