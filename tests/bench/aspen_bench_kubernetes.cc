#include "tests/bench/aspen_bench_kubernetes.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>
#include <deque>
#include <functional>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>

#include "etcd/rpc.pb.h"
#include "node/base/assert.h"
#include "node/base/prng.h"
#include "tests/bench/aspen_bench_connection.h"
#include "tests/bench/aspen_bench_schedule.h"

namespace aspen::bench {
namespace {

namespace pb = etcdserverpb;
using std::chrono::steady_clock;

constexpr const char* pods_prefix = "/registry/pods/";
constexpr const char* node_leases_prefix = "/registry/leases/";
constexpr std::size_t namespaces = 500;
constexpr std::size_t node_leases_per_client = 100;
constexpr std::size_t node_lease_bytes = 500;
constexpr std::size_t api_servers = 3;  // each watches all pods and all node leases
constexpr std::int64_t page_keys = 500;
constexpr std::int64_t history_events = 5000;
constexpr Duration retry_delay = std::chrono::milliseconds(100);
constexpr std::size_t attempts_max = 30;  // a client stops after so many errors in a row
constexpr std::chrono::seconds stall_timeout(120);

std::size_t namespace_of(std::size_t pod) {
  return pod * 7919 % namespaces;
}

std::string pod_key(std::size_t pod) {
  return fmt::format("{}team-{:03}/web-{:08x}-{:07}", pods_prefix, namespace_of(pod),
                     static_cast<std::uint32_t>(pod * 2654435761), pod);
}

// Sets the key range of a request to all keys that start with `prefix`.
template <class Request>
void set_prefix(Request& request, std::string prefix) {
  request.set_key(prefix);
  ++prefix.back();
  request.set_range_end(std::move(prefix));
}

std::string values_text(const KubernetesLoad& load) {
  std::string text = object_text();
  Prng random(1);
  if (load.incompressible)
    std::ranges::generate(text, [&random] { return static_cast<char>(random.next()); });
  return text;
}

class KubernetesRun {
 public:
  KubernetesRun(const KubernetesLoad& load, const support::Cluster& cluster,
                std::vector<PhaseResult>& results)
      : load_(load), cluster_(cluster), results_(results), pool_(cluster.endpoints()) {
    for (std::size_t pod = 0; pod < load.objects; ++pod) ++namespace_sizes_[namespace_of(pod)];
  }

  tl::expected<void, std::string> run() {
    if (auto opened = pool_.open(cluster_.nodes().size()); !opened) return opened;
    measure({"create", clients, Until::all_created, &KubernetesRun::create});
    LoadResult& created = results_.back().requests;
    if (created.latencies.count() < load_.objects) {
      created.latencies = {};  // marks the phase as refused, however few requests failed
    } else {
      created_revision_ = revision_;
      start_watchers();
      for (const Phase& phase : phases()) {
        if (failure_.empty() && selected(phase.name)) measure(phase);
      }
      results_.push_back(total_);
      measure_open_loops();
    }
    if (!failure_.empty()) return tl::unexpected(failure_);
    return {};
  }

  struct Client;
  enum class Until { all_created, duration, half_duration, one_attempt, one_success, lists_end };
  struct Phase {
    std::string_view name;
    std::size_t clients;
    Until until;
    void (KubernetesRun::*request)(Client&);
    double offered_rate = 0;  // not 0: an open loop
  };

  // The phases after create.
  static std::vector<Phase> phases() {
    using Self = KubernetesRun;
    return {{"update", clients, Until::duration, &Self::update},
            {"node-leases", clients, Until::duration, &Self::renew_node_lease},
            {"get", clients, Until::duration, &Self::get},
            {"count", 1, Until::half_duration, &Self::count},
            {"first-page", 1, Until::half_duration, &Self::first_page},
            {"list-namespace", 8, Until::half_duration, &Self::list_namespace},
            {"list-500", 1, Until::duration, &Self::list<page_keys>},
            {"list-10000", 1, Until::duration, &Self::list<10'000>},
            // Not the first list, for which etcd takes far longer.
            {"list-stream", 1, Until::duration, &Self::list_stream},
            {"list-keys", 1, Until::half_duration, &Self::list<0>},
            {"watch-history", 1, Until::half_duration, &Self::watch_history},
            {"list-in-updates", api_servers, Until::one_attempt, &Self::list<page_keys>},
            {"update-compacting", clients, Until::duration, &Self::update}};
  }

  // The clients of one phase.
  struct Group {
    Phase phase;
    steady_clock::time_point began = steady_clock::now();
    std::size_t running = 0;
    LoadResult result{};
    std::optional<Schedule> schedule{};
  };

  // Has one call outstanding.
  struct Client final : Caller {
    Client(KubernetesRun& owner, Group* its_group, std::size_t its_number)
        : run(owner), group(its_group), number(its_number) {}
    void on_answer(const CallEnd& end) override { run.on_answer(*this, end); }
    bool on_message(std::string_view message) override {
      return on_part ? on_part(message) : run.on_events(*this, message);
    }

    KubernetesRun& run;
    Group* group;  // null for a watcher that lasts through all phases
    std::size_t number;
    bool writes = false;
    std::size_t successes = 0;
    std::size_t errors_in_a_row = 0;
    steady_clock::time_point began;
    // Checks a response. Returns false if it has sent another call of the same request.
    std::function<bool(std::string_view)> on_response;
    std::function<bool(std::string_view)> on_part;  // of a streamed list
    std::int64_t events = 0;
    std::int64_t event_revision = 0;  // of the last event
  };

 private:
  static constexpr std::size_t clients = KubernetesLoad::clients;

  [[nodiscard]] bool selected(std::string_view name) const {
    const auto listed = [this](std::string_view phase) {
      return load_.phases.empty() || std::ranges::count(load_.phases, phase) > 0;
    };
    if (name == "watch-history") return listed(name) && updates_ > 0;
    const bool needs_update = listed("watch-history") || !load_.offered_percents.empty();
    return listed(name) || (name == "update" && needs_update);
  }

  // Each starts without a backlog, because measure() waits for the watch events of its phase.
  void measure_open_loops() {
    const double full_rate = load_.full_rate > 0 ? load_.full_rate : update_rate(results_);
    for (const double percent : load_.offered_percents) {
      expect(full_rate > 0, "no update succeeded, so there is no rate to offer");
      if (!failure_.empty()) return;
      measure({"update-offered", clients, Until::duration, &KubernetesRun::update,
               full_rate * percent / 100});
    }
  }

  void measure(const Phase& phase) {
    phase_name_ = phase.name;
    const std::clock_t own_cpu = std::clock();
    if (phase.name == "update-compacting") run_once(&KubernetesRun::compact);
    Group& group = start(phase);
    const Group* beside = nullptr;
    if (phase.name == "list-in-updates") {
      lists_ = &group;
      beside = &start({"update-in-lists", 16, Until::lists_end, &KubernetesRun::update});
    }
    wait_until([&] { return group.running + (beside != nullptr ? beside->running : 0) == 0; },
               "a response");
    // Each revision after create is one write, which each API server must see.
    run_once(&KubernetesRun::read_revision);
    if (phase.name == "update") updates_ = revision_ - created_revision_;
    for (std::size_t i = 0; i < watchers_.size(); i += 2) {
      wait_until(
          [&] {
            return watchers_[i].events + watchers_[i + 1].events >= revision_ - created_revision_;
          },
          "a watch event");
    }
    record(group, static_cast<double>(std::clock() - own_cpu) / CLOCKS_PER_SEC);
    if (beside != nullptr) {
      results_.push_back({std::string(beside->phase.name), true, beside->result, {}});
    }
  }

  void record(const Group& group, double own_cpu_seconds) {
    const Use used = use_of(cluster_, "");
    const PhaseResult result{
        std::string(group.phase.name),
        group.phase.clients <= api_servers,
        group.result,
        used - used_,
        take_peak_resident_bytes(cluster_),
        static_cast<double>(std::exchange(put_bytes_, 0) * cluster_.nodes().size()),
        group.phase.offered_rate};
    used_ = used;
    results_.push_back(result);
    total_.use.written_bytes += result.use.written_bytes;
    total_.use.device_bytes += result.use.device_bytes;
    total_.put_bytes += result.put_bytes;
    total_.peak_resident_bytes = std::max(total_.peak_resident_bytes, result.peak_resident_bytes);
    fmt::print(stderr,
               "  {:<17} {:>8} requests in {:6.2f} s; CPU: servers {:.2f} s, load {:.2f} s\n",
               result.name, result.requests.succeeded(),
               std::chrono::duration<double>(result.requests.elapsed).count(),
               result.use.cpu_seconds, own_cpu_seconds);
    for (const auto& [text, times] : result.requests.errors) {
      fmt::print(stderr, "    {} x {}\n", times, text);
    }
  }

  Group& start(const Phase& phase) {
    Group& group = groups_.emplace_back(Group{phase});
    group.running = phase.clients;
    if (phase.offered_rate > 0) {
      group.schedule.emplace(phase.offered_rate, group.began, group.began + load_.duration);
    }
    for (std::size_t i = 0; i < phase.clients; ++i) next(clients_.emplace_back(*this, &group, i));
    return group;
  }

  // A request that is not measured.
  void run_once(void (KubernetesRun::*request)(Client&)) {
    const Group& group = start({"", 1, Until::one_success, request});
    wait_until([&] { return group.running == 0; }, "a response");
    if (group.result.latencies.count() == 0 && !group.result.errors.empty()) {
      fail(group.result.errors.begin()->first);
    }
  }

  void wait_until(const std::function<bool()>& condition, const char* what) {
    last_progress_ = steady_clock::now();
    while (failure_.empty() && !condition()) {
      pool_.poll();
      if (steady_clock::now() - last_progress_ > stall_timeout) {
        fail(fmt::format("{} is missing after {} s", what, stall_timeout.count()));
      }
    }
  }

  [[nodiscard]] bool finished(const Client& client) const {
    if (client.errors_in_a_row == attempts_max) return true;
    const bool attempted = client.successes + client.errors_in_a_row > 0;
    const Duration elapsed = client.began - client.group->began;
    switch (client.group->phase.until) {
      case Until::all_created:
        return client.successes * clients + client.number >= load_.objects;
      case Until::duration:
        return attempted && elapsed >= load_.duration;
      case Until::half_duration:
        return attempted && elapsed >= load_.duration / 2;
      case Until::one_attempt:
        return attempted;
      case Until::one_success:
        return client.successes > 0;
      case Until::lists_end:
        return attempted && lists_->running == 0;
    }
    return true;
  }

  void next(Client& client) {
    Group& group = *client.group;
    if (group.schedule) return next_scheduled(client, *group.schedule);
    client.began = steady_clock::now();
    if (!finished(client)) return (this->*group.phase.request)(client);
    --group.running;
    group.result.elapsed = client.began - group.began;
  }

  void next_scheduled(Client& client, Schedule& schedule) {
    Group& group = *client.group;
    const auto now = steady_clock::now();
    if (schedule.expired(now)) schedule.abandon(now, group.result);
    if (const auto due = schedule.take()) {
      client.began = *due;
      return pool_.at(*due, [this, &client] { (this->*client.group->phase.request)(client); });
    }
    --group.running;
    group.result.elapsed = std::max<Duration>(now - group.began, load_.duration);
  }

  void on_answer(Client& client, const CallEnd& end) {
    last_progress_ = steady_clock::now();
    if (client.group == nullptr) return fail("a watch ended: " + end.text);
    if (end.status == CallEnd::connection_lost) return fail("a connection or stream was reset");
    if (end.status != 0) {
      ++client.group->result.errors[end.text];
      ++client.errors_in_a_row;
      if (client.writes) writes_certain_ = false;
      return pool_.after(retry_delay, [this, &client] { next(client); });
    }
    if (!std::exchange(client.on_response, nullptr)(end.message)) return;
    client.group->result.latencies.add(steady_clock::now() - client.began);
    ++client.successes;
    client.errors_in_a_row = 0;
    if (client.group->phase.until != Until::lists_end) return next(client);
    // Some hundred updates a second.
    pool_.after(std::chrono::milliseconds(20), [this, &client] { next(client); });
  }

  void fail(std::string_view what) {
    if (failure_.empty()) failure_ = fmt::format("{}: {}", phase_name_, what);
  }

  void expect(bool condition, const char* otherwise) {
    if (!condition) fail(otherwise);
  }

  void expect_equal(const char* what, std::int64_t actual, std::int64_t expected) {
    if (actual != expected) fail(fmt::format("{} is {}, expected {}", what, actual, expected));
  }

  void parse(std::string_view message, google::protobuf::MessageLite& response) {
    expect(response.ParseFromArray(message.data(), static_cast<int>(message.size())),
           "a response is malformed");
  }

  void send(Client& client, const char* path, const google::protobuf::MessageLite& request,
            CallKind kind = CallKind::unary) {
    request.SerializeToString(&serialized_);
    pool_.of(client.number).call(path, serialized_, client, kind);
  }

  // The API server's write: put if the mod revision is the known one, else get. A create
  // has no get.
  void write(Client& client, const std::string& key, std::size_t value_bytes, std::int64_t& known) {
    client.writes = true;
    if (txn_.compare().empty()) {
      txn_.add_compare()->set_target(pb::Compare::MOD);
      txn_.add_success();
    }
    txn_.mutable_compare(0)->set_key(key);
    txn_.mutable_compare(0)->set_mod_revision(known);
    pb::PutRequest& put = *txn_.mutable_success(0)->mutable_request_put();
    put.set_key(key);
    put.mutable_value()->assign(text_, random_.below(text_.size() - value_bytes), value_bytes);
    txn_.clear_failure();
    if (known != 0 || !writes_certain_) txn_.add_failure()->mutable_request_range()->set_key(key);
    client.on_response = [this, &known,
                          bytes = key.size() + value_bytes](std::string_view message) {
      pb::TxnResponse response;
      parse(message, response);
      if (response.succeeded()) {
        expect(response.header().revision() > known, "a write did not raise the revision");
        known = response.header().revision();
        put_bytes_ += bytes;
        return true;
      }
      const bool found =
          response.responses_size() == 1 && response.responses(0).response_range().kvs_size() == 1;
      expect(found && !writes_certain_, "a compare with the current mod revision failed");
      if (found) known = response.responses(0).response_range().kvs(0).mod_revision();
      return true;
    };
    send(client, "/etcdserverpb.KV/Txn", txn_);
  }

  void create(Client& client) {
    const std::size_t pod = client.successes * clients + client.number;
    write(client, pod_key(pod), load_.object_bytes, pod_revisions_[pod]);
  }

  void update(Client& client) {
    const std::size_t pod = random_.below(load_.objects / clients) * clients + client.number;
    write(client, pod_key(pod), load_.object_bytes, pod_revisions_[pod]);
  }

  void renew_node_lease(Client& client) {
    const std::size_t node = client.successes % node_leases_per_client * clients + client.number;
    write(client, fmt::format("{}kube-node-lease/node-{:05}", node_leases_prefix, node),
          node_lease_bytes, node_lease_revisions_[node]);
  }

  // Reads a range that holds `total` pods, and checks the response. `then` finds it in range_, and
  // returns as Client::on_response does.
  void read(
      Client& client, const pb::RangeRequest& request, std::int64_t total,
      std::function<bool()> then = [] { return true; }) {
    std::int64_t keys = request.limit() == 0 ? total : std::min(total, request.limit());
    const bool more = keys < total;
    if (request.count_only()) keys = 0;
    const auto value_bytes =
        static_cast<std::int64_t>(request.keys_only() ? 0 : load_.object_bytes);
    client.on_response = [=, this, then = std::move(then)](std::string_view message) {
      parse(message, range_);
      expect_equal("the count", range_.count(), total);
      expect_equal("the number of keys", range_.kvs_size(), keys);
      expect(range_.more() == more, "the field `more` is wrong");
      std::string_view previous;
      for (const auto& kv : range_.kvs()) {
        expect(kv.key() > previous, "the keys are not in ascending order");
        expect_equal("the size of a value", std::ssize(kv.value()), value_bytes);
        previous = kv.key();
      }
      return failure_.empty() && then();
    };
    send(client, "/etcdserverpb.KV/Range", request);
  }

  void get(Client& client) {
    const std::size_t pod = random_.below(load_.objects);
    pb::RangeRequest request;
    request.set_key(pod_key(pod));
    read(client, request, 1, [this, pod] {
      if (writes_certain_) {
        expect_equal("the mod revision", range_.kvs(0).mod_revision(), pod_revisions_[pod]);
      }
      return true;
    });
  }

  static pb::RangeRequest range_of(std::string prefix, std::int64_t limit) {
    pb::RangeRequest request;
    set_prefix(request, std::move(prefix));
    request.set_limit(limit);
    return request;
  }

  void count(Client& client) {
    pb::RangeRequest request = range_of(pods_prefix, 0);
    request.set_count_only(true);
    read(client, request, std::ssize(pod_revisions_));
  }

  void first_page(Client& client) {
    read(client, range_of(pods_prefix, page_keys), std::ssize(pod_revisions_));
  }

  void list_namespace(Client& client) {
    const std::size_t index = random_.below(namespaces);
    read(client, range_of(fmt::format("{}team-{:03}/", pods_prefix, index), page_keys),
         namespace_sizes_[index]);
  }

  // All pods in pages of one revision. Without a limit: all keys, in one response.
  template <std::int64_t limit>
  void list(Client& client) {
    pb::RangeRequest request = range_of(pods_prefix, limit);
    request.set_keys_only(limit == 0);
    read_pages(client, request, std::ssize(pod_revisions_));
  }

  void read_pages(Client& client, const pb::RangeRequest& request, std::int64_t remaining) {
    read(client, request, remaining, [this, &client, page = request, remaining]() mutable {
      if (page.revision() == 0) page.set_revision(range_.header().revision());
      for (const auto& kv : range_.kvs()) {
        expect(kv.mod_revision() <= page.revision(), "a page has a pod newer than the list");
      }
      if (!range_.more()) return true;
      page.set_key(range_.kvs().rbegin()->key() + '\0');
      read_pages(client, page, remaining - range_.kvs_size());
      return false;
    });
  }

  // All pods in one RangeStream, as an API server fills its cache.
  void list_stream(Client& client) {
    client.events = 0;
    client.on_part = [this, &client, previous = std::string()](std::string_view message) mutable {
      parse(message, part_);
      for (const auto& kv : part_.range_response().kvs()) {
        expect(kv.key() > previous, "the keys are not in ascending order");
        expect(kv.value().size() == load_.object_bytes, "a value has the wrong size");
        previous = kv.key();
      }
      client.events += part_.range_response().kvs_size();
      return true;
    };
    client.on_response = [this, &client](std::string_view) {
      expect_equal("the number of keys", client.events, std::ssize(pod_revisions_));
      return true;
    };
    send(client, "/etcdserverpb.KV/RangeStream", range_of(pods_prefix, 0), CallKind::server_stream);
  }

  void read_revision(Client& client) {
    pb::RangeRequest request;
    request.set_key("x");
    read(client, request, 0, [this] {
      revision_ = range_.header().revision();
      return true;
    });
  }

  void compact(Client& client) {
    pb::CompactionRequest request;
    request.set_revision(revision_);
    client.on_response = [](std::string_view) { return true; };
    send(client, "/etcdserverpb.KV/Compact", request);
  }

  // Watches all changes since the end of create.
  void watch(Client& client, const char* prefix) {
    pb::WatchRequest request;
    set_prefix(*request.mutable_create_request(), prefix);
    request.mutable_create_request()->set_prev_kv(load_.previous_values);
    request.mutable_create_request()->set_start_revision(created_revision_ + 1);
    client.events = 0;
    client.event_revision = created_revision_;
    send(client, "/etcdserverpb.Watch/Watch", request, CallKind::stream);
  }

  void start_watchers() {
    for (std::size_t i = 0; i < api_servers; ++i) {
      watch(watchers_.emplace_back(*this, nullptr, i), pods_prefix);
      watch(watchers_.emplace_back(*this, nullptr, i), node_leases_prefix);
    }
  }

  void watch_history(Client& client) {
    client.on_response = [this, &client](std::string_view) {
      expect_equal("the number of events", client.events, std::min(updates_, history_events));
      expect_equal("the last event's revision", client.event_revision,
                   created_revision_ + client.events);
      return true;
    };
    watch(client, pods_prefix);
  }

  // Returns false when a watch of the history has all its events.
  bool on_events(Client& client, std::string_view message) {
    last_progress_ = steady_clock::now();
    parse(message, events_);
    if (events_.canceled()) fail("the server cancelled a watch: " + events_.cancel_reason());
    for (const auto& event : events_.events()) {
      expect(event.kv().mod_revision() > client.event_revision,
             "a watch event is repeated or out of order");
      if (load_.previous_values) {
        expect_equal("the previous version", event.prev_kv().version(), event.kv().version() - 1);
        expect(event.kv().version() == 1 ||
                   event.prev_kv().value().size() == event.kv().value().size(),
               "a watch event lacks its previous value");
      }
      client.event_revision = event.kv().mod_revision();
      ++client.events;
      if (client.group != nullptr && client.events == std::min(updates_, history_events)) {
        return false;
      }
    }
    return true;
  }

  const KubernetesLoad& load_;
  const support::Cluster& cluster_;
  std::vector<PhaseResult>& results_;
  ConnectionPool pool_;
  Prng random_{2};
  const std::string text_ = values_text(load_);
  std::deque<Group> groups_;
  std::deque<Client> clients_;
  std::deque<Client> watchers_;  // for each API server: pods, then node leases
  const Group* lists_ = nullptr;
  std::string_view phase_name_;
  std::string failure_;  // the first one, which ends the run
  steady_clock::time_point last_progress_;

  // The expected state of the store.
  std::vector<std::int64_t> pod_revisions_ = std::vector<std::int64_t>(load_.objects);
  std::array<std::int64_t, node_leases_per_client * clients> node_lease_revisions_{};
  std::array<std::int64_t, namespaces> namespace_sizes_{};
  bool writes_certain_ = true;  // false after a write has failed, since it may still have applied
  std::int64_t revision_ = 0;   // at the end of the last phase
  std::int64_t created_revision_ = 0;
  std::int64_t updates_ = 0;  // in the phase update

  Use used_ = use_of(cluster_, "");  // at the end of the last phase
  std::size_t put_bytes_ = 0;        // since then
  PhaseResult total_{"all phases", false, {}, {}};

  // Reused, so that their buffers are allocated once.
  std::string serialized_;
  pb::TxnRequest txn_;
  pb::RangeResponse range_;
  pb::RangeStreamResponse part_;
  pb::WatchResponse events_;
};

}  // namespace

std::vector<std::string> kubernetes_phases() {
  std::vector<std::string> names{"create"};
  for (const auto& phase : KubernetesRun::phases()) names.emplace_back(phase.name);
  return names;
}

double update_rate(const std::vector<PhaseResult>& results) {
  const auto found = std::ranges::find(results, "update", &PhaseResult::name);
  return found == results.end() ? 0 : found->requests.per_second();
}

tl::expected<void, std::string> run_kubernetes(const KubernetesLoad& load,
                                               const support::Cluster& cluster,
                                               std::vector<PhaseResult>& results) {
  ASPEN_ASSERT(load.objects >= KubernetesLoad::clients);
  ASPEN_ASSERT(load.object_bytes <= KubernetesLoad::object_bytes_max);
  return KubernetesRun(load, cluster, results).run();
}

}  // namespace aspen::bench
