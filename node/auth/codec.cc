#include "node/auth/codec.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <type_traits>
#include <vector>

#include "node/auth/fences.h"
#include "node/base/bytes.h"
#include "node/base/fields.h"
#include "node/base/replication.h"

namespace aspen::auth {
namespace {

// The fields of each type in their order, for both directions.
void fields(auto& io, Is<Permission> auto& m) {
  io(m.mode, m.key, m.range_end);
}
void fields(auto& io, Is<Limits> auto& m) {
  io(m.prefix, m.bytes, m.keys, m.leases, m.requests_per_second, m.watches);
}
void fields(auto& io, Is<Usage> auto& m) {
  io(m.bytes, m.keys, m.leases);
  io.require(m.bytes >= 0 && m.keys >= 0 && m.leases >= 0);
}
void fields(auto& io, Is<Role> auto& m) {
  io(m.name, m.id, m.permissions, m.limits);
  io.require(!m.name.empty() && std::ranges::is_sorted(m.permissions, {}, &Permission::key));
}
void fields(auto& io, Is<User> auto& m) {
  io(m.name, m.password_hash, m.no_password, m.password_revision, m.roles);
  const bool ascending = std::ranges::adjacent_find(m.roles, std::greater_equal()) == m.roles.end();
  io.require(!m.name.empty() && m.password_revision > 0 && ascending);
}
void fields(auto& io, Is<Settings> auto& m) {
  io(m.revision, m.enabled, m.token_key, m.changed_at);
  io.require(m.revision > 0 && m.revision < UINT64_MAX / 4 && m.changed_at >= 0);
}
void fields(auto& io, Is<Caller> auto& m) {
  io(m.trusted, m.name, m.password_revision, m.roles);
}
void fields(auto& io, Is<Change> auto& m) {
  io(m.kind, m.user, m.role, m.secret, m.no_password, m.permission, m.limits);
}
void fields(auto& io, Is<Update> auto& m) {
  io(m.settings, m.users, m.roles);
}
void fields(auto& io, Is<Fence> auto& m) {
  io(m.prefix, m.state, m.token, m.return_revision, m.frozen_at);
  io.require(!m.prefix.empty() && m.state > Fence::State::none && m.state <= Fence::State::moved);
}
void fields(auto& io, Is<PrefixFloor> auto& m) {
  io(m.prefix, m.revision);
  io.require(!m.prefix.empty() && m.revision > 0);
}
// The fence of every key is stored as a fence for each first byte, which 0.5.0 reads and enforces.
std::vector<Fence> stored_form(const Fence& whole) {
  std::vector<Fence> parts(256, whole);
  for (std::size_t i = 0; i < parts.size(); ++i) parts[i].prefix.assign(1, static_cast<char>(i));
  return parts;
}
void fields(auto& io, Is<Fences> auto& m) {
  if constexpr (std::is_const_v<std::remove_reference_t<decltype(m)>>) {
    const bool whole = !m.fences.empty() && m.fences[0].prefix.empty();
    const std::vector<Fence> stored = whole ? stored_form(m.fences[0]) : m.fences;
    io(stored, m.floors);
  } else {
    io(m.fences, m.floors);
    if (!m.fences.empty()) {
      const Fence whole{"", Fence::State::restoring, m.fences[0].token};
      if (is_import(whole) && m.fences == stored_form(whole)) m.fences = {whole};
    }
  }
  const auto disordered = [](const Fence& a, const Fence& b) {
    return b.prefix < a.prefix || b.prefix.starts_with(a.prefix);
  };
  io.require(std::ranges::adjacent_find(m.fences, disordered) == m.fences.end());
}
void fields(auto& io, Is<Timeline> auto& m) {
  io(m.cluster.value, m.after, m.nonce);
}
void fields(auto& io, Is<Replication> auto& m) {
  io(m.timelines, m.nonce, m.session, m.source);
  io.require(!m.timelines.empty());
}

// Every number is a varint, and must fit its type.
struct Varints {
  static void put(Writer& out, auto value) { out.varint(static_cast<std::uint64_t>(value)); }
  template <class T>
  static void get(Reader& in, T& value) {
    const std::uint64_t number = in.varint();
    value = static_cast<T>(number);
    if (static_cast<std::uint64_t>(value) != number) in.fail();
  }
  static void parts(auto& io, auto& m) { fields(io, m); }
};

}  // namespace

template <class T>
std::string encode(const T& value) {
  BasicFieldWriter<Varints> encoder;
  encoder(value);
  return encoder.out.take();
}

template <class T>
Result<T> decode(std::string_view text) {
  BasicFieldReader<Varints> decoder{Reader(text)};
  T value{};
  decoder(value);
  if (!decoder.in.done()) return fail(Code::corrupt, "malformed user, role or caller");
  return value;
}

template std::string encode(const Caller&);
template std::string encode(const Change&);
template std::string encode(const Settings&);
template std::string encode(const User&);
template std::string encode(const Role&);
template std::string encode(const Usage&);
template std::string encode(const Update&);
template std::string encode(const Fences&);
template std::string encode(const Replication&);
template Result<Caller> decode(std::string_view);
template Result<Change> decode(std::string_view);
template Result<Settings> decode(std::string_view);
template Result<User> decode(std::string_view);
template Result<Role> decode(std::string_view);
template Result<Usage> decode(std::string_view);
template Result<Update> decode(std::string_view);
template Result<Fences> decode(std::string_view);
template Result<Replication> decode(std::string_view);

}  // namespace aspen::auth
