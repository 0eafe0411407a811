// The accounts of the simulated bank in two releases, and the service that pays money out.
#pragma once

#include <cstdint>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/durable/durable.h"
#include "node/actors/runtime/actor.h"
#include "tests/actors/durable/must.h"

namespace aspen::durable::test::bank {

inline constexpr const char* outside = "outside";

struct Transfer {
  std::uint64_t id = 0;
  std::string to;  // empty: a deposit
  long cents = 0;
};
struct Credit {
  std::uint64_t id = 0;
  long cents = 0;
};
struct PaidOut {
  std::uint64_t id = 0;
};
struct Payout {
  using Reply = PaidOut;
  std::uint64_t id = 0;
};
struct Audit {};

// What no crash and no restore undoes.
struct World {
  Prng prng;
  bool repaired = false;
  std::vector<std::pair<std::uint64_t, std::string>> attempts = {};  // with their idempotency keys
  std::set<std::uint64_t> paid = {};

  // Some messages are poison, and any may fail now and then.
  [[nodiscard]] bool fails(std::uint64_t id) {
    return !repaired && (id % 23 == 0 || prng.chance(1, 8));
  }
};

// The ids of orders, as they took effect.
struct Books {
  std::vector<std::uint64_t> requests;
  std::vector<std::uint64_t> credits;
  std::vector<std::uint64_t> payouts;
};
struct InCents {
  static constexpr long unit = 1;
  long balance = 0;
  Books books;
};
// Only the version tells its bytes from those of InCents.
struct InMills {
  static constexpr long unit = 10;
  static constexpr int durable_version = 2;
  static InMills migrate(InCents former) {
    return {former.balance * unit, std::move(former.books)};
  }
  long balance = 0;
  Books books;
};

template <class State>
struct AccountOf : Durable<AccountOf<State>, Transfer, Credit, PaidOut, Audit> {
  explicit AccountOf(World* its_world) : world(its_world) {}
  State state;
  World* world;

  Result<void> on(const Transfer& transfer, actor::Context<AccountOf>& context) {
    state.books.requests.push_back(transfer.id);
    state.balance += (transfer.to.empty() ? transfer.cents : -transfer.cents) * State::unit;
    if (transfer.to == outside) {
      context.effect(Payout{transfer.id});
    } else if (!transfer.to.empty()) {
      context.template entity<AccountOf>(transfer.to).post(Credit{transfer.id, transfer.cents});
    }
    if (state.balance < 0) return fail(Code::failed_precondition, "insufficient funds");
    return {};
  }
  void on(Credit credit) {
    state.books.credits.push_back(credit.id);
    state.balance += credit.cents * State::unit;
    if (world->fails(credit.id)) throw std::runtime_error("poison");
  }
  void on(PaidOut result) { state.books.payouts.push_back(result.id); }
  [[nodiscard]] InCents on(Audit) const { return {state.balance / State::unit, state.books}; }
};
using OldAccount = AccountOf<InCents>;
using NewAccount = AccountOf<InMills>;

// It may fail before it pays, and may pay without answering.
class Payer final : public actor::Actor<Payer, Effect<Payout>> {
 public:
  explicit Payer(World& world) : world_(world) {}
  void on(Effect<Payout>&& effect, actor::Responder<PaidOut>&& responder, actor::Context<Payer>&) {
    const std::uint64_t id = effect.request.id;
    world_.attempts.emplace_back(id, effect.idempotency_key);
    if (world_.fails(id)) return responder.fail({Code::unavailable, "the service is down"});
    world_.paid.insert(id);
    world_.fails(id) ? unanswered_.push_back(std::move(responder)) : responder.reply(PaidOut{id});
  }

 private:
  World& world_;
  std::vector<actor::Responder<PaidOut>> unanswered_;
};

}  // namespace aspen::durable::test::bank
