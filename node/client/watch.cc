#include "node/client/watch.h"

#include <grpcpp/completion_queue.h>
#include <grpcpp/support/async_stream.h>

#include <algorithm>

#include "etcd/rpc.grpc.pb.h"
#include "node/base/assert.h"
#include "node/client/server.h"
#include "node/client/timelines.h"
#include "node/history/ancestry.h"
#include "node/port/sleep.h"

namespace aspen::client {
namespace {

// Between rounds in which no member took the watch.
constexpr Duration next_round_wait = std::chrono::milliseconds(200);

// How often a quiet watch asks up to where it has been told everything, so that it can go on
// elsewhere although older history is compacted by then.
constexpr Duration progress_interval = std::chrono::seconds(20);

SystemTime from_now(Duration duration) {
  return std::chrono::system_clock::now() +
         std::chrono::duration_cast<SystemTime::duration>(duration);
}

}  // namespace

// One call to one member. All its operations end in one queue, so that a read can have a deadline.
class Watch::Call final : public WatchStream {
 public:
  Call(Server& server, const etcdserverpb::WatchCreateRequest& range, const std::string& token)
      : server_(server) {
    add_token(token, context_);
    context_.AddMetadata("hasleader", "true");
    stream_ = etcdserverpb::Watch::Stub(server.channel)
                  .AsyncWatch(&context_, &queue_, tag_of(Operation::open));
    finish_operation(Operation::open);
    etcdserverpb::WatchRequest request;
    *request.mutable_create_request() = range;
    request.mutable_create_request()->set_fragment(true);  // a revision may have any size
    write(request);
  }
  ~Call() override {
    context_.TryCancel();
    if (!finished_) static_cast<void>(end());
    queue_.Shutdown();
    void* tag = nullptr;
    bool ok = false;
    while (queue_.Next(&tag, &ok)) {
    }
  }
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  [[nodiscard]] const std::string& server() const noexcept override { return server_.name; }

  [[nodiscard]] Got next(const std::stop_token& stop, SystemTime by,
                         etcdserverpb::WatchResponse& response) override {
    const std::stop_callback on_stop(stop, [this] { context_.TryCancel(); });
    if (!reading_) stream_->Read(&response_, tag_of(Operation::read));
    reading_ = true;
    void* tag = nullptr;
    bool ok = false;
    while (queue_.AsyncNext(&tag, &ok, by) == ::grpc::CompletionQueue::GOT_EVENT) {
      if (tag == tag_of(Operation::write)) writing_ = false;
      if (tag != tag_of(Operation::read)) continue;
      reading_ = false;
      if (!ok) return Got::end;
      if (response_.fragment()) {
        for (auto& event : *response_.mutable_events()) fragments_.Add(std::move(event));
        stream_->Read(&response_, tag_of(Operation::read));
        reading_ = true;
        continue;
      }
      if (!fragments_.empty() && !response_.canceled()) {
        for (auto& event : *response_.mutable_events()) fragments_.Add(std::move(event));
        *response_.mutable_events() = std::exchange(fragments_, {});
      }
      response.Swap(&response_);
      return Got::answer;
    }
    return Got::nothing_yet;
  }

  void ask_progress() override {
    if (writing_) return;
    etcdserverpb::WatchRequest request;
    request.mutable_progress_request();
    write(request);
  }

  [[nodiscard]] Failure end() override {
    ASPEN_ASSERT(!finished_);
    ::grpc::Status status;
    stream_->Finish(&status, tag_of(Operation::finish));
    finish_operation(Operation::finish);
    finished_ = true;
    if (status.ok()) {
      status = {::grpc::StatusCode::UNAVAILABLE, "the server closed the watch stream"};
    }
    return failure_of(server_, context_, status);
  }

 private:
  enum class Operation : std::uintptr_t { open = 1, write, read, finish };

  static void* tag_of(Operation operation) {
    return reinterpret_cast<void*>(static_cast<std::uintptr_t>(operation));
  }
  void write(const etcdserverpb::WatchRequest& request) {
    stream_->Write(request, tag_of(Operation::write));
    writing_ = true;
  }
  void finish_operation(Operation operation) {
    void* tag = nullptr;
    bool ok = false;
    while (queue_.Next(&tag, &ok) && tag != tag_of(operation)) {
    }
  }

  Server& server_;
  ::grpc::ClientContext context_;
  ::grpc::CompletionQueue queue_;
  std::unique_ptr<
      ::grpc::ClientAsyncReaderWriter<etcdserverpb::WatchRequest, etcdserverpb::WatchResponse>>
      stream_;
  etcdserverpb::WatchResponse response_;
  google::protobuf::RepeatedPtrField<mvccpb::Event> fragments_;  // of an incomplete response
  bool reading_ = false;
  bool writing_ = false;
  bool finished_ = false;
};

Watch::Watch(Client& client, etcdserverpb::WatchCreateRequest range, std::uint64_t cluster)
    : servers_(client.servers()), range_(std::move(range)), cluster_(cluster) {}
Watch::~Watch() = default;

Outcome<void> Watch::start(const std::stop_token& stop) {
  const SystemTime patience_ends = from_now(servers_.timeout);
  while (call_ == nullptr && !stop.stop_requested()) {
    std::vector<Failure> refusals;
    const std::size_t first = servers_.next.load();
    for (std::size_t tried = 0; tried < servers_.all.size() && call_ == nullptr; ++tried) {
      const std::size_t server = (first + tried) % servers_.all.size();
      auto refusal = start_at(server, stop);
      if (refusal && servers_.login.renews_after(*refusal)) refusal = start_at(server, stop);
      if (refusal && !may_pass(*refusal)) return tl::unexpected(*refusal);
      if (refusal) refusals.push_back(*refusal);
      if (stop.stop_requested()) return {};
    }
    if (call_ != nullptr) break;
    // Before any answer, nobody there means that the endpoints are wrong.
    const bool all_silent = std::ranges::all_of(refusals, [](const Failure& refusal) {
      return refusal.conclusion == Conclusion::unreachable;
    });
    const bool waits = cluster_ != 0 || (!all_silent && from_now({}) < patience_ends);
    if (!waits) return tl::unexpected(joined(refusals));
    static_cast<void>(sleep_unless_stopped(stop, next_round_wait));
  }
  return {};
}

Outcome<std::unique_ptr<WatchStream>> Watch::open(std::size_t server, SystemTime by) {
  Server& asked = servers_.all[server];
  if (servers_.transport != nullptr) return servers_.transport->watch(asked.name, range_);
  if (const auto failure = connect(asked, by)) return tl::unexpected(*failure);
  const Outcome<std::string> token = servers_.login.token(asked, by);
  if (!token) return tl::unexpected(token.error());
  return std::make_unique<Call>(asked, range_, *token);
}

// Nothing: this member has taken the watch, or `stop` was requested.
std::optional<Failure> Watch::start_at(std::size_t server, const std::stop_token& stop) {
  Server& asked = servers_.all[server];
  const SystemTime by = from_now(servers_.timeout);
  auto opened = open(server, by);
  if (!opened) return opened.error();
  std::unique_ptr<WatchStream>& call = *opened;
  etcdserverpb::WatchResponse response;
  const Call::Got got = call->next(stop, by, response);
  if (stop.stop_requested()) return std::nullopt;
  if (got == Call::Got::end) return call->end();
  if (got == Call::Got::nothing_yet) {
    return Failure{Conclusion::unreachable, "request timed out", asked.name, Code::ok};
  }
  if (follows_ && cluster_ != 0 && response.header().cluster_id() != cluster_) {
    if (auto failure = change_cluster(server)) return failure;
  }
  if (auto failure = take(response, asked.name)) return failure;
  servers_.next.store(server);
  call_ = std::move(call);
  asks_at_ = from_now(progress_interval);
  return std::nullopt;
}

// It leaves `cluster_` as it is for a foreign cluster, which take() refuses.
std::optional<Failure> Watch::change_cluster(std::size_t server) {
  v1::StandbyStatus status;
  const v1::GetRoleRequest ask;
  if (const auto asked = attempt(servers_, server, from_now(servers_.timeout), {ask, status});
      !asked)
    return may_pass(asked.error()) ? std::optional(asked.error()) : std::nullopt;
  const Timelines timelines = timelines_of(status);
  const std::string& name = servers_.all[server].name;
  const ClusterId former(primary_ != 0 ? primary_ : cluster_);
  history::Position seen =
      history::position_of(timelines, former, std::max<std::int64_t>(next_revision() - 1, 0));
  // A quiet watch may still be at a revision from before that cluster's promotion.
  const auto promoted = std::ranges::find(timelines, former, &Timeline::cluster);
  if (seen.timeline == 0 && promoted != timelines.end())
    seen.timeline = static_cast<std::size_t>(promoted - timelines.begin());
  const bool ahead = seen.revision > status.header().revision();
  if (status.role() == v1::CLUSTER_ROLE_DEMOTED ||
      (ahead && status.role() != v1::CLUSTER_ROLE_PRIMARY))
    return Failure{Conclusion::refused, "the cluster is not the primary", name, Code::unavailable};
  if (seen.timeline == 0) return std::nullopt;
  if (ahead || history::is_lost(timelines, seen)) {
    return Failure{
        Conclusion::refused,
        "cannot resume the watch: a failover has lost revision " + std::to_string(seen.revision),
        name, Code::compacted};
  }
  cluster_ = status.header().cluster_id();
  primary_ = timelines.back().cluster.value;
  return std::nullopt;
}

// Notes up to where everything has been told.
std::optional<Failure> Watch::take(const etcdserverpb::WatchResponse& response,
                                   const std::string& server) {
  const std::uint64_t cluster = response.header().cluster_id();
  if (cluster_ != 0 && cluster != cluster_) {
    return Failure{Conclusion::refused,
                   "cannot resume the watch: the endpoint serves a different cluster", server,
                   Code::wrong_cluster};
  }
  if (response.compact_revision() > 0) {
    const std::string wanted = std::to_string(range_.start_revision());
    const std::string first = std::to_string(response.compact_revision());
    if (response.compact_revision() < range_.start_revision()) {
      return Failure{Conclusion::refused,
                     "revision " + wanted + " may be of a replaced primary: read the keys again",
                     server, Code::compacted};
    }
    return Failure{
        Conclusion::refused,
        "revision " + wanted + " has been compacted: the history begins at revision " + first,
        server, Code::compacted};
  }
  if (response.canceled()) {
    const std::string& reason = response.cancel_reason();
    // A watch that the server rejects has no trailers: as in etcd, its text is all there is.
    return Failure{Conclusion::refused,
                   reason.empty() ? "the server rejected the watch" : reason,
                   server,
                   Code::invalid_argument,
                   0,
                   reason_of_etcd_text(reason)};
  }
  cluster_ = cluster;
  std::int64_t told = response.header().revision();
  if (response.events_size() > 0) told = response.events().rbegin()->kv().mod_revision();
  // What was asked for from the past has yet to come.
  const bool says_all = !response.created() || range_.start_revision() == 0;
  if (says_all) range_.set_start_revision(std::max(range_.start_revision(), told + 1));
  return std::nullopt;
}

Outcome<Watch::Changes> Watch::next(const std::stop_token& stop, Duration within) {
  const SystemTime by = from_now(within);
  while (!stop.stop_requested()) {
    if (const auto started = start(stop); !started) return tl::unexpected(started.error());
    if (call_ == nullptr) break;
    etcdserverpb::WatchResponse response;
    const Call::Got got = call_->next(stop, std::min(by, asks_at_), response);
    if (stop.stop_requested()) break;
    if (got == Call::Got::nothing_yet && from_now({}) < asks_at_) break;
    asks_at_ = from_now(progress_interval);
    if (got == Call::Got::nothing_yet) {
      call_->ask_progress();
    } else if (got == Call::Got::end) {
      const Failure why = call_->end();
      call_.reset();
      if (!may_pass(why)) return tl::unexpected(why);
      if (follows_ && why.code == Code::shutting_down)
        servers_.next.store((servers_.next.load() + 1) % servers_.all.size());
      if (tell_lost_) tell_lost_(why);
    } else if (const auto failure = take(response, call_->server())) {
      if (!servers_.login.renews_after(*failure)) return tl::unexpected(*failure);
      call_.reset();
    } else if (response.events_size() > 0) {
      return Changes(response.events().begin(), response.events().end());
    }
  }
  return {};
}

}  // namespace aspen::client
