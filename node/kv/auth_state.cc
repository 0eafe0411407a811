#include "node/kv/auth_state.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "node/auth/codec.h"
#include "node/base/assert.h"
#include "node/base/bytes.h"
#include "node/base/key_prefix.h"
#include "node/kv/cursor.h"
#include "node/kv/layout.h"
#include "node/kv/read_state.h"
#include "node/kv/reading.h"

namespace aspen::kv {
namespace {

constexpr std::string_view settings_row = "us";
constexpr std::string_view user_rows = "uu";
constexpr std::string_view role_rows = "ur";
constexpr std::string_view usage_rows = "uq";
constexpr std::string_view lease_roles_rows = "uo";
constexpr std::size_t id_row_bytes = 2 + 8;

constexpr Error malformed_auth_row{Code::corrupt, "state store: malformed user or role row"};

std::string id_row(std::string_view kind, std::uint64_t id) {
  return std::string(kind) + to_big_endian(id);
}

std::uint64_t id_of_row(std::string_view row) {
  ASPEN_ASSERT(row.size() == id_row_bytes);
  return from_big_endian(row.substr(2));
}

using RowVisitor = std::function<Result<void>(std::string_view row, std::string_view text)>;

Result<void> for_each_row(const StateView& view, std::string_view lower, std::string_view upper,
                          const RowVisitor& visit) {
  ASPEN_ASSERT(lower < upper);
  const auto rows = view.iterator(lower, upper);
  for (rows->seek(lower); rows->valid(); rows->next()) {
    if (Result<void> visited = visit(rows->key(), rows->value()); !visited) return visited;
  }
  return rows->status();
}

template <class T>
Result<void> decode_named(std::string_view row, std::string_view text, std::vector<T>& into) {
  Result<T> value = auth::decode<T>(text);
  if (!value || value->name != row.substr(2)) return tl::unexpected(malformed_auth_row);
  into.push_back(std::move(*value));
  return {};
}

Result<void> decode_auth_row(std::string_view row, std::string_view text, auth::Update& policy,
                             UsageByRole& usage) {
  if (row.starts_with(user_rows)) return decode_named(row, text, policy.users);
  if (row.starts_with(role_rows)) return decode_named(row, text, policy.roles);
  if (row == settings_row) {
    return auth::decode<auth::Settings>(text).map([&](auto&& read) { policy.settings = read; });
  }
  if (row.size() != id_row_bytes) return tl::unexpected(malformed_auth_row);
  if (row.starts_with(lease_roles_rows)) return decode_role_ids(text).map([](auto&&) {});
  if (!row.starts_with(usage_rows)) return tl::unexpected(malformed_auth_row);
  return auth::decode<auth::Usage>(text).map([&](auto&& read) { usage[id_of_row(row)] = read; });
}

Result<UsageChanges> count_usage(const StateView& view, const auth::Update& policy) {
  UsageChanges usage;
  for (const auth::Role& role : policy.roles) {
    const Result<auth::Usage> used =
        role.limits.has_quota() ? measure_usage(view, role.limits.prefix) : auth::Usage();
    if (!used) return tl::unexpected(used.error());
    usage[role.id] = *used;
  }
  const auto count = [&usage](std::string_view row, std::string_view text) {
    ASPEN_ASSERT(row.starts_with(lease_roles_rows));
    return decode_role_ids(text).map([&usage](const std::vector<auth::RoleId>& ids) {
      for (const auth::RoleId id : ids) {
        if (usage.contains(id)) ++usage[id]->leases;
      }
    });
  };
  const Result<void> counted = for_each_row(view, lease_roles_rows, "up", count);
  if (!counted) return tl::unexpected(counted.error());
  ASPEN_ASSERT(usage.size() <= policy.roles.size());
  return usage;
}

}  // namespace

void AuthState::follow(const UsageChanges& changes) {
  for (const auto& [id, now] : changes) {
    ASPEN_ASSERT(!now || (now->bytes >= 0 && now->keys >= 0));
    if (now) usage[id] = *now;
    if (!now) usage.erase(id);
  }
}

Result<AuthState> read_auth(const StateView& view) {
  auth::Update all;
  AuthState state;
  const auto decode = [&](std::string_view row, std::string_view text) {
    return decode_auth_row(row, text, all, state.usage);
  };
  if (const auto read = for_each_row(view, usage_rows, "v", decode); !read) {
    return tl::unexpected(read.error());
  }
  ASPEN_ASSERT(all.deleted_users.empty() && all.deleted_roles.empty());
  state.policy = std::make_shared<auth::Policy>(auth::Policy().with(std::move(all)));
  return state;
}

Result<auth::Settings> read_auth_settings(const StateView& view) {
  const auto row = view.get(settings_row);
  if (!row) return tl::unexpected(row.error());
  return auth::decode<auth::Settings>(row->value_or(""));
}

Result<auth::Fences> read_fences(const StateView& view) {
  const auto row = view.get(layout::fences_row);
  if (!row) return tl::unexpected(row.error());
  auto fences = auth::decode<auth::Fences>(row->value_or(""));
  if (!fences) return fail(Code::corrupt, "state store: the row of fences is missing or malformed");
  return fences;
}

Result<void> check_auth_row(std::string_view row, std::string_view text) {
  ASPEN_ASSERT(row.starts_with('u'));
  auth::Update policy;
  UsageByRole usage;
  return decode_auth_row(row, text, policy, usage);
}

Result<void> replace_auth(StateStore& store, const auth::Update& policy) {
  ASPEN_ASSERT(policy.settings.in_use());
  Result<State> state = read_state(store);
  if (!state) return tl::unexpected(state.error());
  const Result<UsageChanges> usage = count_usage(store, policy);
  if (!usage) return tl::unexpected(usage.error());
  StateBatch batch;
  batch.erase_range(usage_rows, "v");
  write_rows(policy, batch);
  write_rows(*usage, batch);
  state->has_auth = true;
  batch.put(layout::state_row, layout::encode(*state));
  return store.write(batch);
}

Result<void> erase_auth(StateStore& store) {
  Result<State> state = read_state(store);
  if (!state) return tl::unexpected(state.error());
  if (!std::exchange(state->has_auth, false)) return {};
  StateBatch batch;
  batch.erase_range("u", "v");
  batch.put(layout::state_row, layout::encode(*state));
  return store.write(batch);
}

void write_rows(const auth::Update& update, StateBatch& batch) {
  ASPEN_ASSERT(update.settings.in_use());
  batch.put(settings_row, auth::encode(update.settings));
  const std::string users(user_rows);
  const std::string roles(role_rows);
  for (const auth::User& user : update.users) batch.put(users + user.name, auth::encode(user));
  for (const auth::Role& role : update.roles) batch.put(roles + role.name, auth::encode(role));
  for (const std::string& name : update.deleted_users) batch.erase(users + name);
  for (const std::string& name : update.deleted_roles) batch.erase(roles + name);
}

void write_rows(const UsageChanges& changes, StateBatch& batch) {
  for (const auto& [id, now] : changes) {
    if (now) batch.put(id_row(usage_rows, id), auth::encode(*now));
    if (!now) batch.erase(id_row(usage_rows, id));
  }
}

void erase_policy_rows(const auth::Policy& policy, StateBatch& batch) {
  batch.erase(settings_row);
  for (const auth::User* user : policy.users()) batch.erase(std::string(user_rows) + user->name);
  for (const auth::Role* role : policy.roles()) batch.erase(std::string(role_rows) + role->name);
}

void erase_lease_roles_rows(StateBatch& batch) {
  batch.erase_range(lease_roles_rows, "up");
}

std::string lease_roles_row(LeaseId id) {
  return id_row(lease_roles_rows, static_cast<std::uint64_t>(id));
}

std::string encode_role_ids(std::span<const auth::RoleId> ids) {
  Writer out;
  for (const auth::RoleId id : ids) out.varint(id);
  return out.take();
}

Result<std::vector<auth::RoleId>> decode_role_ids(std::string_view text) {
  std::vector<auth::RoleId> ids;
  Reader in(text);
  while (in.ok() && in.left() > 0) ids.push_back(in.varint());
  if (!in.ok()) return tl::unexpected(malformed_auth_row);
  return ids;
}

Result<auth::Usage> measure_usage(const StateView& view, const std::string& prefix,
                                  auth::KeyRange within) {
  ASPEN_ASSERT(!within.key.empty());
  const std::string end = prefix_end(prefix);
  const std::string within_end(within.end.empty() ? std::string(within.key) + '\0' : within.end);
  KeyInterval interval = interval_of(std::max<std::string_view>(prefix, within.key), end);
  const std::string_view upper = interval_of(within.key, within_end).upper;
  if (interval.upper.empty() || (!upper.empty() && upper < interval.upper)) interval.upper = upper;
  auth::Usage usage;
  if (interval.empty()) return usage;
  const Reading reading(view, Reading::Revisions{});
  LatestCursor keys(view, nullptr, interval);
  for (; keys.valid(); keys.next()) {
    ASPEN_ASSERT(keys.key().starts_with(prefix));
    const auto value = keys.meta().and_then([&](const layout::Meta& meta) {
      return reading.value(keys.key(), {meta, std::nullopt});
    });
    if (!value) return tl::unexpected(value.error());
    usage.bytes += static_cast<std::int64_t>(keys.key().size() + value->size());
    ++usage.keys;
  }
  return keys.status().map([&usage] { return usage; });
}

Result<bool> covers_lease(const auth::Rights& rights, auth::Mode mode, const LeaseKeys& keys) {
  if (rights.admin()) return true;
  ASPEN_ASSERT(mode != auth::Mode::read_write);
  const auto forbidden = [&](const auto& entry) {
    const auto& [key, pending] = entry;
    return pending.live && pending.meta.lease == keys.id && !rights.covers(mode, {key, {}});
  };
  const Overlay* overlay = keys.overlay;
  if (overlay != nullptr && std::ranges::any_of(overlay->entries(), forbidden)) return false;
  const layout::RowRange range = layout::attached_rows(keys.id);
  const auto rows = keys.view.iterator(range.lower, range.upper);
  for (rows->seek(range.lower); rows->valid();) {
    const std::string_view key = layout::key_of_attached_row(rows->key());
    const std::optional<std::string_view> end = rights.covered_until(mode, key);
    if (!end && (overlay == nullptr || overlay->find(key) == nullptr)) return false;
    if (end && end->empty()) return true;
    ASPEN_ASSERT(!end || key < *end);
    end ? rows->seek(layout::attached_row(keys.id, *end)) : rows->next();
  }
  return rows->status().map([] { return true; });
}

}  // namespace aspen::kv
