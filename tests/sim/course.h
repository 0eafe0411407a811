// What a run of either simulator has: virtual time, a profile, and a trace.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace aspen::sim {

// Virtual time in microseconds.
using Time = std::uint64_t;
inline constexpr Time millisecond = 1000;
inline constexpr Time second = 1'000'000;

inline constexpr std::size_t nodes_max = 7;

enum class Profile : std::uint8_t {
  swarm,  // the default
  storm,  // every family of faults is on
  calm,   // three nodes, 200 operations a second, no faults: the figure of speed
  disk,   // small disks that fill up; only for the whole node
};
// A simulator's names of them, for --profile.
struct ProfileNames {
  const char* names[4];  // null: it has no such profile

  const char* operator[](Profile profile) const { return names[static_cast<int>(profile)]; }
  [[nodiscard]] std::optional<Profile> find(std::string_view name) const {
    for (const Profile each : {Profile::swarm, Profile::storm, Profile::calm, Profile::disk}) {
      if ((*this)[each] != nullptr && name == (*this)[each]) return each;
    }
    return std::nullopt;
  }
};

// The last records of a run, which to_string() makes text when it fails, and a hash of all, by
// which two executions of a seed are compared.
template <class Record>
class TraceRing {
 public:
  enum class Print : std::uint8_t { no, yes };

  explicit TraceRing(Print print) : print_(print) {}

  [[nodiscard]] std::uint64_t hash() const noexcept { return hash_; }
  // Oldest first.
  [[nodiscard]] std::string tail() const {
    std::string text;
    for (std::uint64_t i = count_ < kept ? 0 : count_ - kept; i < count_; ++i) {
      text += to_string(ring_[i % kept]) + '\n';
    }
    return text;
  }

 protected:
  void keep(Record record) {
    if (print_ == Print::yes) std::puts(to_string(record).c_str());
    ring_[count_++ % kept] = std::move(record);
  }

  std::uint64_t hash_ = 0;

 private:
  static constexpr std::size_t kept = 512;

  std::vector<Record> ring_ = std::vector<Record>(kept);
  std::uint64_t count_ = 0;
  Print print_;
};

}  // namespace aspen::sim
