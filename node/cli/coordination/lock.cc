#include "node/cli/coordination/lock.h"

#include <cstring>
#include <future>

#include "node/base/ids.h"
#include "node/cli/core/program.h"
#include "node/client/held_lease.h"
#include "node/client/observer.h"
#include "node/client/place.h"
#include "node/port/sleep.h"
#include "node/port/thread_name.h"

namespace aspen::cli {
namespace {

// A token that is requested with any of several others.
class AnyOf {
 public:
  AnyOf(const std::stop_token& a, const std::stop_token& b)
      : a_(a, Stop{&stop_}), b_(b, Stop{&stop_}) {}
  [[nodiscard]] std::stop_token token() const noexcept { return stop_.get_token(); }
  void request_stop() noexcept { stop_.request_stop(); }

 private:
  struct Stop {
    std::stop_source* stop;
    void operator()() const noexcept { stop->request_stop(); }
  };
  std::stop_source stop_;
  std::stop_callback<Stop> a_;
  std::stop_callback<Stop> b_;
};

struct Waiting {
  const Live& live;
  std::optional<Duration> limit;
};

struct Keeping {
  const Live& live;
  const client::HeldLease& lease;
  const client::Place& place;
  std::stop_token lost;
};

client::Failure loss_of(const client::Place& place, const client::HeldLease& lease) {
  const std::string why = lease.lost().stop_requested() || lease.expired()
                              ? "the lease expired, was revoked, or could not be renewed"
                              : "the key " + place.key + " was deleted";
  return {client::Conclusion::unknown, "lost " + place.name + ": " + why, "", Code::ok};
}

bool show(const client::HeldLease& lease, const client::Place& place,
          const std::optional<std::string>& value, Feed& feed) {
  Facts row{{"fence", std::int64_t{place.fence}},
            {"lease", to_hex(static_cast<std::uint64_t>(lease.id()))},
            {"key", Bytes{place.key}}};
  if (value) row.emplace_back("value", Bytes{*value});
  return feed.show(row);
}

tl::unexpected<client::Failure> not_runnable(const std::string& program, int error) {
  return client::refused("cannot run " + program + ": " + std::strerror(error));
}

// Why the turn has not come.
tl::unexpected<client::Failure> gave_up(const client::HeldLease& lease, const std::string& name,
                                        const Live& live) {
  if (live.interruption.token().stop_requested()) {
    return client::refused("interrupted while waiting for " + name);
  }
  if (lease.lost().stop_requested()) {
    return client::refused("lost the lease while waiting for " + name);
  }
  return client::refused("timed out (--wait): another client still holds " + name);
}

// Blocks until it is the place's turn and gives the revision at which it was.
client::Outcome<std::int64_t> wait_in_line(client::Client& client, const client::HeldLease& lease,
                                           const client::Place& place, const Waiting& waiting) {
  const auto ahead = client::look_ahead(client, place);
  if (ahead && !ahead->next) return ahead->revision;
  if (ahead) waiting.live.progress("waiting for " + ahead->next->key());
  AnyOf stop(lease.lost(), waiting.live.interruption.token());
  std::jthread clock;
  if (waiting.limit) {
    clock = std::jthread([&stop, limit = *waiting.limit](const std::stop_token& answered) {
      name_this_thread("lock-wait");
      if (sleep_unless_stopped(answered, limit)) stop.request_stop();
    });
  }
  auto turn = client::wait_for_turn(client, place, stop.token());
  if (turn && *turn == 0) return gave_up(lease, place.name, waiting.live);
  return turn;
}

// A paused process may see the command end before its guard threads notice a loss. So the clock and
// the cluster are asked directly; if the cluster does not answer, the clock decides.
bool is_still_held(client::Client& client, const client::HeldLease& lease,
                   const client::Place& place) {
  if (lease.expired()) return false;
  const auto ahead = client::look_ahead(client, place);
  return ahead || ahead.error().code != Code::not_found;
}

// Gives the program's exit status. If the lock is lost, ends all its processes and fails.
client::Outcome<int> run_program(client::Client& client, const std::vector<std::string>& words,
                                 const Program::Variables& variables, const Keeping& keeping) {
  // The program may run before start() returns, so a signal in that time waits for it.
  std::promise<const Program*> starting;
  Interruption& interruption = keeping.live.interruption;
  interruption.pass_to([target = starting.get_future().share()](Interruption::Signal signal) {
    // The terminal may have sent it before there was a program.
    if (target.wait_for(Duration::zero()) != std::future_status::ready)
      signal.from_terminal = false;
    if (target.get() != nullptr) target.get()->forward(signal);
  });
  const auto started = Program::start(words, variables, keeping.lease.grace());
  starting.set_value(started.program.get());
  if (started.program == nullptr) return not_runnable(words.front(), started.error);
  Program& program = *started.program;
  if (interruption.token().stop_requested()) program.forward({SIGTERM});
  int status = 0;
  bool held = false;
  {
    const std::stop_callback on_loss(keeping.lost, [&program] { program.end(); });
    status = program.wait();
    interruption.pass_to({});
    held = !keeping.lost.stop_requested() && is_still_held(client, keeping.lease, keeping.place);
  }
  held = held && !keeping.lost.stop_requested();
  if (!held) program.end();
  const bool finished = program.finish();
  if (held) return status;
  client::Failure loss = loss_of(keeping.place, keeping.lease);
  if (!finished) loss.message += "; some processes of the command could not be killed";
  return tl::unexpected(std::move(loss));
}

client::Outcome<int> hold_with(client::Client& client, const client::HeldLease& lease,
                               const HoldArguments& arguments, const Live& live) {
  const auto place =
      client::take_place(client, lease, arguments.name, arguments.value.value_or(""));
  if (!place) return tl::unexpected(place.error());
  const auto turn = wait_in_line(client, lease, *place, {live, arguments.wait});
  if (!turn) return tl::unexpected(turn.error());
  const client::PlaceGuard guard(client, lease, *place);
  if (!arguments.program.empty()) {
    return run_program(client, arguments.program,
                       {{"ASPEN_LOCK_KEY", place->key},
                        {"ASPEN_LOCK_FENCE", std::to_string(place->fence)},
                        {"ETCD_LOCK_KEY", place->key},
                        {"ETCD_LOCK_REV", std::to_string(*turn)}},
                       {live, lease, *place, guard.lost()});
  }
  const AnyOf end(guard.lost(), live.interruption.token());
  if (show(lease, *place, arguments.value, live.feed)) wait_until_stopped(end.token());
  if (guard.lost().stop_requested()) return tl::unexpected(loss_of(*place, lease));
  return 0;
}

}  // namespace

client::Outcome<int> hold(client::Client& client, const HoldArguments& arguments,
                          const Live& live) {
  if (!arguments.program.empty()) {
    // Before the wait, which may take hours.
    const std::string& program = arguments.program.front();
    if (const int error = Program::find(program); error != 0) return not_runnable(program, error);
  }
  const auto lease = client::HeldLease::grant(client, arguments.ttl);
  if (!lease) return tl::unexpected(lease.error());
  auto status = hold_with(client, **lease, arguments, live);
  if (const auto released = (*lease)->release(); !released) {
    live.progress("cannot revoke the lease, which will expire after its TTL: " +
                  released.error().message);
  }
  return status;
}

client::Outcome<int> observe(client::Client& client, const std::string& name, const Live& live) {
  client::Observer observer(client, name);
  while (true) {
    const auto holder = observer.next(live.interruption.token());
    if (!holder) return tl::unexpected(holder.error());
    if (!*holder) return 0;
    const mvccpb::KeyValue& kv = **holder;
    const bool read = live.feed.show({{"fence", std::int64_t{kv.create_revision()}},
                                      {"key", Bytes{kv.key()}},
                                      {"value", Bytes{kv.value()}}});
    if (!read) return 0;
  }
}

}  // namespace aspen::cli
