// The codecs of the standard library's containers, wrappers and calendar types. `Parts` lists the
// types that a value contains. A concept selects most of them, so that a program's own
// specialization of Codec for such a type takes precedence.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <type_traits>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

#include "node/actors/remote/basic_codecs.h"

namespace aspen::remote {

template <class T, template <class...> class Template>
inline constexpr bool is_instance = false;
template <template <class...> class Template, class... Arguments>
inline constexpr bool is_instance<Template<Arguments...>, Template> = true;

template <class List, class T = typename List::value_type>
struct ListCodec {
  using Parts = Types<T>;
  template <class... Above>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    return shape_of_parts('[', Codec<T>::template shape<Above...>());
  }
  static void write(Encoder& out, const List& value) {
    out.length(value.size());
    for (const T& each : value) remote::write(out, each);
  }
  static void read(Decoder& in, List& value) {
    value.clear();
    const std::size_t count = in.length();
    for (std::size_t i = 0; i < count && in.ok(); ++i) {
      auto each = T();
      remote::read(in, each);
      value.push_back(std::move(each));
    }
  }
  static void print(std::string& out, const List& value) {
    out.append("[");
    for (std::size_t i = 0; i < value.size() && out.size() < printed_bytes_max; ++i) {
      out.append(i == 0 ? "" : ", ");
      const T& each = value[i];
      remote::print(out, each);
    }
    out.append("]");
  }
};

template <class T>
struct Codec<std::vector<T>> : ListCodec<std::vector<T>> {};
template <class T>
concept Deque = is_instance<T, std::deque>;
template <Deque T>
struct Codec<T> : ListCodec<T> {};

template <class T, std::size_t N>
requires(N > 0) struct Codec<std::array<T, N>> {
  using Parts = Types<T>;
  template <class... Above>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    const Shape one = shape_of_parts('a', Codec<T>::template shape<Above...>());
    return one == 0 ? 0 : mix(one, N);
  }
  static void write(Encoder& out, const std::array<T, N>& value) {
    for (const T& each : value) remote::write(out, each);
  }
  static void read(Decoder& in, std::array<T, N>& value) {
    for (T& each : value) remote::read(in, each);
  }
  static void print(std::string& out, const std::array<T, N>& value) {
    for (std::size_t i = 0; i < N && out.size() < printed_bytes_max; ++i) {
      remote::print(out.append(i == 0 ? "" : ", "), value[i]);
    }
  }
};

// A map, or without V a set. Keys come in order, each once. A hash table is written in order too,
// so that equal values have equal bytes, and the ordered container can read them.
template <class Table, class K, class... V>
struct TableCodec {
  using Parts = Types<K, V...>;
  template <class... Above>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    return shape_of_parts('m', Codec<K>::template shape<Above...>(),
                          Codec<V>::template shape<Above...>()...);
  }
  static void write(Encoder& out, const Table& value) {
    out.length(value.size());
    if constexpr (ordered) {
      for (const Entry& each : value) write_entry(out, each);
    } else {
      for (const Entry* each : sorted(value)) write_entry(out, *each);
    }
  }
  static void read(Decoder& in, Table& value) {
    value.clear();
    const std::size_t count = in.length();
    for (std::size_t i = 0; i < count && in.ok(); ++i) read_entry(in, value, K(), V()...);
    if (value.size() != count) in.fail();
  }
  static void print(std::string& out, const Table& value) {
    out.append("{");
    for (const Entry& each : value) {
      if (out.size() >= printed_bytes_max) break;
      out.append(out.back() == '{' ? "" : ", ");
      remote::print(out, key_of(each));
      if constexpr (is_map) remote::print(out.append(": "), each.second);
    }
    out.append("}");
  }

 private:
  using Entry = typename Table::value_type;
  static constexpr bool is_map = sizeof...(V) > 0;
  static constexpr bool ordered = is_instance<Table, std::map> || is_instance<Table, std::set>;

  [[nodiscard]] static const K& key_of(const Entry& entry) noexcept {
    if constexpr (is_map) {
      return entry.first;
    } else {
      return entry;
    }
  }
  static void write_entry(Encoder& out, const Entry& entry) {
    remote::write(out, key_of(entry));
    if constexpr (is_map) remote::write(out, entry.second);
  }
  static void read_entry(Decoder& in, Table& value, K key, V... mapped) {
    remote::read(in, key);
    (remote::read(in, mapped), ...);
    // The order of composite keys changes when a release reorders their members.
    if constexpr (ordered && (std::is_scalar_v<K> || std::is_same_v<K, std::string>)) {
      if (!value.empty() && !value.key_comp()(key_of(*value.rbegin()), key)) in.fail();
    }
    value.emplace_hint(value.end(), std::move(key), std::move(mapped)...);
  }
  // A key without an order of its own is sorted by its bytes.
  [[nodiscard]] static decltype(auto) sort_key(const Entry& entry) {
    if constexpr (requires(const K& one, const K& other) { one < other; }) {
      return key_of(entry);
    } else {
      std::string bytes;
      Encoder out(bytes);
      remote::write(out, key_of(entry));
      return bytes;
    }
  }
  [[nodiscard]] static std::vector<const Entry*> sorted(const Table& value) {
    std::vector<const Entry*> entries;
    entries.reserve(value.size());
    for (const Entry& each : value) entries.push_back(&each);
    // Unlike std::sort, this stays in bounds if a key is NaN.
    std::stable_sort(entries.begin(), entries.end(),
                     [](const Entry* a, const Entry* b) { return sort_key(*a) < sort_key(*b); });
    return entries;
  }
};
template <class T>
concept AnyMap = is_instance<T, std::map> || is_instance<T, std::unordered_map>;
template <AnyMap T>
struct Codec<T> : TableCodec<T, typename T::key_type, typename T::mapped_type> {};
template <class T>
concept AnySet = is_instance<T, std::set> || is_instance<T, std::unordered_set>;
template <AnySet T>
struct Codec<T> : TableCodec<T, typename T::key_type> {};

// A value or none, behind a pointer or not.
template <class Holder, class T>
struct MaybeCodec {
  using Parts = Types<T>;
  template <class... Above>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    return shape_of_parts('?', Codec<T>::template shape<Above...>());
  }
  static void write(Encoder& out, const Holder& value) {
    out.number(std::uint8_t{static_cast<bool>(value)});
    if (value) remote::write(out, *value);
  }
  static void read(Decoder& in, Holder& value) {
    const auto present = in.number<std::uint8_t>();
    if (present > 1) in.fail();
    if (present != 1) return value.reset();
    if constexpr (std::same_as<Holder, std::unique_ptr<T>>) {
      value = std::make_unique<T>();
    } else {
      value.emplace();
    }
    remote::read(in, *value);
  }
  static void print(std::string& out, const Holder& value) {
    if (value) return remote::print(out, *value);
    out.append("nothing");
  }
};
template <class T>
struct Codec<std::optional<T>> : MaybeCodec<std::optional<T>, T> {};
template <class T>
struct Codec<std::unique_ptr<T>> : MaybeCodec<std::unique_ptr<T>, T> {};

template <class Tuple, class... T>
struct TupleCodec {
  using Parts = Types<T...>;
  template <class... Above>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    return shape_of_parts('t', Codec<T>::template shape<Above...>()...);
  }
  static void write(Encoder& out, const Tuple& value) {
    std::apply([&out](const auto&... each) { (remote::write(out, each), ...); }, value);
  }
  static void read(Decoder& in, Tuple& value) {
    std::apply([&in](auto&... each) { (remote::read(in, each), ...); }, value);
  }
  static void print(std::string& out, const Tuple& value) {
    out.append("(");
    std::apply([&out](const auto&... each) { print_list(out, each...); }, value);
    out.append(")");
  }
};
template <class A, class B>
struct Codec<std::pair<A, B>> : TupleCodec<std::pair<A, B>, A, B> {};
template <class T, class... More>
struct Codec<std::tuple<T, More...>> : TupleCodec<std::tuple<T, More...>, T, More...> {};

template <class... T>
struct Codec<std::variant<T...>> {
  using Any = std::variant<T...>;
  using Parts = Types<T...>;
  template <class... Above>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    return shape_of_parts('|', Codec<T>::template shape<Above...>()...);
  }
  static void write(Encoder& out, const Any& value) {
    out.number(static_cast<std::uint8_t>(value.index()));
    std::visit([&out](const auto& held) { remote::write(out, held); }, value);
  }
  static void read(Decoder& in, Any& value) {
    const std::size_t index = in.number<std::uint8_t>();
    if (index >= sizeof...(T)) return in.fail();
    read_one(in, value, index, std::index_sequence_for<T...>());
  }
  static void print(std::string& out, const Any& value) {
    std::visit([&out](const auto& held) { remote::print(out, held); }, value);
  }

 private:
  template <std::size_t... I>
  static void read_one(Decoder& in, Any& value, std::size_t index, std::index_sequence<I...>) {
    ((I == index ? remote::read(in, value.template emplace<I>()) : void()), ...);
  }
};

// ---- time

// Of the system clock only: a point of another clock means nothing to another process.
template <class T>
concept SystemTime = std::same_as<T, std::chrono::sys_time<typename T::duration>>;

template <SystemTime T>
struct Codec<T> {
  template <class...>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    return shape_of_parts('@', Codec<typename T::duration>::template shape<>());
  }
  static void write(Encoder& out, T value) { remote::write(out, value.time_since_epoch()); }
  static void read(Decoder& in, T& value) {
    value = T(typename T::duration(in.number<typename T::rep>()));
  }
  static void print(std::string& out, T value) { remote::print(out, value.time_since_epoch()); }
};

template <std::same_as<std::chrono::year_month_day> T>
struct Codec<T> {
  template <class...>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    return 'd';
  }
  static void write(Encoder& out, T value) { remote::write(out, numbers(value)); }
  static void read(Decoder& in, T& value) {
    value = T{std::chrono::year(in.number<std::int16_t>()),
              std::chrono::month(in.number<std::uint8_t>()),
              std::chrono::day(in.number<std::uint8_t>())};
  }
  static void print(std::string& out, T value) { remote::print(out, numbers(value)); }

 private:
  [[nodiscard]] static auto numbers(T date) {
    return std::tuple(static_cast<std::int16_t>(int{date.year()}),
                      static_cast<std::uint8_t>(unsigned{date.month()}),
                      static_cast<std::uint8_t>(unsigned{date.day()}));
  }
};

}  // namespace aspen::remote
