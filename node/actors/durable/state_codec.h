// Writes and reads an entity's State (schema.h has the format). A field that the bytes lack keeps
// its default. A field that the struct lacks is carried along, so that an older release does not
// drop what a newer one wrote. For any other change the State declares
//
//   static constexpr int durable_version = 2;      // a struct without it has version 1
//   static State migrate(const StateV1& former);  // StateV1 may declare the same in turn
//
// Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "node/actors/durable/reflection.h"
#include "node/base/error.h"

namespace aspen::durable {

template <class State, class Former>
std::remove_cvref_t<Former> migrated_type(State (*)(Former));
template <class State>
concept Migrates = !std::is_same_v<decltype(migrated_type<State>(&State::migrate)), State>;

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
    write_state_trailer(schema_of<State, true>(), out);
    return unknown;
  }

  // As check_state(). It throws what migrate() throws.
  [[nodiscard]] static std::string read(const StoredState& stored, State& state,
                                        std::string* unknown) {
    if constexpr (Migrates<State>) {
      if (stored.version < version_of<State>) return migrate(stored, state);
    }
    std::string why = check_state(schema_of<State, true>(), stored, unknown);
    [[maybe_unused]] std::size_t index = 0;
    remote::with_fields(state, [&](F&... each) { (read_field(stored, index++, each, why), ...); });
    return why;
  }
  [[nodiscard]] static bool read(std::string_view bytes, State& state, std::string& unknown) {
    return read(StoredState(bytes), state, &unknown).empty();
  }

 private:
  static_assert(storable<State>());
  static constexpr auto tags = remote::field_tags<State>(std::index_sequence_for<F...>());

  [[nodiscard]] static std::string migrate(const StoredState& stored, State& state) {
    using Former = decltype(migrated_type(&State::migrate));
    static_assert(version_of<Former> < version_of<State>,
                  "a State with migrate() needs a higher durable_version than the former struct");
    auto former = Former();
    std::string why = StateCodec<Former>::read(stored, former, nullptr);
    if (why.empty()) state = State::migrate(std::move(former));
    return why;
  }
  template <class Field>
  static void write_field(remote::Encoder& out, std::size_t index, const Field& field) {
    out.number(tags[index]);
    out.number(named_shape<Field>);
    if constexpr (remote::travels<Field>) out.with_length([&] { remote::write(out, field); });
  }
  template <class Field>
  static void read_field(const StoredState& stored, std::size_t index, Field& field,
                         std::string& why) {
    const StoredState::Field* const found = stored.find(tags[index]);
    if (found == nullptr || !why.empty()) return;
    if constexpr (remote::travels<Field>) {
      field = Field();  // a program's own Codec may append
      const Schema& schema = schema_of<State, true>();
      why = read_stored(found->value, field, schema, schema.fields[index].name);
    }
  }
};

}  // namespace aspen::durable
