// The encoder, the decoder, and the codecs of scalars and structs. codec.h describes the format.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "node/actors/remote/fields.h"
#include "node/base/bytes.h"
#include "node/base/error.h"

namespace aspen::remote {

inline constexpr int depth_max = 64;
inline constexpr std::size_t printed_bytes_max = 200;

class RefPort;  // remote_ref.h

enum class Format : std::uint8_t { positional = 1, named = 2 };

class Encoder {
 public:
  // Appends to `out`. Without a port no ref travels.
  explicit Encoder(std::string& out, RefPort* port = nullptr,
                   Format format = Format::positional) noexcept
      : out_(out), port_(port), format_(format) {}

  template <class T>
  void number(T v) {
    const auto bytes = std::bit_cast<std::array<char, sizeof(T)>>(v);
    out_.append(bytes.data(), bytes.size());
  }
  void length(std::size_t v) {
    while (v >= 0x80U) {
      out_.push_back(static_cast<char>((v & 0x7fU) | 0x80U));
      v >>= 7U;
    }
    out_.push_back(static_cast<char>(v));
  }
  void text(std::string_view v) {
    length(v.size());
    out_.append(v);
  }
  // Puts the length in front of what `write()` appends, as text() does.
  template <class W>
  void with_length(const W& write) {
    const std::size_t from = out_.size();
    write();
    std::string prefix;
    Encoder(prefix).length(out_.size() - from);
    out_.insert(from, prefix);
  }
  [[nodiscard]] Format format() const noexcept { return format_; }
  // What was written is worth nothing. The first reason counts.
  void refuse(const Error& why) noexcept {
    if (refusal_.code == Code::ok) refusal_ = why;
  }
  [[nodiscard]] const Error& refusal() const noexcept { return refusal_; }
  [[nodiscard]] RefPort* port() const noexcept { return port_; }
  // Around a struct. False if it is one too deep.
  [[nodiscard]] bool enter() noexcept {
    if (++depth_ <= depth_max) return true;
    refuse({Code::invalid_argument, "message is nested more than 64 structs deep"});
    return false;
  }
  void leave() noexcept { --depth_; }

 private:
  std::string& out_;
  RefPort* port_;
  Format format_;
  Error refusal_;
  int depth_ = 0;
};

// An optional field in the bytes that a struct cannot hold.
struct FieldMismatch {
  std::string_view type;  // empty: there is none
  std::uint32_t tag = 0;
};

// After a failure all reads give zero or nothing; the caller checks once, at the end.
class Decoder {
 public:
  explicit Decoder(std::string_view bytes, RefPort* port = nullptr,
                   Format format = Format::positional) noexcept
      : in_(bytes), port_(port), format_(format) {}

  template <class T>
  [[nodiscard]] T number() noexcept {
    if constexpr (sizeof(T) == 1) return std::bit_cast<T>(in_.u8());
    if constexpr (sizeof(T) == 2) return std::bit_cast<T>(in_.u16());
    if constexpr (sizeof(T) == 4) return std::bit_cast<T>(in_.u32());
    if constexpr (sizeof(T) == 8) return std::bit_cast<T>(in_.u64());
  }
  // Of a list each of whose elements takes a byte at least.
  [[nodiscard]] std::size_t length() noexcept {
    const std::uint64_t v = in_.varint();
    if (v <= in_.left()) return static_cast<std::size_t>(v);
    in_.fail();
    return 0;
  }
  [[nodiscard]] std::string_view text() noexcept { return in_.bytes(); }
  // Of what Encoder::with_length() wrote.
  [[nodiscard]] Decoder nested() noexcept {
    Decoder inner(text(), port_, format_);
    inner.depth_ = depth_;
    inner.mismatch_ = mismatch_;
    return inner;
  }
  // For stored values, where a skipped field would be lost: `first` gets the innermost mismatch.
  void report_to(FieldMismatch& first) noexcept { mismatch_ = &first; }
  void report(FieldMismatch mismatch) noexcept {
    if (mismatch_ != nullptr && mismatch_->type.empty()) *mismatch_ = mismatch;
  }
  [[nodiscard]] Format format() const noexcept { return format_; }
  void fail() noexcept { in_.fail(); }
  [[nodiscard]] bool ok() const noexcept { return in_.ok(); }
  [[nodiscard]] bool done() const noexcept { return in_.done(); }
  [[nodiscard]] std::string_view rest() const noexcept { return in_.rest(); }
  [[nodiscard]] RefPort* port() const noexcept { return port_; }
  [[nodiscard]] bool enter() noexcept {
    if (++depth_ > depth_max) in_.fail();
    return in_.ok();
  }
  void leave() noexcept { --depth_; }

 private:
  Reader in_;
  RefPort* port_;
  Format format_;
  int depth_ = 0;
  FieldMismatch* mismatch_ = nullptr;
};

// ---- shapes

// What the bytes of a type look like, as a number: two types that read each other's bytes have the
// same. 0: it does not travel.
using Shape = std::uint32_t;
[[nodiscard]] constexpr Shape mix(Shape seed, std::uint64_t value) noexcept {
  for (int i = 0; i < 8; ++i) {
    seed = (seed ^ static_cast<Shape>(value & 0xffU)) * 16'777'619U;
    value >>= 8U;
  }
  return seed == 0 ? 1 : seed;
}
// Of parts; 0 if one of them does not travel.
template <std::same_as<Shape>... S>
[[nodiscard]] constexpr Shape shape_of_parts(char kind, S... parts) noexcept {
  if ((!parts || ...)) return 0;
  Shape shape = mix(2'166'136'261U, static_cast<std::uint64_t>(kind));
  ((shape = mix(shape, parts)), ...);
  return mix(shape, sizeof...(parts));
}

// As the last argument of Codec::shape(): the shape in the named format. Whether a type travels is
// decided by its positional shape.
struct Named {};

// The type's own name, without namespaces: they may differ between programs.
template <class T>
[[nodiscard]] constexpr std::string_view name_of() noexcept {
  std::string_view text = __PRETTY_FUNCTION__;
  text.remove_prefix(text.find("T = ") + 4);
  text = text.substr(0, text.find_first_of(";]"));
  int depth = 0;
  for (std::size_t i = text.size(); i > 1; --i) {
    if (text[i - 1] == '>') ++depth;
    if (text[i - 1] == '<') --depth;
    if (depth == 0 && text[i - 1] == ':') return text.substr(i);
  }
  return text;
}

// ---- one type each

template <class T>
struct Codec;

template <class T>
void write(Encoder& out, const T& value) {
  Codec<T>::write(out, value);
}
template <class T>
void read(Decoder& in, T& value) {
  Codec<T>::read(in, value);
}
// As people read it in a trace, cut when it is long.
template <class T>
void print(std::string& out, const T& value) {
  if constexpr (requires { Codec<T>::print(out, value); }) {
    if (out.size() < printed_bytes_max) Codec<T>::print(out, value);
  }
}
template <class... T>
void print_list(std::string& out, const T&... values) {
  const std::size_t begin = out.size();
  ((out.append(out.size() == begin ? "" : ", "), print(out, values)), ...);
}
template <class T>
inline constexpr bool travels = Codec<T>::template shape<>() != 0;

template <class T>
inline constexpr bool is_optional = false;
template <class T>
inline constexpr bool is_optional<std::optional<T>> = true;

// A struct in the named format.
template <class T, class Fields = FieldTypes<T>>
class NamedCodec;
template <class T, class... F>
class NamedCodec<T, Types<F...>> {
 public:
  template <class... Above>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    const std::array<Shape, count> shapes{required_shape<F, T, Above...>()...};
    Shape shape = shape_of_parts('{');
    for (const std::size_t i : order) {
      if (shapes[i] != 0) shape = mix(mix(shape, tags[i]), shapes[i]);
    }
    return shape;
  }
  static void write(Encoder& out, const F&... fields) {
    write(out, std::tie(fields...), std::index_sequence_for<F...>());
  }
  static void read(Decoder& in, F&... fields) {
    read(in, std::tie(fields...), std::index_sequence_for<F...>());
  }

 private:
  static constexpr std::size_t count = sizeof...(F);
  static constexpr auto tags = field_tags<T>(std::index_sequence_for<F...>());
  static constexpr auto order = [] {
    std::array<std::size_t, count> sorted{};
    std::size_t next = 0;
    for (std::size_t& each : sorted) each = next++;
    std::sort(sorted.begin(), sorted.end(),
              [](std::size_t a, std::size_t b) { return tags[a] < tags[b]; });
    return sorted;
  }();

  template <class Field, class... Above>
  [[nodiscard]] static constexpr Shape required_shape() noexcept {
    if constexpr (is_optional<Field>) {
      return 0;
    } else {
      return Codec<Field>::template shape<Above...>();
    }
  }
  template <class Field>
  static constexpr Shape value_shape = Codec<typename Field::value_type>::template shape<Named>();

  template <std::size_t... I>
  static void write(Encoder& out, [[maybe_unused]] const std::tuple<const F&...>& fields,
                    std::index_sequence<I...>) {
    (write_required(out, std::get<order[I]>(fields)), ...);
    out.length((std::size_t{0} + ... + present(std::get<I>(fields))));
    (write_optional(out, tags[order[I]], std::get<order[I]>(fields)), ...);
  }
  template <std::size_t... I>
  static void read(Decoder& in, [[maybe_unused]] const std::tuple<F&...>& fields,
                   std::index_sequence<I...>) {
    (read_required(in, std::get<order[I]>(fields)), ...);
    for (std::size_t left = in.length(); left > 0 && in.ok(); --left) {
      [[maybe_unused]] const auto tag = in.number<std::uint32_t>();
      [[maybe_unused]] const auto shape = in.number<Shape>();
      [[maybe_unused]] const Decoder value = in.nested();
      // A field that this program does not have is skipped.
      if (!((tag != tags[I] || read_optional(value, shape, std::get<I>(fields))) && ...)) in.fail();
      const bool skipped = ((tag != tags[I]) && ...) && !is_removed_field<T>(tag);
      if (skipped || !in.ok()) in.report({name_of<T>(), tag});
    }
  }

  template <class Field>
  [[nodiscard]] static std::size_t present([[maybe_unused]] const Field& field) noexcept {
    if constexpr (is_optional<Field>) return field.has_value() ? 1 : 0;
    return 0;
  }
  template <class Field>
  static void write_required([[maybe_unused]] Encoder& out, [[maybe_unused]] const Field& field) {
    if constexpr (!is_optional<Field>) remote::write(out, field);
  }
  template <class Field>
  static void write_optional(Encoder&, std::uint32_t, const Field&) {}
  template <class V>
  static void write_optional(Encoder& out, std::uint32_t tag, const std::optional<V>& field) {
    if (!field) return;
    out.number(tag);
    out.number(value_shape<std::optional<V>>);
    out.with_length([&] { remote::write(out, *field); });
  }
  // The sender has no value, whatever the default of the field is here.
  template <class Field>
  static void read_required([[maybe_unused]] Decoder& in, Field& field) {
    if constexpr (is_optional<Field>) {
      field.reset();
    } else {
      remote::read(in, field);
    }
  }
  // False if the sender declares the field with another type.
  template <class Field>
  [[nodiscard]] static bool read_optional(const Decoder&, Shape, Field&) {
    return false;
  }
  template <class V>
  [[nodiscard]] static bool read_optional(Decoder in, Shape shape, std::optional<V>& field) {
    if (shape != value_shape<std::optional<V>>) return false;
    remote::read(in, field.emplace());
    return in.done();
  }
};

// A struct. An empty one takes a byte, so that a list is never longer than its bytes.
template <class T>
struct Codec {
  using Struct = T;
  template <class... Above>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    if constexpr (!HasFields<T> || !std::is_default_constructible_v<T>) {
      return 0;
    } else if constexpr ((std::same_as<T, Above> || ...)) {
      std::uint64_t levels = 0;
      static_cast<void>(((std::same_as<T, Above> || (++levels, false)) || ...));
      return mix('^', levels);
    } else if constexpr ((std::same_as<Named, Above> || ...)) {
      return NamedCodec<T>::template shape<Above...>();
    } else {
      return of<Above...>(FieldTypes<T>());
    }
  }
  static void write(Encoder& out, const T& value) {
    if (!out.enter()) return;
    with_fields(value, [&out](const auto&... each) {
      if (out.format() == Format::named) return NamedCodec<T>::write(out, each...);
      if constexpr (sizeof...(each) == 0) out.number(std::uint8_t{0});
      (remote::write(out, each), ...);
    });
    out.leave();
  }
  static void read(Decoder& in, T& value) {
    if (!in.enter()) return;
    with_fields(value, [&in](auto&... each) {
      if (in.format() == Format::named) return NamedCodec<T>::read(in, each...);
      if constexpr (sizeof...(each) == 0) {
        if (in.number<std::uint8_t>() != 0) in.fail();
      }
      (remote::read(in, each), ...);
    });
    in.leave();
  }
  static void print(std::string& out, const T& value) {
    out.append(name_of<T>()).append("(");
    with_fields(value, [&out](const auto&... each) { print_list(out, each...); });
    out.append(")");
  }

 private:
  template <class... Above, class... F>
  [[nodiscard]] static constexpr Shape of(Types<F...>) noexcept {
    return shape_of_parts('(', Codec<F>::template shape<T, Above...>()...);
  }
};

template <class T>
concept Number = (std::integral<T> || std::same_as<T, float> || std::same_as<T, double>)&&  //
                 !std::same_as<T, bool> &&
                 sizeof(T) <= 8;

template <Number T>
struct Codec<T> {
  template <class...>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    const char kind = std::floating_point<T> ? 'f' : std::signed_integral<T> ? 'i' : 'u';
    return mix(static_cast<Shape>(kind), sizeof(T));
  }
  static void write(Encoder& out, T value) { out.number(value); }
  static void read(Decoder& in, T& value) { value = in.number<T>(); }
  static void print(std::string& out, T value) { out.append(std::to_string(value)); }
};

template <>
struct Codec<bool> {
  template <class...>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    return 'b';
  }
  static void write(Encoder& out, bool value) { out.number(std::uint8_t{value}); }
  static void read(Decoder& in, bool& value) {
    const auto byte = in.number<std::uint8_t>();
    if (byte > 1) in.fail();
    value = byte == 1;
  }
  static void print(std::string& out, bool value) { out.append(value ? "true" : "false"); }
};

// Any value of the underlying type may arrive.
template <class T>
requires std::is_enum_v<T>
struct Codec<T> {
  using Under = std::underlying_type_t<T>;
  template <class...>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    return mix('e', sizeof(Under));
  }
  static void write(Encoder& out, T value) { out.number(static_cast<Under>(value)); }
  static void read(Decoder& in, T& value) { value = static_cast<T>(in.number<Under>()); }
  static void print(std::string& out, T value) {
    out.append(std::to_string(static_cast<Under>(value)));
  }
};

template <>
struct Codec<std::string> {
  template <class...>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    return 's';
  }
  static void write(Encoder& out, const std::string& value) { out.text(value); }
  static void read(Decoder& in, std::string& value) { value = in.text(); }
  static void print(std::string& out, const std::string& value) {
    out.append("\"").append(value, 0, printed_bytes_max / 4).append("\"");
  }
};

// Reads what a string was written as, and the other way round.
template <>
struct Codec<Bytes> {
  template <class...>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    return 's';
  }
  static void write(Encoder& out, const Bytes& value) { out.text(value.view()); }
  static void read(Decoder& in, Bytes& value) { value = Bytes(in.text()); }
  static void print(std::string& out, const Bytes& value) {
    out.append(std::to_string(value.size())).append(" bytes");
  }
};

template <Number R, class Period>
struct Codec<std::chrono::duration<R, Period>> {
  using Time = std::chrono::duration<R, Period>;
  template <class...>
  [[nodiscard]] static constexpr Shape shape() noexcept {
    return mix(mix(Codec<R>::template shape<>(), static_cast<std::uint64_t>(Period::num)),
               static_cast<std::uint64_t>(Period::den));
  }
  static void write(Encoder& out, Time value) { out.number(value.count()); }
  static void read(Decoder& in, Time& value) { value = Time(in.number<R>()); }
  static void print(std::string& out, Time value) {
    out.append(std::to_string(std::chrono::duration<double>(value).count())).append(" s");
  }
};

}  // namespace aspen::remote
