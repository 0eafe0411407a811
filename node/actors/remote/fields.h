// The fields of a message. An aggregate declares nothing: its members are found by structured
// bindings, up to fields_max of them. Any other class names them in one line:
//
//   auto fields() { return std::tie(key, value); }
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "node/base/error.h"

namespace aspen::remote {

inline constexpr std::size_t fields_max = 32;

// Stands for any field while they are counted. It is never converted, but clang wants a definition
// for an optional of a type with internal linkage.
struct AnyField {
  template <class T>
  operator T() const noexcept {
    std::abort();
  }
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
  } else if constexpr (N > fields_max && std::is_default_constructible_v<T> &&
                       !made_of<T>(std::make_index_sequence<9>())) {
    return count_fields<T, 8>();  // saves compile time for most structs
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

// Calls `use(field...)` with references to the members of an aggregate.
template <class T, class F>
constexpr decltype(auto) with_members(T& value, F&& use) {
  constexpr std::size_t count = count_fields<std::remove_const_t<T>>();
  static_assert(count <= fields_max,
                "more than 32 fields: nest a struct, and replace C arrays, whose elements count, "
                "with std::array. A durable actor's state that is already "
                "stored also needs durable_version and migrate()");
  if constexpr (count == 0) return use();
    // clang-format off
#define ASPEN_MEMBERS(N, ...) \
  if constexpr (count == (N)) { auto& [__VA_ARGS__] = value; return use(__VA_ARGS__); }
  ASPEN_MEMBERS(1, a)
  ASPEN_MEMBERS(2, a,b)
  ASPEN_MEMBERS(3, a,b,c)
  ASPEN_MEMBERS(4, a,b,c,d)
  ASPEN_MEMBERS(5, a,b,c,d,e)
  ASPEN_MEMBERS(6, a,b,c,d,e,f)
  ASPEN_MEMBERS(7, a,b,c,d,e,f,g)
  ASPEN_MEMBERS(8, a,b,c,d,e,f,g,h)
  ASPEN_MEMBERS(9, a,b,c,d,e,f,g,h,i)
  ASPEN_MEMBERS(10, a,b,c,d,e,f,g,h,i,j)
  ASPEN_MEMBERS(11, a,b,c,d,e,f,g,h,i,j,k)
  ASPEN_MEMBERS(12, a,b,c,d,e,f,g,h,i,j,k,l)
  ASPEN_MEMBERS(13, a,b,c,d,e,f,g,h,i,j,k,l,m)
  ASPEN_MEMBERS(14, a,b,c,d,e,f,g,h,i,j,k,l,m,n)
  ASPEN_MEMBERS(15, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o)
  ASPEN_MEMBERS(16, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p)
  ASPEN_MEMBERS(17, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q)
  ASPEN_MEMBERS(18, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r)
  ASPEN_MEMBERS(19, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s)
  ASPEN_MEMBERS(20, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t)
  ASPEN_MEMBERS(21, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u)
  ASPEN_MEMBERS(22, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v)
  ASPEN_MEMBERS(23, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w)
  ASPEN_MEMBERS(24, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x)
  ASPEN_MEMBERS(25, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y)
  ASPEN_MEMBERS(26, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z)
  ASPEN_MEMBERS(27, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z,A)
  ASPEN_MEMBERS(28, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z,A,B)
  ASPEN_MEMBERS(29, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z,A,B,C)
  ASPEN_MEMBERS(30, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z,A,B,C,D)
  ASPEN_MEMBERS(31, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z,A,B,C,D,E)
  ASPEN_MEMBERS(32, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z,A,B,C,D,E,G)
#undef ASPEN_MEMBERS
  // clang-format on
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
[[nodiscard]] constexpr auto member_address() noexcept {
  return with_members(std::as_const(unconstructed<T>.value), [](const auto&... each) {
    const auto* const pointer = std::get<I>(std::make_tuple(std::addressof(each)...));
    return MemberAddress<std::remove_cvref_t<decltype(*pointer)>>{pointer};
  });
}
// The compiler prints the argument as a path that ends in the member's name:
// "...value.Move::from))}]" (GCC) or "...value.from}]" (Clang).
template <auto address>
[[nodiscard]] consteval std::string_view member_name() noexcept {
  std::string_view text = __PRETTY_FUNCTION__;
  text = text.substr(0, text.rfind('}'));
  text = text.substr(0, text.find_last_not_of(')') + 1);
  return text.substr(text.find_last_of(".:") + 1);
}

template <class T>
concept MatchedByPosition = NamesFields<T> || requires {
  std::tuple_size<T>::value;
};

// Identifies each field: by the hash of its name, or by its position if the class lists its fields
// itself.
template <class T, std::size_t... I>
[[nodiscard]] consteval std::array<std::uint32_t, sizeof...(I)> field_tags(
    std::index_sequence<I...>) noexcept {
  if constexpr (MatchedByPosition<T>) {
    return {I...};
  } else {
    return {mark_of(member_name<member_address<T, I>()>())...};
  }
}

// Whether T declares that the stored values of a field are expendable:
//
//   static constexpr std::array removed_fields{"nickname"};
template <class T>
[[nodiscard]] constexpr bool is_removed_field([[maybe_unused]] std::uint32_t tag) noexcept {
  if constexpr (requires { typename std::bool_constant<T::removed_fields.empty()>; }) {
    for (const std::string_view name : T::removed_fields) {
      if (mark_of(name) == tag) return true;
    }
  }
  return false;
}

}  // namespace aspen::remote
