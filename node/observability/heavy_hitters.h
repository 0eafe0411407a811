// The names with the most traffic in a stream of any size: the weighted Misra-Gries sketch. A name
// with more than 2 / capacity of the cost is never lost, and no count is too high.
//
// A value. Bound: its capacity.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace aspen::observability {

// Ranks many small requests and few large ones by one measure.
[[nodiscard]] constexpr std::uint64_t traffic_cost(std::uint64_t count,
                                                   std::uint64_t bytes) noexcept {
  constexpr std::uint64_t request_cost_bytes = 4096;
  return count * request_cost_bytes + bytes;
}

class HeavyHitters {
 public:
  struct Entry {
    std::string name;
    std::string client;  // the Boyer-Moore candidate for the majority of the cost
    std::uint64_t count = 0;
    std::uint64_t bytes = 0;
    std::uint64_t client_lead = 0;  // the cost by which it leads
    std::uint64_t score = 0;        // the cost, less what evictions have subtracted
  };
  struct Amount {
    std::uint64_t count = 0;
    std::uint64_t bytes = 0;
  };

  HeavyHitters() = default;
  explicit HeavyHitters(std::size_t capacity) : capacity_(capacity) {}

  void add(std::string_view name, std::string_view client, Amount amount);
  void merge(const HeavyHitters& other);
  // Keeps that many, the most costly first, and frees the memory of the others.
  void keep_top(std::size_t count);
  [[nodiscard]] const std::vector<Entry>& entries() const noexcept { return entries_; }

 private:
  [[nodiscard]] Entry& find_or_add(std::string_view name);
  void evict();

  std::size_t capacity_ = 64;
  std::vector<Entry> entries_;
  std::vector<std::size_t> hashes_;  // of the entries' names
};

}  // namespace aspen::observability
