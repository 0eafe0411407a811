#include "tests/fuzz/target.h"

namespace aspen::fuzz {
namespace {

std::vector<const Target*>& targets() {
  static std::vector<const Target*> all;
  return all;
}

}  // namespace

Target::Target(const char* its_name, Seeds its_seeds, Trial its_trial, MemoryBound::Law its_memory)
    : name(its_name), seeds(its_seeds), trial_(its_trial), memory_(its_memory) {
  targets().push_back(this);
}

void Target::warm_up() const {
  for (const std::string& seed : seeds()) {
    if (trial_.admits == nullptr || trial_.admits(seed)) trial_.attempt(seed);
  }
}

void Target::operator()(std::string_view input) const {
  if (trial_.admits != nullptr && !trial_.admits(input)) return;
  const MemoryBound bound(input.size(), memory_);
  trial_.attempt(input);
}

const std::vector<const Target*>& all_targets() {
  return targets();
}

const Target* find_target(std::string_view name) {
  for (const Target* const each : targets()) {
    if (each->name == name) return each;
  }
  return nullptr;
}

std::string target_names() {
  std::string names;
  for (const Target* const each : targets()) names += " " + each->name;
  return names;
}

}  // namespace aspen::fuzz
