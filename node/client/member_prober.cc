#include "node/client/member_prober.h"

#include <grpcpp/completion_queue.h>

#include <algorithm>
#include <array>
#include <map>
#include <mutex>
#include <thread>
#include <utility>

#include "aspen/v1/cluster.grpc.pb.h"
#include "etcd/rpc.grpc.pb.h"
#include "node/client/server.h"
#include "node/port/thread_name.h"

namespace aspen::client {
namespace {

// A leader without a quorum does not answer, and its other responses age meanwhile.
constexpr Duration auth_status_wait = std::chrono::seconds(1);

// Three calls, one after the other.
class Probe {
 public:
  Probe(std::shared_ptr<Client> client, SystemTime deadline, MemberProber::Done done)
      : client_(std::move(client)),
        server_(client_->servers().all.front()),
        deadline_(deadline),
        done_(std::move(done)) {}

  // Starts the next call; false if there is none.
  bool advance(::grpc::CompletionQueue& queue) {
    const bool leads = found_.state.raft_state() == aspen::v1::RAFT_STATE_LEADER;
    if (!status_.ok() || calls_ == (leads ? 3 : 2)) return false;
    ::grpc::ClientContext& context = contexts_.at(calls_++);
    context.set_deadline(
        calls_ < 3 ? deadline_
                   : std::min(deadline_, std::chrono::system_clock::now() + auth_status_wait));
    if (calls_ == 1) {
      v1::Cluster::Stub(server_.channel)
          .AsyncState(&context, {}, &queue)
          ->Finish(&found_.state, &status_, this);
    } else if (calls_ == 2) {
      v1::Cluster::Stub(server_.channel)
          .AsyncMetrics(&context, {}, &queue)
          ->Finish(&found_.metrics, &status_, this);
    } else {
      etcdserverpb::Auth::Stub(server_.channel)
          .AsyncAuthStatus(&context, {}, &queue)
          ->Finish(&found_.auth.emplace(), &status_, this);
    }
    return true;
  }

  void cancel() {
    for (::grpc::ClientContext& context : contexts_) context.TryCancel();
  }

  void finish() {
    if (!status_.ok()) found_.auth.reset();
    if (status_.ok() || calls_ == 3) return done_(std::move(found_));
    const Failure failure = failure_of(server_, contexts_.at(calls_ - 1), status_);
    const grpc_connectivity_state state = server_.channel->GetState(false);
    if (failure.code != Code::ok || state == GRPC_CHANNEL_READY)
      return done_(tl::unexpected(failure));
    const std::string said = state == GRPC_CHANNEL_TRANSIENT_FAILURE ? status_.error_message() : "";
    done_(tl::unexpected(
        Failure{Conclusion::unreachable,
                "cannot connect: " + why_unreachable(said, server_.security, server_.shown),
                server_.name}));
  }

 private:
  std::shared_ptr<Client> client_;
  Server& server_;
  SystemTime deadline_;
  MemberProber::Done done_;
  std::array<::grpc::ClientContext, 3> contexts_;
  std::size_t calls_ = 0;
  ::grpc::Status status_;
  MemberProbe found_;
};

}  // namespace

class MemberProber::Loop {
 public:
  Loop() : thread_([this] { run(); }) {}

  void stop() {
    {
      const std::lock_guard lock(mutex_);
      stopping_ = true;
      for (auto& [tag, probe] : probes_) probe->cancel();
      if (probes_.empty()) queue_.Shutdown();
    }
    thread_.join();
  }

  void add(std::unique_ptr<Probe> probe) {
    const std::lock_guard lock(mutex_);
    if (stopping_) return;
    Probe& added = *probe;
    probes_.emplace(&added, std::move(probe));
    added.advance(queue_);
  }

 private:
  void run() {
    name_this_thread("probes");
    void* tag = nullptr;
    for (bool ok = false; queue_.Next(&tag, &ok);) {
      std::unique_lock lock(mutex_);
      if (probes_.at(tag)->advance(queue_)) continue;
      const auto ended = probes_.extract(tag);
      if (stopping_ && probes_.empty()) queue_.Shutdown();
      lock.unlock();
      ended.mapped()->finish();
    }
  }

  ::grpc::CompletionQueue queue_;
  std::mutex mutex_;  // guards what follows
  std::map<void*, std::unique_ptr<Probe>> probes_;
  bool stopping_ = false;
  std::thread thread_;
};

MemberProber::MemberProber() : loop_(std::make_unique<Loop>()) {}
MemberProber::~MemberProber() {
  loop_->stop();
}

void MemberProber::start(std::shared_ptr<Client> client, Duration within, Done done) {
  loop_->add(std::make_unique<Probe>(std::move(client), std::chrono::system_clock::now() + within,
                                     std::move(done)));
}

}  // namespace aspen::client
