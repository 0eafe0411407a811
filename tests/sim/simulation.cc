#include "tests/sim/simulation.h"

#include <fmt/format.h>

namespace aspen::sim {

Simulation::Simulation(const RunOptions& options, std::uint64_t scheduler_seed)
    : options_(options), root_(options.seed), sim_(scheduler_seed), report_{options.seed} {}

void Simulation::trace(std::size_t node, std::string_view text) {
  report_.trace_hash = checksum64(text, report_.trace_hash + now() * 256 + node);
  if (options_.trace != nullptr) print(node, text);
}

void Simulation::print(std::size_t node, std::string_view text) const {
  const std::string who = node == nobody ? "  " : fmt::format("n{}", node + 1);
  fmt::print(options_.trace, "{:11.6f} {} {}\n", static_cast<double>(now()) / second, who, text);
}

void Simulation::violate(const char* check, std::string_view text) {
  if (!violated()) trace(nobody, fmt::format("VIOLATION {}: {}", check, text));
  report_.violate(check, text);
}

Report Simulation::report() const {
  Report report = report_;
  report.counters.values[Counters::slot(Total::simulated_us)] = now();
  return report;
}

}  // namespace aspen::sim
