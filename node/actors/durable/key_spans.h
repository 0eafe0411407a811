// A superset of some keys, as a bounded number of ranges. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <string>
#include <utility>

namespace aspen::durable {

class KeySpans {
 public:
  using Span = std::pair<std::string, std::string>;  // [first, second)
  [[nodiscard]] static Span only(const std::string& key) { return {key, key + '\0'}; }

  // Beyond `count_max` spans, the last ones merge with the gap between them.
  void add(const Span& span, std::size_t count_max) {
    if (span.first >= span.second) return;
    auto at = spans_.upper_bound(span.first);
    if (at == spans_.begin() || (--at)->second < span.first) at = spans_.insert(span).first;
    at->second = std::max(at->second, span.second);
    while (std::next(at) != spans_.end() && std::next(at)->first <= at->second) merge_next(at);
    if (spans_.size() > count_max) merge_next(std::prev(spans_.end(), 2));
  }
  void take(KeySpans& other, std::size_t count_max) {
    for (const auto& span : std::exchange(other.spans_, {})) add(span, count_max);
  }
  // Removes the first span up to `key`.
  void advance(const std::string& key) {
    auto first = spans_.extract(spans_.begin());
    first.key() = key;
    if (key < first.mapped()) spans_.insert(std::move(first));
  }

  [[nodiscard]] bool empty() const noexcept { return spans_.empty(); }
  [[nodiscard]] Span front() const { return *spans_.begin(); }

 private:
  void merge_next(std::map<std::string, std::string>::iterator at) {
    at->second = std::max(at->second, std::next(at)->second);
    spans_.erase(std::next(at));
  }

  std::map<std::string, std::string> spans_;
};

}  // namespace aspen::durable
