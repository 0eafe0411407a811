#include "node/kv/command_table.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/batch_builder.h"
#include "node/kv/command.h"
#include "node/kv/command_checks.h"
#include "node/kv/command_fields.h"
#include "node/kv/errors.h"
#include "node/kv/field_codec.h"
#include "node/kv/floor.h"
#include "node/kv/validate.h"

namespace aspen::kv {
namespace {

constexpr std::uint8_t tag_none = 0;  // an operation that names nothing
// Replaces the tag of an outermost transaction that is_wide().
constexpr std::uint8_t wide_txn_tag = 14;
// These replace the tag of a command that members before format 9 would apply otherwise.
constexpr std::uint8_t long_name_tag = 20;
constexpr std::uint8_t complete_copy_tag = 21;
constexpr std::uint8_t rotating_replay_tag = 22;
// These replace the tag of a command with the empty prefix, which members before format 10 refuse.
constexpr std::uint8_t whole_fence_tag = 24;
constexpr std::uint8_t whole_fenced_txn_tag = 25;

std::uint8_t replacing_tag(const Request& request) {
  if (const auto* set = std::get_if<FenceRequest>(&request)) {
    if (set->fence.prefix.empty()) return whole_fence_tag;
    const bool completes =
        set->fence.state == auth::Fence::State::restoring && set->fence.frozen_at != 0;
    return completes ? complete_copy_tag : tag_none;
  }
  if (const auto* fenced = std::get_if<FencedTxnRequest>(&request))
    return fenced->prefix.empty() ? whole_fenced_txn_tag : tag_none;
  const auto* replay = std::get_if<ReplayRequest>(&request);
  if (replay != nullptr && replay->rotates_key) return rotating_replay_tag;
  return has_long_name(request) ? long_name_tag : tag_none;
}

constexpr auto always = [](const auto&) { return true; };
constexpr auto never = [](const auto&) { return false; };

// ---- applying; what changes keys or leases is a method of a part of the batch

template <class Part, class Function>
Part& part_with(BatchBuilder& builder, Function Part::*) {
  return builder.part<Part>();
}

template <auto Method, class R>
Result<typename R::Response> method(BatchBuilder& builder, const R& request) {
  return (part_with(builder, Method).*Method)(request);
}

Result<CompactResponse> apply_compact(BatchBuilder& builder, const CompactRequest& request) {
  State& state = builder.state();
  ASPEN_ASSERT(state.compact_revision <= state.revision);
  if (request.revision <= state.compact_revision) return tl::unexpected(errors::compacted);
  if (request.revision > state.revision) return tl::unexpected(errors::future_revision);
  raise_floor(state, request.revision);
  builder.part<FencePart>().prune_floors();
  return CompactResponse{state.revision};
}

// Takes no revision.
Result<AlarmsResponse> apply_alarm(BatchBuilder& builder, const AlarmRequest& request) {
  const Alarm& alarm = request.alarm;
  ASPEN_ASSERT(is_known(alarm.kind));  // the decoder saw to it
  std::vector<Alarm>& alarms = builder.state().alarms;
  const auto there = std::ranges::find_if(alarms, [&alarm](const Alarm& each) {
    return each.member == alarm.member && each.kind == alarm.kind;
  });
  AlarmsResponse response{builder.state().revision, {}};
  if (request.raise) {
    response.alarms.push_back(alarm);
    if (there != alarms.end()) {
      there->found = there->found && alarm.found;
    } else if (alarms.size() < limits::alarms_max) {
      alarms.push_back(alarm);
    } else {
      return tl::unexpected(errors::too_many_alarms);
    }
  } else if (there != alarms.end() && (there->found || !alarm.found)) {
    response.alarms.push_back(*there);
    alarms.erase(there);
  }
  ASPEN_ASSERT(response.alarms.size() <= 1);
  return response;
}

// ---- the table

template <class R>
struct Row {
  std::uint8_t tag;     // the first byte of its encoding; never given to another command
  std::uint8_t format;  // that introduced it: a literal, which never changes
  bool uses_lease_clock = false;
  bool changes_alarms = false;
  bool (*frees_space)(const R&) = never;  // or keeps what there is
  bool (*reads_stored_rows)(const R&) = never;
  Result<void> (*validate)(const R&) = [](const R&) { return Result<void>(); };
  std::size_t (*etcd_size)(const R&) = [](const R&) { return std::size_t{0}; };
  void (*encode)(FieldWriter&, const R&);
  // Fails the reader on whatever `apply` could not take: every member meets what the log holds.
  void (*decode)(FieldReader&, R&);
  // Deterministic. If it fails, its rows are taken back, but not what it did to state().
  Result<typename R::Response> (*apply)(BatchBuilder&, const R&);
};

// clang-format off
constexpr std::tuple command_rows{
  Row<PutRequest>{.tag = 1, .format = 1, .validate = validate, .etcd_size = etcd_size_bytes,
    .encode = put_fields, .decode = put_fields, .apply = method<&KeyPart::put>},
  Row<DeleteRangeRequest>{.tag = 2, .format = 1, .frees_space = always,
    .validate = validate, .etcd_size = etcd_size_bytes,
    .encode = delete_range_fields, .decode = delete_range_fields,
    .apply = method<&KeyPart::delete_range>},
  Row<TxnRequest>{.tag = 3, .format = 1, .frees_space = txn_has_no_put,
    .reads_stored_rows = txn_reads_history, .validate = validate, .etcd_size = etcd_size_bytes,
    .encode = txn_fields, .decode = txn_fields, .apply = method<&KeyPart::txn>},
  Row<CompactRequest>{.tag = 4, .format = 1, .frees_space = always, .etcd_size = etcd_size_bytes,
    .encode = compact_fields, .decode = compact_fields, .apply = apply_compact},
  Row<RangeRequest>{.tag = 5, .format = 1,
    .reads_stored_rows = range_reads_history, .validate = validate, .etcd_size = etcd_size_bytes,
    .encode = range_fields, .decode = range_fields, .apply = method<&KeyPart::range>},
  Row<LeaseGrantRequest>{.tag = 6, .format = 2, .uses_lease_clock = true,
    .validate = validate_lease_grant, .encode = lease_grant_fields, .decode = lease_grant_fields,
    .apply = method<&LeasePart::grant>},
  Row<LeaseRevokeRequest>{.tag = 7, .format = 2, .uses_lease_clock = true, .frees_space = always,
    .reads_stored_rows = always, .encode = lease_revoke_fields, .decode = lease_revoke_fields,
    .apply = method<&KeyPart::revoke>},
  // Counts as freeing space: no client must lose its lease because a disk is full.
  Row<LeaseRenewRequest>{.tag = 8, .format = 2, .uses_lease_clock = true, .frees_space = always,
    .encode = lease_renew_fields, .decode = lease_renew_fields,
    .apply = method<&BatchBuilder::renew>},
  Row<LeaseClockRequest>{.tag = 9, .format = 2, .uses_lease_clock = true, .frees_space = always,
    .reads_stored_rows = always, .encode = no_fields, .decode = no_fields,
    .apply = [](BatchBuilder& builder, const auto&) { return builder.end_leases(); }},
  // Store::erase_some() applies it, in as many batches as it needs.
  Row<EraseRequest>{.tag = 10, .format = 2, .frees_space = always, .validate = validate_erase,
    .etcd_size = etcd_size_bytes, .encode = erase_fields, .decode = erase_fields,
    .apply = [](auto&, const auto&) -> Result<DeleteRangeResponse> { ASPEN_UNREACHABLE(); }},
  Row<AlarmRequest>{.tag = 11, .format = 2, .changes_alarms = true, .frees_space = always,
    .validate = validate_alarm, .encode = alarm_fields, .decode = alarm_fields,
    .apply = apply_alarm},
  // Counts as freeing space: an administrator must be able to stop the user who fills the store.
  Row<AuthRequest>{.tag = 12, .format = 4, .frees_space = always,
    // A new user or password begins a batch too, so that watches can tell the two apart.
    .reads_stored_rows = [](const AuthRequest& m) {
      return m.change.limits.has_quota() || m.change.kind == auth::Change::Kind::add_user ||
             m.change.kind == auth::Change::Kind::change_password; },
    .validate = [](const AuthRequest& m) { return auth::validate(m.change); },
    .encode = encode_auth, .decode = decode_auth, .apply = method<&BatchBuilder::change_auth>},
  // Counts as freeing space: a full disk must not keep a prefix fenced.
  Row<FenceRequest>{.tag = 15, .format = 7, .uses_lease_clock = true, .frees_space = always,
    .reads_stored_rows = always, .validate = validate_fence,
    .encode = fence_fields, .decode = fence_fields, .apply = method<&FencePart::set_fence>},
  Row<FencedTxnRequest>{.tag = 16, .format = 7,
    .frees_space = [](const FencedTxnRequest& m) { return txn_has_no_put(m.txn); },
    .reads_stored_rows = [](const FencedTxnRequest& m) { return txn_reads_history(m.txn); },
    .validate = validate_fenced_txn, .etcd_size = fenced_txn_bytes,
    .encode = fenced_txn_fields, .decode = fenced_txn_fields,
    .apply = [](BatchBuilder& builder, const FencedTxnRequest& m) {
      return builder.part<KeyPart>().txn(m.txn); }},
  // Counts as freeing space: a full cluster can be switched over.
  Row<RoleRequest>{.tag = 17, .format = 8, .uses_lease_clock = true, .frees_space = always,
    .reads_stored_rows = always, .validate = validate_role_change,
    .encode = role_fields, .decode = role_fields, .apply = method<&ReplayPart::change_role>},
  Row<ReplayRequest>{.tag = 18, .format = 8, .uses_lease_clock = true,
    .frees_space = [](const ReplayRequest& m) { return m.frees_space; },
    .reads_stored_rows = always, .validate = validate_replay,
    .etcd_size = [](const ReplayRequest& m) { return m.data.size(); },
    .encode = replay_fields, .decode = replay_fields, .apply = method<&ReplayPart::replay>},
  // Store::erase_some() applies this one too.
  Row<ReplayEraseRequest>{.tag = 19, .format = 8, .frees_space = always,
    .validate = [](const ReplayEraseRequest& m) { return validate_erase(m.erase); },
    .encode = replay_erase_fields, .decode = replay_erase_fields,
    .apply = [](auto&, const auto&) -> Result<DeleteRangeResponse> { ASPEN_UNREACHABLE(); }},
};
// clang-format on

template <class R>
constexpr const Row<R>& row_of = std::get<Row<R>>(command_rows);

static_assert(std::tuple_size_v<decltype(command_rows)> == std::variant_size_v<Request>,
              "every alternative of kv::Request needs a row");

// Calls `use(row, request)` with the request's own row and type. The row is a constant there, so
// the compiler calls its functions directly.
template <class Use>
auto with_row(const Request& request, Use use) {
  return std::visit([&use]<class R>(const R& one) { return use(row_of<R>, one); }, request);
}

// `to` is a Request, or an operation of a transaction.
template <class R, class Variant>
void read_as(FieldReader& io, Variant& to) {
  row_of<R>.decode(io, to.template emplace<R>());
}

template <class R>
void write_tagged(FieldWriter& io, const R& request) {
  io.byte(row_of<R>.tag);
  row_of<R>.encode(io, request);
}

void write_tagged(FieldWriter& io, std::monostate /*operation*/) {
  io.byte(tag_none);
}

void read_wide_txn(FieldReader& io, Request& to) {
  io.operations_max = limits::txn_operations_ceiling;
  read_as<TxnRequest>(io, to);
  io.require(is_wide(std::get<TxnRequest>(to)));
}

void read_rotating_replay(FieldReader& io, Request& to) {
  read_as<ReplayRequest>(io, to);
  std::get<ReplayRequest>(to).rotates_key = true;
}

// What is known of a command before it is decoded.
struct TagEntry {
  std::uint8_t format = 0;  // 0: no command has the tag
  void (*decode)(FieldReader&, Request&) = nullptr;
};

// Built at compile time: an assertion that fails here fails the build.
constexpr auto entries_by_tag = [] {
  std::array<TagEntry, UINT8_MAX + 1> entries{};
  entries[wide_txn_tag] = {command_format_large, read_wide_txn};
  entries[long_name_tag] = {9, read_as<AuthRequest>};
  entries[complete_copy_tag] = {9, read_as<FenceRequest>};
  entries[rotating_replay_tag] = {9, read_rotating_replay};
  entries[whole_fence_tag] = {10, read_as<FenceRequest>};
  entries[whole_fenced_txn_tag] = {10, read_as<FencedTxnRequest>};
  const auto add = [&entries]<class R>(const Row<R>& row) {
    ASPEN_ASSERT(row.tag != tag_none && row.tag != caller_tag && entries[row.tag].format == 0);
    entries[row.tag] = {row.format, read_as<R>};
  };
  std::apply([&add](const auto&... rows) { (add(rows), ...); }, command_rows);
  return entries;
}();
static_assert(std::ranges::max(entries_by_tag, {}, &TagEntry::format).format ==
                  newest_command_format,
              "newest_command_format is the highest format of a row");

}  // namespace

// ---- the operations of a transaction, which have the tags of the commands

void operation_fields(FieldWriter& io, const RequestOp& operation) {
  std::visit([&io](const auto& one) { write_tagged(io, one); }, operation.request);
}

void operation_fields(FieldReader& io, RequestOp& operation) {
  const std::uint8_t tag = io.in.u8();
  auto& to = operation.request;
  if (tag == row_of<PutRequest>.tag) return read_as<PutRequest>(io, to);
  if (tag == row_of<DeleteRangeRequest>.tag) return read_as<DeleteRangeRequest>(io, to);
  if (tag == row_of<RangeRequest>.tag) return read_as<RangeRequest>(io, to);
  if (tag == row_of<TxnRequest>.tag) return read_as<TxnRequest>(io, to);
  io.require(tag == tag_none);
}

// ---- look-ups

CommandTraits traits_of(const Request& request) {
  return with_row(request, [](const auto& row, const auto& one) {
    return CommandTraits{row.format, row.frees_space(one), row.uses_lease_clock, row.changes_alarms,
                         std::is_same_v<decltype(one), const LeaseRenewRequest&>};
  });
}

Result<void> validate(const Request& request) {
  return with_row(request, [](const auto& row, const auto& one) { return row.validate(one); });
}

std::size_t etcd_size_bytes(const Request& request) {
  return with_row(request, [](const auto& row, const auto& one) { return row.etcd_size(one); });
}

std::string encode_request(const Request& request, const auth::Caller* caller) {
  FieldWriter io;
  const std::string front = caller == nullptr ? std::string() : encode_caller(*caller);
  // Enough for ordinary requests, so that a value is not copied again as the text grows.
  constexpr std::size_t slack_bytes = 64;
  io.out.reserve(front.size() + etcd_size_bytes(request) + slack_bytes);
  io.out.raw(front);
  if (const auto* txn = std::get_if<TxnRequest>(&request); txn != nullptr && is_wide(*txn)) {
    io.byte(wide_txn_tag);
    txn_fields(io, *txn);
  } else if (const std::uint8_t tag = replacing_tag(request); tag != tag_none) {
    ASPEN_ASSERT(entries_by_tag[tag].format > traits_of(request).format);
    io.byte(tag);
    with_row(request, [&io](const auto& row, const auto& one) { row.encode(io, one); });
  } else {
    std::visit([&io](const auto& one) { write_tagged(io, one); }, request);
  }
  ASPEN_ASSERT(io.out.size() > 0);
  return io.out.take();
}

Result<Request> decode_request(std::string_view text, const Bytes* source) {
  ASPEN_ASSERT(source == nullptr || source->size() >= text.size());
  FieldReader io{{Reader(text)}};
  io.source = source;
  const std::uint8_t tag = io.in.u8();
  const TagEntry& entry = entries_by_tag[tag];
  Request request;
  io.require(entry.format != 0);
  if (io.in.ok()) entry.decode(io, request);
  const bool replaces = (tag >= long_name_tag && tag <= rotating_replay_tag) ||
                        tag == whole_fence_tag || tag == whole_fenced_txn_tag;
  io.require(replacing_tag(request) == (replaces ? tag : tag_none));
  if (!io.in.done()) return fail(Code::corrupt, "malformed request in a command");
  return request;
}

std::uint8_t command_format_of(std::string_view encoded_request) noexcept {
  ASPEN_ASSERT(!encoded_request.empty());
  const bool large =
      command_header_bytes + encoded_request.size() > limits::ordinary_entry_bytes_max;
  Reader in(encoded_request);
  const std::uint8_t tag = in.u8();
  const std::uint8_t least = large ? command_format_large : std::uint8_t{0};
  if (tag != caller_tag) return std::max(least, entries_by_tag[tag].format);
  static_cast<void>(in.bytes());
  return std::max({least, command_format_auth, entries_by_tag[in.u8()].format});
}

bool is_erase(std::string_view encoded_request) noexcept {
  ASPEN_ASSERT(!encoded_request.empty());
  Reader in(encoded_request);
  std::uint8_t tag = in.u8();
  if (tag == caller_tag) {
    static_cast<void>(in.bytes());
    tag = in.u8();
  }
  return tag == row_of<EraseRequest>.tag || tag == row_of<ReplayEraseRequest>.tag;
}

bool reads_stored_rows(const Request& request) {
  return with_row(request,
                  [](const auto& row, const auto& one) { return row.reads_stored_rows(one); });
}

Result<Response> apply_request(BatchBuilder& builder, const Request& request) {
  return with_row(request, [&builder](const auto& row, const auto& one) -> Result<Response> {
    auto response = row.apply(builder, one);
    if (!response) return tl::unexpected(response.error());
    return Response(std::move(*response));
  });
}

}  // namespace aspen::kv
