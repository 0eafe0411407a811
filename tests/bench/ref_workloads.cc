#include "tests/bench/ref_workloads.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "node/actors/tcp_node/tcp_node.h"
#include "tests/support/ports.h"

namespace aspen::bench {
namespace {

using namespace std::chrono_literals;
using net::TcpNode;

// 40 bytes, and whatever is added to them.
struct Crate {
  std::uint64_t number = 0;
  std::array<std::uint64_t, 4> rest{};
};
struct FullCrate {
  Crate crate;
  Bytes bytes;
};
struct Question {
  using Reply = std::uint64_t;
  std::uint64_t number = 0;
};
using QuayProtocol = actor::Protocol<Crate, FullCrate, Question>;

struct Quay : actor::Actor<Quay, QuayProtocol> {
  explicit Quay(Tally& its_tally) : tally(its_tally) {}
  Tally& tally;
  void on(const Crate& crate) { tally.add(crate.number); }
  void on(const FullCrate& full) { tally.add(full.crate.number); }
  std::uint64_t on(Question question) { return question.number; }
};

struct Begin {};
// Sends the numbers from 1 to `last`, some in each turn, and waits when it is refused.
struct Pump : actor::Actor<Pump, Begin> {
  static constexpr std::uint64_t burst = 256;
  Pump(actor::Ref<QuayProtocol> its_quay, std::uint64_t last_number, std::size_t more_bytes)
      : quay(its_quay), last(last_number), bytes(std::string(more_bytes, 'x')) {}
  actor::Ref<QuayProtocol> quay;
  std::uint64_t last;
  Bytes bytes;
  std::uint64_t sent = 0;

  void on(Begin, actor::Context<Pump>& context) {
    const std::uint64_t end = std::min(sent + burst, last);
    while (sent < end) {
      const Crate crate{sent + 1};
      if (!(bytes.empty() ? quay.tell(crate) : quay.tell(FullCrate{crate, bytes}))) break;
      ++sent;
    }
    if (sent == last) return;
    if (sent == end) return check(context.self().tell(Begin{}).has_value(), "a tell");
    const auto waits =
        context.wait_for_capacity(quay, 10s, [](Pump&, Result<void>&&, actor::Context<Pump>& own) {
          check(own.self().tell(Begin{}).has_value(), "a tell");
        });
    check(waits.has_value(), "a wait for room");
  }
};

// Asks anew with each answer.
struct Inquirer : actor::Actor<Inquirer, Begin> {
  Inquirer(actor::Ref<QuayProtocol> its_quay, Tally& its_tally, std::uint64_t last_number)
      : quay(its_quay), tally(its_tally), last(last_number) {}
  actor::Ref<QuayProtocol> quay;
  Tally& tally;
  std::uint64_t last;
  std::uint64_t asked = 0;

  void on(Begin, actor::Context<Inquirer>& context) { ask(context); }
  void ask(actor::Context<Inquirer>& context) {
    if (asked == last) return;
    const auto sent = context.ask(
        quay, Question{++asked}, 60s,
        [](Inquirer& self, Result<std::uint64_t>&& number, actor::Context<Inquirer>& own) {
          self.tally.add(number.value_or(0));
          self.ask(own);
        });
    check(sent.has_value(), "a question");
  }
};

struct TwoPrograms {
  explicit TwoPrograms(Tally& tally) {
    const auto address = [] { return "127.0.0.1:" + std::to_string(support::free_port()); };
    const std::string secret = "0123456789abcdef";
    const std::string there_address = address();
    there = TcpNode::start({.name = "there", .address = there_address, .secret = secret}).value();
    here = TcpNode::start(
               {.name = "here", .address = address(), .secret = secret, .peers = {there_address}})
               .value();
    const auto own = there->system().spawn<Quay>({.mailbox_capacity = 65'536}, std::ref(tally));
    check(there->expose("quay", own.value()).has_value(), "a name");
    quay = here->find<QuayProtocol>("quay").value();
  }
  std::unique_ptr<TcpNode> there;
  std::unique_ptr<TcpNode> here;
  actor::Ref<QuayProtocol> quay;
};

double tell_by_ref(std::size_t more_bytes) {
  const std::uint64_t count = more_bytes == 0 ? 2'000'000 : 200'000;
  Tally tally(count);
  TwoPrograms programs(tally);
  const auto pump = programs.here->system().spawn<Pump>({}, programs.quay, count, more_bytes);
  const Stopwatch watch;
  check(pump->tell(Begin{}).has_value(), "a tell");
  tally.wait();
  const double result = watch.ns_per(count);
  check(tally.sum() == sum_up_to(count), "the sum");
  return result;
}

double ask_by_ref(std::uint64_t in_flight) {
  const std::uint64_t count = in_flight == 1 ? 10'000 : 400'000;
  Tally tally(count);
  Tally unused(1);
  TwoPrograms programs(unused);
  const auto inquirer =
      programs.here->system().spawn<Inquirer>({}, programs.quay, std::ref(tally), count);
  const Stopwatch watch;
  for (std::uint64_t i = 0; i < in_flight; ++i) {
    check(inquirer->tell(Begin{}).has_value(), "a tell");
  }
  tally.wait();
  const double result = watch.ns_per(count);
  check(tally.sum() == sum_up_to(count), "the sum");
  return result;
}

}  // namespace

std::vector<Workload> ref_workloads() {
  return {
      {"remote_tell", [] { return tell_by_ref(0); }},
      {"remote_tell_1k", [] { return tell_by_ref(1024 - 40); }},
      {"remote_ask", [] { return ask_by_ref(1); }},
      {"remote_asks", [] { return ask_by_ref(256); }},
  };
}

}  // namespace aspen::bench
