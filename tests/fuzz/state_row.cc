// Rows of the state store, one by one. The first byte chooses the decoder. The laws: what is
// accepted comes back, and is within the bounds that the store asserts of it.
#include <array>

#include "node/base/limits.h"
#include "node/kv/layout.h"
#include "node/kv/read_state.h"
#include "node/kv/store.h"
#include "tests/contract/memory_state_store.h"
#include "tests/fuzz/target.h"

namespace aspen::fuzz::state_row {
namespace {

using namespace kv::layout;

constexpr kv::Revision mod = 900;

void check_version_row(std::string_view row) {
  const auto prefix = prefix_of_version_row(row);
  const auto revision = mod_of_version_row(row);
  const auto key = key_of_version_row(row);
  ASPEN_ASSERT(prefix || !key);
  if (!key) return;
  ASPEN_ASSERT(version_prefix(*key) == *prefix);
  if (revision) ASPEN_ASSERT(version_row(*key, *revision) == row);
}

void check_change_row(std::string_view row) {
  if (const auto id = id_of_change_row(row)) ASPEN_ASSERT(change_row(*id) == row);
}

void check_version(std::string_view text) {
  comes_back(
      text, [](std::string_view row) { return decode_version(mod, row); },
      [](const Version& version) {
        return version.tombstone ? encode_tombstone() : encode_version(version.meta, version.value);
      });
}

void check_state(std::string_view text) {
  comes_back(text, kv::parse_state, [](const kv::State& state) { return encode(state); });
}

void check_lease_row(std::string_view row) {
  if (const auto id = id_of_lease_row(row)) ASPEN_ASSERT(lease_row(*id) == row);
}

void check_erased_keys(std::string_view text) {
  comes_back(text, decode_erased_keys, [](const std::vector<ErasedKey>& keys) {
    Writer row;
    for (const ErasedKey& erased : keys) append(row, erased);
    return row.take();
  });
}

void check_change(std::string_view text) {
  if (comes_back(text, decode_change, [](const Change& change) { return encode(change); })) {
    ASPEN_ASSERT(!decode_change(text)->key.empty());
  }
}

void check_lease(std::string_view text) {
  if (comes_back(text, decode_lease, [](const Lease& lease) { return encode(lease); })) {
    ASPEN_ASSERT(decode_lease(text)->ttl_s <= limits::lease_seconds_max);
  }
}

void check_erased_range_row(std::string_view row) {
  const auto revision = revision_of_erased_range_row(row);
  if (revision) ASPEN_ASSERT(erased_range_row(*revision) == row);
}

// The lease, and then a row that may lie among its keys.
void check_attached_row(std::string_view text) {
  Reader in(text);
  const auto id = static_cast<kv::LeaseId>(in.u64());
  const std::string_view row = in.rest();
  const RowRange rows = attached_rows(id);
  if (row < rows.lower || row >= rows.upper) return;
  ASPEN_ASSERT(attached_row(id, key_of_attached_row(row)) == row);
}

void check_config(std::string_view text) {
  contract::MemoryStateStore state;
  StateBatch batch;
  batch.put(config_row, text);
  ASPEN_ASSERT(state.write(batch).has_value());
  const auto config = kv::read_config(state);
  ASPEN_ASSERT(config ? config->has_value() : config.error().code == Code::corrupt);
  if (!config) return;
  ASPEN_ASSERT(kv::replace_config(state, **config).has_value());
  ASPEN_ASSERT(kv::read_config(state) == config);
}

constexpr std::array<void (*)(std::string_view), 13> checks{
    check_version_row,
    check_change_row,
    [](std::string_view text) {
      comes_back(text, decode_meta, [](const Meta& meta) { return encode(meta); });
    },
    check_version,
    check_change,
    check_state,
    check_lease_row,
    check_lease,
    check_erased_keys,
    [](std::string_view text) {
      comes_back(text, decode_row_range, [](const RowRange& range) { return encode(range); });
    },
    check_erased_range_row,
    check_attached_row,
    check_config};

std::vector<std::string> seeds() {
  const Meta meta{3, mod, 4, -7};
  const kv::State plain{{Term(2), Index(9)}, 70, 50, 40, 45, 1, 0, false, {}};
  kv::State leased = plain;
  leased.lease_clock_ms = 7000;
  leased.alarms = {{NodeId(3), kv::AlarmKind::corrupt, true}};
  leased.large_deletes = 2;
  Writer erased;
  append(erased, ErasedKey{8, "key"});
  return {input_of({5}, encode(leased)),
          input_of({6}, lease_row(-7)),
          input_of({7}, encode(Lease{60, 67'000})),
          input_of({0}, version_row(std::string("a\0b", 3), mod)),
          input_of({1}, change_row({mod, 2})),
          input_of({2}, encode(meta)),
          input_of({3}, encode_version(meta, "value")),
          input_of({3}, encode_tombstone()),
          input_of({4}, encode(Change{true, false, 8, "key"})),
          input_of({5}, encode(plain)),
          input_of({8}, erased.view()),
          input_of({9}, encode(version_rows("a", "b"))),
          input_of({10}, erased_range_row(mod)),
          input_of({11}, Writer().u64(7).raw(attached_row(7, "key")).view()),
          input_of({12}, Writer().varint(2).varint(9).raw("members").view())};
}

void attempt(std::string_view input) {
  Reader in(input);
  checks[in.u8() % checks.size()](in.rest());
}

const Target target{"state_row", seeds, attempt};

}  // namespace
}  // namespace aspen::fuzz::state_row
