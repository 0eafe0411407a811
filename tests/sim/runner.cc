#include "tests/sim/runner.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <deque>

#include "node/base/assert.h"

namespace aspen::sim {

namespace {

constexpr std::size_t tail_lines = 512;

double simulated_s(const Counters& counters) {
  return static_cast<double>(counters[Total::simulated_us]) / second;
}

std::string describe_failure(const Level& level, const Report& failure, const RunOptions& options) {
  std::string text = fmt::format(
      "seed {0} violates: {1}\nreplay: aspen-sim run --profile {2} --seed {0}", failure.seed,
      failure.violation(), level.profiles[static_cast<std::size_t>(options.profile)]);
  if (options.horizon != 0) text += fmt::format(" --millis {}", options.horizon / millisecond);
  const Reduction& less = options.reduction;
  if (!less.faults.empty()) text += " --without-faults " + to_ranges(less.faults);
  if (!less.operations.empty()) text += " --without-operations " + to_ranges(less.operations);
  if (less.salt != 0) text += fmt::format(" --salt {}", less.salt);
  if (options.outside) text += " --outside";
  if (!options.mutant.empty()) text += " --mutant " + options.mutant;
  return text + "\n";
}

// The worker writes its trace to a file, which outlives a failed assertion.
Report run_and_print_tail(const Level& level, RunOptions options) {
  options.trace = std::tmpfile();
  ASPEN_ASSERT(options.trace != nullptr);
  std::setvbuf(options.trace, nullptr, _IOLBF, 0);
  const Summary summary =
      run_batch(level, {.first = options.seed, .seeds = 1, .repeats = false}, options);
  std::deque<std::string> tail;
  std::array<char, 4096> line{};
  const bool rewound = std::fseek(options.trace, 0, SEEK_SET) == 0;
  ASPEN_ASSERT(rewound);
  while (summary.last.failed() && std::fgets(line.data(), line.size(), options.trace) != nullptr) {
    tail.emplace_back(line.data());
    if (tail.size() > tail_lines) tail.pop_front();
  }
  std::fclose(options.trace);
  for (const std::string& each : tail) std::fputs(each.c_str(), stdout);
  return summary.last;
}

}  // namespace

Report Level::run(RunOptions options) const {
  if (options.horizon == 0) options.horizon = horizon;
  return simulate(options);
}

Summary run_batch(const Level& level, const Batch& batch, const RunOptions& options) {
  return run_seeds(batch, [&level, &options](std::uint64_t seed) {
    RunOptions one = options;
    one.seed = seed;
    return level.run(one);
  });
}

std::string describe(const Level& level, const Summary& summary, const RunOptions& options) {
  const double simulated = simulated_s(summary.counters);
  std::string text = fmt::format(
      "  seeds      {} clean from {} on, {} of them twice\n"
      "  simulated  {:.0f} s in {:.1f} s, {:.1f} s of CPU: {:.0f} : 1 per core\n",
      summary.seeds, summary.first, summary.twice, simulated, summary.real_s, summary.cpu_s,
      simulated / std::max(summary.cpu_s, 0.001));
  std::vector<std::string> names = counter_names<Total>();
  names.insert(names.end(), level.sites.begin(), level.sites.end());
  for (std::size_t i = Counters::slot(Total::faults); i < names.size(); ++i) {
    const std::uint64_t value = summary.counters.values[i];
    if (i == Counters::first_site) text += "  reached\n";
    if (i < Counters::first_site && value == 0) continue;
    std::ranges::replace(names[i], '_', ' ');
    text += fmt::format("    {:<32} {:>11}{}\n", names[i], value, value == 0 ? "  NEVER" : "");
  }
  if (summary.last.failed()) text += "\n" + describe_failure(level, summary.last, options);
  return text;
}

int replay(const Level& level, const RunOptions& options) {
  const Report report =
      options.trace != nullptr ? level.run(options) : run_and_print_tail(level, options);
  if (report.failed()) {
    fmt::print("\n{}", describe_failure(level, report, options));
    return 1;
  }
  fmt::print("\n{:.1f} s simulated, trace {:016x}\nclean\n", simulated_s(report.counters),
             report.trace_hash);
  return 0;
}

std::string to_ranges(const std::set<std::uint64_t>& numbers) {
  std::string text;
  for (auto at = numbers.begin(); at != numbers.end();) {
    const std::uint64_t first = *at;
    std::uint64_t last = first;
    for (++at; at != numbers.end() && *at == last + 1; ++at) ++last;
    if (!text.empty()) text += ',';
    text += std::to_string(first);
    if (last != first) text += '-' + std::to_string(last);
  }
  return text;
}

std::optional<std::set<std::uint64_t>> parse_ranges(std::string_view text) {
  constexpr std::uint64_t longest = 1'000'000;
  std::set<std::uint64_t> numbers;
  const char* at = text.data();
  const char* const end = at + text.size();
  while (at != end) {
    std::uint64_t first = 0;
    auto parsed = std::from_chars(at, end, first);
    if (parsed.ec != std::errc()) return std::nullopt;
    std::uint64_t last = first;
    if (parsed.ptr != end && *parsed.ptr == '-') {
      parsed = std::from_chars(parsed.ptr + 1, end, last);
      if (parsed.ec != std::errc() || last < first || last - first > longest) return std::nullopt;
    }
    for (std::uint64_t i = first; i <= last; ++i) numbers.insert(i);
    at = parsed.ptr;
    if (at == end) break;
    if (*at++ != ',') return std::nullopt;
  }
  return numbers;
}

}  // namespace aspen::sim
