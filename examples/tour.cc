// A tour of the concepts in Aspen's docs/actors/, run in a simulated system.
#include <aspen/scatter_gather.h>
#include <aspen/topic.h>
#include <aspen/sim_system.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

using namespace std::chrono_literals;
using aspen::Context;
using aspen::RefTo;
using aspen::Result;

// ---- request-reply

struct Degrees { using Reply = int; };

struct Sensor : aspen::Actor<Sensor, Degrees> {
  explicit Sensor(int measured) : degrees(measured) {}
  int on(Degrees) { return degrees; }
  int degrees;
};

struct Warmest { using Reply = int; };

struct Station : aspen::Actor<Station, Warmest> {
  std::vector<RefTo<Sensor>> sensors;

  void pre_start(Context<Station>& context) {
    for (int degrees : {19, 24, 20}) sensors.push_back(context.spawn<Sensor>({}, degrees));
  }
  void on(Warmest, aspen::Responder<int> to, Context<Station>& context) {
    aspen::scatter_gather(context, sensors)
        .all(Degrees{}, 1s,
             [to = std::move(to)](Station&, aspen::Gathered<int>&& result, auto&) mutable {
               int warmest = 0;
               for (const auto& one : result.answers) warmest = std::max(warmest, one.value_or(0));
               to.reply(warmest);
             });
  }
};

struct Show {};

struct Display : aspen::Actor<Display, Show> {
  explicit Display(RefTo<Station> shown) : station(shown) {}
  void on(Show, Context<Display>& context) {
    context.ask(station, Warmest{}, 1s, [](Display&, Result<int>&& warmest, auto&) {
      if (warmest) std::printf("%d degrees\n", *warmest);
      if (!warmest) std::printf("no answer: %s\n", warmest.error().what);
    });
  }
  RefTo<Station> station;
};

// ---- timers and supervision

struct Check {};

struct Probe : aspen::Actor<Probe, Check> {
  int checks = 0;
  aspen::TimerHandle timer;

  void pre_start(Context<Probe>& context) { timer = context.every(1s, Check{}); }
  void on(Check, Context<Probe>& context) {
    if (++checks == 3) context.fail({aspen::Code::unavailable, "the line is dead"});
  }
};

struct Supervisor : aspen::Actor<Supervisor> {
  void pre_start(Context<Supervisor>& context) {
    context.spawn<Probe>({.name = "probe", .restarts_max = 2, .restart_window = 1min});
  }
};

void print_failure(const aspen::FailureEvent& note) {
  const std::string who = note.name.empty() ? std::string(note.type) : note.name;
  std::printf("%s: %s, %s\n", who.c_str(), note.error.what,
              note.directive() == aspen::Directive::restart ? "restarted" : "escalated");
}

// ---- backpressure

struct Line { int number; };
struct Lines { using Reply = int; };

struct Printer : aspen::Actor<Printer, Line, Lines> {
  int printed = 0;
  void on(Line line) { printed += line.number == printed + 1 ? 1 : 0; }
  int on(Lines) { return printed; }
};

struct Write {};

struct Author : aspen::Actor<Author, Write> {
  explicit Author(RefTo<Printer> used) : printer(used) {}
  void on(Write, Context<Author>& context) { write(context); }

  void write(Context<Author>& context) {
    while (next <= 1000 && printer.tell(Line{next})) ++next;
    if (next > 1000) return;
    context.wait_for_capacity(printer, 10s, [](Author& self, Result<void>&&, Context<Author>& own) {
      self.write(own);
    });
  }
  RefTo<Printer> printer;
  int next = 1;
};

// ---- publish-subscribe

struct Price { int cents; };
struct Subscribe { aspen::Subscriber<Price> subscriber; };

struct Close {};

struct Market : aspen::Actor<Market, Subscribe, Price, Close> {
  aspen::Topic<Price> prices;
  void on(Subscribe request) { prices.subscribe(std::move(request.subscriber)); }
  void on(Price price, Context<Market>& context) { prices.publish(price, context); }
  void on(Close, Context<Market>& context) { context.stop(); }
};

struct Trader : aspen::Actor<Trader, Price, aspen::Missed> {
  explicit Trader(RefTo<Market> watched) : market(watched) {}
  void pre_start(Context<Trader>& context) { market.tell(Subscribe{context.self()}); }
  void on(Price price) { std::printf("%d cents\n", price.cents); }
  void on(aspen::Missed missed, Context<Trader>& context) {
    if (missed.count > 0) std::printf("missed %d\n", static_cast<int>(missed.count));
    if (missed.closed()) market.tell(Subscribe{context.self()});
  }
  RefTo<Market> market;
};

// ---- registry, groups, monitors

struct Gone {};

struct Guard : aspen::Actor<Guard, Gone> {
  void pre_start(Context<Guard>& context) {
    context.join("guards");
    const auto market = context.registry().find<aspen::ProtocolOf<Market>>("market");
    if (market) context.watch(*market, Gone{});
  }
  void on(Gone) { std::printf("the market has closed\n"); }
};

// ---- inspection

struct Pay {
  int cents;
};

struct Till : aspen::Actor<Till, Pay> {
  int cents = 0;
  void on(Pay pay) { cents += pay.cents; }
  void describe(aspen::Description& of) const { of.show("cents", cents); }
};

void print_all(aspen::System& system) {
  for (const aspen::ActorStats& line : system.snapshot()) {
    (void)system.inspect(line.id, [name = line.name](aspen::Inspection&& seen) {
      for (const auto& [key, value] : seen.description.lines()) {
        std::printf("%s: %s %s\n", name.c_str(), value.c_str(), key.c_str());
      }
    });
  }
}

int main() {
  aspen::SimSystem sim({.on_failure = print_failure});

  const auto station = sim.spawn<Station>().value();
  const auto display = sim.spawn<Display>({}, station).value();
  display.tell(Show{});
  sim.run_for(1s);

  sim.spawn<Supervisor>({.name = "supervisor", .restart = aspen::Restart::temporary}).value();
  sim.run_for(10s);

  const auto printer = sim.spawn<Printer>({.mailbox_capacity = 16}).value();
  const auto author = sim.spawn<Author>({}, printer).value();
  author.tell(Write{});
  sim.run_for(1s);
  std::printf("%d lines in order\n", sim.ask(printer, Lines{}).value());

  const auto market =
      sim.spawn<Market>({.name = "market", .restart = aspen::Restart::temporary}).value();
  sim.spawn<Trader>({}, market).value();
  sim.spawn<Guard>().value();
  sim.run_for(1s);
  market.tell(Price{250});
  sim.run_for(1s);
  const auto guards = sim.members<aspen::ProtocolOf<Guard>>("guards");
  std::printf("%d guard\n", static_cast<int>(guards.size()));
  market.tell(Close{});
  sim.run_for(1s);

  const auto till = sim.spawn<Till>({.name = "till"}).value();
  till.tell(Pay{250});
  sim.run_for(1s);
  print_all(sim);
  sim.run_for(1s);
}
// prints: 24 degrees
// prints: probe: the line is dead, restarted
// prints: probe: the line is dead, restarted
// prints: probe: the line is dead, escalated
// prints: 1000 lines in order
// prints: 250 cents
// prints: 1 guard
// prints: the market has closed
// prints: till: 250 cents
