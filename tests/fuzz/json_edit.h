// One change of a Kubernetes object, by a few bytes of an input. What comes of it is an object that
// an API server could give: each field keeps its type, texts are UTF-8, and what the server itself
// writes (kind, name, uid, version) stays.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <vector>

#include "node/base/bytes.h"

namespace aspen::fuzz {

enum class EditKind : std::uint8_t {
  replace,  // a text by the rest; a number by the one in the rest; a truth by the other one
  splice,   // the next byte says which letter of a text is replaced by the rest
  borrow,   // the value of another field of its type: the next bytes choose object and field
  edge,     // the next byte chooses a text or a number at which programs go wrong
  remove,
  repeat,  // an item of a list
  // Of a text that holds JSON, such as an annotation, which no server checks: the next bytes choose
  // the text and a field in it, which becomes the JSON of the rest, or goes if that is none.
  inside,
};

// Reads the object's number (a byte), the field's (two), the EditKind, and what that takes.
void edit(Reader in, std::vector<nlohmann::json>& objects);

}  // namespace aspen::fuzz
