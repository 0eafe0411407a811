#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/bench/aspen_bench_kubernetes.h"
#include "tests/bench/aspen_bench_latency.h"

namespace aspen::bench {
namespace {

// One phase of one system: the medians over the rounds. Zero stands for "not measured".
struct Medians {
  std::string problem;  // if not empty, there are no figures
  bool shows_time = false;
  double per_second = 0;
  double p50_ms = 0;
  double p99_ms = 0;
  double p999_ms = 0;
  double unanswered = 0;
  double cpu_us = 0;
  double peak_mib = 0;
  double write_amplification = 0;
  double device_amplification = 0;
  std::string thread;  // the busiest one in the round with the median share
  double thread_share = 0;
};

double quotient(double dividend, double divisor) {
  return divisor > 0 ? dividend / divisor : 0;
}

double quantile_ms(const PhaseResult& result, double share) {
  return std::chrono::duration<double, std::milli>(result.requests.latencies.quantile(share))
      .count();
}

double thread_share_of(const PhaseResult& result) {
  return quotient(result.use.busiest_thread().cpu_seconds, result.use.cpu_seconds);
}

Medians medians_of(const KubernetesResults& system, const std::string& phase,
                   double offered_rate = 0) {
  Medians medians;
  std::vector<const PhaseResult*> rounds;
  for (const PhaseResult& result : system.phases) {
    if (result.name != phase || result.offered_rate != offered_rate) continue;
    rounds.push_back(&result);
    if (!result.requests.failed()) continue;
    medians.problem = "refused: " + result.requests.errors.begin()->first;
  }
  if (rounds.empty()) medians.problem = "not run";
  if (!medians.problem.empty()) return medians;
  const auto of = [&rounds](const std::function<double(const PhaseResult&)>& figure) {
    std::vector<double> values;
    values.reserve(rounds.size());
    for (const PhaseResult* round : rounds) values.push_back(figure(*round));
    return median(values);
  };
  medians.shows_time = rounds.front()->shows_time;
  medians.per_second = of([](const auto& r) { return r.requests.per_second(); });
  medians.p50_ms = of([](const auto& r) { return quantile_ms(r, 0.5); });
  medians.p99_ms = of([](const auto& r) { return quantile_ms(r, 0.99); });
  medians.p999_ms = of([](const auto& r) { return quantile_ms(r, 0.999); });
  medians.unanswered = of([](const auto& r) { return static_cast<double>(r.requests.unanswered); });
  medians.cpu_us = of([](const auto& r) {
    return quotient(r.use.cpu_seconds * 1e6, static_cast<double>(r.requests.latencies.count()));
  });
  medians.peak_mib = of([](const auto& r) { return r.peak_resident_bytes / (1024 * 1024); });
  medians.write_amplification =
      of([](const auto& r) { return quotient(r.use.written_bytes, r.put_bytes); });
  medians.device_amplification =
      of([](const auto& r) { return quotient(r.use.device_bytes, r.put_bytes); });
  medians.thread_share = of(thread_share_of);
  for (const PhaseResult* round : rounds) {
    if (thread_share_of(*round) == medians.thread_share) {
      medians.thread = round->use.busiest_thread().name;
    }
  }
  return medians;
}

// Three significant digits or more; "-" for zero.
std::string cell_of(double value, const char* unit = "") {
  if (value <= 0) return "-";
  const int decimals = value >= 100 ? 0 : value >= 10 ? 1 : value >= 1 ? 2 : 3;
  return fmt::format("{:.{}f}{}", value, decimals, unit);
}

// `rival` is empty in a row that shows no lead.
std::string cells_of(const Medians& own, const Medians& first, const Medians& rival) {
  if (!own.problem.empty()) return own.problem + " | | | | | | | |";
  const double lead = own.shows_time ? quotient(rival.p50_ms, first.p50_ms)
                                     : quotient(first.per_second, rival.per_second);
  const std::string thread =
      own.thread.empty() ? "-" : fmt::format("{} {:.0f} %", own.thread, own.thread_share * 100);
  return fmt::format("{} | {} | {} | {} | {} | {} | {} | {} | {}",
                     own.shows_time ? cell_of(own.p50_ms, " ms") : cell_of(own.per_second, "/s"),
                     cell_of(own.p99_ms), cell_of(own.cpu_us), cell_of(own.peak_mib),
                     cell_of(own.write_amplification), cell_of(own.device_amplification), thread,
                     cell_of(lead, " ×"), cell_of(quotient(rival.cpu_us, first.cpu_us), " ×"));
}

}  // namespace

std::string kubernetes_table(const std::vector<KubernetesResults>& systems) {
  std::vector<std::string> phases;
  for (const KubernetesResults& system : systems) {
    for (const PhaseResult& result : system.phases) {
      if (result.offered_rate > 0) continue;
      if (std::ranges::count(phases, result.name) == 0) phases.push_back(result.name);
    }
  }
  std::string table =
      "| phase | server | rate or time | p99, ms | CPU per request, µs | peak RSS, MiB "
      "| written per byte put: process | device | busiest thread | lead | lead in CPU |\n"
      "|---|---|--:|--:|--:|--:|--:|--:|---|--:|--:|\n";
  for (const std::string& phase : phases) {
    for (std::size_t i = 0; i < systems.size(); ++i) {
      const bool has_lead = i != 1 && systems.size() > 1;
      const Medians rival = has_lead ? medians_of(systems[i == 0 ? 1 : i], phase) : Medians{};
      table += fmt::format(
          "| {} | {} | {} |\n", phase, systems[i].system,
          cells_of(medians_of(systems[i], phase), medians_of(systems[0], phase), rival));
    }
  }
  return table;
}

std::string regressions(const KubernetesResults& build, const KubernetesResults& baseline) {
  constexpr double tolerated = 1.15;
  std::map<std::string, double> best;  // cost relative to the baseline
  double previous_peak = 0;
  for (const PhaseResult& round : build.phases) {
    // A phase starts with what the one before has freed and the allocator has not returned yet.
    // That amount varies with timing, so a lower peak than the previous one says nothing.
    const bool starts_round = round.name == build.phases.front().name;
    const bool inherits_peak = !starts_round && round.peak_resident_bytes < previous_peak;
    if (round.peak_resident_bytes > 0) previous_peak = round.peak_resident_bytes;
    const Medians own = medians_of({{}, {round}}, round.name, round.offered_rate);
    const Medians old = medians_of(baseline, round.name, round.offered_rate);
    const auto note = [&](const char* figure, double ratio) {
      double& least = best.try_emplace(round.name + ": " + figure, ratio).first->second;
      least = std::min(least, ratio);
    };
    if (!own.problem.empty() && old.problem.empty()) return round.name + ": " + own.problem + "\n";
    if (round.offered_rate > 0) continue;
    note("time", own.shows_time ? quotient(own.p50_ms, old.p50_ms)
                                : quotient(old.per_second, own.per_second));
    note("CPU time", quotient(own.cpu_us, old.cpu_us));
    note("peak memory", inherits_peak ? 0 : quotient(own.peak_mib, old.peak_mib));
  }
  std::string lines;
  for (const auto& [figure, ratio] : best) {
    if (ratio > tolerated)
      lines += fmt::format("{} is {:.2f} times the baseline's\n", figure, ratio);
  }
  return lines;
}

std::string latency_table(const std::vector<KubernetesResults>& systems) {
  std::set<double> rates;
  for (const KubernetesResults& system : systems) {
    for (const PhaseResult& result : system.phases) rates.insert(result.offered_rate);
  }
  rates.erase(0);
  std::string table =
      "| server | offered, /s | achieved, /s | p50, ms | p99, ms | p99.9, ms | unanswered |\n"
      "|---|--:|--:|--:|--:|--:|--:|\n";
  for (const double rate : rates) {
    for (const KubernetesResults& system : systems) {
      const Medians own = medians_of(system, "update-offered", rate);
      table += fmt::format(
          "| {} | {} | {} | {} | {} | {} | {:.0f} |\n", system.system, cell_of(rate),
          own.problem.empty() ? cell_of(own.per_second) : own.problem, cell_of(own.p50_ms),
          cell_of(own.p99_ms), cell_of(own.p999_ms), own.unanswered);
    }
  }
  return table;
}

}  // namespace aspen::bench
