// etcd-diff: the same random requests to etcd and to Aspen; what they answer and tell their watches
// has to be equal. The servers are new, and nobody else uses them. With --restored, Aspen was
// restored from a backup of the etcd instead, and all that both hold is compared.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "tests/interop/etcd/differential_answers.h"
#include "tests/interop/etcd/differential_leases.h"
#include "tests/interop/etcd/differential_watches.h"

namespace aspen::interop {
namespace {

constexpr std::chrono::milliseconds answer_wait_max{60'000};
constexpr std::size_t streams_count = 2;
constexpr std::size_t watches_max = 6;  // of a stream
// The last requests are not compacted, so that a backup of etcd has a long history.
constexpr std::uint64_t requests_uncompacted = 3000;

struct Arguments {
  std::array<std::string, servers> endpoints;
  std::uint64_t seed = 1;
  std::uint64_t requests = 100'000;
  std::uint64_t differences_max = 1;
  std::uint64_t trace_from = UINT64_MAX;
  bool no_leases = false;
  bool no_alarms = false;
  bool restored = false;
};

class Comparison {
 public:
  explicit Comparison(const Arguments& arguments)
      : arguments_(arguments),
        prng_(Prng(arguments.seed).split("comparison")),
        requests_(Prng(arguments.seed).split("requests"),
                  {!arguments.no_leases, !arguments.no_alarms}),
        etcd_(connect(arguments.endpoints[0])),
        aspen_(connect(arguments.endpoints[1])) {}

  // The number of differences.
  [[nodiscard]] std::uint64_t run();
  [[nodiscard]] std::uint64_t run_restored();
  [[nodiscard]] std::uint64_t requests() const { return sent_; }
  [[nodiscard]] std::uint64_t refused() const { return refused_; }
  [[nodiscard]] std::int64_t revision() const { return revision_; }

 private:
  [[nodiscard]] bool going_on() const {
    const bool more = arguments_.restored || sent_ < arguments_.requests;
    return more && differences_ < arguments_.differences_max;
  }
  void exchange(const std::vector<Request>& requests);
  // Returns etcd's answer. Precondition: etcd accepts the request.
  template <class Response>
  [[nodiscard]] Response ask_etcd(const char* path, const google::protobuf::Message& request);
  void watch_all(std::int64_t start_revision);
  void watch();
  void keep_alive();
  void settle();
  void after_settling();
  void compact();
  void report(const std::string& what);
  void report_if(const Difference& difference) {
    if (difference) report(*difference);
  }
  void trace(const std::string& what) const;

  const Arguments& arguments_;
  Prng prng_;
  RandomRequests requests_;
  Loop loop_;
  grpc::GenericStub etcd_;
  grpc::GenericStub aspen_;
  const Stubs stubs_ = {&etcd_, &aspen_};
  std::int64_t revision_ = 1;
  std::int64_t compacted_ = -1;
  std::uint64_t sent_ = 0;
  std::uint64_t refused_ = 0;  // by both
  std::uint64_t differences_ = 0;
  History history_;
  std::unique_ptr<WatchStreams> all_;  // watches the whole store
  std::vector<std::unique_ptr<WatchStreams>> streams_;
  std::unique_ptr<LeaseStreams> leases_;  // null: leases are left out
};

void Comparison::report(const std::string& what) {
  ++differences_;
  fmt::print("\nDIFFERENCE at request {} of seed {}, revision {}, compacted {}: {}", sent_,
             arguments_.seed, revision_, compacted_, what);
  std::fflush(stdout);
}

void Comparison::trace(const std::string& what) const {
  if (sent_ >= arguments_.trace_from) fmt::print("{} at {}: {}\n", sent_, revision_, what);
}

// They are answered side by side; the next ones are sent when all are.
void Comparison::exchange(const std::vector<Request>& requests) {
  std::vector<std::array<std::unique_ptr<Call>, servers>> calls;
  for (const Request& request : requests) {
    if (sent_ >= arguments_.trace_from) trace(text_of(request));
    const grpc::ByteBuffer bytes = encoded(request);
    auto& pair = calls.emplace_back();
    for (std::size_t i = 0; i < servers; ++i) {
      pair[i] = std::make_unique<Call>(*stubs_[i], path_of(request), bytes, loop_);
    }
  }
  const auto answered = [&] {
    for (const auto& [etcd, aspen] : calls) {
      if (!etcd->answered() || !aspen->answered()) return false;
    }
    return true;
  };
  ASPEN_ASSERT(loop_.until(answered, answer_wait_max));  // calls have a deadline
  for (std::size_t i = 0; i < requests.size(); ++i) {
    const Compared compared = compare(requests[i], calls[i][0]->answer(), calls[i][1]->answer());
    revision_ = std::max(revision_, compared.revision);
    if (!calls[i][0]->answer().status.ok()) ++refused_;
    if (compared.difference) report(text_of(requests[i]) + "\n" + *compared.difference);
    const auto* compaction = std::get_if<etcdserverpb::CompactionRequest>(&requests[i]);
    if (compaction != nullptr && calls[i][0]->answer().status.ok()) {
      compacted_ = compaction->revision();
    }
  }
  sent_ += requests.size();
  requests_.around(compacted_, revision_);
}

template <class Response>
Response Comparison::ask_etcd(const char* path, const google::protobuf::Message& request) {
  Call call(etcd_, path, encoded(request), loop_);
  ASPEN_ASSERT(loop_.until([&call] { return call.answered(); }, answer_wait_max));
  ASPEN_ASSERT(call.answer().status.ok());
  Response response;
  decode(call.answer().body, response);
  return response;
}

void Comparison::watch_all(std::int64_t start_revision) {
  all_ = std::make_unique<WatchStreams>(stubs_, loop_, history_);
  all_->record(history_);
  etcdserverpb::WatchCreateRequest everything;
  everything.set_range_end(std::string(1, '\0'));
  everything.set_prev_kv(true);
  everything.set_start_revision(start_revision);
  report_if(all_->create(everything, revision_, compacted_));
}

void Comparison::watch() {
  auto& stream = *streams_[prng_.below(streams_.size())];
  if (stream.spent() || stream.watches().size() >= watches_max) return;
  const auto request = requests_.watch();
  trace("watch " + text_of(request));
  report_if(stream.create(request, revision_, compacted_));
  ++sent_;
}

void Comparison::keep_alive() {
  const std::int64_t lease = requests_.lease();
  trace(fmt::format("keep lease {}", lease));
  report_if(leases_->keep_alive(lease));
  ++sent_;
}

// All watches have been told all.
void Comparison::settle() {
  const auto known = [this] { return revision_ == 1 || history_.last() >= revision_; };
  if (!loop_.until(known, answer_wait_max)) return report("a watch of all is not told all\n");
  report_if(all_->settle(revision_));
  for (auto& stream : streams_) report_if(stream->settle(revision_));
}

// What is only defined when nothing is under way.
void Comparison::after_settling() {
  for (auto& stream : streams_) {
    if (differences_ >= arguments_.differences_max) return;
    trace("progress");
    report_if(stream->progress(revision_));
    std::vector<std::int64_t> ended;
    for (const auto& [id, watched] : stream->watches()) {
      if (!watched.compacted && prng_.chance(1, 3)) ended.push_back(id);
    }
    if (prng_.chance(1, 5)) ended.push_back(77);  // nobody's
    for (const std::int64_t id : ended) {
      trace(fmt::format("cancel {}", id));
      report_if(stream->cancel(id));
      ++sent_;
    }
    if (stream->spent() || prng_.chance(1, 10)) {
      stream = std::make_unique<WatchStreams>(stubs_, loop_, history_);
    }
  }
}

void Comparison::compact() {
  const etcdserverpb::CompactionRequest request = requests_.compaction();
  if (history_.changes_a_key_twice(request.revision())) return;
  exchange({request});
  history_.forget_before(compacted_);
}

std::uint64_t Comparison::run() {
  watch_all(0);
  for (std::size_t i = 0; i < streams_count; ++i) {
    streams_.push_back(std::make_unique<WatchStreams>(stubs_, loop_, history_));
  }
  if (!arguments_.no_leases) leases_ = std::make_unique<LeaseStreams>(stubs_, loop_);
  while (going_on()) {
    for (std::uint64_t left = prng_.between(200, 2000); left > 0 && going_on(); --left) {
      if (prng_.chance(1, 60)) watch();
      if (leases_ != nullptr && prng_.chance(1, 60)) keep_alive();
      exchange(requests_.next());
    }
    settle();
    after_settling();
    if (going_on() && sent_ + requests_uncompacted < arguments_.requests) compact();
  }
  return differences_;
}

// Compares every event, the keys at every revision, the errors beyond both ends, and the leases.
std::uint64_t Comparison::run_restored() {
  using etcdserverpb::HashKVResponse;
  const char* const hash_kv = "/etcdserverpb.Maintenance/HashKV";
  etcdserverpb::HashKVRequest hash;
  revision_ = ask_etcd<HashKVResponse>(hash_kv, hash).header().revision();
  // For revision 0, etcd repeats the answer that it stored at a compaction at revision 0.
  hash.set_revision(revision_);
  compacted_ = ask_etcd<HashKVResponse>(hash_kv, hash).compact_revision();
  const std::int64_t first = std::max<std::int64_t>(compacted_, 1);
  watch_all(first);
  if (differences_ == 0) settle();
  etcdserverpb::RangeRequest everything;
  everything.set_key(std::string(1, '\0'));
  everything.set_range_end(std::string(1, '\0'));
  for (std::int64_t at = first - 1; at <= revision_ + 1 && going_on(); ++at) {
    everything.set_revision(at);
    exchange({everything});
  }
  const etcdserverpb::LeaseLeasesRequest list;
  exchange({list});
  const auto leases = ask_etcd<etcdserverpb::LeaseLeasesResponse>(path_of(list), list);
  for (const etcdserverpb::LeaseStatus& lease : leases.leases()) {
    etcdserverpb::LeaseTimeToLiveRequest request;
    request.set_id(lease.id());
    request.set_keys(true);
    exchange({request});
  }
  return differences_;
}

}  // namespace
}  // namespace aspen::interop

int main(int argc, char** argv) {
  using namespace aspen::interop;
  Arguments arguments;
  CLI::App app("Sends the same random requests to a new etcd and a new Aspen and compares.");
  app.add_option("--etcd", arguments.endpoints[0], "HOST:PORT of etcd")->required();
  app.add_option("--aspen", arguments.endpoints[1], "HOST:PORT of Aspen")->required();
  app.add_option("--seed", arguments.seed, "of the requests")->capture_default_str();
  app.add_option("--requests", arguments.requests, "how many")->capture_default_str();
  app.add_option("--differences", arguments.differences_max, "how many end the test")
      ->capture_default_str();
  app.add_option("--trace", arguments.trace_from, "print the requests from this one on");
  app.add_flag("--no-leases", arguments.no_leases, "no requests of leases");
  app.add_flag("--no-alarms", arguments.no_alarms, "no requests of alarms");
  app.add_flag("--restored", arguments.restored,
               "write nothing: Aspen was restored from a backup of etcd, compare all revisions");
  CLI11_PARSE(app, argc, argv);

  const auto begun = std::chrono::steady_clock::now();
  Comparison comparison(arguments);
  const std::uint64_t differences =
      arguments.restored ? comparison.run_restored() : comparison.run();
  const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - begun;
  fmt::print("seed {}: {} requests ({} refused, {} revisions), {} differences, {:.0f} s\n",
             arguments.seed, comparison.requests(), comparison.refused(), comparison.revision(),
             differences, taken.count());
  return differences == 0 ? 0 : 1;
}
