#include "tests/sim/batch.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <climits>
#include <csignal>
#include <cstdio>
#include <fstream>
#include <vector>

namespace aspen::sim {

namespace {

using Clock = std::chrono::steady_clock;

static_assert(sizeof(Report) <= PIPE_BUF, "written and read as a whole");

// CPU time of all children that ended.
double children_cpu_s() {
  rusage usage{};
  ::getrusage(RUSAGE_CHILDREN, &usage);
  const auto seconds = [](const timeval& t) {
    return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

double seconds_since(Clock::time_point start) {
  return std::chrono::duration<double>(Clock::now() - start).count();
}

bool runs_twice(const Batch& batch, std::uint64_t seed) {
  return batch.repeats && seed % 100 == 0;
}

// ---- a worker

[[noreturn]] void work(const Batch& batch, const RunSeed& run, unsigned job, int out) {
  std::signal(SIGABRT, SIG_DFL);
  const auto start = Clock::now();
  for (std::uint64_t i = job; i < batch.seeds; i += batch.jobs) {
    if (batch.budget_s > 0 && seconds_since(start) > batch.budget_s) break;
    const std::uint64_t seed = batch.first + i;
    Report report = run(seed);
    if (!report.failed() && runs_twice(batch, seed) && run(seed).trace_hash != report.trace_hash) {
      report.violate("same seed, same trace", "a second execution took another course");
    }
    if (::write(out, &report, sizeof report) != ssize_t{sizeof report}) ::_exit(2);
    if (report.failed()) break;
  }
  ::_exit(0);
}

// ---- the parent

struct Pipe {
  int in = -1;
  int out = -1;
};

Pipe make_pipe() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
    std::perror("aspen-sim: pipe");
    ::_exit(2);
  }
  return {ends[0], ends[1]};
}

struct Worker {
  pid_t pid = 0;
  std::uint64_t next = 0;  // the seed it is at
  int errors = -1;         // what it wrote to stderr
};

std::vector<Worker> start_workers(const Batch& batch, const RunSeed& run, int out) {
  std::vector<Worker> workers;
  std::fflush(nullptr);
  for (unsigned job = 0; job < batch.jobs && job < batch.seeds; ++job) {
    const Pipe errors = make_pipe();
    ::fcntl(errors.in, F_SETFL, O_NONBLOCK);
    const pid_t pid = ::fork();
    if (pid == 0) {
      ::dup2(errors.out, STDERR_FILENO);
      work(batch, run, job, out);
    }
    ::close(errors.out);
    workers.push_back({pid, batch.first + job, errors.in});
  }
  ::close(out);
  return workers;
}

std::string read_all(int fd) {
  std::string text;
  std::array<char, 4096> buffer{};
  for (;;) {
    const ssize_t n = ::read(fd, buffer.data(), buffer.size());
    if (n <= 0) return text;
    text.append(buffer.data(), static_cast<std::size_t>(n));
  }
}

std::string first_line_with(const std::string& text, std::string_view word) {
  const std::size_t at = text.find(word);
  if (at == std::string::npos) return text.substr(0, 300);
  return text.substr(at, text.find('\n', at) - at);
}

// A failure if the worker died in the middle of a seed.
Report reap(const Worker& worker) {
  int status = 0;
  while (::waitpid(worker.pid, &status, 0) < 0 && errno == EINTR) {
  }
  const std::string errors = read_all(worker.errors);
  ::close(worker.errors);
  Report report{worker.next};
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return report;
  const bool killed = WIFSIGNALED(status) && WTERMSIG(status) != SIGABRT;
  report.violate(killed ? fmt::format("signal {}", WTERMSIG(status)) : "assertion",
                 first_line_with(errors, "assertion failed"));
  return report;
}

void add(const Batch& batch, const Report& report, Summary& summary) {
  for (std::size_t i = 0; i < Counters::capacity; ++i) {
    summary.counters.values[i] += report.counters.values[i];
  }
  summary.last = report;
  if (report.failed()) return;
  ++summary.seeds;
  if (runs_twice(batch, report.seed)) ++summary.twice;
}

}  // namespace

Campaign::Campaign(Batch& batch) : file_(batch.campaign) {
  if (file_.empty()) return;
  std::ifstream in(file_);
  std::string word;
  std::uint64_t next = 0;
  if (in >> word >> next && word == "next" && next > batch.first) {
    const std::uint64_t done = next - batch.first;
    batch.seeds = done < batch.seeds ? batch.seeds - done : 0;
    batch.first = next;
  }
  next_ = saved_ = batch.first;
}

void Campaign::clean(std::uint64_t seed) {
  if (file_.empty()) return;
  ahead_.insert(seed);
  while (!ahead_.empty() && *ahead_.begin() == next_) {
    ahead_.erase(ahead_.begin());
    ++next_;
  }
  if (next_ - saved_ >= behind_max) save();
}

void Campaign::save() {
  if (file_.empty()) return;
  {
    std::ofstream out(file_ + ".new", std::ios::trunc);
    out << "next " << next_ << "\n";
  }
  std::rename((file_ + ".new").c_str(), file_.c_str());
  saved_ = next_;
}

Summary run_seeds(Batch batch, const RunSeed& run) {
  Campaign campaign(batch);
  Summary summary{batch.first};
  const auto start = Clock::now();
  const double cpu_before_s = children_cpu_s();
  const Pipe pipe = make_pipe();
  std::vector<Worker> workers = start_workers(batch, run, pipe.out);
  const Report& last = summary.last;
  Report report;
  // The pipe ends when the last worker is gone.
  while (!last.failed() && ::read(pipe.in, &report, sizeof report) == ssize_t{sizeof report}) {
    workers[(report.seed - batch.first) % batch.jobs].next = report.seed + batch.jobs;
    add(batch, report, summary);
    if (!report.failed()) campaign.clean(report.seed);
  }
  for (const Worker& worker : workers) {
    if (last.failed()) ::kill(worker.pid, SIGTERM);
    const Report death = reap(worker);
    if (!last.failed() && death.failed()) summary.last = death;
  }
  ::close(pipe.in);
  campaign.save();
  summary.real_s = seconds_since(start);
  summary.cpu_s = children_cpu_s() - cpu_before_s;
  return summary;
}

}  // namespace aspen::sim
