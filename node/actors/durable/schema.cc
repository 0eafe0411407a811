#include "node/actors/durable/schema.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "node/actors/durable/mutants.h"

namespace aspen::durable {

namespace {

// No member can have these names.
constexpr std::uint32_t positions_tag = remote::mark_of("#positions");
constexpr std::uint32_t version_tag = remote::mark_of("#version");
constexpr const char* migration_advice = ": declare durable_version and migrate()";
constexpr const char* former_advice =
    ": declare the former structs as they were stored, in a namespace to keep their names";
constexpr std::size_t position_bytes = 5;

std::uint32_t hash_of(const Schema::Field& field) noexcept {
  return remote::mix(field.tag, field.shape);
}

std::vector<std::uint8_t> indexes_named(const std::string& name, std::string_view stored) {
  const std::uint32_t hash = remote::mark_of(name);
  std::vector<std::uint8_t> indexes;
  for (remote::Decoder in(stored); in.ok() && !in.done();) {
    const bool same = in.number<std::uint32_t>() == hash;
    const auto index = in.number<std::uint8_t>();
    if (same) indexes.push_back(index);
  }
  return indexes;
}

std::string check_positions(const Schema& schema, std::string_view stored) {
  if (stored == schema.signature.positions) return {};
  const auto is_stored = [stored](const auto& each) {
    return !indexes_named(each.name, stored).empty();
  };
  for (const Schema::Position& position : schema.positions) {
    // An enum may get another name while it keeps one of its enumerators.
    if (std::any_of(&position - position.enumerators, &position, is_stored)) continue;
    const std::vector<std::uint8_t> former = indexes_named(position.name, stored);
    if (former.empty() && !indexes_named(position.slot, stored).empty()) {
      return schema.signature.name + position.name + " has taken the place of another name";
    }
    if (former.empty() || std::ranges::count(former, position.index) > 0) continue;
    return schema.signature.name + position.name + " was stored as number " +
           std::to_string(former.front()) + ", but is number " + std::to_string(position.index);
  }
  return {};
}

void write_positions(std::string_view positions, remote::Encoder& out) {
  if (positions.empty()) return;
  out.number(positions_tag);
  out.number(remote::Shape{'s'});
  out.text(positions);
}

// The state may still hold a field or an enumerator that this release does not know.
void carry_positions(const Schema& schema, std::string_view stored, std::string& unknown) {
  const std::string_view own = schema.signature.positions;
  if (stored == own) return;
  std::set<std::string_view> seen;
  for (std::size_t at = 0; at < own.size(); at += position_bytes) {
    seen.insert(own.substr(at, position_bytes));
  }
  std::string others;
  for (std::size_t at = 0; at + position_bytes <= stored.size(); at += position_bytes) {
    const std::string_view position = stored.substr(at, position_bytes);
    if (seen.insert(position).second) others.append(position);
  }
  remote::Encoder out(unknown);
  write_positions(others, out);
}

std::string check_version(const Schema& schema, std::uint32_t stored) {
  if (stored == schema.version || mutant_active(Mutant::no_version_check)) return {};
  return schema.signature.name + " has durable_version " + std::to_string(schema.version) +
         ", but the stored state has " + std::to_string(stored) +
         (stored > schema.version
              ? ": upgrade this host"
              : ": it needs one static migrate(), without overloads, from the previous version");
}

}  // namespace

const Schema& keep_schema(Schema schema) {
  for (const Schema::Field& field : schema.fields) {
    if (!field.optional) schema.signature.fields.push_back(hash_of(field));
  }
  remote::Encoder out(schema.signature.positions);
  for (const Schema::Position& position : schema.positions) {
    out.number(remote::mark_of(position.name));
    out.number(position.index);
    if (position.slot.empty()) continue;
    out.number(remote::mark_of(position.slot));
    out.number(position.index);
  }
  // Hosts may still run while static objects are destroyed.
  return *std::make_unique<Schema>(std::move(schema)).release();
}

std::string check_message(const Schema& schema, const Signature& stored) {
  const std::string& name = schema.signature.name;
  if (stored.shape == schema.signature.shape) return check_positions(schema, stored.positions);
  for (const Schema::Field& field : schema.fields) {
    if (field.optional || std::ranges::count(stored.fields, hash_of(field)) > 0) continue;
    return name + "." + field.name + " was added, renamed or retyped after the message was stored";
  }
  return "the stored " + name + " has a required field that this release does not declare";
}

std::string describe(const Schema& schema, std::string_view field,
                     const remote::FieldMismatch& mismatch) {
  const auto known = std::ranges::find(schema.fields, mismatch.tag, &Schema::Field::tag);
  const std::string& name = schema.signature.name;
  const std::string where = field.empty() ? name : name + "." + std::string(field);
  if (mismatch.type.empty()) return where + " cannot be decoded";
  if (field.empty() && known != schema.fields.end() && name.ends_with(mismatch.type)) {
    return name + "." + known->name + " was stored with another type";
  }
  return where + ": the stored " + std::string(mismatch.type) +
         " has an optional field that this release lacks or has retyped: declare it as it was, or "
         "list it in removed_fields";
}

StoredState::StoredState(std::string_view bytes) {
  remote::Decoder in(bytes);
  while (in.ok() && !in.done()) {
    const std::string_view from = in.rest();
    Field field{in.number<std::uint32_t>(), in.number<remote::Shape>()};
    if (field.tag == version_tag) {
      version = field.shape;
      continue;
    }
    field.value = in.text();
    field.whole = from.substr(0, from.size() - in.rest().size());
    if (field.tag == positions_tag) {
      positions.append(field.value);
    } else {
      fields.push_back(field);
    }
  }
  damaged = !in.ok();
}

const StoredState::Field* StoredState::find(std::uint32_t tag) const noexcept {
  const auto found = std::ranges::find(fields, tag, &Field::tag);
  return found == fields.end() ? nullptr : &*found;
}

std::string check_state(const Schema& schema, const StoredState& stored, std::string* unknown) {
  const std::string& name = schema.signature.name;
  if (stored.damaged) return "the stored " + name + " is damaged";
  if (std::string why = check_version(schema, stored.version); !why.empty()) return why;
  const char* const advice = unknown != nullptr ? migration_advice : former_advice;
  bool unexplained = false;
  // Only a hash of a field's name is stored, so an unknown field is described by its neighbour.
  const Schema::Field* before = nullptr;
  for (const StoredState::Field& field : stored.fields) {
    const auto own = std::ranges::find(schema.fields, field.tag, &Schema::Field::tag);
    if (own == schema.fields.end()) {
      if (schema.is_removed(field.tag)) continue;
      unexplained = true;
      if (unknown != nullptr) unknown->append(field.whole);
    } else if (own->shape != field.shape) {
      return name + "." + own->name + " was stored with another type" + advice;
    } else if (!unexplained) {
      before = &*own;
    }
  }
  // A field that is missing beside one that is unknown may be the same field under another name.
  for (const Schema::Field& field : schema.fields) {
    if (!unexplained || stored.find(field.tag) != nullptr) continue;
    return name + "." + field.name +
           " is not stored, but an unknown field is, as after a rename or a change to fields()" +
           advice + ", or list a deleted field in removed_fields";
  }
  if (unexplained && unknown == nullptr) {
    return "migrate() would lose a stored field that " + name + " lacks, " +
           (before != nullptr ? "the one after " + before->name : "the first one") +
           ": declare it there, or list it in removed_fields";
  }
  if (unknown != nullptr) carry_positions(schema, stored.positions, *unknown);
  const std::string moved = check_positions(schema, stored.positions);
  return moved.empty() ? moved : moved + advice;
}

void write_state_trailer(const Schema& schema, remote::Encoder& out) {
  write_positions(schema.signature.positions, out);
  if (schema.version == 1) return;
  out.number(version_tag);
  out.number(schema.version);
}

}  // namespace aspen::durable
