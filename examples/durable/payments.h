// How the booking service charges an order: a plain actor calls a payment service.
#pragma once

#include <aspen/actor.h>

#include <map>
#include <string>

#include "booking.h"

namespace booking {

// A fake of a payment provider. Like a real one, it charges each idempotency key once. It declines
// large amounts, and loses its first answer to each charge.
struct PaymentService {
  aspen::Result<Charged> charge(const std::string& idempotency_key, long cents) {
    if (cents > 10 * cents_per_seat) return Charged{false};
    if (!charges.try_emplace(idempotency_key, cents).second) return Charged{true};
    return aspen::fail(aspen::Code::timed_out, "the payment service did not answer");
  }
  std::map<std::string, long> charges;
};

struct Cashier : aspen::Actor<Cashier, aspen::Effect<Charge>> {
  explicit Cashier(PaymentService* its_service) : service(its_service) {}
  aspen::Result<Charged> on(const aspen::Effect<Charge>& effect) {
    return service->charge(effect.idempotency_key, effect.request.cents);
  }
  PaymentService* service;
};

}  // namespace booking
