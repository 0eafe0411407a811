// What is known about a stored type at run time, and the checks that refuse a value which another
// release wrote if reading it would lose or misread data. A check returns its reason, which names
// the type and the field, or an empty string. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "node/actors/remote/codec.h"

namespace aspen::durable {

// The part of a Schema that is stored with a message.
struct Signature {
  std::string name;
  remote::Shape shape = 0;
  std::vector<std::uint32_t> fields = {};  // a hash of each required field's tag and shape
  std::string positions = {};  // the hash of each Position's name and slot, with its index
};

struct Schema {
  struct Field {
    std::string name;
    std::uint32_t tag = 0;
    remote::Shape shape = 0;
    bool optional = false;
  };
  // Something that the bytes identify by a number alone: an enumerator, an alternative of a
  // variant, or a member in fields().
  struct Position {
    std::string name;  // with the path from the outermost struct
    std::uint8_t index = 0;
    std::string slot = {};        // the path and the index, if another name there means other data
    std::size_t enumerators = 0;  // for the name of an enum: so many precede it
  };

  Signature signature;
  std::uint32_t version = 1;
  bool (*is_removed)(std::uint32_t tag) = nullptr;
  std::vector<Field> fields = {};
  std::vector<Position> positions = {};
};

// Completes the signature, and keeps the schema until the process ends.
[[nodiscard]] const Schema& keep_schema(Schema schema);

// ---- messages

[[nodiscard]] std::string check_message(const Schema& schema, const Signature& stored);
// Why a field of the type could not be read; without `field`, the whole value.
[[nodiscard]] std::string describe(const Schema& schema, std::string_view field,
                                   const remote::FieldMismatch& mismatch);

// ---- states

// The stored form: for each field its tag, shape, length and value. Signature::positions is one
// more field, which repeats for the positions that only other releases know. A version above 1
// follows as a tag and a number without a length, which release 0.3 refuses to read.
struct StoredState {
  struct Field {
    std::uint32_t tag = 0;
    remote::Shape shape = 0;
    std::string_view value = {};
    std::string_view whole = {};
  };
  explicit StoredState(std::string_view bytes);
  [[nodiscard]] const Field* find(std::uint32_t tag) const noexcept;

  std::vector<Field> fields;
  std::string positions;
  std::uint32_t version = 1;
  bool damaged = false;
};

// Appends the fields and positions that the type lacks to `unknown`, to be written again. Without
// `unknown` the state is read for a migration, which would lose such a field, and refuses it.
[[nodiscard]] std::string check_state(const Schema& schema, const StoredState& stored,
                                      std::string* unknown);
void write_state_trailer(const Schema& schema, remote::Encoder& out);

}  // namespace aspen::durable
