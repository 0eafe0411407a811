#include "tests/e2e/chaos_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <set>

#include "etcd/rpc.grpc.pb.h"
#include "tests/support/child_process.h"
#include "tests/support/cluster.h"

namespace aspen::e2e {

namespace {

// Whoever reads the output of a machine that is gone has no other way to what the nodes said.
void print_ends_of_logs(const std::string& directory) {
  constexpr std::size_t bytes_each = 3'000;
  for (const auto& file : std::filesystem::directory_iterator(directory)) {
    if (file.path().extension() != ".log") continue;
    const std::string text = support::read_text(file.path().string());
    const std::size_t from = text.size() - std::min(text.size(), bytes_each);
    fmt::print("---- the end of {}\n{}\n", file.path().filename().string(), text.substr(from));
  }
}

}  // namespace

bool Verdict::expect(bool fact, const std::string& what) {
  if (fact) return true;
  fmt::print("FAILED: {} (data in {}, seed {})\n", what, settings_.directory, settings_.seed);
  if (failures_ == 0) print_ends_of_logs(settings_.directory);
  std::fflush(stdout);
  ++failures_;
  return false;
}

bool read_writes(const std::shared_ptr<grpc::Channel>& channel, StoredWrites& stored) {
  stored.clear();
  const auto stub = etcdserverpb::KV::NewStub(channel);
  std::string from = "write/";
  for (;;) {
    etcdserverpb::RangeRequest request;
    etcdserverpb::RangeResponse response;
    request.set_key(from);
    request.set_range_end("write0");
    request.set_limit(10'000);
    request.set_keys_only(true);
    const auto call = support::context(std::chrono::seconds(5));
    if (!stub->Range(call.get(), request, &response).ok()) return false;
    for (const auto& kv : response.kvs()) stored[kv.key()] = kv.mod_revision();
    if (!response.more()) return true;
    from = response.kvs(response.kvs_size() - 1).key() + '\0';
  }
}

std::vector<std::string> faults_of(const std::vector<WriteRecord>& writes,
                                   const StoredWrites& stored) {
  std::set<std::int64_t> revisions;
  std::size_t lost = 0;
  std::size_t ghosts = 0;
  std::size_t twice = 0;
  for (const WriteRecord& write : writes) {
    const auto found = stored.find(write.key);
    if (write.told == Told::done) {
      if (found == stored.end() || found->second != write.revision) ++lost;
      if (!revisions.insert(write.revision).second) ++twice;
    } else if (write.told == Told::refused && found != stored.end()) {
      ++ghosts;
    }
  }
  std::vector<std::string> faults;
  if (lost > 0) faults.push_back(fmt::format("no acknowledged write is lost ({} are)", lost));
  if (ghosts > 0) faults.push_back(fmt::format("no refused write took effect ({} did)", ghosts));
  if (twice > 0) faults.push_back(fmt::format("no revision is given twice ({} are)", twice));
  return faults;
}

void expect_no_way_back(Verdict& verdict, const LocalReads& reads) {
  fmt::print("serializable reads: {} answered, {} at a lower revision than before\n",
             reads.answered, reads.backward);
  verdict.expect(reads.answered > 0, "nodes answer from their own state");
  verdict.expect(reads.backward == 0, "for one client at one node the revision never goes back: " +
                                          reads.first_backward);
}

std::string linearizability_of(const std::vector<sim::Operation>& history) {
  const sim::WglVerdict verdict = sim::check_linearizable(history);
  if (verdict.linearizable == sim::Linearizable::yes) return "yes";
  for (const sim::Operation& operation : verdict.blocked) {
    fmt::print("  register {}: {}\n", verdict.key, sim::to_string(operation));
  }
  return verdict.linearizable == sim::Linearizable::no ? "NO" : "undecided";
}

}  // namespace aspen::e2e
