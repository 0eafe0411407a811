// A program that is a node of a ractor cluster, over TCP on loopback. It serves one actor and can
// call those of others: the other side of the Rust peer in rust_peer_test.py, and what
// docs/actors/ractor.md shows.
#include <cstdio>
#include <cstdlib>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include "node/actors/ractor/arguments.h"
#include "node/actors/ractor/node.h"
#include "node/actors/ractor/remote_actor.h"
#include "node/actors/runtime/thread_system.h"
#include "node/net/tcp/tcp_transport.h"
#include "node/platform/posix/entropy.h"

namespace aspen::ractor {
namespace {

using namespace std::chrono_literals;

struct Echo : actor::Actor<Echo, ractor::Cast, ractor::Call> {
  std::uint64_t total = 0;

  void on(ractor::Cast cast) {
    ractor::ArgumentReader arguments(cast.arguments);
    const auto by = arguments.number<std::uint64_t>();
    if (cast.variant == "Count" && arguments.done()) total += by;
  }
  Result<std::string> on(ractor::Call call) {
    ractor::ArgumentReader arguments(call.arguments);
    if (call.variant == "Total") return ractor::number_bytes(total);
    if (call.variant == "Echo") return std::string(arguments.text());
    return fail(Code::unsupported, "no such variant");
  }
};

// Makes calls, so many at a time, and compares each answer.
struct Run {
  using Reply = std::uint64_t;  // how many were right
  std::uint64_t calls;
  std::uint64_t at_once;
};

struct Caller : actor::Actor<Caller, Run> {
  explicit Caller(ActorRef called) : echo(called) {}

  void on(Run wanted, actor::Responder<std::uint64_t> responder, actor::Context<Caller>& context) {
    run = wanted;
    answer = std::move(responder);
    while (begun < run.at_once) call(context);
  }
  void call(actor::Context<Caller>& context) {
    std::string text = "call " + std::to_string(++begun);
    const Result<void> asked =
        context.ask(echo, Call{"Echo", ArgumentWriter().text(text).take()}, 30s,
                    [text](Caller& self, Result<std::string>&& heard, actor::Context<Caller>& own) {
                      if (heard && *heard == text) ++self.right;
                      if (++self.ended == self.run.calls) return self.answer.reply(self.right);
                      if (self.begun < self.run.calls) self.call(own);
                    });
    if (!asked) context.fail(asked.error());
  }

  ActorRef echo;
  Run run{};
  actor::Responder<std::uint64_t> answer;
  std::uint64_t begun = 0;
  std::uint64_t ended = 0;
  std::uint64_t right = 0;
};

const char* name_of(Event::Kind kind) {
  switch (kind) {
    case Event::Kind::ready:
      return "ready";
    case Event::Kind::groups_changed:
      return "groups_changed";
    case Event::Kind::lost:
      return "lost";
    case Event::Kind::refused:
      return "refused";
  }
  return "";
}

// One line of JSON.
void print(const Event& event) {
  std::printf(R"({"event": "%s", "peer": "%s", "error": "%s: %s"})"
              "\n",
              name_of(event.kind), event.peer.c_str(), to_string(event.error.code),
              event.error.what);
}

struct Arguments {
  std::string name;
  std::string cookie;
  std::string address;
  std::vector<std::string> peers;
  std::uint64_t calls = 0;
};

ractor::NodeOptions options_of(const Arguments& arguments, const ractor::ActorRef& echo) {
  return {.name = arguments.name,
          .host = "127.0.0.1",
          .cookie = arguments.cookie,
          .listen_address = arguments.address,
          .peers = arguments.peers,
          .exposed = {{"echo-" + arguments.name, echo, {{"echo"}}}}};
}

Result<std::string> count_there(actor::System& system, const ractor::ActorRef& echo) {
  for (std::uint64_t i = 0; i < 1000; ++i) {
    const auto told = echo.tell(ractor::Cast{"Count", ractor::ArgumentWriter().number(i).take()});
    if (!told) return tl::unexpected<Error>(told.error());
  }
  return system.ask(echo, ractor::Call{"Total", ""});
}

// Calls the actor of a peer, casts to it, and compares.
bool use(actor::System& system, const ractor::NodeRef& node, std::uint64_t calls) {
  const auto found = system.ask(node, ractor::Find{.group = {"echo"}});
  if (!found || found->empty()) return false;
  ractor::RemoteActor remote(node, found->front().id);
  const ractor::ActorRef echo(remote);
  const auto caller = system.spawn<Caller>({}, echo);
  const Instant start = system.now();
  const auto right = system.ask(*caller, Run{calls, 64}, 10min);
  const double seconds = std::chrono::duration<double>(system.now() - start).count();
  const auto total = count_there(system, echo);
  std::printf(R"({"event": "used", "right": %lu, "calls_per_s": %.0f, "total": %lu})"
              "\n",
              right.value_or(0), static_cast<double>(calls) / seconds,
              number_of<std::uint64_t>(total.value_or("")).value_or(0));
  return right == calls;
}

int serve(const Arguments& arguments) {
  const auto transport = std::move(*net::tcp::TcpTransport::create());
  platform::posix::PosixEntropy entropy;
  NullLog log;
  std::promise<void> ready;
  bool was_ready = false;
  actor::ThreadSystem system({.pollers = {transport.get()}});
  const auto echo = system.spawn<Echo>({.mailbox_capacity = 65'536}).value();
  ractor::NodeOptions options = options_of(arguments, echo);
  options.on_event = [&](const ractor::Event& event) {
    print(event);
    if (event.kind == Event::Kind::ready && !std::exchange(was_ready, true)) ready.set_value();
  };
  const ractor::NodeDeps deps{*transport, entropy, log};
  const auto node = system.spawn<ractor::Node>({.mailbox_capacity = 65'536}, deps, options);
  system.start();
  ready.get_future().wait();
  if (arguments.calls > 0) return use(system, *node, arguments.calls) ? 0 : 1;
  std::promise<void>().get_future().wait();  // until it is killed
  return 0;
}

}  // namespace
}  // namespace aspen::ractor

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (words.size() < 3 || words.size() > 5) {
    std::fprintf(stderr, "usage: ractor-echo NAME COOKIE 127.0.0.1:PORT [PEER [CALLS]]\n");
    return 2;
  }
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  aspen::ractor::Arguments arguments{words[0], words[1], words[2], {}};
  if (words.size() > 3) arguments.peers = {words[3]};
  if (words.size() > 4) arguments.calls = std::strtoull(words[4].c_str(), nullptr, 10);
  return aspen::ractor::serve(arguments);
}
