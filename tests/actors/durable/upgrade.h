// Reads a state as another release declares it.
#pragma once

#include <string>

#include "node/actors/durable/state_codec.h"

namespace aspen::durable::test {

template <class State>
struct Loaded {
  explicit Loaded(const std::string& bytes)
      : refusal(StateCodec<State>::read(StoredState(bytes), state, &unknown)) {}
  [[nodiscard]] std::string save() const {
    return StateCodec<State>::write(state, unknown).value();
  }

  State state{};
  std::string unknown;
  std::string refusal;
};

template <class State>
std::string saved(const State& state) {
  return StateCodec<State>::write(state, {}).value();
}

}  // namespace aspen::durable::test
