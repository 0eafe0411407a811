// A file of changes. The choice: whether its sum is made right first, or no mutation would get past
// it. The laws: a refusal says why; changes come in order, none from outside of the file's
// revisions; and what was read, written again, is read as the same.
#include "node/storage/snapshot/changes_file.h"

#include "node/crypto/sha256.h"
#include "node/kv/journal.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::changes_file {
namespace {

using namespace snapshot;

constexpr int sealed = 1;

std::string sample() {
  ChangesWriter writer(ClusterId(7), 10);
  writer.add({11, 0, false, "a", "1", 11, 1, 0});
  writer.add({13, 0, true, "b", "", 0, 0, 0});
  writer.add({13, 1, false, "c", "", 3, 9, -77});
  writer.add(SeenPolicy{1500, "users"});
  const kv::JournalEntry entry{
      .revision = 12, .leases = {{-77, 30}}, .policy = "p", .deleted_users = {"u"}};
  return writer.finish(15, {{1000, 10}, {2000, 15}}, {kv::encode(entry), true});
}

std::string without_sum(const std::string& file) {
  return file.substr(0, file.size() - sizeof(crypto::Digest));
}

std::vector<std::string> seeds() {
  return {input_of({sealed}, without_sum(sample())), input_of({0}, sample()),
          input_of({sealed}, without_sum(ChangesWriter(ClusterId(7), 0).finish(0, {})))};
}

// The file written again, or nothing if its changes are malformed.
std::string written_again(const ChangesFile& file) {
  const ChangesHead& head = file.head();
  ChangesWriter writer(head.cluster, head.after);
  std::int64_t revision = head.after;
  const auto walked = file.walk([&](const Change& change) {
    ASPEN_ASSERT(change.revision > head.after && change.revision <= head.last);
    ASPEN_ASSERT(change.revision >= revision);
    revision = change.revision;
    writer.add(change);
    return Result<void>();
  });
  if (walked) return writer.finish(head.last, head.sightings);
  ASPEN_ASSERT(!std::string_view(walked.error().what).empty());
  return {};
}

void attempt(std::string_view input) {
  Reader in(input);
  const bool is_sealed = (in.u8() & sealed) != 0;
  std::string text(in.rest());
  if (is_sealed) text += crypto::view(crypto::sha256(text));
  const auto file = ChangesFile::decode(std::move(text));
  if (!file) {
    ASPEN_ASSERT(!std::string_view(file.error().what).empty());
    return;
  }
  if (const auto journal = kv::decode_journal(file->head().journal.entries)) {
    for (const kv::JournalEntry& each : *journal)
      ASPEN_ASSERT(kv::decode_journal(kv::encode(each)).value().at(0) == each);
  }
  const std::string again = written_again(*file);
  if (again.empty()) return;
  const auto second = ChangesFile::decode(again);
  ASPEN_ASSERT(second.has_value());
  ASPEN_ASSERT(second->head().sightings == file->head().sightings);
  ASPEN_ASSERT(written_again(*second) == again);
}

const Target target{"changes_file", seeds, attempt, {64, 64 * 1024}};

}  // namespace
}  // namespace aspen::fuzz::changes_file
