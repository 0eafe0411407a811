#include "node/storage/etcd_files/replay.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "node/auth/errors.h"
#include "node/auth/rights.h"
#include "node/base/base64.h"
#include "node/base/limits.h"
#include "node/base/protobuf.h"
#include "node/base/text.h"
#include "node/kv/footprint.h"
#include "node/kv/layout.h"
#include "node/kv/store.h"
#include "node/storage/etcd_files/errors.h"
#include "node/wire/etcd_codec.h"

namespace aspen::etcd_files {
namespace {

// The fields of InternalRaftRequest.
namespace tags {
constexpr std::uint32_t id = 1;
constexpr std::uint32_t v2 = 2;
constexpr std::uint32_t put = 4;
constexpr std::uint32_t delete_range = 5;
constexpr std::uint32_t txn = 6;
constexpr std::uint32_t compaction = 7;
constexpr std::uint32_t lease_grant = 8;
constexpr std::uint32_t lease_revoke = 9;
constexpr std::uint32_t alarm = 10;
constexpr std::uint32_t header = 100;
// Reads, logins, lease checkpoints, and the cluster's version and attributes.
constexpr std::uint32_t without_effect[] = {3,    11,   1012, 1013, 1102, 1106,
                                            1107, 1202, 1300, 1301, 1302, 9900};
}  // namespace tags

using AuthKind = auth::Change::Kind;
constexpr std::pair<std::uint32_t, AuthKind> auth_tags[] = {
    {1000, AuthKind::enable},           {1011, AuthKind::disable},
    {1100, AuthKind::add_user},         {1101, AuthKind::delete_user},
    {1103, AuthKind::change_password},  {1104, AuthKind::grant_role},
    {1105, AuthKind::revoke_role},      {1200, AuthKind::add_role},
    {1201, AuthKind::delete_role},      {1203, AuthKind::grant_permission},
    {1204, AuthKind::revoke_permission}};

// What etcd does with a request before it applies it; `unclear` depends on etcd's version.
enum class Verdict : std::uint8_t { admitted, unclear, rejected };

struct Sender {
  std::string name;
  std::uint64_t auth_revision = 0;
};

template <class Message>
std::optional<kv::Request> decode_as(std::string_view text) {
  Message message;
  if (!message.ParseFromArray(text.data(), static_cast<int>(text.size()))) return std::nullopt;
  return wire::decode(std::move(message));
}

// Nothing if it is malformed or unknown.
std::optional<kv::Request> decode_kv(const ProtoField& field) {
  if (field.tag == tags::put) return decode_as<etcdserverpb::PutRequest>(field.text);
  if (field.tag == tags::txn) return decode_as<etcdserverpb::TxnRequest>(field.text);
  if (field.tag == tags::compaction) return decode_as<etcdserverpb::CompactionRequest>(field.text);
  if (field.tag == tags::delete_range) {
    return decode_as<etcdserverpb::DeleteRangeRequest>(field.text);
  }
  const auto lease = ProtoFields::parse(field.text);
  if (!lease) return std::nullopt;
  const auto first = lease->integer(1);
  if (field.tag == tags::lease_revoke) return kv::LeaseRevokeRequest{first};
  if (field.tag != tags::lease_grant) return std::nullopt;
  // etcd raises a short TTL to 1.5 election timeouts, which is 2 s by default.
  return kv::LeaseGrantRequest{lease->integer(2), std::max<std::int64_t>(first, 2)};
}

// The password of a new user or of a change is left to the caller.
std::optional<auth::Change> decode_auth(AuthKind kind, const ProtoFields& request) {
  auth::Change change{kind};
  const bool of_role = kind >= AuthKind::add_role;
  (of_role ? change.role : change.user) = request.text(1);
  if (kind == AuthKind::grant_role || kind == AuthKind::revoke_role) change.role = request.text(2);
  if (kind == AuthKind::revoke_permission) {
    change.permission = {auth::Mode::read, std::string(request.text(2)),
                         std::string(request.text(3))};
  }
  if (kind == AuthKind::add_user) {
    const auto options = ProtoFields::parse(request.text(3));
    if (!options) return std::nullopt;
    change.no_password = options->number(1) != 0;
  }
  if (kind == AuthKind::grant_permission) {
    const auto given = ProtoFields::parse(request.text(2));
    if (!given || given->number(1) > 2) return std::nullopt;
    change.permission = {static_cast<auth::Mode>(given->number(1)), std::string(given->text(2)),
                         std::string(given->text(3))};
  }
  return change;
}

// What every version of etcd checks of a transaction, for permissions and for the quota. Later ones
// also check nested transactions, and the lease and prev_kv of a put.
kv::Request always_checked(kv::Request request) {
  auto* txn = std::get_if<kv::TxnRequest>(&request);
  if (txn == nullptr) return request;
  for (auto* branch : {&txn->success, &txn->failure}) {
    for (kv::RequestOp& operation : *branch) {
      if (auto* put = std::get_if<kv::PutRequest>(&operation.request)) {
        put->prev_kv = false;
        put->lease = 0;
      } else if (auto* nested = std::get_if<kv::TxnRequest>(&operation.request)) {
        *nested = {};
      }
    }
  }
  return request;
}

// Nobody reads the responses, and Aspen bounds their size. A range still fails its transaction if
// its revision is compacted or in the future.
template <class Variant>
void drop_responses(Variant& request) {
  if (auto* put = std::get_if<kv::PutRequest>(&request)) put->prev_kv = false;
  if (auto* erase = std::get_if<kv::DeleteRangeRequest>(&request)) erase->prev_kv = false;
  if (auto* range = std::get_if<kv::RangeRequest>(&request)) {
    range->range_end.clear();
    range->count_only = true;
  }
  if (auto* txn = std::get_if<kv::TxnRequest>(&request)) {
    for (kv::RequestOp& operation : txn->success) drop_responses(operation.request);
    for (kv::RequestOp& operation : txn->failure) drop_responses(operation.request);
  }
}

class Replayer {
 public:
  Replayer(StateStore& state, kv::Store store, Entropy& entropy)
      : state_(state), store_(std::move(store)), entropy_(entropy) {}

  [[nodiscard]] Result<void> run(const EtcdBackup& database, const WalReader& wal);
  [[nodiscard]] bool has_alarm(kv::AlarmKind kind) const;
  [[nodiscard]] std::uint64_t executed() const noexcept { return executed_; }

 private:
  [[nodiscard]] Result<void> load_alarms(const BoltFile& database);
  [[nodiscard]] Result<void> apply(std::string_view entry);
  [[nodiscard]] Result<void> apply_alarm(std::string_view message);
  [[nodiscard]] Result<void> apply_auth(AuthKind kind, std::string_view message, const Sender& by);
  [[nodiscard]] Result<void> apply_kv(kv::Request request, const Sender& by);
  [[nodiscard]] Verdict check_alarms(const kv::Request& request) const;
  [[nodiscard]] Result<Verdict> check_rights(const kv::Request& request, const Sender& by) const;
  [[nodiscard]] Result<bool> permits(const auth::Rights& rights, const kv::Request& request) const;
  // The outer error ends the conversion; the inner one is the command's own.
  [[nodiscard]] Result<Result<kv::Response>> execute(const kv::Request& request);

  StateStore& state_;
  kv::Store store_;
  Entropy& entropy_;
  std::uint64_t executed_ = 0;
  // Kind and member. They decide what is applied, and stay behind: Aspen raises its own.
  std::set<std::pair<std::uint64_t, std::uint64_t>> alarms_;
};

// The keys are {1: member, 2: kind}.
Result<void> Replayer::load_alarms(const BoltFile& database) {
  return database.walk("alarm", [this](std::string_view key, std::string_view) -> Result<void> {
    const auto alarm = ProtoFields::parse(key);
    if (!alarm) return tl::unexpected(errors::damaged_backend);
    alarms_.emplace(alarm->number(2), alarm->number(1));
    return {};
  });
}

bool Replayer::has_alarm(kv::AlarmKind kind) const {
  return std::ranges::any_of(
      alarms_, [kind](const auto& alarm) { return alarm.first == static_cast<unsigned>(kind); });
}

Result<void> Replayer::apply(std::string_view entry) {
  const auto fields = ProtoFields::parse(entry);
  const auto header = fields ? ProtoFields::parse(fields->text(tags::header)) : std::nullopt;
  if (!fields || !header) return tl::unexpected(errors::damaged_wal);
  if (fields->has(tags::v2)) return {};
  const Sender by{std::string(header->text(2)), header->number(3)};
  std::optional<ProtoField> field;
  fields->each([&field](const ProtoField& each) {
    if (!field && each.tag != tags::id && each.tag != tags::header) field = each;
  });
  if (!field || std::ranges::count(tags::without_effect, field->tag) > 0) return {};
  if (field->tag == tags::alarm) return apply_alarm(field->text);
  for (const auto& [tag, kind] : auth_tags) {
    if (tag == field->tag) return apply_auth(kind, field->text, by);
  }
  std::optional<kv::Request> request = decode_kv(*field);
  if (!request) return tl::unexpected(errors::uncertain);
  return apply_kv(std::move(*request), by);
}

// {1: action, 2: member, 3: kind}
Result<void> Replayer::apply_alarm(std::string_view message) {
  const auto request = ProtoFields::parse(message);
  if (!request) return tl::unexpected(errors::damaged_wal);
  const std::pair alarm(request->number(3), request->number(2));
  if (request->number(1) == etcdserverpb::AlarmRequest::ACTIVATE) alarms_.insert(alarm);
  if (request->number(1) == etcdserverpb::AlarmRequest::DEACTIVATE) alarms_.erase(alarm);
  return {};
}

Result<void> Replayer::apply_auth(AuthKind kind, std::string_view message, const Sender& by) {
  const auth::Caller caller{false, by.name};
  const auto rights = auth::Rights::of(*store_.auth().policy, &caller);
  if (!rights || !rights->admin()) return {};
  const auto request = ProtoFields::parse(message);
  std::optional<auth::Change> change = request ? decode_auth(kind, *request) : std::nullopt;
  if (!request || !change) return tl::unexpected(errors::uncertain);
  bool unhashed = false;  // etcd 3.4 logs the password itself
  if (kind == AuthKind::add_user || kind == AuthKind::change_password) {
    const std::string_view encoded = request->text(kind == AuthKind::add_user ? 4 : 3);
    const auto hash = decode_base64(encoded);
    if (!hash) return tl::unexpected(errors::uncertain);
    change->secret = *hash;
    unhashed = encoded.empty() && !request->text(2).empty() && !change->no_password;
  }
  if (kind == AuthKind::enable) {
    change->secret.resize(auth::token_key_bytes);
    entropy_.fill(std::as_writable_bytes(std::span(change->secret)));
  }
  // Older versions of etcd store a permission whose range is invalid.
  if (kind == AuthKind::grant_permission && !auth::validate(*change)) {
    return tl::unexpected(errors::uncertain);
  }
  if (unhashed && store_.auth().policy->plan(*change)) return tl::unexpected(errors::uncertain);
  const auto outcome = execute(kv::AuthRequest{std::move(*change)});
  if (!outcome) return tl::unexpected(outcome.error());
  if (outcome->has_value()) return {};
  for (const Error& own_limit : {auth::errors::name_too_long, auth::errors::too_many_roles,
                                 auth::errors::too_many_permissions}) {
    if (outcome->error() == own_limit) return tl::unexpected(errors::uncertain);
  }
  return {};
}

Result<void> Replayer::apply_kv(kv::Request request, const Sender& by) {
  const Result<Verdict> allowed = check_rights(request, by);
  if (!allowed) return tl::unexpected(allowed.error());
  const Verdict verdict = std::max(*allowed, check_alarms(request));
  if (verdict == Verdict::unclear) return tl::unexpected(errors::uncertain);
  if (verdict == Verdict::rejected) return {};
  const auto* grant = std::get_if<kv::LeaseGrantRequest>(&request);
  if (grant != nullptr && (grant->id == 0 || grant->ttl_s > limits::lease_seconds_max)) return {};
  drop_responses(request);
  const std::size_t leases = store_.leases();
  auto outcome = execute(request);
  const auto too_large = [&outcome] {
    return outcome && !outcome->has_value() && outcome->error().code == Code::overloaded;
  };
  const auto* erase = std::get_if<kv::DeleteRangeRequest>(&request);
  if (erase != nullptr && too_large()) {
    outcome = execute(kv::EraseRequest{erase->key, erase->range_end});
  }
  if (!outcome) return tl::unexpected(outcome.error());
  // Aspen spreads the end of a very large lease over several revisions.
  const bool partly = std::holds_alternative<kv::LeaseRevokeRequest>(request) &&
                      outcome->has_value() && store_.leases() == leases;
  if (too_large() || partly) return tl::unexpected(errors::uncertain);
  return {};
}

Verdict Replayer::check_alarms(const kv::Request& request) const {
  if (has_alarm(kv::AlarmKind::corrupt)) return Verdict::rejected;
  if (!has_alarm(kv::AlarmKind::no_space) || kv::traits_of(request).frees_space) {
    return Verdict::admitted;
  }
  return kv::traits_of(always_checked(request)).frees_space ? Verdict::unclear : Verdict::rejected;
}

Result<Verdict> Replayer::check_rights(const kv::Request& request, const Sender& by) const {
  const auth::Policy& policy = *store_.auth().policy;
  // etcd checks who may compact before it logs the request.
  if (!policy.enabled() || std::holds_alternative<kv::CompactRequest>(request) ||
      std::holds_alternative<kv::LeaseGrantRequest>(request)) {
    return Verdict::admitted;
  }
  const auth::Caller caller{false, by.name};
  const auto rights = auth::Rights::of(policy, &caller);
  if (rights && by.auth_revision >= policy.settings().revision) {
    const Result<bool> fully = permits(*rights, request);
    if (!fully) return tl::unexpected(fully.error());
    if (*fully) return Verdict::admitted;
    return permits(*rights, always_checked(request)).map([](bool partly) {
      return partly ? Verdict::unclear : Verdict::rejected;
    });
  }
  // The sender may touch no key.
  if (const auto* revoke = std::get_if<kv::LeaseRevokeRequest>(&request)) {
    const kv::layout::RowRange range = kv::layout::attached_rows(revoke->id);
    const auto keys = state_.iterator(range.lower, range.upper);
    keys->seek(range.lower);
    if (!keys->valid()) return keys->status().map([] { return Verdict::admitted; });
    return rights && rights->admin() ? Verdict::unclear : Verdict::rejected;
  }
  const kv::Request checked = always_checked(request);
  const auth::Footprint footprint = kv::footprint_of(checked);
  const bool touches = !footprint.reads.empty() || !footprint.writes.empty();
  return touches || checked == request ? Verdict::rejected : Verdict::unclear;
}

Result<bool> Replayer::permits(const auth::Rights& rights, const kv::Request& request) const {
  const auth::Footprint footprint = kv::footprint_of(request);
  if (!rights.permit(footprint)) return false;
  for (const kv::LeaseId id : footprint.lease_writes) {
    const Result<bool> covered = kv::covers_lease(rights, auth::Mode::write, {state_, id});
    if (!covered || !*covered) return covered;
  }
  return true;
}

// The lease clock stands still, so only etcd's own revokes end leases.
Result<Result<kv::Response>> Replayer::execute(const kv::Request& request) {
  const auth::Caller trusted{true};
  const Entry entry{{store_.applied().term, store_.applied().index + 1},
                    EntryKind::command,
                    kv::encode_command({}, kv::encode_request(request, &trusted))};
  // A request beyond Aspen's bounds does not decode.
  if (!kv::decode_command(entry.payload)) return tl::unexpected(errors::uncertain);
  ++executed_;
  for (;;) {  // a large delete takes several steps
    auto applied = store_.apply({&entry, 1});
    if (!applied) return tl::unexpected(applied.error());
    if (applied->entries == 0) continue;
    return Result<Result<kv::Response>>(tl::in_place, std::move(applied->results.front().response));
  }
}

Result<void> Replayer::run(const EtcdBackup& database, const WalReader& wal) {
  if (const auto loaded = load_alarms(database.database()); !loaded) {
    return tl::unexpected(backend_error(loaded.error()));
  }
  for (Index index = database.applied().index + 1; index <= wal.last().index; index = index + 1) {
    const auto entry = wal.read(index);
    if (!entry) return tl::unexpected(entry.error());
    if (entry->changes_members) continue;
    const Result<void> applied = apply(entry->data);
    if (applied) continue;
    const Error& error = applied.error();
    return fail(error.code, error.what, error == errors::uncertain ? index.value : error.detail);
  }
  return {};
}

// etcd lists its members in the database too. A database that it has never committed lists none.
bool is_of_one_cluster(const EtcdBackup& database, const WalReader& wal) {
  bool any = false;
  bool listed = false;
  const auto read = database.database().walk("members", [&](std::string_view id, std::string_view) {
    any = true;
    listed = listed || parse_number<std::uint64_t>(id, 16) == wal.member_id();
    return Result<void>();
  });
  return read && (listed || (!any && !database.applied().index));
}

}  // namespace

Result<void> replay(const EtcdBackup& database, const WalReader& wal, StateStore& state,
                    Entropy& entropy) {
  auto store = kv::Store::open(state);
  if (!store) return tl::unexpected(store.error());
  Replayer replayer(state, std::move(*store), entropy);
  if (Result<void> done = replayer.run(database, wal); !done) return done;
  if (replayer.has_alarm(kv::AlarmKind::corrupt)) return tl::unexpected(errors::corrupt_alarm);
  return {};
}

Result<Replayed> replay_available(const EtcdBackup& database, const Result<WalReader>& wal,
                                  StateStore& state, Entropy& entropy) {
  if (!wal) return Replayed{0, "its WAL could not be read"};
  if (!continues(*wal, database) || !is_of_one_cluster(database, *wal)) {
    return Replayed{0, "the WAL beside it does not belong to it"};
  }
  auto store = kv::Store::open(state);
  if (!store) return tl::unexpected(store.error());
  Replayer replayer(state, std::move(*store), entropy);
  const Result<void> done = replayer.run(database, *wal);
  if (done && wal->ends_cleanly()) return Replayed{replayer.executed()};
  if (done || done.error() == errors::damaged_wal)
    return Replayed{replayer.executed(), "its WAL is damaged"};
  if (done.error().code != errors::uncertain.code) return tl::unexpected(done.error());
  return Replayed{replayer.executed(), "its WAL has a request that only etcd can apply"};
}

}  // namespace aspen::etcd_files
