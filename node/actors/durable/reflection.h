// Derives the Schema of a stored type from its declaration. A field that cannot be stored is a
// compile error that names it. Pure.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "node/actors/durable/schema.h"
#include "node/actors/remote/message_kind.h"
#include "node/actors/runtime/options.h"

namespace aspen::durable {

template <class T>
inline constexpr remote::Shape named_shape = remote::Codec<T>::template shape<remote::Named>();
template <>
inline constexpr remote::Shape named_shape<void> = 'v';

template <class T>
concept Struct = remote::HasFields<T> && requires {
  typename remote::Codec<T>::Struct;
};
template <class T>
concept Container = requires {
  typename remote::Codec<T>::Parts;
};

template <class T>
concept Versioned = std::is_pointer_v<decltype(&T::durable_version)>;
template <class T>
inline constexpr std::uint32_t version_of = 1;
template <Versioned T>
inline constexpr std::uint32_t version_of<T> = T::durable_version;

// ---- fields that cannot be stored

// The compiler prints `field` as a path that ends in the member's name, or as its position.
template <class Type, auto field>
struct UnstorableField {
  static_assert(remote::travels<Type>,
                "this field cannot be stored: use numbers, enums, std::string, vector, deque, "
                "array, (unordered) map or set, optional, variant, pair, tuple, unique_ptr, "
                "durations, system_clock time points, or structs of these");
};

// True, or a compile error for the innermost field that is to blame.
template <class T, auto field = 0, class... Above>
[[nodiscard]] constexpr bool storable() noexcept;
template <class T, std::size_t I>
[[nodiscard]] constexpr auto field_label() noexcept {
  if constexpr (remote::MatchedByPosition<T>) {
    return I;
  } else {
    return remote::member_address<T, I>();
  }
}
template <class... F>
[[nodiscard]] constexpr auto indexes_of(remote::Types<F...>) noexcept {
  return std::index_sequence_for<F...>();
}
template <class T, class... Above, class... F, std::size_t... I>
[[nodiscard]] constexpr bool fields_storable(remote::Types<F...>, std::index_sequence<I...>) {
  return (storable<F, field_label<T, I>(), T, Above...>() && ...);
}
template <auto field, class... Above, class... P>
[[nodiscard]] constexpr bool parts_storable(remote::Types<P...>) {
  return (storable<P, field, Above...>() && ...);
}
template <class T, auto field, class... Above>
constexpr bool storable() noexcept {
  if constexpr (remote::travels<T> || (std::same_as<T, Above> || ...)) {
    return true;
  } else if constexpr (Container<T>) {
    return parts_storable<field, Above...>(typename remote::Codec<T>::Parts());
  } else if constexpr (Struct<T> && std::is_default_constructible_v<T>) {
    using Fields = remote::FieldTypes<T>;
    return fields_storable<T, Above...>(Fields(), indexes_of(Fields()));
  } else {
    return std::is_empty_v<UnstorableField<T, field>>;
  }
}

// ---- the names of the members in fields()

template <std::size_t>
struct AnyMember : remote::AnyField {};
template <class T>
struct BaseOrUnion {
  template <class U, class = std::enable_if_t<std::is_union_v<U> || std::is_base_of_v<U, T>>>
  operator U() const noexcept;
};

template <class T, std::size_t... Before>
[[nodiscard]] constexpr bool has_base_or_union_after(std::index_sequence<Before...>) noexcept {
  return requires {
    T{AnyMember<Before>()..., BaseOrUnion<T>()};
  };
}
template <class T, std::size_t... Before, std::size_t... After>
[[nodiscard]] constexpr bool takes_braces_between(std::index_sequence<Before...>,
                                                  std::index_sequence<After...>) noexcept {
  return requires {
    T{AnyMember<Before>()..., {}, AnyMember<After>()...};
  };
}
template <auto...>
struct Constants {};

// A class with fields() may be one for which a structured binding does not compile. Braces in the
// place of each member rule out an array, and after the last one a wrong count.
template <class T, std::size_t... I>
[[nodiscard]] constexpr bool has_plain_members(std::index_sequence<I...>) noexcept {
  using std::make_index_sequence;
  constexpr std::size_t count = sizeof...(I);
  if constexpr (count < 2 || count > remote::fields_max ||
                (has_base_or_union_after<T>(make_index_sequence<I>()) || ...)) {
    return false;
  } else {
    constexpr bool flat =
        (takes_braces_between<T>(make_index_sequence<I>(), make_index_sequence<count - I - 1>()) &&
         ...) &&
        !takes_braces_between<T>(make_index_sequence<count>(), make_index_sequence<0>());
    if constexpr (flat) {
      return requires {
        typename Constants<remote::member_address<T, I>()...>;  // no bit field
      };
    }
    return false;
  }
}

// ---- states whose members cannot be found

template <class T>
struct BaseOf {
  template <class U, class = std::enable_if_t<std::is_base_of_v<U, T> && !std::is_same_v<U, T>>>
  operator U() const noexcept;
};
// A C array takes one pair of braces, but each of its elements was counted as a member.
template <class T, std::size_t... I>
[[nodiscard]] constexpr bool has_c_array(std::index_sequence<I...>) noexcept {
  using std::make_index_sequence;
  return ((takes_braces_between<T>(make_index_sequence<I>(), make_index_sequence<0>()) &&
           !takes_braces_between<T>(make_index_sequence<I>(),
                                    make_index_sequence<sizeof...(I) - I - 1>())) ||
          ...);
}
template <class T>
struct CheckedState {
  static_assert(std::is_class_v<T>, "an entity's state must be a struct");
  static_assert(!std::is_class_v<T> || remote::HasFields<T>,
                "a state with a constructor, private members or virtual functions must list its "
                "members: add 'auto fields() { return std::tie(a, b); }', or use default member "
                "initializers in place of the constructor");
};
template <class T>
requires(std::is_aggregate_v<T> && !remote::MatchedByPosition<T>) struct CheckedState<T> {
  static constexpr std::size_t count = remote::count_fields<T>();
  static constexpr bool derived = requires { T{BaseOf<T>()}; }
  &&!requires { T{BaseOf<void>()}; };
  static_assert(!derived || count < 2,
                "a state cannot have a base class: repeat its members, or make it a member");
  static_assert(!has_c_array<T>(std::make_index_sequence<count>()),
                "a state cannot have a C array as a member: use std::string or std::array");
};

template <class T, std::size_t... I>
[[nodiscard]] std::vector<std::string> member_names(std::index_sequence<I...>) {
  return {std::string(remote::member_name<remote::member_address<T, I>()>())...};
}

// A field whose name the compiler does not reveal is called by its position, as in "#2".
template <class T, std::size_t... I>
[[nodiscard]] std::vector<std::string> field_names(std::index_sequence<I...> fields) {
  if constexpr (!remote::MatchedByPosition<T>) return member_names<T>(fields);
  std::vector<std::string> names{'#' + std::to_string(I)...};
  if constexpr (remote::NamesFields<T> && std::is_aggregate_v<T>) {
    constexpr auto members = std::make_index_sequence<remote::count_fields<T>()>();
    if constexpr (has_plain_members<T>(members)) {
      const auto addresses = [](const auto&... each) {
        return std::array<const void*, sizeof...(each)>{std::addressof(each)...};
      };
      const auto value = std::make_unique<T>();
      const auto listed = remote::with_fields(*value, addresses);
      const auto declared = remote::with_members(*value, addresses);
      std::size_t member = 0;
      for (const std::string& name : member_names<T>(members)) {
        ((listed[I] == declared[member] ? void(names[I] = name) : void()), ...);
        ++member;
      }
    }
  }
  return names;
}

// ---- positions

// Only an enum with a fixed underlying type may be cast from any number.
template <class T>
concept FixedEnum = std::is_enum_v<T> && requires {
  T{2};
};
inline constexpr std::size_t enumerators_max = 64;

template <class T, T value>
[[nodiscard]] constexpr std::string_view enumerator_text() noexcept {
  return __PRETTY_FUNCTION__;
}
// The compiler prints "value = Status::paid", or a number if no enumerator has the value.
[[nodiscard]] inline std::string_view enumerator_name(std::string_view text) noexcept {
  text.remove_prefix(text.find("value = "));
  text = text.substr(0, text.find_first_of(";]"));
  text.remove_prefix(text.find_last_of(":) ") + 1);
  return text.front() <= '9' ? std::string_view() : text;
}

template <class T, class... Above>
void add_positions(Schema& schema, const std::string& path);

// The name under which an enum is stored.
template <class T>
inline constexpr std::string_view stored_enum_name = remote::name_of<T>();
template <>
inline constexpr std::string_view stored_enum_name<actor::RestartStrategy> = "Together";
template <>
inline constexpr std::string_view stored_enum_name<actor::OverflowStrategy> = "WhenFull";

template <class T, std::size_t... I>
void add_enumerators(Schema& schema, const std::string& path, std::index_sequence<I...>) {
  static constexpr std::array texts{enumerator_text<T, static_cast<T>(I)>()...};
  const std::size_t first = schema.positions.size();
  for (std::uint8_t i = 0; i < enumerators_max; ++i) {
    const std::string_view name = enumerator_name(texts[i]);
    if (!name.empty()) schema.positions.push_back({path + "::" + std::string(name), i});
  }
  if (schema.positions.size() == first) return;
  schema.positions.push_back({path + ": enum " + std::string(stored_enum_name<T>), 0,
                              path + "#enum", schema.positions.size() - first});
}
// Compilers agree only on the name of a struct that is no template.
template <class T>
void add_alternative(Schema& schema, const std::string& path, std::uint8_t index) {
  const std::string name(remote::name_of<T>());
  const bool stable = Struct<T> && !name.ends_with('>');
  schema.positions.push_back(
      {path + "::" + name, index, stable ? path + "#" + std::to_string(index) : ""});
}
template <class T, class... Above, class... P, std::size_t... I>
void add_parts(Schema& schema, const std::string& path, remote::Types<P...>,
               std::index_sequence<I...>) {
  if constexpr (remote::is_instance<T, std::variant>) {
    (add_alternative<P>(schema, path, I), ...);
  }
  (add_positions<P, Above...>(schema, sizeof...(P) == 1 ? path : path + "." + std::to_string(I)),
   ...);
}
template <class T, class... Above, class... F, std::size_t... I>
void add_fields([[maybe_unused]] Schema& schema, [[maybe_unused]] const std::string& path,
                remote::Types<F...>, std::index_sequence<I...> indexes) {
  const std::vector<std::string> names = field_names<T>(indexes);
  if constexpr (sizeof...(Above) == 0) {
    [[maybe_unused]] constexpr auto tags = remote::field_tags<T>(std::index_sequence<I...>());
    schema.fields = {Schema::Field{names[I], tags[I], named_shape<F>, remote::is_optional<F>}...};
  }
  for (std::size_t i = 0; remote::MatchedByPosition<T> && i < names.size(); ++i) {
    if (names[i].starts_with('#')) continue;
    schema.positions.push_back(
        {path + "." + names[i], static_cast<std::uint8_t>(i), path + "#" + std::to_string(i)});
  }
  (add_positions<F, T, Above...>(schema, path + "." + names[I]), ...);
}
template <class T, class... Above>
void add_positions([[maybe_unused]] Schema& schema, [[maybe_unused]] const std::string& path) {
  if constexpr (FixedEnum<T>) {
    add_enumerators<T>(schema, path, std::make_index_sequence<enumerators_max>());
  } else if constexpr (Container<T>) {
    using Parts = typename remote::Codec<T>::Parts;
    add_parts<T, void, Above...>(schema, path, Parts(), indexes_of(Parts()));
  } else if constexpr (Struct<T> && !(std::same_as<T, Above> || ...)) {
    using Fields = remote::FieldTypes<T>;
    static_assert(version_of<T> == 1,
                  "durable_version works only in an entity's State, not in a nested struct or a "
                  "stored message");
    add_fields<T, Above...>(schema, path, Fields(), indexes_of(Fields()));
  }
}

// ---- schemas

// The name by which releases recognize a type.
template <class T>
struct StoredName {
  [[nodiscard]] static std::string get() {
    return std::string(remote::without_namespaces(actor::type_name<T>()));
  }
};

// A state is stored field by field, even if its type has a Codec of its own.
template <class T, bool is_state = false>
[[nodiscard]] const Schema& schema_of() {
  static const Schema* const kept = &keep_schema([] {
    Schema schema{
        {StoredName<T>::get(), named_shape<T>}, version_of<T>, remote::is_removed_field<T>};
    if constexpr (is_state) {
      add_fields<T>(schema, {}, remote::FieldTypes<T>(), indexes_of(remote::FieldTypes<T>()));
    } else {
      add_positions<T>(schema, {});
    }
    return schema;
  }());
  return *kept;
}

// Decodes a stored value. The reason if that fails or would skip a field; else empty.
template <class T>
[[nodiscard]] std::string read_stored(std::string_view bytes, T& value, const Schema& schema,
                                      std::string_view field = {}) {
  remote::FieldMismatch mismatch;
  remote::Decoder in(bytes, nullptr, remote::Format::named);
  in.report_to(mismatch);
  remote::read(in, value);
  return in.done() && mismatch.type.empty() ? std::string() : describe(schema, field, mismatch);
}

}  // namespace aspen::durable
