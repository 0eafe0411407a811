// aspen-writers: clients that put unique keys all the time while something else happens to their
// cluster, and that look for every acknowledged key at the end.
//
// Commands on stdin, an answer in JSON for each on stdout: "mark" tells what happened since the
// last one, "end" stops the clients, looks for all keys and ends the program. Exit status: 0
// nothing was lost, 1 something was, 2 usage.
#include <CLI/CLI.hpp>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <iostream>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "node/client/client.h"

namespace {

using Clock = std::chrono::steady_clock;
using namespace std::chrono_literals;

// Between two acknowledged writes, of whichever clients: longer is a pause that people notice.
constexpr auto noticed = 200ms;
constexpr auto retry_pause = 10ms;

struct Figures {
  std::uint64_t done = 0;
  std::uint64_t failed = 0;
  Clock::duration paused{};   // sum of the gaps longer than `noticed`
  Clock::duration failing{};  // sum of the gaps in which a write failed
  Clock::duration longest{};
};

class Record {
 public:
  void done(std::string key) {
    const std::lock_guard lock(mutex_);
    close_gap();
    ++figures_.done;
    keys_.push_back(std::move(key));
  }
  void failed(const std::string& why) {
    const std::lock_guard lock(mutex_);
    ++figures_.failed;
    fails_ = true;
    last_failure_ = why;
  }
  // Since the last time; a gap that is open counts up to now.
  Figures take() {
    const std::lock_guard lock(mutex_);
    close_gap();
    return std::exchange(figures_, {});
  }
  [[nodiscard]] std::string last_failure() {
    const std::lock_guard lock(mutex_);
    return std::exchange(last_failure_, {});
  }
  [[nodiscard]] const std::vector<std::string>& keys() const { return keys_; }

 private:
  void close_gap() {
    const auto now = Clock::now();
    const auto gap = now - last_;
    last_ = now;
    figures_.longest = std::max(figures_.longest, gap);
    if (gap > noticed) figures_.paused += gap;
    if (std::exchange(fails_, false)) figures_.failing += gap;
  }

  std::mutex mutex_;
  Figures figures_;
  bool fails_ = false;  // since the last write
  Clock::time_point last_ = Clock::now();
  std::string last_failure_;
  std::vector<std::string> keys_;
};

std::unique_ptr<aspen::client::Client> connect(const aspen::client::Options& options) {
  auto client = aspen::client::Client::create(options);
  if (client) return std::move(*client);
  std::fprintf(stderr, "aspen-writers: %s\n", client.error().message.c_str());
  std::exit(2);
}

struct Load {
  aspen::client::Options options;
  // After a write. It leaves the machine to what happens, but no gap is missed.
  std::chrono::milliseconds pause = 20ms;
};

void write(const Load& load, const std::string& prefix, Record& record,
           const std::atomic<bool>& stopping) {
  const auto client = connect(load.options);
  for (std::uint64_t i = 0; !stopping; ++i) {
    etcdserverpb::PutRequest request;
    request.set_key(prefix + std::to_string(i));
    request.set_value("aspen");
    const auto response = client->put(request);
    if (response) {
      record.done(request.key());
    } else {
      record.failed(response.error().message);
    }
    std::this_thread::sleep_for(response ? load.pause : retry_pause);
  }
}

// Reads may fail for a while, since something happens to the cluster up to the end.
etcdserverpb::RangeResponse read_page(aspen::client::Client& client,
                                      const etcdserverpb::RangeRequest& request) {
  const auto deadline = Clock::now() + 60s;
  while (true) {
    auto response = client.range(request);
    if (response) return std::move(*response);
    if (Clock::now() < deadline) continue;
    std::fprintf(stderr, "aspen-writers: no reads for a minute: %s\n",
                 response.error().message.c_str());
    std::exit(1);
  }
}

std::set<std::string> read_all(aspen::client::Client& client, const std::string& prefix) {
  std::set<std::string> keys;
  etcdserverpb::RangeRequest request;
  request.set_key(prefix);
  request.set_range_end(prefix.substr(0, prefix.size() - 1) + static_cast<char>(prefix.back() + 1));
  request.set_limit(10'000);
  request.set_keys_only(true);
  while (true) {
    const auto page = read_page(client, request);
    for (const auto& kv : page.kvs()) keys.insert(kv.key());
    if (!page.more()) return keys;
    request.set_key(page.kvs(page.kvs_size() - 1).key() + '\0');
  }
}

long long milliseconds(Clock::duration duration) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
}

void print(const Figures& figures, const std::string& failure) {
  std::string shown;
  for (const char c : failure) shown += c == '"' || c == '\\' || c < ' ' ? ' ' : c;
  std::printf(
      "{\"done\": %llu, \"failed\": %llu, \"failing_ms\": %lld, \"paused_ms\": %lld, "
      "\"longest_ms\": %lld, \"last_failure\": \"%s\"}\n",
      static_cast<unsigned long long>(figures.done),
      static_cast<unsigned long long>(figures.failed), milliseconds(figures.failing),
      milliseconds(figures.paused), milliseconds(figures.longest), shown.c_str());
  std::fflush(stdout);
}

int look(aspen::client::Client& client, const std::string& prefix, const Record& record) {
  const std::set<std::string> found = read_all(client, prefix);
  std::size_t lost = 0;
  for (const std::string& key : record.keys()) {
    if (found.contains(key)) continue;
    if (++lost <= 10) std::fprintf(stderr, "aspen-writers: lost %s\n", key.c_str());
  }
  std::printf("{\"acknowledged\": %zu, \"found\": %zu, \"lost\": %zu}\n", record.keys().size(),
              found.size(), lost);
  std::fflush(stdout);
  return lost == 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app("Clients that write while something happens to their cluster");
  Load load;
  aspen::client::Options& options = load.options;
  options.timeout = std::chrono::seconds(2);
  std::string endpoints;
  std::string prefix = "writers/";
  std::size_t clients = 16;
  app.add_option("--endpoints", endpoints, "host:port,...")->required();
  app.add_option("--cacert", options.credentials.ca_file, "CA of the servers, in PEM");
  app.add_option("--cert", options.credentials.cert_file, "certificate, in PEM");
  app.add_option("--key", options.credentials.key_file, "its key");
  app.add_option("--clients", clients, "how many")->check(CLI::Range(1, 256));
  app.add_option("--prefix", prefix, "of all keys");
  app.add_flag_callback(
      "--long-timeout", [&] { options.timeout = 20s; }, "requests time out after 20 s, not 2 s");
  app.add_flag_callback(
      "--light", [&] { load.pause = 100ms; }, "pause for 100 ms after a write, not 20 ms");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  options.endpoints = aspen::client::split_endpoints(endpoints);
  Record record;
  std::atomic<bool> stopping = false;
  std::vector<std::jthread> threads;
  for (std::size_t i = 0; i < clients; ++i) {
    threads.emplace_back(
        [&, i] { write(load, prefix + std::to_string(i) + "/", record, stopping); });
  }
  std::string command;
  while (std::getline(std::cin, command) && command != "end") {
    if (command == "mark") print(record.take(), record.last_failure());
  }
  stopping = true;
  threads.clear();
  return look(*connect(options), prefix, record);
}
