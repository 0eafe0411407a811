#include "node/actors/store_client/etcd_messages.h"

#include <array>
#include <cstdint>
#include <utility>

#include "node/actors/remote/words.h"
#include "node/base/bytes.h"
#include "node/base/protobuf.h"
#include "node/base/text.h"

namespace aspen::net {

namespace {

constexpr Error malformed_reply{Code::connection_lost, "the store's reply is malformed"};

// ---- requests

// Not compressed, and behind its length.
std::string framed(const ProtoWriter& message) {
  return to_big_endian(message.view().size(), 5).append(message.view());
}

ProtoWriter proto_of(const store::Compare& compare) {
  // Both enumerations have the order of the protocol, and so have the fields of the operand.
  const auto target = static_cast<std::uint8_t>(compare.target);
  ProtoWriter out;
  out.number(1, static_cast<std::uint8_t>(compare.relation)).number(2, target).text(3, compare.key);
  if (compare.target == store::Compare::Target::value) {
    out.bytes(4U + target, compare.value);
  } else {
    out.varint(4U + target, static_cast<std::uint64_t>(compare.number));
  }
  return out;
}

ProtoWriter proto_of(const store::Operation& operation) {
  ProtoWriter inner;
  if (const auto* get = std::get_if<store::Get>(&operation)) {
    inner.text(1, get->key).text(2, get->end).number(3, get->limit);
    if (get->revision) inner.number(4, *get->revision);
    if (get->count_only == true) inner.number(9, 1);
  } else if (const auto* put = std::get_if<store::Put>(&operation)) {
    inner.text(1, put->key).text(2, put->value).number(3, put->lease);
  } else if (const auto* range = std::get_if<store::Delete>(&operation)) {
    inner.text(1, range->key).text(2, range->end);
  }
  ProtoWriter out;
  out.bytes(static_cast<std::uint32_t>(operation.index()) + 1, inner.view());
  return out;
}

GrpcRequest grpc_of(const store::Txn& txn) {
  ProtoWriter out;
  for (const store::Compare& each : txn.when) out.bytes(1, proto_of(each).view());
  for (const store::Operation& each : txn.then) out.bytes(2, proto_of(each).view());
  for (const store::Operation& each : txn.otherwise) out.bytes(3, proto_of(each).view());
  // A member would answer a transaction without operations from its own, possibly stale, state.
  if (txn.then.empty() && txn.otherwise.empty() && !txn.when.empty()) {
    out.bytes(2, proto_of(store::Get{txn.when.front().key}).view());
  }
  return {"/etcdserverpb.KV/Txn", framed(out)};
}
GrpcRequest grpc_of(const store::Grant& grant) {
  return {"/etcdserverpb.Lease/LeaseGrant", framed(ProtoWriter().number(1, grant.ttl.count()))};
}
GrpcRequest grpc_of(const store::Renew& renew) {
  return {"/etcdserverpb.Lease/LeaseKeepAlive", framed(ProtoWriter().number(1, renew.lease)), true};
}
GrpcRequest grpc_of(const store::Revoke& revoke) {
  return {"/etcdserverpb.Lease/LeaseRevoke", framed(ProtoWriter().number(1, revoke.lease))};
}
// The progress request moves a quiet watch forward, ahead of compactions.
GrpcRequest grpc_of(const store::Watch& watch) {
  ProtoWriter create;
  create.text(1, watch.key).text(2, watch.end).number(3, watch.after + 1);
  return {"/etcdserverpb.Watch/Watch",
          framed(ProtoWriter().bytes(1, create.view())) + framed(ProtoWriter().bytes(3, "")), true};
}

// ---- replies

// The fields of one message. A malformed one clears `sound`, which its parts share.
class ProtoReader {
 public:
  ProtoReader(std::string_view message, bool& sound) : sound_(sound) {
    const std::optional<ProtoFields> fields = ProtoFields::parse(message);
    sound_ = sound_ && fields.has_value();
    fields_ = fields.value_or(ProtoFields());
  }

  [[nodiscard]] bool has(std::uint32_t tag) const { return fields_.has(tag); }
  [[nodiscard]] std::int64_t number(std::uint32_t tag) const { return fields_.integer(tag); }
  [[nodiscard]] std::string text(std::uint32_t tag) const { return std::string(fields_.text(tag)); }
  [[nodiscard]] ProtoReader nested(std::uint32_t tag) const { return {fields_.text(tag), sound_}; }
  void each(std::uint32_t tag, const auto& use) const {
    fields_.each([&](const ProtoField& field) {
      if (field.tag == tag) use(ProtoReader(field.text, sound_));
    });
  }

 private:
  bool& sound_;
  ProtoFields fields_;
};

store::KeyValue item_of(const ProtoReader& in) {
  return {in.text(1), in.text(5), in.number(2), in.number(3), in.number(4), in.number(6)};
}

Result<void> read_reply(const store::Txn& txn, const ProtoReader& in, store::Response& out) {
  out.succeeded = in.number(2) != 0;
  if (txn.then.empty() && txn.otherwise.empty()) return {};
  in.each(3, [&out](const ProtoReader& operation) {
    if (!operation.has(1)) return;
    const ProtoReader read = operation.nested(1);
    store::Range range{{}, read.number(3) != 0, out.revision, read.number(4)};
    read.each(2, [&range](const ProtoReader& item) { range.items.push_back(item_of(item)); });
    out.ranges.push_back(std::move(range));
  });
  std::size_t gets = 0;
  for (const store::Operation& each : out.succeeded ? txn.then : txn.otherwise) {
    const auto* get = std::get_if<store::Get>(&each);
    if (get == nullptr) continue;
    if (gets < out.ranges.size() && get->count_only != true) out.ranges[gets].count.reset();
    ++gets;
  }
  const bool plausible = gets == out.ranges.size() && (out.succeeded || !txn.when.empty());
  return plausible ? Result<void>() : tl::unexpected(malformed_reply);
}
Result<void> read_reply(const store::Grant&, const ProtoReader& in, store::Response& out) {
  out.lease = {in.number(2), std::chrono::seconds(in.number(3))};
  return out.lease.id != 0 ? Result<void>() : tl::unexpected(malformed_reply);
}
Result<void> read_reply(const store::Renew&, const ProtoReader& in, store::Response&) {
  return in.number(3) > 0 ? Result<void>() : tl::unexpected(store::lease_not_found);
}
Result<void> read_reply(const store::Revoke&, const ProtoReader&, store::Response&) {
  return {};
}
Result<void> read_reply(const store::Watch&, const ProtoReader& in, store::Response& out) {
  if (in.number(5) != 0) return tl::unexpected(store::revision_compacted);
  if (in.number(4) != 0) return tl::unexpected(error_of_status(14, in.text(6)));
  if (in.number(3) != 0) out.revision = 0;  // created: older events may follow
  in.each(11, [&out](const ProtoReader& event) {
    out.events.push_back({event.number(1) != 0, item_of(event.nested(2))});
    out.revision = out.events.back().item.mod_revision;
  });
  return {};
}

}  // namespace

GrpcRequest grpc_request(const store::Request& request) {
  return std::visit([](const auto& each) { return grpc_of(each); }, request);
}

GrpcRequest login_request(const std::string& user, const std::string& password) {
  return {"/etcdserverpb.Auth/Authenticate", framed(ProtoWriter().text(1, user).text(2, password))};
}

Result<store::Response> decode_response(const store::Request& request, std::string_view message) {
  bool sound = true;
  const ProtoReader in(message, sound);
  store::Response response{.revision = in.nested(1).number(3)};
  const Result<void> read =
      std::visit([&](const auto& each) { return read_reply(each, in, response); }, request);
  if (!sound) return tl::unexpected(malformed_reply);
  if (!read) return tl::unexpected(read.error());
  return response;
}

std::string decode_token(std::string_view message) {
  bool sound = true;
  return ProtoReader(message, sound).text(2);
}

// The text decides first, as in etcd's own client: one status covers several outcomes.
Error error_of_status(int status, std::string_view text) {
  using ByText = std::pair<std::string_view, Code>;
  constexpr std::array by_text{ByText{"request timed out", Code::timed_out},
                               ByText{"database space exceeded", Code::no_space},
                               ByText{"max-requests-per-second", Code::overloaded},
                               ByText{"role limit exceeded", Code::no_space},
                               ByText{"larger than max", Code::invalid_argument},
                               ByText{"permission denied", Code::permission_denied},
                               ByText{"invalid auth token", Code::unauthenticated},
                               ByText{"revision of auth store is old", Code::unauthenticated},
                               ByText{"has been compacted", Code::compacted},
                               ByText{"is a future revision", Code::future_revision},
                               ByText{"user name is empty", Code::unauthenticated},
                               ByText{"authentication failed", Code::unauthenticated}};
  using ByStatus = std::pair<int, Code>;
  constexpr std::array by_status{
      ByStatus{3, Code::invalid_argument},    ByStatus{5, Code::not_found},
      ByStatus{7, Code::permission_denied},   ByStatus{8, Code::overloaded},
      ByStatus{9, Code::failed_precondition}, ByStatus{11, Code::invalid_argument},
      ByStatus{12, Code::unsupported},        ByStatus{16, Code::unauthenticated}};
  const std::string plain = percent_decoded(text);
  const bool no_text = plain.empty() || plain.front() == '\0';
  const std::string what = no_text ? "the store ended the call" : plain;
  for (const auto& [part, code] : by_text) {
    if (plain.find(part) != std::string::npos) return remote::received_error(code, what);
  }
  for (const auto& [number, code] : by_status) {
    if (number == status) return remote::received_error(code, what);
  }
  // A member's own UNAVAILABLE means that it did nothing. That of a proxy proves nothing.
  const bool refused = plain.starts_with("etcdserver: ") || plain.starts_with("aspen: ") ||
                       plain == "there is no connection available";
  return remote::received_error(status == 14 && refused ? Code::unavailable : Code::connection_lost,
                                what);
}

}  // namespace aspen::net
