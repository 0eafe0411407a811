#include "tests/bench/aspen_bench_load.h"

#include <fmt/core.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <deque>
#include <iterator>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "etcd/rpc.grpc.pb.h"
#include "node/base/assert.h"
#include "node/base/limits.h"
#include "node/base/prng.h"
#include "tests/bench/aspen_bench_connection.h"
#include "tests/bench/aspen_bench_schedule.h"

namespace aspen::bench {
namespace {

using Steady = std::chrono::steady_clock;

std::string key_of(std::uint64_t number) {
  char text[24];
  std::snprintf(text, sizeof text, "k%07llu", static_cast<unsigned long long>(number));
  return text;
}

std::shared_ptr<::grpc::Channel> connect(const std::string& endpoint) {
  ::grpc::ChannelArguments arguments;
  // Each channel is a connection of its own.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetMaxReceiveMessageSize(-1);
  return ::grpc::CreateCustomChannel(endpoint, ::grpc::InsecureChannelCredentials(), arguments);
}

// A refusal comes at once; repeating it at once would only measure refusals.
constexpr Duration pause_after_refusal = std::chrono::milliseconds(10);

// What all clients of a run share.
struct Run {
  const Load& load;
  ConnectionPool& pool;
  Steady::time_point count_from;
  Steady::time_point end;
  std::string_view pod_text;
  std::optional<Schedule> schedule{};  // of an open loop
  std::uint64_t issued = 0;
  std::uint64_t keys_used = 0;
  std::uint64_t puts = 0;
  std::size_t running = 0;

  // When the next request is due; nothing if the load is over.
  [[nodiscard]] std::optional<Steady::time_point> take() {
    if (schedule) return schedule->take();
    const auto now = Steady::now();
    const bool over = load.operations == 0 ? now >= end : issued++ >= load.operations;
    return over ? std::nullopt : std::optional(now);
  }
};

// One client: sends its next request when the last one is answered.
class LoadClient final : public Caller {
 public:
  LoadClient(Run& run, std::uint64_t number)
      : run_(run), number_(number), random_(Prng(run.load.seed).split("client", number)) {
    std::string value(run.load.value_bytes, '\0');
    for (char& byte : value) byte = static_cast<char>('a' + random_.below(26));
    put_.set_value(std::move(value));
    get_.set_serializable(run.load.operation == Operation::get_serializable);
  }

  void next() {
    due_ = run_.take();
    if (!due_) {
      --run_.running;
    } else if (run_.schedule) {
      run_.pool.at(*due_, [this] { send(); });
    } else {
      send();
    }
  }

  void on_answer(const CallEnd& end) override {
    const auto now = Steady::now();
    if (compacts_) return on_compacted(end);
    const Duration took = now - std::exchange(due_, std::nullopt).value_or(now);
    if (end.status != 0) {
      ++errors_[std::to_string(end.status) + " " + end.text];
      run_.pool.after(pause_after_refusal, [this] { next(); });
      return;
    }
    if (now >= run_.count_from) latencies_.add(took);
    const std::uint64_t every = run_.load.compact_every;
    if (run_.load.operation == Operation::put && every != 0 && ++run_.puts % every == 0) {
      return compact(end.message);
    }
    next();
  }

  [[nodiscard]] const Latencies& latencies() const { return latencies_; }
  [[nodiscard]] const std::map<std::string, std::uint64_t>& errors() const { return errors_; }
  [[nodiscard]] std::optional<Steady::time_point> due() const { return due_; }

 private:
  void send() {
    const Load& load = run_.load;
    const std::string key =
        key_of(load.in_order ? run_.keys_used++ % load.keys : random_.below(load.keys));
    if (load.operation != Operation::put) {
      get_.set_key(key);
      return ask("/etcdserverpb.KV/Range", get_);
    }
    if (load.pods) {
      const std::size_t offset = random_.below(run_.pod_text.size() / 2);
      put_.mutable_value()->assign(run_.pod_text, offset, load.value_bytes);
    }
    put_.set_key(key);
    ask("/etcdserverpb.KV/Put", put_);
  }

  void ask(const char* path, const google::protobuf::MessageLite& request) {
    request.SerializeToString(&text_);
    run_.pool.of(number_).call(path, text_, *this, CallKind::unary);
  }

  void compact(std::string_view put) {
    etcdserverpb::PutResponse response;
    response.ParseFromArray(put.data(), static_cast<int>(put.size()));
    etcdserverpb::CompactionRequest request;
    request.set_revision(response.header().revision());
    compacts_ = true;
    ask("/etcdserverpb.KV/Compact", request);
  }

  void on_compacted(const CallEnd& end) {
    compacts_ = false;
    // Another client may have compacted a later revision.
    const bool fine = end.status == 0 || end.status == ::grpc::OUT_OF_RANGE;
    if (!fine) ++errors_["compact: " + end.text];
    next();
  }

  Run& run_;
  std::uint64_t number_;
  Prng random_;
  std::string text_;
  etcdserverpb::PutRequest put_;
  etcdserverpb::RangeRequest get_;
  std::optional<Steady::time_point> due_;  // of the request that has no answer yet
  Latencies latencies_;
  std::map<std::string, std::uint64_t> errors_;
  bool compacts_ = false;
};

}  // namespace

tl::expected<LoadResult, std::string> run_load(const Load& load) {
  ASPEN_ASSERT(!load.endpoints.empty());
  ASPEN_ASSERT(load.clients > 0);
  ASPEN_ASSERT(load.keys > 0);
  ConnectionPool pool(load.endpoints);
  const auto opened = pool.open(std::max(load.connections, load.endpoints.size()));
  if (!opened) return tl::unexpected(opened.error());

  const std::string pod_text = load.pods ? object_text() : "";
  const auto start = Steady::now();
  const auto count_from = load.operations == 0 ? start + load.warmup : start;
  Run run{load, pool, count_from, count_from + load.duration, pod_text};
  if (load.rate > 0) run.schedule.emplace(load.rate, start, run.end);
  run.running = load.clients;
  std::deque<LoadClient> clients;
  for (std::size_t i = 0; i < load.clients; ++i) clients.emplace_back(run, i);
  for (LoadClient& client : clients) client.next();
  while (run.running > 0 && !(run.schedule && run.schedule->expired(Steady::now()))) pool.poll();

  LoadResult result;
  const auto now = Steady::now();
  result.elapsed = now - count_from;
  if (run.schedule) {
    result.elapsed = std::max(result.elapsed, load.duration);
    run.schedule->abandon(now, result);
  }
  for (const LoadClient& client : clients) {
    if (const auto due = client.due()) result.add_unanswered(now - *due);
    result.latencies.merge(client.latencies());
    for (const auto& [text, number] : client.errors()) result.errors[text] += number;
  }
  return result;
}

// A few field names with random ids between them.
std::string object_text() {
  constexpr std::size_t bytes = 64 * 1024 * 1024;
  constexpr std::array<std::string_view, 10> fields{R"("f:metadata":{"f:labels":{".":{},)",
                                                    R"("f:spec":{"f:containers":)",
                                                    "app.kubernetes.io/name",
                                                    "kube-api-access",
                                                    "/var/run/secrets/kubernetes.io/serviceaccount",
                                                    "ContainersReady",
                                                    "lastTransitionTime",
                                                    "IfNotPresent",
                                                    "node.kubernetes.io/not-ready",
                                                    "terminationMessagePath"};
  Prng random(1);
  std::string text;
  while (text.size() < bytes) {
    text += fields[random.below(fields.size())];
    text += fields[random.below(fields.size())];
    fmt::format_to(std::back_inserter(text), "{:012x}", random.next() >> 16);
  }
  return text;
}

tl::expected<void, std::string> fill(const Load& load) {
  const auto stub = etcdserverpb::KV::NewStub(connect(load.endpoints.front()));
  for (std::uint64_t key = 0; key < load.keys;) {
    etcdserverpb::TxnRequest request;
    for (std::size_t i = 0; i < limits::txn_operations_max && key < load.keys; ++i, ++key) {
      auto& put = *request.add_success()->mutable_request_put();
      put.set_key(key_of(key));
      put.set_value(std::string(load.value_bytes, 'v'));
    }
    ::grpc::ClientContext context;
    context.set_wait_for_ready(true);
    context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(20));
    etcdserverpb::TxnResponse response;
    const ::grpc::Status status = stub->Txn(&context, request, &response);
    if (!status.ok()) return tl::unexpected("cannot write the keys: " + status.error_message());
  }
  return {};
}

std::string leader_of(const std::vector<std::string>& endpoints) {
  for (const std::string& endpoint : endpoints) {
    const auto stub = etcdserverpb::Maintenance::NewStub(connect(endpoint));
    ::grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(2));
    etcdserverpb::StatusResponse response;
    const ::grpc::Status status = stub->Status(&context, {}, &response);
    if (status.ok() && response.leader() != 0 &&
        response.leader() == response.header().member_id()) {
      return endpoint;
    }
  }
  return "";
}

}  // namespace aspen::bench
