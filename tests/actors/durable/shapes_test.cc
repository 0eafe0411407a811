// A property test of the codec. The compiler generates the types from a seed, each in an older and
// a newer release; -DASPEN_SHAPES_FIRST=N picks others. ASPEN_SIM_FIRST seeds their values.
#include <gtest/gtest.h>

#include "node/base/prng.h"
#include "tests/actors/durable/upgrade.h"
#include "tests/support/first_seed.h"

#ifndef ASPEN_SHAPES_FIRST
#define ASPEN_SHAPES_FIRST 0
#endif

namespace aspen::durable::test {
namespace {

using namespace std::chrono_literals;

struct Dice {
  Prng prng;
  bool with_added = false;  // gives the newer release's fields a value
  int added = 0;
};
template <class T>
T draw(Dice& dice);
template <class T>
T drawn(std::uint64_t seed) {
  Dice dice{Prng(seed)};
  return draw<T>(dice);
}

// Their default member initializers are not empty.
template <class A, class B>
struct Older {
  A first = drawn<A>(1);
  B second = drawn<B>(2);
  bool operator==(const Older&) const = default;
};
template <class A, class B>
struct Newer {
  std::optional<int> added = 5;
  B second = drawn<B>(3);
  A first = drawn<A>(4);
  bool operator==(const Newer&) const = default;
};

enum class Suit : std::uint8_t { hearts, spades };
using Keys = std::tuple<std::int8_t, std::uint64_t, std::string, Suit, bool>;
using Leaves = std::tuple<int, double, std::string, Suit, std::chrono::milliseconds,
                          std::chrono::system_clock::time_point, std::chrono::year_month_day>;
template <class List, std::size_t seed>
using Pick = std::tuple_element_t<seed % std::tuple_size_v<List>, List>;

constexpr std::size_t kinds = 11;
template <template <class, class> class Release, remote::Shape seed, int depth>
struct Generated {
  using A = typename Generated<Release, remote::mix(seed, 1), depth - 1>::Type;
  using B = Pick<Leaves, seed>;
  using K = Pick<Keys, seed>;
  using S = Release<A, B>;
  using Type =
      Pick<std::tuple<S, std::vector<S>, std::deque<A>, std::map<K, S>, std::unordered_map<K, A>,
                      std::set<K>, std::unordered_set<K>, std::optional<S>, std::pair<B, A>,
                      std::variant<B, S>, std::array<A, 2>>,
           seed>;
};
template <template <class, class> class Release, remote::Shape seed>
struct Generated<Release, seed, 0> {
  using Type = Pick<Leaves, seed>;
};

template <class T>
void add_element(T& container, Dice& dice) {
  if constexpr (remote::AnyMap<T>) {
    const auto [place, added] = container.try_emplace(draw<typename T::key_type>(dice));
    if (added) place->second = draw<typename T::mapped_type>(dice);
  } else {
    container.insert(container.end(), draw<typename T::value_type>(dice));
  }
}

// Both releases of a type draw the same numbers.
template <class T>
T draw(Dice& dice) {
  const std::uint64_t number = dice.prng.next();
  T value{};
  if constexpr (std::is_same_v<T, bool>) {
    value = number % 2 == 0;
  } else if constexpr (std::is_scalar_v<T>) {
    value = static_cast<T>(static_cast<std::int64_t>(number));
  } else if constexpr (std::is_same_v<T, std::chrono::year_month_day>) {
    value = std::chrono::sys_days(std::chrono::days(number % 100'000));
  } else if constexpr (requires { typename T::period; }) {
    value += static_cast<std::int32_t>(number) * 1ms;
  } else if constexpr (requires { value.first; }) {
    value.first = draw<decltype(T::first)>(dice);
    value.second = draw<decltype(T::second)>(dice);
    if constexpr (requires { value.added; }) {
      value.added = dice.with_added && number % 3 == 0 ? std::optional(++dice.added) : std::nullopt;
    }
  } else if constexpr (remote::is_optional<T>) {
    if (number % 3 != 0) value = draw<typename T::value_type>(dice);
  } else if constexpr (remote::is_instance<T, std::variant>) {
    if (number % 2 == 0) value.template emplace<1>();
    std::visit([&dice]<class Held>(Held& held) { held = draw<Held>(dice); }, value);
  } else if constexpr (requires { value.clear(); }) {
    for (std::uint64_t i = 0; i < number % 5; ++i) add_element(value, dice);
  } else {
    for (auto& each : value) each = draw<typename T::value_type>(dice);
  }
  return value;
}

template <class Old, class New>
void check_shape(std::uint64_t seed) {
  using remote::Format;
  const Old older = drawn<Old>(seed);
  New same = drawn<New>(seed);
  Dice dice{Prng(seed), true};
  const New newer = draw<New>(dice);
  const auto named = [](const auto& value) {
    return remote::encoded(value, nullptr, Format::named);
  };

  EXPECT_TRUE(remote::decoded<New>(remote::encoded(newer)) == newer);
  EXPECT_TRUE(remote::decoded<New>(named(newer), nullptr, Format::named) == newer);
  EXPECT_TRUE(remote::decoded<New>(named(older), nullptr, Format::named) == same);
  EXPECT_TRUE(remote::decoded<Old>(named(newer), nullptr, Format::named) == older);

  const Loaded<New> again(saved(newer));
  EXPECT_TRUE(again.refusal.empty() && again.state == newer && again.save() == saved(newer));
  const Loaded<New> upgraded(saved(older));
  same.added = New().added;
  EXPECT_TRUE(upgraded.refusal.empty() && upgraded.state == same);
  // The older release keeps all that the newer one wrote, or refuses.
  const Loaded<Old> back(saved(newer));
  const bool nested = dice.added > (newer.added ? 1 : 0);
  EXPECT_TRUE(nested ? back.refusal.find(".first: the stored Older") != std::string::npos
                     : back.refusal.empty() && back.state == older &&
                           Loaded<New>(back.save()).state == newer);
}

template <remote::Shape shape>
void check_values() {
  const std::uint64_t first = support::first_seed();
  for (std::uint64_t seed = first; seed < first + 200 && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("shape " + std::to_string(shape) + ", seed " + std::to_string(seed));
    check_shape<Older<typename Generated<Older, shape, 2>::Type, int>,
                Newer<typename Generated<Newer, shape, 2>::Type, int>>(seed);
  }
}

// Consecutive seeds give each kind of container once at the top.
TEST(ShapesTest, ValuesComeBackInAndBetweenReleases) {
  []<remote::Shape... I>(std::integer_sequence<remote::Shape, I...>) {
    (check_values<ASPEN_SHAPES_FIRST + I>(), ...);
  }
  (std::make_integer_sequence<remote::Shape, kinds>());
}

}  // namespace
}  // namespace aspen::durable::test
