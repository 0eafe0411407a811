// A type of message without its type: what a session needs to send one, and to recognise one that
// arrives. The key of a message is made of its name and of the shape of its fields and answer, so
// that a node which knows it with other fields says so instead of reading nonsense. The name
// includes enclosing classes, and the shape the names of the required fields.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

#include "node/actors/remote/codec.h"
#include "node/actors/remote/words.h"
#include "node/actors/runtime/protocol.h"
#include "node/base/error.h"

namespace aspen::remote {

struct MessageKind {
  std::string_view name;
  Shape shape = 0;  // 0: it does not travel
  void (*write)(Encoder& out, const void* message) = nullptr;
  void (*print)(std::string& out, Decoder& in) = nullptr;
  std::uint64_t key = 0;
  // Of the name with its namespaces. It tells apart the messages of a protocol that share a key.
  std::uint32_t full_name_mark = 0;
  bool shares_key = false;  // another message of the protocol has the same key
  // Of an Effect<M>, without the namespaces of its arguments, which `key` includes.
  // 0: another message of the protocol has the same, or it is no Effect: other templates may need
  // the qualifier to tell namesakes apart.
  std::uint64_t template_key = 0;

  // What precedes a message. An odd one matches only the same full name.
  [[nodiscard]] constexpr std::uint32_t qualifier() const noexcept {
    if (template_key != 0) return static_cast<std::uint32_t>(template_key >> 32U);
    return (full_name_mark & ~1U) | (shares_key ? 1U : 0U);
  }
};
[[nodiscard]] constexpr std::uint32_t name_mark_of(std::uint64_t key) noexcept {
  return static_cast<std::uint32_t>(key >> 32U);
}

// "bank::Deposit::Request" without its namespaces. C++ cannot tell a class from a namespace here,
// so a scope that begins with a capital letter counts as a class.
[[nodiscard]] constexpr std::string_view without_namespaces(std::string_view name) noexcept {
  std::size_t begin = name.size();  // of what is kept
  int depth = 0;
  for (std::size_t i = name.size(); i-- > 0;) {
    if (name[i] == '>' || name[i] == ')') ++depth;
    if (name[i] == '<' || name[i] == '(') --depth;
    if (i > 0 && (depth != 0 || name[i - 1] != ':' || name[i] == ':')) continue;
    const std::string_view part = name.substr(i, begin - i);
    const bool is_class = name[i] >= 'A' && name[i] <= 'Z' && part.find('(') == part.npos;
    if (begin != name.size() && !is_class) break;
    begin = i;
  }
  return name.substr(begin);
}

[[nodiscard]] constexpr std::uint32_t template_mark_of(std::string_view name) noexcept {
  std::uint32_t mark = 0;
  for (std::size_t begin = 0, end = 0; end < name.size(); ++end) {
    const bool separator = name[end] == '<' || name[end] == ',' || name[end] == '>';
    if (separator) mark = mix(mark, mark_of(without_namespaces(name.substr(begin, end - begin))));
    if (separator || (begin == end && name[end] == ' ')) begin = end + 1;
  }
  return mark & ~1U;
}

template <class T, class... Tag>
[[nodiscard]] constexpr Shape shape_of_answer() noexcept {
  if constexpr (std::is_void_v<T>) {
    return 'v';
  } else {
    return Codec<T>::template shape<Tag...>();
  }
}
template <class M, class... Tag>
[[nodiscard]] constexpr Shape shape_of_message() noexcept {
  constexpr Shape own = Codec<M>::template shape<Tag...>();
  if constexpr (actor::Request<M>) {
    return shape_of_parts('>', own, shape_of_answer<typename M::Reply, Tag...>());
  } else {
    return own;
  }
}
// Whether a message, and its reply if it has one, can be sent to another node.
template <class M>
inline constexpr bool serializable = shape_of_message<M>() != 0;

template <class M>
[[nodiscard]] constexpr MessageKind make_kind() noexcept {
  MessageKind kind{name_of<M>(), shape_of_message<M>(), nullptr, nullptr};
  if constexpr (serializable<M>) {
    const std::uint64_t name = mark_of(without_namespaces(actor::type_name<M>()));
    kind.key = name << 32U | shape_of_message<M, Named>();
    kind.full_name_mark = mark_of(actor::type_name<M>());
    if (name_of<M>().starts_with("Effect<")) {
      const std::uint64_t mark = template_mark_of(actor::type_name<M>());
      kind.template_key = mark << 32U | shape_of_message<M, Named>();
    }
    kind.write = [](Encoder& out, const void* message) {
      remote::write(out, *static_cast<const M*>(message));
    };
    kind.print = [](std::string& out, Decoder& in) {
      auto message = M();
      remote::read(in, message);
      if (in.ok()) remote::print(out, message);
    };
  }
  return kind;
}
template <class M>
inline constexpr MessageKind kind_of = make_kind<M>();

// The same as one of the messages of protocol P.
template <class M, class... All>
[[nodiscard]] constexpr MessageKind make_kind_in(actor::Protocol<All...>) noexcept {
  MessageKind kind = kind_of<M>;
  kind.shares_key = (0 + ... + (kind_of<All>.key == kind.key ? 1 : 0)) > 1;
  if ((0 + ... + (kind_of<All>.template_key == kind.template_key ? 1 : 0)) > 1)
    kind.template_key = 0;
  return kind;
}
template <class P, class M>
inline constexpr MessageKind kind_in = make_kind_in<M>(P());

// unsupported, with the name of the type. Precondition: it does not travel.
[[nodiscard]] Error not_serializable(const MessageKind& kind);

// ---- answers: a value or an error

void write_error(Encoder& out, const Error& error);
// After its first byte. Any bytes give some error.
[[nodiscard]] Error read_error(Decoder& in, std::uint8_t code);

template <class T>
void write_answer(Encoder& out, const void* answer) {
  const Result<T>& result = *static_cast<const Result<T>*>(answer);
  if (!result) return write_error(out, result.error());
  out.number(std::uint8_t{0});
  if constexpr (!std::is_void_v<T>) remote::write(out, *result);
}
template <class T>
[[nodiscard]] Result<T> read_answer(Decoder& in) {
  const auto code = in.number<std::uint8_t>();
  if (code != 0) return tl::unexpected<Error>(read_error(in, code));
  if constexpr (std::is_void_v<T>) {
    if (in.done()) return {};
  } else {
    auto value = T();
    remote::read(in, value);
    if (in.done()) return value;
  }
  return fail(Code::connection_lost, "the answer was malformed");
}

}  // namespace aspen::remote
