#include "node/actors/store/sim_store.h"

#include <algorithm>
#include <map>
#include <utility>

#include "node/base/prng.h"

namespace aspen::store {

struct SimStore::Server {
  explicit Server(actor::SimWorld& its_world) : world(its_world), prng(world.split_prng("store")) {}

  actor::SimWorld& world;
  Prng prng;
  SimStoreFaults faults;
  MemoryStore contents;

  [[nodiscard]] Duration between(Duration low, Duration high) {
    const auto spread = static_cast<std::uint64_t>(std::max(high - low, Duration(0)).count());
    return low + Duration(static_cast<std::int64_t>(prng.below(spread + 1)));
  }
  [[nodiscard]] Duration delay() { return between(faults.delay_min, faults.delay_max); }
  [[nodiscard]] bool happens(std::uint32_t percent) { return prng.chance(percent, 100); }

  void serve(const Request& request, Done done) {
    if (faults.down) return done.fail({Code::unavailable, "the store is unavailable"});
    const auto* txn = std::get_if<Txn>(&request);
    const bool grows =
        txn != nullptr ? contains<Put>(*txn) : std::holds_alternative<Grant>(request);
    if (faults.full && grows) return done.fail({Code::no_space, "the store is full"});
    if (const auto* watch = std::get_if<Watch>(&request)) {
      contents.watch(*watch, world.now(), std::move(done));
    } else {
      done.reply(contents.apply(request, world.now()));
    }
    contents.notify(world.now());
  }

  static void tick(const std::weak_ptr<Server>& weak) {
    const std::shared_ptr<Server> self = weak.lock();
    if (self == nullptr) return;
    const Instant now = self->world.now();
    for (const LeaseId lease : self->contents.expired(now)) {
      ASPEN_MAYBE(self->contents.apply(Revoke{lease}, now).has_value());
    }
    self->contents.notify(now);
    self->world.schedule(now + backend_tick, [weak] { tick(weak); });
  }
};

// The world's events refer to it weakly, because they outlive a node that crashes.
class SimStore::Client final : public Backend, public std::enable_shared_from_this<Client> {
 public:
  Client(std::shared_ptr<Server> server, std::string name)
      : server_(std::move(server)), name_(std::move(name)) {}

  void submit(Request request, Done done) override {
    const SimStoreFaults& faults = server_->faults;
    const std::uint64_t id = ++last_id_;
    waiting_.emplace(id, std::move(done));
    const auto* watch = std::get_if<Watch>(&request);
    answer_after(faults.timeout + (watch != nullptr ? watch->wait : Duration(0)), id,
                 fail(Code::timed_out, "the store did not answer in time"));
    if (loses(faults.lost_requests_percent)) return;
    Duration delay = server_->delay();
    if (server_->happens(faults.late_requests_percent)) {
      delay += server_->between(faults.timeout, 2 * faults.timeout);
    }
    auto arrive = [server = std::weak_ptr(server_), client = weak_from_this(), id,
                   request = std::move(request)] {
      if (const auto alive = server.lock()) alive->serve(request, reply_to(client, id));
    };
    server_->world.schedule(server_->world.now() + delay, std::move(arrive));
  }
  void close() noexcept override { waiting_.clear(); }

 private:
  [[nodiscard]] static Done reply_to(const std::weak_ptr<Client>& client, std::uint64_t id) {
    return Done::calling([client, id](Result<Response>&& response) {
      const auto self = client.lock();
      if (self == nullptr || self->loses(self->server_->faults.lost_replies_percent)) return;
      self->answer_after(self->server_->delay(), id, std::move(response));
    });
  }
  [[nodiscard]] bool loses(std::uint32_t percent) {
    return server_->faults.cut_off.contains(name_) || server_->happens(percent);
  }
  void answer_after(Duration delay, std::uint64_t id, Result<Response> response) {
    auto answer = [client = weak_from_this(), id, response = std::move(response)]() mutable {
      const auto self = client.lock();
      if (self == nullptr) return;
      if (auto waiting = self->waiting_.extract(id)) waiting.mapped().reply(std::move(response));
    };
    server_->world.schedule(server_->world.now() + delay, std::move(answer));
  }

  std::shared_ptr<Server> server_;
  std::string name_;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, Done> waiting_;
};

SimStore::SimStore(actor::SimWorld& world) : server_(std::make_shared<Server>(world)) {
  Server::tick(server_);
}

Result<StoreRef> SimStore::connect(actor::System& system, std::string name) {
  return spawn_store(system, std::make_shared<Client>(server_, std::move(name)));
}

SimStoreFaults& SimStore::faults() noexcept {
  return server_->faults;
}

MemoryStore& SimStore::contents() noexcept {
  return server_->contents;
}

}  // namespace aspen::store
