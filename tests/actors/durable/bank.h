// The entity of the bank in real processes.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "node/actors/durable/durable.h"
#include "tests/actors/durable/must.h"

namespace aspen::durable::test {

struct Deposit {
  std::uint64_t id = 0;
  long cents = 0;
};
struct Transfer {
  std::uint64_t id = 0;
  std::string to;
  long cents = 0;
};
struct Credit {
  std::uint64_t id = 0;
  std::string from;
  std::uint64_t number = 0;  // counts the transfers between these two accounts
  long cents = 0;
};
struct Audit {};

struct Ledger {
  long cents = 0;
  std::map<std::uint64_t, int> requests;  // how often each took effect
  std::map<std::uint64_t, int> credits;
  std::map<std::string, std::uint64_t> sent;
  std::map<std::string, std::uint64_t> received;
  int out_of_order = 0;
};

struct Account : Durable<Account, Deposit, Transfer, Credit, Audit> {
  Ledger state;

  long on(Deposit deposit) {
    ++state.requests[deposit.id];
    return state.cents += deposit.cents;
  }
  Result<void> on(const Transfer& transfer, actor::Context<Account>& context) {
    ++state.requests[transfer.id];
    state.cents -= transfer.cents;
    context.entity<Account>(transfer.to)
        .post(Credit{transfer.id, context.key(), ++state.sent[transfer.to], transfer.cents});
    if (state.cents < 0) return fail(Code::failed_precondition, "insufficient funds");
    return {};
  }
  void on(const Credit& credit) {
    ++state.credits[credit.id];
    state.cents += credit.cents;
    if (credit.number != ++state.received[credit.from]) ++state.out_of_order;
  }
  [[nodiscard]] Ledger on(Audit) const { return state; }
};

}  // namespace aspen::durable::test
