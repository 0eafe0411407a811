#include "node/kv/command_table.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/kv/batch_builder.h"
#include "node/kv/command.h"
#include "node/kv/errors.h"
#include "node/kv/floor.h"
#include "node/kv/validate.h"

namespace aspen::kv {
namespace {

constexpr std::uint8_t tag_none = 0;  // an operation that names nothing

constexpr std::uint8_t flag_prev_kv = 1;
constexpr std::uint8_t flag_ignore_value = 2;
constexpr std::uint8_t flag_ignore_lease = 4;
constexpr std::uint8_t flag_serializable = 1;
constexpr std::uint8_t flag_keys_only = 2;
constexpr std::uint8_t flag_count_only = 4;
constexpr std::uint8_t flag_physical = 1;
constexpr std::uint8_t flag_raise = 1;
constexpr std::uint8_t flag_found = 2;

// The least that an operation or a compare takes in a message.
constexpr std::size_t item_bytes_min = 1;

std::uint64_t bits(std::int64_t v) {
  return static_cast<std::uint64_t>(v);
}

// Small numbers of either sign stay short.
std::uint64_t zigzag(std::int64_t v) {
  return (bits(v) << 1U) ^ bits(v >> 63U);
}

std::int64_t unzigzag(std::uint64_t v) {
  return static_cast<std::int64_t>((v >> 1U) ^ (~(v & 1U) + 1U));
}

// ---- encoding: the fields that follow the tag

std::uint8_t flag(bool on, std::uint8_t bit) {
  return on ? bit : std::uint8_t{0};
}

std::uint8_t joined(std::uint8_t a, std::uint8_t b, std::uint8_t c) {
  return static_cast<std::uint8_t>(a | b | c);
}

void put_number(Writer& out, std::int64_t v) {
  out.varint(zigzag(v));
}

void encode_one(Writer& out, const PutRequest& m) {
  out.bytes(m.key).bytes(m.value);
  put_number(out, m.lease);
  out.u8(joined(flag(m.prev_kv, flag_prev_kv), flag(m.ignore_value, flag_ignore_value),
                flag(m.ignore_lease, flag_ignore_lease)));
}

void encode_one(Writer& out, const DeleteRangeRequest& m) {
  out.bytes(m.key).bytes(m.range_end).u8(flag(m.prev_kv, flag_prev_kv));
}

void encode_one(Writer& out, const RangeRequest& m) {
  out.bytes(m.key).bytes(m.range_end);
  put_number(out, m.limit);
  put_number(out, m.revision);
  put_number(out, static_cast<std::int32_t>(m.sort_order));
  put_number(out, static_cast<std::int32_t>(m.sort_target));
  out.u8(joined(flag(m.serializable, flag_serializable), flag(m.keys_only, flag_keys_only),
                flag(m.count_only, flag_count_only)));
  put_number(out, m.min_mod_revision);
  put_number(out, m.max_mod_revision);
  put_number(out, m.min_create_revision);
  put_number(out, m.max_create_revision);
}

void encode_one(Writer& out, const CompactRequest& m) {
  put_number(out, m.revision);
  out.u8(flag(m.physical, flag_physical));
}

void encode_one(Writer& out, const LeaseGrantRequest& m) {
  put_number(out, m.id);
  put_number(out, m.ttl_s);
}

void encode_one(Writer& out, const LeaseRevokeRequest& m) {
  put_number(out, m.id);
}

void encode_one(Writer& out, const LeaseRenewRequest& m) {
  ASPEN_ASSERT(m.ids.size() <= limits::lease_renewals_max);
  out.varint(m.ids.size());
  for (const LeaseId id : m.ids) put_number(out, id);
}

void encode_one(Writer& out, const EraseRequest& m) {
  out.bytes(m.key).bytes(m.range_end);
}

void encode_one(Writer& out, const AlarmRequest& m) {
  const int flags = flag(m.raise, flag_raise) | flag(m.alarm.found, flag_found);
  out.u8(static_cast<std::uint8_t>(flags)).varint(m.alarm.member.value);
  out.u8(static_cast<std::uint8_t>(m.alarm.kind));
}

void encode_compare(Writer& out, const Compare& m) {
  put_number(out, static_cast<std::int32_t>(m.result));
  put_number(out, static_cast<std::int32_t>(m.target));
  out.bytes(m.key).bytes(m.range_end);
  put_number(out, m.number);
  out.bytes(m.value);
}

void encode_operation(Writer& out, const RequestOp& operation);

// Depth: that of the request, which validate() bounds.
void encode_one(Writer& out, const TxnRequest& m) {
  out.varint(m.compare.size());
  for (const Compare& compare : m.compare) encode_compare(out, compare);
  for (const auto* branch : {&m.success, &m.failure}) {
    out.varint(branch->size());
    for (const RequestOp& operation : *branch) encode_operation(out, operation);
  }
}

// ---- decoding

std::int64_t get_number(Reader& in) {
  return unzigzag(in.varint());
}

std::int32_t get_enum(Reader& in) {
  const std::int64_t v = get_number(in);
  if (v < INT32_MIN || v > INT32_MAX) in.fail();
  return static_cast<std::int32_t>(v);
}

std::string get_text(Reader& in) {
  return std::string(in.bytes());
}

std::uint8_t get_flags(Reader& in, std::uint8_t all) {
  const std::uint8_t flags = in.u8();
  if (flags > all) in.fail();
  return flags;
}

// Of operations or compares: at most what validate() lets pass, and what the rest of the input can
// hold. A few bytes must not become an object each without bound.
std::size_t get_count(Reader& in) {
  const std::uint64_t count = in.varint();
  if (count > limits::txn_operations_max || count > in.left() / item_bytes_min) in.fail();
  return in.ok() ? static_cast<std::size_t>(count) : 0;
}

PutRequest get_put(Reader& in) {
  PutRequest m;
  m.key = get_text(in);
  m.value = get_text(in);
  m.lease = get_number(in);
  const std::uint8_t flags = get_flags(in, flag_prev_kv | flag_ignore_value | flag_ignore_lease);
  m.prev_kv = (flags & flag_prev_kv) != 0;
  m.ignore_value = (flags & flag_ignore_value) != 0;
  m.ignore_lease = (flags & flag_ignore_lease) != 0;
  return m;
}

DeleteRangeRequest get_delete_range(Reader& in) {
  DeleteRangeRequest m;
  m.key = get_text(in);
  m.range_end = get_text(in);
  m.prev_kv = get_flags(in, flag_prev_kv) != 0;
  return m;
}

RangeRequest get_range(Reader& in) {
  RangeRequest m;
  m.key = get_text(in);
  m.range_end = get_text(in);
  m.limit = get_number(in);
  m.revision = get_number(in);
  m.sort_order = static_cast<SortOrder>(get_enum(in));
  m.sort_target = static_cast<SortTarget>(get_enum(in));
  const std::uint8_t flags = get_flags(in, flag_serializable | flag_keys_only | flag_count_only);
  m.serializable = (flags & flag_serializable) != 0;
  m.keys_only = (flags & flag_keys_only) != 0;
  m.count_only = (flags & flag_count_only) != 0;
  m.min_mod_revision = get_number(in);
  m.max_mod_revision = get_number(in);
  m.min_create_revision = get_number(in);
  m.max_create_revision = get_number(in);
  return m;
}

CompactRequest get_compact(Reader& in) {
  CompactRequest m;
  m.revision = get_number(in);
  m.physical = get_flags(in, flag_physical) != 0;
  return m;
}

Compare get_compare(Reader& in) {
  Compare m;
  m.result = static_cast<CompareResult>(get_enum(in));
  m.target = static_cast<CompareTarget>(get_enum(in));
  m.key = get_text(in);
  m.range_end = get_text(in);
  m.number = get_number(in);
  m.value = get_text(in);
  return m;
}

RequestOp get_operation(Reader& in, std::size_t depth_left);

// Precondition: depth_left > 0.
TxnRequest get_txn(Reader& in, std::size_t depth_left) {
  ASPEN_ASSERT(depth_left > 0);
  ASPEN_ASSERT(depth_left <= limits::txn_depth_max);
  TxnRequest m;
  const std::size_t compares = get_count(in);
  for (std::size_t i = 0; i < compares && in.ok(); ++i) m.compare.push_back(get_compare(in));
  for (auto* branch : {&m.success, &m.failure}) {
    const std::size_t operations = get_count(in);
    for (std::size_t i = 0; i < operations && in.ok(); ++i) {
      branch->push_back(get_operation(in, depth_left - 1));
    }
  }
  return m;
}

LeaseGrantRequest get_lease_grant(Reader& in) {
  LeaseGrantRequest m;
  m.id = get_number(in);
  m.ttl_s = get_number(in);
  // A longer one would leave the lease clock's range.
  if (m.id == 0 || m.ttl_s <= 0 || m.ttl_s > limits::lease_seconds_max) in.fail();
  return m;
}

LeaseRenewRequest get_lease_renew(Reader& in) {
  LeaseRenewRequest m;
  const std::uint64_t count = in.varint();
  if (count > limits::lease_renewals_max || count > in.left()) in.fail();
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) m.ids.push_back(get_number(in));
  return m;
}

EraseRequest get_erase(Reader& in) {
  EraseRequest m;
  m.key = get_text(in);
  m.range_end = get_text(in);
  if (m.key.empty()) in.fail();
  return m;
}

AlarmRequest get_alarm(Reader& in) {
  const std::uint8_t flags = get_flags(in, flag_raise | flag_found);
  AlarmRequest m;
  m.raise = (flags & flag_raise) != 0;
  m.alarm.found = (flags & flag_found) != 0;
  m.alarm.member = NodeId(in.varint());
  m.alarm.kind = static_cast<AlarmKind>(in.u8());
  if (!is_known(m.alarm.kind)) in.fail();
  return m;
}

// ---- validation and traits; the checks of a transaction's operations are in validate.cc

Result<void> validate_lease_grant(const LeaseGrantRequest& request) {
  if (request.ttl_s > limits::lease_seconds_max) return tl::unexpected(errors::lease_too_long);
  return {};
}

Result<void> validate_erase(const EraseRequest& request) {
  if (request.key.empty()) return tl::unexpected(errors::empty_key);
  return {};
}

Result<void> validate_alarm(const AlarmRequest& request) {
  if (!is_known(request.alarm.kind)) return tl::unexpected(errors::unknown_alarm);
  return {};
}

// Looks at both branches and at nested transactions. Depth: limits::txn_depth_max.
template <class R>
bool any_operation(const TxnRequest& request, bool (*matches)(const R&)) {
  const auto found = [matches](const RequestOp& operation) {
    if (const auto* one = std::get_if<R>(&operation.request)) return matches(*one);
    const auto* nested = std::get_if<TxnRequest>(&operation.request);
    return nested != nullptr && any_operation(*nested, matches);
  };
  return std::ranges::any_of(request.success, found) || std::ranges::any_of(request.failure, found);
}

constexpr auto always = [](const auto&) { return true; };
constexpr auto never = [](const auto&) { return false; };

bool txn_has_no_put(const TxnRequest& request) {
  return !any_operation<PutRequest>(request, always);
}

bool range_reads_history(const RangeRequest& request) {
  return request.revision > 0;
}

bool txn_reads_history(const TxnRequest& request) {
  return any_operation(request, range_reads_history);
}

// ---- applying; what changes keys or leases is a method of BatchBuilder

template <auto Method, class R>
Result<typename R::Response> method(BatchBuilder& builder, const R& request) {
  return (builder.*Method)(request);
}

Result<CompactResponse> apply_compact(BatchBuilder& builder, const CompactRequest& request) {
  State& state = builder.state();
  ASPEN_ASSERT(state.compact_revision <= state.revision);
  if (request.revision <= state.compact_revision) return tl::unexpected(errors::compacted);
  if (request.revision > state.revision) return tl::unexpected(errors::future_revision);
  raise_floor(state, request.revision);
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
  void (*encode)(Writer&, const R&);
  // Fails the reader on whatever `apply` could not take: every member meets what the log holds.
  R (*decode)(Reader&);
  // Deterministic. If it fails, its rows are taken back, but not what it did to state().
  Result<typename R::Response> (*apply)(BatchBuilder&, const R&);
};

// clang-format off
constexpr std::tuple command_rows{
  Row<PutRequest>{.tag = 1, .format = 1,
    .validate = validate, .etcd_size = etcd_size_bytes,
    .encode = encode_one, .decode = get_put, .apply = method<&BatchBuilder::put>},
  Row<DeleteRangeRequest>{.tag = 2, .format = 1, .frees_space = always,
    .validate = validate, .etcd_size = etcd_size_bytes,
    .encode = encode_one, .decode = get_delete_range, .apply = method<&BatchBuilder::delete_range>},
  Row<TxnRequest>{.tag = 3, .format = 1, .frees_space = txn_has_no_put,
    .reads_stored_rows = txn_reads_history, .validate = validate, .etcd_size = etcd_size_bytes,
    .encode = encode_one, .decode = [](Reader& in) { return get_txn(in, limits::txn_depth_max); },
    .apply = method<&BatchBuilder::txn>},
  Row<CompactRequest>{.tag = 4, .format = 1, .frees_space = always, .etcd_size = etcd_size_bytes,
    .encode = encode_one, .decode = get_compact, .apply = apply_compact},
  Row<RangeRequest>{.tag = 5, .format = 1,
    .reads_stored_rows = range_reads_history, .validate = validate, .etcd_size = etcd_size_bytes,
    .encode = encode_one, .decode = get_range, .apply = method<&BatchBuilder::range>},
  Row<LeaseGrantRequest>{.tag = 6, .format = 2, .uses_lease_clock = true,
    .validate = validate_lease_grant,
    .encode = encode_one, .decode = get_lease_grant, .apply = method<&BatchBuilder::grant>},
  Row<LeaseRevokeRequest>{.tag = 7, .format = 2, .uses_lease_clock = true, .frees_space = always,
    .reads_stored_rows = always,
    .encode = encode_one, .decode = [](Reader& in) { return LeaseRevokeRequest{get_number(in)}; },
    .apply = method<&BatchBuilder::revoke>},
  // Counts as freeing space: no client must lose its lease because a disk is full.
  Row<LeaseRenewRequest>{.tag = 8, .format = 2, .uses_lease_clock = true, .frees_space = always,
    .encode = encode_one, .decode = get_lease_renew, .apply = method<&BatchBuilder::renew>},
  Row<LeaseClockRequest>{.tag = 9, .format = 2, .uses_lease_clock = true, .frees_space = always,
    .reads_stored_rows = always,
    .encode = [](Writer&, const auto&) {}, .decode = [](Reader&) { return LeaseClockRequest{}; },
    .apply = [](BatchBuilder& builder, const auto&) { return builder.end_leases(); }},
  // Store::erase_some() applies it, in as many batches as it needs.
  Row<EraseRequest>{.tag = 10, .format = 2, .frees_space = always,
    .validate = validate_erase, .etcd_size = etcd_size_bytes,
    .encode = encode_one, .decode = get_erase,
    .apply = [](auto&, const auto&) -> Result<DeleteRangeResponse> { ASPEN_UNREACHABLE(); }},
  Row<AlarmRequest>{.tag = 11, .format = 2, .changes_alarms = true, .frees_space = always,
    .validate = validate_alarm, .encode = encode_one, .decode = get_alarm, .apply = apply_alarm},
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

// What is known of a command before it is decoded.
struct TagEntry {
  std::uint8_t format = 0;  // 0: no command has the tag
  Request (*decode)(Reader&) = nullptr;
};

// Built at compile time: an assertion that fails here fails the build.
constexpr auto entries_by_tag = [] {
  // Builds exist that announce formats up to 3 and know no tag above 11. They would claim a new
  // command of such a format, and stop when they apply it.
  constexpr std::uint8_t announced_format_max = 3;
  constexpr std::uint8_t announced_tag_max = 11;
  std::array<TagEntry, UINT8_MAX + 1> entries{};
  const auto add = [&entries]<class R>(const Row<R>& row) {
    ASPEN_ASSERT(row.tag != tag_none && entries[row.tag].format == 0);
    static_assert(row_of<R>.tag <= announced_tag_max || row_of<R>.format > announced_format_max,
                  "a new command needs a new format: see newest_command_format");
    entries[row.tag] = {row.format, [](Reader& in) { return Request(row_of<R>.decode(in)); }};
  };
  std::apply([&add](const auto&... rows) { (add(rows), ...); }, command_rows);
  return entries;
}();
static_assert(std::ranges::max(entries_by_tag, {}, &TagEntry::format).format ==
                  newest_command_format,
              "newest_command_format is the highest format of a row");

// ---- the operations of a transaction, which have the tags of the commands

void encode_operation(Writer& out, const RequestOp& operation) {
  const auto encode = [&out]<class R>(const R& one) {
    if constexpr (std::is_same_v<R, std::monostate>) {
      out.u8(tag_none);
    } else {
      row_of<R>.encode(out.u8(row_of<R>.tag), one);
    }
  };
  std::visit(encode, operation.request);
}

RequestOp get_operation(Reader& in, std::size_t depth_left) {
  ASPEN_ASSERT(depth_left < limits::txn_depth_max);
  const std::uint8_t tag = in.u8();
  if (tag == row_of<PutRequest>.tag) return {get_put(in)};
  if (tag == row_of<DeleteRangeRequest>.tag) return {get_delete_range(in)};
  if (tag == row_of<RangeRequest>.tag) return {get_range(in)};
  if (tag == row_of<TxnRequest>.tag && depth_left > 0) return {get_txn(in, depth_left)};
  if (tag != tag_none) in.fail();
  return {};
}

}  // namespace

// ---- look-ups

CommandTraits traits_of(const Request& request) {
  return with_row(request, [](const auto& row, const auto& one) {
    return CommandTraits{row.format, row.frees_space(one), row.uses_lease_clock,
                         row.changes_alarms};
  });
}

Result<void> validate(const Request& request) {
  return with_row(request, [](const auto& row, const auto& one) { return row.validate(one); });
}

std::size_t etcd_size_bytes(const Request& request) {
  return with_row(request, [](const auto& row, const auto& one) { return row.etcd_size(one); });
}

std::string encode_request(const Request& request) {
  Writer out;
  if (const auto* put = std::get_if<PutRequest>(&request)) {
    out.reserve(put->key.size() + put->value.size() + 32);
  }
  with_row(request, [&out](const auto& row, const auto& one) { row.encode(out.u8(row.tag), one); });
  ASPEN_ASSERT(out.size() > 0);
  return out.take();
}

Result<Request> decode_request(std::string_view text) {
  Reader in(text);
  const TagEntry& entry = entries_by_tag[in.u8()];
  if (entry.format != 0) {
    Request request = entry.decode(in);
    if (in.done()) return request;
  }
  return fail(Code::corrupt, "malformed request in a command");
}

std::uint8_t command_format_of(std::string_view encoded_request) noexcept {
  ASPEN_ASSERT(!encoded_request.empty());
  return entries_by_tag[static_cast<std::uint8_t>(encoded_request.front())].format;
}

bool is_erase(std::string_view encoded_request) noexcept {
  ASPEN_ASSERT(!encoded_request.empty());
  return static_cast<std::uint8_t>(encoded_request.front()) == row_of<EraseRequest>.tag;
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
