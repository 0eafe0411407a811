#include "node/kv/layout.h"

#include <algorithm>

#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/base/key_prefix.h"
#include "node/base/limits.h"

namespace aspen::kv::layout {
namespace {

// A zero byte inside a key becomes 00 FF; 00 01 ends it. So no escaped key is a prefix of another,
// and escaped keys are ordered as the keys are.
constexpr char escape = '\0';
constexpr char escaped_zero = '\xff';
constexpr char terminator = '\x01';

constexpr std::uint8_t flag_tombstone = 1;
constexpr std::uint8_t flag_superseded = 2;
constexpr std::uint8_t flag_keys = 4;  // many of them

constexpr std::size_t change_row_bytes = 1 + 8 + 4;
constexpr std::size_t erased_range_row_bytes = 1 + 8;
constexpr std::size_t lease_row_bytes = 1 + 8;
constexpr std::size_t attached_prefix_bytes = 1 + 8;

std::uint64_t bits(std::int64_t v) {
  return static_cast<std::uint64_t>(v);
}

std::int64_t signed_of(std::uint64_t v) {
  return static_cast<std::int64_t>(v);
}

void append_escaped(std::string& out, std::string_view key) {
  std::size_t at = 0;
  for (std::size_t zero = key.find(escape); zero != std::string_view::npos;
       zero = key.find(escape, at)) {
    out.append(key.substr(at, zero + 1 - at));
    out.push_back(escaped_zero);
    at = zero + 1;
  }
  out.append(key.substr(at));
  out.push_back(escape);
  out.push_back(terminator);
}

}  // namespace

std::string key_row(std::string_view key) {
  std::string row;
  row.reserve(1 + key.size());
  row.push_back('k');
  row.append(key);
  return row;
}

std::string version_prefix(std::string_view key) {
  std::string row;
  row.reserve(1 + key.size() + 2 + version_suffix_bytes);
  row.push_back('v');
  append_escaped(row, key);
  return row;
}

void append_inverted(std::string& row, Revision mod) {
  row += to_big_endian(~bits(mod));
}

std::string version_row(std::string_view key, Revision mod) {
  ASPEN_ASSERT(mod > 0);
  std::string row = version_prefix(key);
  append_inverted(row, mod);
  return row;
}

std::string change_row(ChangeId id) {
  ASPEN_ASSERT(id.revision >= 0);
  std::string row;
  row.reserve(change_row_bytes);
  row.push_back('r');
  row += to_big_endian(bits(id.revision));
  row += to_big_endian(id.sub, 4);
  return row;
}

std::string superseded_row(ChangeId id) {
  std::string row = change_row(id);
  row.front() = 's';
  return row;
}

std::string erased_range_row(Revision revision) {
  ASPEN_ASSERT(revision >= 0);
  return 'e' + to_big_endian(bits(revision));
}

std::string lease_row(LeaseId id) {
  return 'l' + to_big_endian(bits(id));
}

// With the empty key: the prefix of all rows of the lease.
std::string attached_row(LeaseId id, std::string_view key) {
  std::string row;
  row.reserve(attached_prefix_bytes + key.size());
  row.push_back('a');
  row += to_big_endian(bits(id));
  row.append(key);
  return row;
}

RowRange erased_range_rows(Revision below) {
  return {"e", below > 0 ? erased_range_row(below) : std::string("f")};
}

RowRange superseded_rows(Revision below) {
  return {"s", superseded_row({below, 0})};
}

RowRange lease_rows() {
  return {"l", "m"};
}

RowRange attached_rows(LeaseId id) {
  const std::string prefix = attached_row(id, {});
  // Both bounds are tight, so that a row that is cut short lies among the rows of no lease.
  return {prefix + '\0', prefix_end(prefix)};  // the least key: none is empty
}

RowRange key_rows(std::string_view lower, std::string_view upper) {
  return {key_row(lower), upper.empty() ? std::string("l") : key_row(upper)};
}

RowRange version_rows(std::string_view lower, std::string_view upper) {
  return {version_prefix(lower), upper.empty() ? std::string("w") : version_prefix(upper)};
}

RowRange change_rows(ChangeId from) {
  return {change_row(from), "s"};
}

Result<std::string_view> prefix_of_version_row(std::string_view row) {
  if (row.size() < 1 + 2 + version_suffix_bytes || row[0] != 'v') {
    return fail(Code::corrupt, "state store: malformed version row");
  }
  return row.substr(0, row.size() - version_suffix_bytes);
}

Result<Revision> mod_of_version_row(std::string_view row) {
  const auto prefix = prefix_of_version_row(row);
  if (!prefix) return tl::unexpected(prefix.error());
  const Revision mod = signed_of(~from_big_endian(row.substr(prefix->size())));
  if (mod <= 0) return fail(Code::corrupt, "state store: malformed revision of a version row");
  return mod;
}

Result<std::string> key_of_version_row(std::string_view row) {
  const auto prefix = prefix_of_version_row(row);
  if (!prefix) return tl::unexpected(prefix.error());
  std::string_view rest = prefix->substr(1);
  ASPEN_ASSERT(rest.size() >= 2);  // prefix_of_version_row() saw to it
  if (!rest.ends_with(std::string_view("\0\x01", 2))) {
    return fail(Code::corrupt, "state store: version row without the end of its key");
  }
  rest.remove_suffix(2);
  std::string key;
  key.reserve(rest.size());
  while (!rest.empty()) {
    const std::size_t zero = rest.find(escape);
    if (zero == std::string_view::npos) break;
    if (zero + 1 >= rest.size() || rest[zero + 1] != escaped_zero) {
      return fail(Code::corrupt, "state store: malformed escape in a version row");
    }
    key.append(rest.substr(0, zero + 1));
    rest.remove_prefix(zero + 2);
  }
  key.append(rest);
  ASPEN_ASSERT(key.size() < row.size());
  return key;
}

Result<ChangeId> id_of_change_row(std::string_view row) {
  if (row.size() != change_row_bytes || row[0] != 'r') {
    return fail(Code::corrupt, "state store: malformed change row");
  }
  const ChangeId id{signed_of(from_big_endian(row.substr(1, 8))),
                    static_cast<std::uint32_t>(from_big_endian(row.substr(9)))};
  if (id.revision <= 0) return fail(Code::corrupt, "state store: malformed revision of a change");
  return id;
}

Result<Revision> revision_of_erased_range_row(std::string_view row) {
  const bool sound = row.size() == erased_range_row_bytes && row[0] == 'e';
  const Revision revision = sound ? signed_of(from_big_endian(row.substr(1))) : 0;
  if (revision <= 0) return fail(Code::corrupt, "state store: malformed row of a large delete");
  return revision;
}

Result<LeaseId> id_of_lease_row(std::string_view row) {
  if (row.size() != lease_row_bytes || row[0] != 'l') {
    return fail(Code::corrupt, "state store: malformed lease row");
  }
  return signed_of(from_big_endian(row.substr(1)));
}

Result<LeaseId> id_of_attached_row(std::string_view row) {
  if (row.size() <= attached_prefix_bytes || row[0] != 'a') {
    return fail(Code::corrupt, "state store: malformed row of a key with a lease");
  }
  return signed_of(from_big_endian(row.substr(1, 8)));
}

std::string_view key_of_attached_row(std::string_view row) {
  ASPEN_ASSERT(row.size() > attached_prefix_bytes);
  return row.substr(attached_prefix_bytes);
}

std::string encode(const Meta& meta) {
  ASPEN_ASSERT(meta.create <= meta.mod && meta.version > 0);
  Writer out;
  out.varint(bits(meta.create)).varint(bits(meta.mod));
  out.varint(bits(meta.version)).varint(bits(meta.lease));
  return out.take();
}

Result<Meta> decode_meta(std::string_view text) {
  Reader in(text);
  Meta meta;
  meta.create = signed_of(in.varint());
  meta.mod = signed_of(in.varint());
  meta.version = signed_of(in.varint());
  meta.lease = signed_of(in.varint());
  const bool sound = in.done() && meta.create > 0 && meta.create <= meta.mod && meta.version > 0;
  if (!sound) return fail(Code::corrupt, "state store: malformed key row");
  return meta;
}

std::string encode_version(const Meta& meta, std::string_view value) {
  ASPEN_ASSERT(meta.create <= meta.mod && meta.version > 0);
  Writer out;
  if (!value.empty()) out.reserve(value.size() + 32);
  out.u8(0).varint(bits(meta.create)).varint(bits(meta.version)).varint(bits(meta.lease));
  out.raw(value);
  return out.take();
}

std::string encode_tombstone() {
  return std::string(1, static_cast<char>(flag_tombstone));
}

Result<Version> decode_version(Revision mod, std::string_view text) {
  ASPEN_ASSERT(mod > 0);
  Reader in(text);
  Version version;
  const std::uint8_t flags = in.u8();
  version.tombstone = flags == flag_tombstone;
  version.meta.mod = mod;
  if (version.tombstone) {
    if (!in.done()) return fail(Code::corrupt, "state store: malformed tombstone");
    return version;
  }
  version.meta.create = signed_of(in.varint());
  version.meta.version = signed_of(in.varint());
  version.meta.lease = signed_of(in.varint());
  version.value = in.rest();
  const bool sound = in.ok() && flags == 0 && version.meta.create > 0 &&
                     version.meta.create <= mod && version.meta.version > 0;
  if (!sound) return fail(Code::corrupt, "state store: malformed version");
  ASPEN_ASSERT(version.value.size() < text.size());
  return version;
}

std::string encode(const Change& change) {
  ASPEN_ASSERT(change.previous >= 0);
  Writer out;
  out.reserve(change.key.size() + 16);
  const int flags =
      (change.tombstone ? flag_tombstone : 0) | (change.superseded ? flag_superseded : 0);
  out.u8(static_cast<std::uint8_t>(flags)).varint(bits(change.previous)).raw(change.key);
  return out.take();
}

Result<Change> decode_change(std::string_view text) {
  Reader in(text);
  const std::uint8_t flags = in.u8();
  Change change;
  change.tombstone = (flags & flag_tombstone) != 0;
  change.superseded = (flags & flag_superseded) != 0;
  change.previous = signed_of(in.varint());
  change.key = in.rest();
  const bool sound = in.ok() && flags <= (flag_tombstone | flag_superseded) &&
                     change.previous >= 0 && !change.key.empty();
  if (!sound) return fail(Code::corrupt, "state store: malformed change");
  ASPEN_ASSERT(change.key.size() < text.size());
  return change;
}

void append(Writer& row, const ErasedKey& erased) {
  ASPEN_ASSERT(erased.previous > 0);
  ASPEN_ASSERT(!erased.key.empty());
  if (row.size() == 0) row.u8(flag_tombstone | flag_keys);
  row.varint(bits(erased.previous)).bytes(erased.key);
}

bool holds_erased_keys(std::string_view text) noexcept {
  return !text.empty() && static_cast<std::uint8_t>(text[0]) == (flag_tombstone | flag_keys);
}

Result<std::vector<ErasedKey>> decode_erased_keys(std::string_view text) {
  Reader in(text);
  std::vector<ErasedKey> keys;
  bool sound = in.u8() == (flag_tombstone | flag_keys) && in.left() > 0;
  while (sound && in.left() > 0) {
    ErasedKey erased;
    erased.previous = signed_of(in.varint());
    erased.key = in.bytes();
    sound = in.ok() && erased.previous > 0 && !erased.key.empty();
    keys.push_back(erased);
  }
  if (!sound) return fail(Code::corrupt, "state store: malformed keys of a large delete");
  return keys;
}

std::string encode(const RowRange& versions) {
  ASPEN_ASSERT(versions.lower < versions.upper);
  Writer out;
  out.bytes(versions.lower).bytes(versions.upper);
  return out.take();
}

Result<RowRange> decode_row_range(std::string_view text) {
  Reader in(text);
  RowRange range;
  range.lower = in.bytes();
  range.upper = in.bytes();
  if (in.done() && range.lower < range.upper) return range;
  return fail(Code::corrupt, "state store: malformed range of a large delete");
}

std::string encode(const Lease& lease) {
  ASPEN_ASSERT(lease.ttl_s > 0);
  Writer out;
  out.varint(bits(lease.ttl_s)).varint(lease.ends_ms);
  return out.take();
}

Result<Lease> decode_lease(std::string_view text) {
  Reader in(text);
  Lease lease;
  lease.ttl_s = signed_of(in.varint());
  lease.ends_ms = in.varint();
  const bool sound = in.done() && lease.ttl_s > 0 && lease.ttl_s <= limits::lease_seconds_max;
  if (!sound) return fail(Code::corrupt, "state store: malformed lease");
  return lease;
}

namespace {

void append(Writer& out, const std::vector<Alarm>& alarms) {
  ASPEN_ASSERT(alarms.size() <= limits::alarms_max);
  out.varint(alarms.size());
  for (const Alarm& alarm : alarms) {
    out.varint(alarm.member.value).u8(static_cast<std::uint8_t>(alarm.kind));
    out.u8(alarm.found ? 1 : 0);
  }
}

std::vector<Alarm> read_alarms(Reader& in) {
  const std::uint64_t count = in.varint();
  if (count > limits::alarms_max) in.fail();
  std::vector<Alarm> alarms;
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
    const NodeId member(in.varint());
    const auto kind = static_cast<AlarmKind>(in.u8());
    const std::uint8_t found = in.u8();
    if (!is_known(kind) || found > 1) in.fail();
    alarms.push_back({member, kind, found == 1});
  }
  return alarms;
}

}  // namespace

std::string encode(const State& state) {
  ASPEN_ASSERT(state.revision >= revision_initial);
  ASPEN_ASSERT(state.cleaned_revision <= state.compact_revision);
  Writer out;
  const bool first = state.lease_clock_ms == 0 && !state.erasing && state.alarms.empty() &&
                     state.large_deletes == 0 && !state.has_auth && !state.has_fences &&
                     !state.standby;
  const std::uint32_t unfenced = state.has_auth ? format_auth
                                 : first        ? format_first
                                                : format_leases;
  out.varint(state.standby ? format_number : state.has_fences ? format_fences : unfenced);
  out.varint(state.applied.term.value).varint(state.applied.index.value);
  out.varint(bits(state.revision)).varint(bits(state.compact_revision));
  out.varint(bits(state.cleaned_revision)).varint(bits(state.clean_next_revision));
  out.varint(state.clean_next_sub);
  if (!first) {
    out.varint(state.lease_clock_ms).u8(state.erasing ? 1 : 0);
    append(out, state.alarms);
    out.varint(state.large_deletes);
  }
  if (state.has_fences || state.standby) out.u8(state.has_auth ? 1 : 0);
  if (const auto& standby = state.standby) {
    out.u8(state.has_fences ? 1 : 0).u8(static_cast<std::uint8_t>(standby->role));
    out.varint(standby->sequence).varint(bits(standby->source_revision));
    out.varint(bits(standby->synced_ms));
  }
  return out.take();
}

Result<State> decode_state(std::uint64_t format, std::string_view text) {
  ASPEN_ASSERT(format_first <= format && format <= format_number);
  Reader in(text);
  State state;
  state.applied.term = Term(in.varint());
  state.applied.index = Index(in.varint());
  state.revision = signed_of(in.varint());
  state.compact_revision = signed_of(in.varint());
  state.cleaned_revision = signed_of(in.varint());
  state.clean_next_revision = signed_of(in.varint());
  const std::uint64_t sub = in.varint();
  state.clean_next_sub = static_cast<std::uint32_t>(sub);
  if (format > format_first) {
    state.lease_clock_ms = in.varint();
    const std::uint8_t erasing = in.u8();
    state.erasing = erasing == 1;
    if (erasing > 1) in.fail();
    state.alarms = read_alarms(in);
    state.large_deletes = in.varint();
    state.has_fences = format > format_auth;
    state.has_auth = state.has_fences ? in.u8() != 0 : format == format_auth;
  }
  if (format > format_fences) {
    state.has_fences = in.u8() != 0;
    state.standby = {static_cast<ClusterRole>(in.u8()), in.varint(), signed_of(in.varint()),
                     signed_of(in.varint())};
    if (state.role() > ClusterRole::copying) in.fail();
  }
  const bool sound =
      in.done() && state.revision >= revision_initial && state.compact_revision <= state.revision &&
      state.compact_revision >= compact_revision_initial &&
      state.cleaned_revision <= state.compact_revision && state.clean_next_revision >= 0 &&
      state.clean_next_revision <= std::max<Revision>(state.compact_revision, 0) &&
      sub <= UINT32_MAX;
  if (!sound) return fail(Code::corrupt, "state store: malformed state row");
  return state;
}

}  // namespace aspen::kv::layout
