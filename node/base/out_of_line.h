// A std::variant whose copy, move and destruction are compiled once. Otherwise each source that
// passes a large variant around instantiates them for every alternative.
//
// Declare `extern template struct aspen::OutOfLine<V>;` in the header, and repeat that line without
// `extern` in one source. std::visit, std::get and == work as on V.
#pragma once

#include <cstddef>
#include <variant>

namespace aspen {

template <class Variant>
struct OutOfLine : Variant {
  using Variant::Variant;
  OutOfLine();
  OutOfLine(const OutOfLine&);
  OutOfLine(OutOfLine&&) noexcept;
  OutOfLine& operator=(const OutOfLine&);
  OutOfLine& operator=(OutOfLine&&) noexcept;
  ~OutOfLine();
};

// Defined here, they are not inline, so `extern template` suppresses them.
template <class Variant>
OutOfLine<Variant>::OutOfLine() = default;
template <class Variant>
OutOfLine<Variant>::OutOfLine(const OutOfLine&) = default;
template <class Variant>
OutOfLine<Variant>::OutOfLine(OutOfLine&&) noexcept = default;
template <class Variant>
OutOfLine<Variant>& OutOfLine<Variant>::operator=(const OutOfLine&) = default;
template <class Variant>
OutOfLine<Variant>& OutOfLine<Variant>::operator=(OutOfLine&&) noexcept = default;
template <class Variant>
OutOfLine<Variant>::~OutOfLine() = default;

}  // namespace aspen

template <class Variant>
struct std::variant_size<aspen::OutOfLine<Variant>> : std::variant_size<Variant> {};
template <std::size_t Index, class Variant>
struct std::variant_alternative<Index, aspen::OutOfLine<Variant>>
    : std::variant_alternative<Index, Variant> {};
