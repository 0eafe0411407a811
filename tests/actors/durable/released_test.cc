// What earlier releases stored opens whole, and stored messages outlive changes of their handlers.
#include "tests/actors/durable/scripted.h"

namespace aspen::durable::test {
namespace {

using namespace std::chrono_literals;

// Written by 09a013e under SimNodes, by Subscribe{{7, "yearly"}} with the request id "first". There
// on(Bill) returned void, Nag::level was an int, and the post of Refund was waiting.
const std::map<std::string, std::string> written_by_0_3{
    {"inbox/48/0000000000000000/17979cfe37013667/417abbed6492581900000001",
     "091e000000000000000003616e6e7364351e7f11007900"},
    {"inbox/48/17979d0c2f488e67/17979cfe37013668/417abbed6492581900000002",
     "0964000000000000000003616e6e7364351e3ccfa824018fc994b973000000050462696c6c"},
    {"inbox/48/17979d0c2f488e67/17979cfe37013669/417abbed6492581900000003",
     "05020000000003616e6ee1db4ec855331b8b018fc994b97300000004036e6167"},
    {"state/ann",
     "020462696c6c562f64757261626c652f637573746f6d6572732f696e626f782f34382f31373937396430633266343"
     "8386536372f313739373963666533373031333636382f343137616262656436343932353831393030303030303032"
     "036e6167562f64757261626c652f637573746f6d6572732f696e626f782f34382f313739373964306332663438386"
     "536372f313739373963666533373031333636392f3431376162626564363439323538313930303030303030336936"
     "0137fe9c97170000000000000000016475b42081d1dc9e05666972737400002a36fe9c971709002a0000000000000"
     "011f7399216da32b900002a36fe9c97170001f632317873000000484709b5515c810be56104010000003c26e4e1a4"
     "c809b7200104706c616e010700000000000000013d0c9a91730000000706796561726c798a66399a810be56108010"
     "0000000000000"},
};

// Written by 135ce28: 1,000 cents are billed, Bill{5} repeats every minute, Collect{1} is a dead
// letter, and the second attempt of Collect{20} is in flight.
const std::map<std::string, std::string> written_by_0_4{
    {"control/application",
     "b1c435e80005044f70656e054c617465720442696c6c06526566756e64045465787400"},
    {"dead/17979cfe6bf924d8b932da169239f71100000008",
     "0901000000000000000003616e6e0000000000000000046d69ab5f5252586a13011eecd25e0007436f6c6c6563"
     "7419bb740400548d6e6e7300000021206239333264613136393233396637313130303030303030303030303030"
     "303032e670f6b791fdfa3704020000004dbd28bd19b778872207436f6c6c656374d824f96bfe9c9717000a436f"
     "6c6c65637428312904646f776e00"},
    {"inbox/48.effects/17979cfe608b79b9/17979cfe37973bb0/b932da169239f71100000007",
     "0914000000000000000003616e6e0000000000000000036d69ab5f5252586a13011eecd25e0007436f6c6c6563"
     "7419bb740400548d6e6e7300000021206239333264613136393233396637313130303030303030303030303030"
     "303034e670f6b791fdfa370401000000"},
    {"inbox/48/17979d0c2f844cd8/17979cfe373cf4d8/b932da169239f71100000001",
     "0905000000000000000003616e6e0000000000000000036d69ab5f5252586a10011eecd25e000442696c6c19bb"
     "7404000447c9990fefcd7212005847f80d000000d84c842f0c9d971700008fc994b973000000050462696c6c"},
    {"state/ann",
     "010462696c6c542f64757261626c652f646562746f72732f696e626f782f34382f313739373964306332663834"
     "346364382f313739373963666533373363663464382f6239333264613136393233396637313130303030303030"
     "31daf43c37fe9c971700000000000000000189d3af01c5b767760000002a36fe9c97170100506e10c4cc12bca8"
     "00002a36fe9c97170001f6323178730000002322cd31249b810be56108e80300000000000088749757810be561"
     "080000000000000000"},
};

// clang-format off
enum class Tier { basic, gold };
struct Line { long cents = 0; std::optional<std::string> note; };
struct Subscribe { Line line; };
struct Bill { long cents = 0; };
struct Refund { long cents = 0; };
struct Collect { using Reply = Refund; long cents = 0; };
struct Nag { long level = 0; };
namespace former { struct Nag { int level = 0; }; }
// clang-format on

struct CustomerState {
  Tier tier = Tier::basic;
  std::map<std::string, std::vector<Line>> lines;
  long owed = 0;
};
template <class BillReply, class... More>
struct Customer
    : Durable<Customer<BillReply, More...>, Subscribe, Bill, Refund, Nag, Text, More...> {
  CustomerState state;
  long on(const Subscribe&, actor::Context<Customer>& context) {
    context.remind("bill", 1min, Bill{5000});
    return 0;
  }
  BillReply on(Bill bill) { return state.owed += bill.cents, BillReply(); }
  void on(Refund refund) { state.owed -= refund.cents; }
  void on(Nag) {}
  void on(former::Nag nag) { state.owed += nag.level; }
  [[nodiscard]] std::string on(Text) const { return remote::printed(state); }
};

struct Debtor : Durable<Debtor, Bill, Refund, Text> {
  struct State {
    long billed = 0;
    long collected = 0;
  } state;
  void on(Bill bill) { state.billed += bill.cents; }
  void on(Refund refund) { state.collected += refund.cents; }
  [[nodiscard]] std::string on(Text) const { return remote::printed(state); }
};
struct Collector : actor::Actor<Collector, Effect<Collect>> {
  explicit Collector(std::vector<std::string>* all) : attempts(all) {}
  [[nodiscard]] Refund on(const Effect<Collect>& effect) const {
    attempts->push_back(effect.idempotency_key + "/" + std::to_string(effect.attempt));
    return {effect.request.cents};
  }
  std::vector<std::string>* attempts;
};

class ReleasedTest : public ScriptedTest {
 protected:
  void load(const std::string& type, const std::map<std::string, std::string>& written) {
    for (const auto& [key, digits] : written) {
      std::string value;
      for (std::size_t i = 0; i < digits.size(); i += 2) {
        value.push_back(static_cast<char>(std::stoi(digits.substr(i, 2), nullptr, 16)));
      }
      put({Layout("/durable/", type).root() + key, value});
    }
  }
};

TEST_F(ReleasedTest, StatesMailAndRequestIdsSurviveTwoUpgrades) {
  load("customers", written_by_0_3);
  using First = Customer<Line>;
  remote::SimNode& a = nodes.add("a");
  must(use_store(a, store, {.retry = {1}}));
  must(a.node().host<First>("customers"));
  const auto ann = a.node().entity<First>("ann");
  EXPECT_EQ(a.system().ask(ann.with_request_id("first"), Subscribe{{7, "yearly"}}).value(), 42);
  nodes.run_for(70s);
  EXPECT_EQ(a.system().ask(ann, Text{}).value(),
            R"(CustomerState(1, {"plan": [Line(7, "yearly")]}, 71))");
  const DeadLetter nag = a.system().ask(admin<First>(a.node()), ListDeadLetters{})->items.at(0);
  EXPECT_TRUE(nag.reason.starts_with("Nag had other fields")) << nag.reason;
  a.system().ask(ann, Subscribe{}).value();
  a.stop();

  using Second = Customer<bool, former::Nag>;
  remote::SimNode& b = nodes.add("b");
  must(use_store(b, store));
  must(b.node().host<Second>("customers"));
  must(b.system().ask(admin<Second>(b.node()), RetryDeadLetter{nag.id}));
  nodes.run_for(70s);
  EXPECT_TRUE(b.system().ask(b.node().entity<Second>("ann"), Text{})->ends_with(", 5073)"));
}

TEST_F(ReleasedTest, EffectsDeadLettersAndPeriodicRemindersSurviveAnUpgrade) {
  load("debtors", written_by_0_4);
  std::vector<std::string> attempts;
  remote::SimNode& a = nodes.add("a");
  must(use_store(a, store));
  must(run_effects<Collect>(a.node(), a.system().spawn<Collector>({}, &attempts).value()));
  must(a.node().host<Debtor>("debtors"));
  nodes.run_for(130s);
  const DeadLetter letter = a.system().ask(admin<Debtor>(a.node()), ListDeadLetters{})->items.at(0);
  EXPECT_EQ(message_as<Collect>(letter).value().cents, 1);
  must(a.system().ask(admin<Debtor>(a.node()), RetryDeadLetter{letter.id}));
  nodes.run_for(2s);
  EXPECT_EQ(a.system().ask(a.node().entity<Debtor>("ann"), Text{}).value(), "State(1010, 21)");
  EXPECT_EQ(attempts, (std::vector<std::string>{"b932da169239f7110000000000000004/2",
                                                "b932da169239f7110000000000000002/1"}));
}

}  // namespace
}  // namespace aspen::durable::test
