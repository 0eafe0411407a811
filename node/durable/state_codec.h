// The stored form of an entity's State: for each field its tag, shape, length and value. A field
// that the bytes lack keeps its default. A field that the struct lacks is carried along, so that an
// older release does not drop what a newer one wrote. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "node/base/error.h"
#include "node/remote/codec.h"
#include "node/remote/fields.h"

namespace aspen::durable {

template <class T>
inline constexpr remote::Shape named_shape = remote::Codec<T>::template shape<remote::Named>();
template <>
inline constexpr remote::Shape named_shape<void> = 'v';

template <class State, class Fields = remote::FieldTypes<State>>
class StateCodec;
template <class State, class... F>
class StateCodec<State, remote::Types<F...>> {
 public:
  // `unknown` is what read() has left. Possible errors: those of Encoder::refusal().
  [[nodiscard]] static Result<std::string> write(const State& state, std::string unknown) {
    remote::Encoder out(unknown, nullptr, remote::Format::named);
    [[maybe_unused]] std::size_t index = 0;
    remote::with_fields(state, [&](const F&... each) { (write_field(out, index++, each), ...); });
    if (out.refusal().code != Code::ok) return tl::unexpected<Error>(out.refusal());
    return unknown;
  }

  // False if the bytes are damaged, or a field has another type.
  [[nodiscard]] static bool read(std::string_view bytes, State& state, std::string& unknown) {
    remote::Decoder in(bytes, nullptr, remote::Format::named);
    while (in.ok() && !in.done()) {
      const std::string_view from = in.rest();
      [[maybe_unused]] const auto tag = in.number<std::uint32_t>();
      [[maybe_unused]] std::size_t index = 0;
      const bool known = remote::with_fields(state, [&](F&... each) {
        return ((tags[index++] == tag && (read_field(in, each), true)) || ...);
      });
      if (known) continue;
      static_cast<void>(in.number<remote::Shape>());
      static_cast<void>(in.text());
      unknown.append(from.substr(0, from.size() - in.rest().size()));
    }
    return in.ok();
  }

 private:
  static constexpr auto tags = remote::field_tags<State>(std::index_sequence_for<F...>());

  template <class Field>
  static void write_field(remote::Encoder& out, std::size_t index, const Field& field) {
    out.number(tags[index]);
    out.number(named_shape<Field>);
    out.with_length([&] { remote::write(out, field); });
  }
  template <class Field>
  static void read_field(remote::Decoder& in, Field& field) {
    if (in.number<remote::Shape>() != named_shape<Field>) return in.fail();
    remote::Decoder value = in.nested();
    field = Field();  // the codec appends to a container
    remote::read(value, field);
    if (!value.done()) in.fail();
  }
};

}  // namespace aspen::durable
