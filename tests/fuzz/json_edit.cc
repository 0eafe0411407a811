#include "tests/fuzz/json_edit.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include "operator/control/kube.h"

namespace aspen::fuzz {
namespace {

using nlohmann::json;

constexpr int edit_kinds = static_cast<int>(EditKind::inside) + 1;

struct Place {
  json* value;
  json* parent;
  std::string key;  // in a parent that is an object
};

bool is_the_servers(const json& object, const json& parent, std::string_view key) {
  if (&parent == &object) return key == "apiVersion" || key == "kind" || key == "metadata";
  return &parent == control::field(object, {"metadata"}) &&
         (key == "name" || key == "namespace" || key == "uid" || key == "resourceVersion");
}

// Level by level.
std::vector<Place> places_of(json& object) {
  std::vector<Place> places;
  std::vector<json*> parents{&object};
  for (std::size_t i = 0; i < parents.size(); ++i) {
    json& parent = *parents[i];
    for (auto at = parent.begin(); at != parent.end(); ++at) {
      if (at->is_structured()) parents.push_back(&*at);
      std::string key = parent.is_object() ? at.key() : std::string();
      if (!is_the_servers(object, parent, key)) places.push_back({&*at, &parent, std::move(key)});
    }
  }
  return places;
}

// Nothing: the object has no field that may change.
std::optional<Place> choose(Reader& in, std::vector<json>& objects) {
  const std::vector<Place> places = places_of(objects[in.u8() % objects.size()]);
  const std::size_t number = in.u16();
  return places.empty() ? std::nullopt : std::optional(places[number % places.size()]);
}

json readable(std::string_view text) {
  return control::parse_json(control::to_text(json(text))).value();
}

void replace(json& value, std::string_view rest) {
  if (value.is_string()) value = readable(rest);
  if (value.is_boolean()) value = !value.get<bool>();
  if (!value.is_number()) return;
  std::int64_t number = 0;
  if (!rest.empty()) std::memcpy(&number, rest.data(), std::min(rest.size(), sizeof number));
  value = number;
}

void splice(json& value, Reader in) {
  if (!value.is_string()) return;
  std::string text = value.get<std::string>();
  const std::size_t at = in.u8() % (text.size() + 1);
  value = readable(text.replace(at, 1, in.rest()));
}

void borrow(json& value, const std::optional<Place>& other) {
  if (!other || !value.is_primitive()) return;
  const json& taken = *other->value;
  if (value.is_number() ? taken.is_number() : taken.type() == value.type()) value = taken;
}

void put_edge(json& value, std::size_t choice) {
  static constexpr std::array<std::int64_t, 10> numbers{0,  1,  2,         4,         7,
                                                        64, -1, INT32_MAX, INT64_MAX, INT64_MIN};
  static const std::vector<std::string> texts = [] {
    std::vector<std::string> all{"",
                                 "0",
                                 "-1",
                                 "True",
                                 "False",
                                 "c-0",
                                 "c-2",
                                 "c-63",
                                 "c-64",
                                 "1E",
                                 "1e400",
                                 "1m",
                                 "2147483647.0.0",
                                 "0000-01-01T00:00:00Z",
                                 "9999-12-31T23:59:60Z",
                                 "ffffffffffffffff",
                                 "a b/c?d"};
    // Longer than what is cut to a length, which then falls into a letter.
    for (const std::size_t letters : {100U, 11'000U}) {
      std::string& text = all.emplace_back();
      for (std::size_t i = 0; i < letters; ++i) text += "\u20ac";
    }
    return all;
  }();
  if (value.is_string()) value = texts[choice % texts.size()];
  if (value.is_number()) value = numbers[choice % numbers.size()];
}

void remove(const Place& place) {
  json& parent = *place.parent;
  if (parent.is_object()) {
    parent.erase(place.key);
  } else {
    parent.erase(static_cast<std::size_t>(place.value - &parent.front()));
  }
}

void edit_inside(Reader in, std::vector<json>& objects) {
  std::vector<json*> texts;
  for (json& object : objects) {
    for (const Place& place : places_of(object)) {
      const auto* const text = place.value->get_ptr<const std::string*>();
      if (text != nullptr && text->starts_with("{\"")) texts.push_back(place.value);
    }
  }
  if (texts.empty()) return;
  json& text = *texts[in.u8() % texts.size()];
  std::vector<json> inner(1, control::parse_json(text.get<std::string>()).value_or(json::object()));
  const auto place = choose(in, inner);
  if (!place) return;
  if (const auto value = control::parse_json(in.rest())) {
    *place->value = *value;
  } else {
    remove(*place);
  }
  text = control::to_text(inner.front());
}

}  // namespace

void edit(Reader in, std::vector<json>& objects) {
  const auto place = choose(in, objects);
  if (!place) return;
  switch (static_cast<EditKind>(in.u8() % edit_kinds)) {
    case EditKind::replace:
      return replace(*place->value, in.rest());
    case EditKind::splice:
      return splice(*place->value, in);
    case EditKind::borrow:
      return borrow(*place->value, choose(in, objects));
    case EditKind::edge:
      return put_edge(*place->value, in.u8());
    case EditKind::remove:
      return remove(*place);
    case EditKind::inside:
      return edit_inside(in, objects);
    case EditKind::repeat:
      if (place->parent->is_array()) place->parent->push_back(*place->value);
  }
}

}  // namespace aspen::fuzz
