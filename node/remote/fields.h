// The fields of a message. An aggregate declares nothing: its members are found by structured
// bindings, up to fields_max of them. Any other class names them in one line:
//
//   auto fields() { return std::tie(key, value); }
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

namespace aspen::remote {

inline constexpr std::size_t fields_max = 16;

// Stands for any field while they are counted.
struct AnyField {
  template <class T>
  operator T() const noexcept;
};

template <class T, std::size_t... I>
[[nodiscard]] constexpr bool made_of(std::index_sequence<I...>) noexcept {
  return requires {
    T{(static_cast<void>(I), AnyField())...};
  };
}
template <class T, std::size_t N = fields_max + 1>
[[nodiscard]] constexpr std::size_t count_fields() noexcept {
  if constexpr (N == 0 || made_of<T>(std::make_index_sequence<N>())) {
    return N;
  } else {
    return count_fields<T, N - 1>();
  }
}

template <class T>
concept NamesFields = requires(std::remove_const_t<T>& value) {
  value.fields();
};
template <class T>
concept HasFields = NamesFields<T> || std::is_aggregate_v<std::remove_const_t<T>>;

template <std::size_t count, class T, class F>
constexpr decltype(auto) with_many_members(T& value, F& use) {
  if constexpr (count == 9) {
    auto& [a, b, c, d, e, f, g, h, i] = value;
    return use(a, b, c, d, e, f, g, h, i);
  } else if constexpr (count == 10) {
    auto& [a, b, c, d, e, f, g, h, i, j] = value;
    return use(a, b, c, d, e, f, g, h, i, j);
  } else if constexpr (count == 11) {
    auto& [a, b, c, d, e, f, g, h, i, j, k] = value;
    return use(a, b, c, d, e, f, g, h, i, j, k);
  } else if constexpr (count == 12) {
    auto& [a, b, c, d, e, f, g, h, i, j, k, l] = value;
    return use(a, b, c, d, e, f, g, h, i, j, k, l);
  } else if constexpr (count == 13) {
    auto& [a, b, c, d, e, f, g, h, i, j, k, l, m] = value;
    return use(a, b, c, d, e, f, g, h, i, j, k, l, m);
  } else if constexpr (count == 14) {
    auto& [a, b, c, d, e, f, g, h, i, j, k, l, m, n] = value;
    return use(a, b, c, d, e, f, g, h, i, j, k, l, m, n);
  } else if constexpr (count == 15) {
    auto& [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o] = value;
    return use(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o);
  } else {
    auto& [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p] = value;
    return use(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p);
  }
}

// Calls `use(field...)` with references to the members of an aggregate.
template <class T, class F>
constexpr decltype(auto) with_members(T& value, F&& use) {
  constexpr std::size_t count = count_fields<std::remove_const_t<T>>();
  static_assert(count <= fields_max, "more than 16 fields: define fields() or nest a struct");
  if constexpr (count == 0) {
    return use();
  } else if constexpr (count == 1) {
    auto& [a] = value;
    return use(a);
  } else if constexpr (count == 2) {
    auto& [a, b] = value;
    return use(a, b);
  } else if constexpr (count == 3) {
    auto& [a, b, c] = value;
    return use(a, b, c);
  } else if constexpr (count == 4) {
    auto& [a, b, c, d] = value;
    return use(a, b, c, d);
  } else if constexpr (count == 5) {
    auto& [a, b, c, d, e] = value;
    return use(a, b, c, d, e);
  } else if constexpr (count == 6) {
    auto& [a, b, c, d, e, f] = value;
    return use(a, b, c, d, e, f);
  } else if constexpr (count == 7) {
    auto& [a, b, c, d, e, f, g] = value;
    return use(a, b, c, d, e, f, g);
  } else if constexpr (count == 8) {
    auto& [a, b, c, d, e, f, g, h] = value;
    return use(a, b, c, d, e, f, g, h);
  } else {
    return with_many_members<count>(value, use);
  }
}

// The same for whatever has fields. They are const if the value is, or not to be changed then.
template <class T, class F>
decltype(auto) with_fields(T& value, F&& use) {
  if constexpr (NamesFields<T>) {
    return std::apply(use, const_cast<std::remove_const_t<T>&>(value).fields());
  } else {
    return with_members(value, use);
  }
}

template <class... T>
struct Types {};
struct TypesOf {
  template <class... T>
  constexpr Types<std::remove_cvref_t<T>...> operator()(T&...) const noexcept {
    return {};
  }
};
template <class T>
using FieldTypes = decltype(with_fields(std::declval<T&>(), TypesOf()));

// ---- the names of fields

[[nodiscard]] constexpr std::uint32_t mark_of(std::string_view name) noexcept {
  std::uint32_t mark = 2'166'136'261U;
  for (const char letter : name) {
    mark = (mark ^ static_cast<std::uint8_t>(letter)) * 16'777'619U;
  }
  return mark;
}

// Storage for a T that is never constructed: only the addresses of its members are used.
template <class T>
union Unconstructed {
  constexpr Unconstructed() noexcept : none() {}
  constexpr ~Unconstructed() {}  // NOLINT(modernize-use-equals-default): that would be deleted
  char none;
  T value;
};
template <class T>
inline constinit Unconstructed<T> unconstructed;

// Clang 14 accepts a member's address as a template argument only inside a class.
template <class F>
struct MemberAddress {
  const F* pointer;
};
template <class T, std::size_t I>
[[nodiscard]] consteval auto member_address() noexcept {
  return with_members(unconstructed<T>.value, [](auto&... each) {
    const auto* const pointer = std::get<I>(std::make_tuple(std::addressof(each)...));
    return MemberAddress<std::remove_cvref_t<decltype(*pointer)>>{pointer};
  });
}
// The compiler prints the argument as a path that ends in the member's name:
// "...value.Move::from))}]" (GCC) or "...value.from}]" (Clang).
template <auto address>
[[nodiscard]] consteval std::uint32_t member_name_mark() noexcept {
  std::string_view text = __PRETTY_FUNCTION__;
  text = text.substr(0, text.rfind('}'));
  text = text.substr(0, text.find_last_not_of(')') + 1);
  return mark_of(text.substr(text.find_last_of(".:") + 1));
}

// Identifies each field: by the hash of its name, or by its position if the class lists its fields
// itself.
template <class T, std::size_t... I>
[[nodiscard]] consteval std::array<std::uint32_t, sizeof...(I)> field_tags(
    std::index_sequence<I...>) noexcept {
  if constexpr (NamesFields<T> || requires { std::tuple_size<T>::value; }) {
    return {I...};
  } else {
    return {member_name_mark<member_address<T, I>()>()...};
  }
}

}  // namespace aspen::remote
