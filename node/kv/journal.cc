#include "node/kv/journal.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/auth/codec.h"
#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/kv/auth_state.h"
#include "node/kv/field_codec.h"

namespace aspen::kv {
namespace {

constexpr auto journal_fields = [](auto& io, auto& m) {
  constexpr std::size_t items_max = std::size_t{1} << 22U;
  constexpr auto name = [](auto& same, auto& text) { same(text); };
  io.byte(m.kind);
  io(m.revision, m.timeline, m.index, m.unix_ms, m.gap_from);
  io.list(m.leases, items_max, replicated_lease_fields);
  io.flags(m.has_fences, m.on_standby);
  io(m.fences, m.policy, m.policy_base);
  io.list(m.deleted_users, items_max, name);
  io.list(m.deleted_roles, items_max, name);
  io(m.earliest_ms);
  io.require(m.kind <= JournalEntry::Kind::demotion && m.revision > 0 && m.unix_ms >= 0);
};

}  // namespace

void JournalEntry::set_policy(auth::Update update, std::uint64_t base) {
  update.settings.token_key.clear();
  policy = auth::encode(update);
  policy_base = base;
  deleted_users = std::move(update.deleted_users);
  deleted_roles = std::move(update.deleted_roles);
}

std::string encode(const JournalEntry& entry) {
  FieldWriter io;
  journal_fields(io, entry);
  return io.out.take();
}

Result<std::vector<JournalEntry>> decode_journal(std::string_view text) {
  FieldReader io{{Reader(text)}};
  std::vector<JournalEntry> entries;
  while (io.in.ok() && io.in.left() > 0) {
    journal_fields(io, entries.emplace_back());
    for (const ReplicatedLease& each : entries.back().leases)
      io.require(decode_role_ids(each.roles).has_value());
  }
  if (!io.in.ok())
    return fail(Code::corrupt, "the journal of leases, users and fences is malformed");
  return entries;
}

void Journal::restart(JournalPosition start) {
  start_ = start;
  items_.clear();
  bytes_ = 0;
}

void Journal::add(const JournalEntry& entry) {
  ASPEN_ASSERT(entry.index >= start_.index && entry.revision >= start_.revision);
  items_.push_back({{entry.index, entry.revision}, !entry.policy.empty(), encode(entry)});
  bytes_ += sizeof(Item) + items_.back().encoded.capacity();
  for (; bytes_ > bytes_max; items_.pop_front()) {
    start_ = items_.front().position;
    bytes_ -= sizeof(Item) + items_.front().encoded.capacity();
  }
}

JournalPage Journal::read(JournalPosition after, Index applied) const {
  const auto is_known = [after](const JournalPosition& each) {
    return after.index != 0 ? each.index <= after.index : each.revision < after.revision;
  };
  JournalPage page{applied.value, start_.index == 0 || is_known(start_)};
  if (!page.complete) return page;
  for (auto at = std::ranges::partition_point(items_, is_known, &Item::position);
       at != items_.end(); ++at) {
    page.entries += at->encoded;
    page.has_users = page.has_users || at->has_users;
  }
  return page;
}

}  // namespace aspen::kv
