#include "node/storage/snapshot/changes_file.h"

#include <algorithm>
#include <utility>

#include "node/base/assert.h"
#include "node/base/checksum.h"
#include "node/crypto/sha256.h"
#include "node/port/files.h"

namespace aspen::snapshot {
namespace {

constexpr std::size_t sum_bytes = sizeof(crypto::Digest);
constexpr std::size_t kind_bytes = changes_magic.size() + sizeof(changes_format);

// Revisions and times are positive.
std::uint64_t unsigned_of(std::int64_t number) {
  ASPEN_ASSERT(number >= 0);
  return static_cast<std::uint64_t>(number);
}

tl::unexpected<Error> malformed(std::size_t at) {
  return fail(Code::corrupt, "the change log is malformed", at);
}

std::int64_t get_number(Reader& in) {
  const auto number = static_cast<std::int64_t>(in.varint());
  if (number < 0) in.fail();
  return number;
}

std::vector<Sighting> get_sightings(Reader& in, std::int64_t last) {
  std::vector<Sighting> sightings;
  const std::uint64_t count = in.varint();
  if (count > in.left()) in.fail();
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
    const std::int64_t unix_ms = get_number(in);
    const Sighting sighting{unix_ms, get_number(in)};
    const bool sound = sighting.revision <= last &&
                       (sightings.empty() || sightings.back().revision <= sighting.revision);
    if (!sound) in.fail();
    sightings.push_back(sighting);
  }
  return sightings;
}

std::vector<Lease> get_leases(Reader& in) {
  std::vector<Lease> leases;
  const std::uint64_t count = in.varint();
  if (count > in.left()) in.fail();
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
    const auto id = static_cast<std::int64_t>(in.u64());
    leases.push_back({id, get_number(in)});
    if (id == 0) in.fail();
  }
  return leases;
}

// Stored change logs have the journal as a policy, and a standby of 0.5.0 looks for it there: one
// without a time, users or roles, whose token key is the journal.
constexpr std::string_view journal_before("\1\0", 2);
constexpr std::string_view journal_after("\0\0", 2);

void get_policies(Reader& in, ChangesHead& head) {
  Reader all(in.bytes());
  while (all.ok() && all.left() > 0) {
    const std::int64_t unix_ms = get_number(all);
    const std::string_view text = all.bytes();
    if (Reader policy(text); unix_ms == 0 && policy.raw(journal_before.size()) == journal_before) {
      head.journal = {std::string(policy.bytes()), policy.u8() == 1};
      if (policy.rest() != journal_after) all.fail();
    } else {
      head.policies.push_back({unix_ms, std::string(text)});
    }
  }
  if (!all.ok()) in.fail();
}

// Of a head that may be cut off.
bool has_only_journal(Reader& in) {
  const ChangesHead head{ClusterId(in.u64()), get_number(in), get_number(in), {}, {}, {}, {}};
  get_sightings(in, head.last);
  get_leases(in);
  const std::uint64_t policies_bytes = in.varint();
  const std::size_t left = in.left();
  const bool is_journal = in.varint() == 0;
  const std::uint64_t first_bytes = in.varint();
  return in.ok() && is_journal && first_bytes + left - in.left() == policies_bytes;
}

// Behind `before`, the last one. Fails the reader if it is none.
Change get_change(Reader& in, const Change& before, const ChangesHead& head) {
  Change change;
  ASPEN_ASSERT(before.revision >= head.after && before.revision <= head.last);
  const std::uint64_t step = in.varint();
  const std::uint64_t revisions = step >> 1U;
  change.deletes = (step & 1U) != 0;
  const bool first = before.key.empty();
  if (revisions > unsigned_of(head.last - before.revision) || (first && revisions == 0)) in.fail();
  if (!in.ok()) return change;
  change.revision = before.revision + static_cast<std::int64_t>(revisions);
  change.number = revisions == 0 ? before.number + 1 : 0;
  change.key = in.bytes();
  if (change.key.empty()) in.fail();
  if (change.deletes || !in.ok()) return change;
  change.value = in.bytes();
  const std::int64_t age = get_number(in);
  change.create_revision = change.revision - age;
  change.version = get_number(in);
  const std::uint64_t lease = in.varint();
  if (age >= change.revision || change.version == 0 || lease > head.leases.size()) in.fail();
  if (!in.ok()) return change;
  if (lease > 0) change.lease = head.leases[lease - 1].id;
  ASPEN_ASSERT(change.create_revision > 0 && change.create_revision <= change.revision);
  return change;
}

}  // namespace

// ---- writer

ChangesWriter::ChangesWriter(ClusterId cluster, std::int64_t after, std::size_t expected_bytes)
    : cluster_(cluster), after_(after), revision_(after) {
  ASPEN_ASSERT(after >= 0);
  changes_.reserve(expected_bytes);
}

std::uint64_t ChangesWriter::number_of(std::int64_t lease) {
  if (lease == 0) return 0;
  const auto [at, is_new] = lease_numbers_.try_emplace(lease, leases_.size() + 1);
  if (is_new) leases_.push_back({lease, 0});
  return at->second;
}

void ChangesWriter::add(const Change& change) {
  ASPEN_ASSERT(change.revision > after_ && change.revision >= revision_);
  ASPEN_ASSERT(!change.key.empty());
  const std::uint64_t revisions = unsigned_of(change.revision - revision_);
  changes_.varint(revisions << 1U | (change.deletes ? 1U : 0U)).bytes(change.key);
  if (revisions > 0) deleted_.clear();
  if (change.deletes) {
    deleted_.push_back(checksum64(change.key));
  } else {
    if (std::ranges::count(deleted_, checksum64(change.key)) > 0) {
      format_ = std::max(format_, changes_format_rewrites);
    }
    ASPEN_ASSERT(change.create_revision > 0 && change.version > 0);
    changes_.bytes(change.value).varint(unsigned_of(change.revision - change.create_revision));
    changes_.varint(unsigned_of(change.version)).varint(number_of(change.lease));
  }
  revision_ = change.revision;
  ++count_;
}

void ChangesWriter::add(const SeenPolicy& policy) {
  policies_.varint(unsigned_of(policy.unix_ms)).bytes(policy.encoded);
  format_ = changes_format;
}

std::string ChangesWriter::finish(std::int64_t last, const std::vector<Sighting>& sightings,
                                  const ArchivedJournal& journal) const {
  ASPEN_ASSERT(last >= revision_);
  Writer head;
  const bool has_journal = !journal.entries.empty() || journal.complete;
  const std::uint32_t format = has_journal ? changes_format : format_;
  head.raw(changes_magic).u32(format).u64(cluster_.value);
  head.varint(unsigned_of(after_)).varint(unsigned_of(last)).varint(sightings.size());
  for (const Sighting& sighting : sightings) {
    ASPEN_ASSERT(sighting.revision <= last);
    head.varint(unsigned_of(sighting.unix_ms)).varint(unsigned_of(sighting.revision));
  }
  head.varint(leases_.size());
  for (const Lease& lease : leases_) {
    head.u64(static_cast<std::uint64_t>(lease.id)).varint(unsigned_of(lease.ttl_s));
  }
  Writer policies;
  if (has_journal)
    policies.varint(0).bytes(Writer()
                                 .raw(journal_before)
                                 .bytes(journal.entries)
                                 .u8(journal.complete ? 1 : 0)
                                 .raw(journal_after)
                                 .view());
  if (format >= changes_format) head.bytes(policies.raw(policies_.view()).view());
  Writer file;
  file.reserve(head.size() + changes_.size() + sum_bytes);
  file.raw(head.view()).raw(changes_.view());
  const crypto::Digest sum = crypto::sha256(file.view());
  file.raw(crypto::view(sum));
  return file.take();
}

// ---- reader

Result<ChangesFile> ChangesFile::decode(std::string text) {
  const std::string_view whole = text;
  Reader kind(whole);
  if (kind.raw(changes_magic.size()) != changes_magic) {
    return fail(Code::unsupported, "the file is not a change log");
  }
  const std::uint32_t format = kind.u32();
  if (format > changes_format) {
    return fail(Code::unsupported, "the change log has a newer format than this release supports",
                format);
  }
  if (whole.size() < kind_bytes + sum_bytes) {
    return fail(Code::corrupt, "the change log is truncated", whole.size());
  }
  const std::size_t end = whole.size() - sum_bytes;
  if (crypto::view(crypto::sha256(whole.substr(0, end))) != whole.substr(end)) {
    return fail(Code::corrupt, "the change log's checksum does not match", end);
  }
  Reader in(whole.substr(kind_bytes, end - kind_bytes));
  ChangesFile file;
  file.head_.cluster = ClusterId(in.u64());
  file.head_.after = get_number(in);
  file.head_.last = get_number(in);
  if (file.head_.last < file.head_.after) in.fail();
  file.head_.sightings = get_sightings(in, file.head_.last);
  file.head_.leases = get_leases(in);
  if (format >= changes_format) get_policies(in, file.head_);
  if (!in.ok()) return malformed(kind_bytes);
  ASPEN_ASSERT(file.head_.after >= 0 && file.head_.after <= file.head_.last);
  file.changes_at_ = end - in.left();
  ASPEN_ASSERT(file.changes_at_ >= kind_bytes);
  file.text_ = std::move(text);
  return file;
}

Result<ChangesFile> ChangesFile::read(FileSystem& files, const std::string& path) {
  return read_content(files, path).and_then(decode);
}

bool ChangesFile::lacks_policies(FileSystem& files, const std::string& path) {
  const auto file = files.open(path, OpenMode::existing);
  for (const std::size_t bytes : {std::size_t{4} * 1024, std::size_t{256} * 1024}) {
    std::string start(bytes, '\0');
    start.resize(file ? (*file)->read(0, start).value_or(0) : 0);
    Reader in(start);
    if (start.size() < kind_bytes || in.raw(changes_magic.size()) != changes_magic) return false;
    if (in.u32() <= changes_format_rewrites || has_only_journal(in)) return true;
  }
  return false;
}

Result<void> ChangesFile::walk(const std::function<Result<void>(const Change&)>& see) const {
  const std::size_t end = text_.size() - sum_bytes;
  Reader in(std::string_view(text_).substr(changes_at_, end - changes_at_));
  Change change;
  change.revision = head_.after;
  while (in.left() > 0) {
    const std::size_t at = end - in.left();
    change = get_change(in, change, head_);
    if (!in.ok()) return malformed(at);
    if (Result<void> seen = see(change); !seen) return seen;
  }
  ASPEN_ASSERT(change.revision <= head_.last);
  return {};
}

}  // namespace aspen::snapshot
