// A map from names to immutable values that is cheap to copy: copies share 256 shards, and a change
// copies one shard. Each change of a policy makes a new one, so a plain map would make adding n
// users cost n squared.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/checksum.h"

namespace aspen::auth {

template <class T>
class NameTable {
 public:
  // Null if there is none. It lives as long as any copy of the table that has it.
  [[nodiscard]] const T* find(std::string_view name) const {
    const auto& shard = shards_[shard_of(name)];
    if (shard == nullptr) return nullptr;
    const auto found = shard->find(name);
    return found == shard->end() ? nullptr : found->second.get();
  }

  // Ascending by name.
  [[nodiscard]] std::vector<const T*> all() const {
    std::vector<const T*> values;
    for (const auto& shard : shards_) {
      if (shard == nullptr) continue;
      for (const auto& [name, value] : *shard) values.push_back(value.get());
    }
    std::ranges::sort(values, {}, &T::name);
    return values;
  }

  // A copy with these values put in and these names taken out.
  [[nodiscard]] NameTable with(std::vector<T> values,
                               const std::vector<std::string>& erased) const {
    NameTable next = *this;
    std::array<Shard*, shard_count> copied{};
    const auto writable = [&](std::string_view name) -> Shard& {
      const std::size_t at = shard_of(name);
      if (copied[at] != nullptr) return *copied[at];
      auto shard = std::make_shared<Shard>(shards_[at] == nullptr ? Shard() : *shards_[at]);
      next.shards_[at] = shard;
      return *(copied[at] = shard.get());
    };
    for (T& value : values) {
      const auto shared = std::make_shared<const T>(std::move(value));
      writable(shared->name)[shared->name] = shared;
    }
    for (const std::string& name : erased) writable(name).erase(name);
    return next;
  }

 private:
  using Shard = std::map<std::string, std::shared_ptr<const T>, std::less<>>;
  static constexpr std::size_t shard_count = 256;
  static std::size_t shard_of(std::string_view name) { return checksum64(name) % shard_count; }

  std::array<std::shared_ptr<const Shard>, shard_count> shards_;
};

}  // namespace aspen::auth
