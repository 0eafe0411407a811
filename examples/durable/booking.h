// A booking service. An order asks a show for seats, and holds them until it is paid or expires.
// Orders and shows are entities, so each step survives the loss of a process.
// The payment is an effect (payments.h).
#pragma once

#include <aspen/durable.h>

#include <chrono>
#include <map>
#include <string>

namespace booking {

inline constexpr std::chrono::minutes time_to_pay{15};
inline constexpr long cents_per_seat = 2500;

// clang-format off
struct AddSeats { int seats; };
struct FreeSeats {};
struct Hold { std::string order; int seats; };
struct Release { std::string order; };

struct Book { std::string show; int seats; };
struct Decision { bool held; };
struct Pay {};
struct Expire {};
struct Status {};

struct Charged { bool accepted; };
struct Charge { using Reply = Charged; long cents; };
// clang-format on

struct Order : aspen::Durable<Order, Book, Decision, Pay, Charged, Expire, Status> {
  struct State {
    std::string status = "unknown";
    std::string show;
    int seats = 1;
  } state;

  aspen::Result<void> on(Book book, aspen::Context<Order>& context);
  void on(Decision decision, aspen::Context<Order>& context);
  aspen::Result<void> on(Pay, aspen::Context<Order>& context);
  void on(Charged charged, aspen::Context<Order>& context);
  void on(Expire, aspen::Context<Order>& context);
  std::string on(Status) const { return state.status; }
};

struct Show : aspen::Durable<Show, AddSeats, FreeSeats, Hold, Release> {
  struct State {
    int free = 0;
    std::map<std::string, int> held;  // by order
  } state;

  int on(AddSeats add) { return state.free += add.seats; }
  int on(FreeSeats) const { return state.free; }
  void on(Hold hold, aspen::Context<Show>& context) {
    const bool enough = hold.seats <= state.free;
    if (enough) state.free -= state.held[hold.order] = hold.seats;
    context.entity<Order>(hold.order).post(Decision{enough});
  }
  void on(Release release) {
    state.free += state.held[release.order];
    state.held.erase(release.order);
  }
};

inline aspen::Result<void> Order::on(Book book, aspen::Context<Order>& context) {
  if (book.seats < 1) return aspen::fail(aspen::Code::invalid_argument, "book at least one seat");
  if (!state.show.empty()) return aspen::fail(aspen::Code::already_exists, "the order exists");
  state = {"pending", book.show, book.seats};
  context.entity<Show>(book.show).post(Hold{context.key(), book.seats});
  return {};
}

inline void Order::on(Decision decision, aspen::Context<Order>& context) {
  state.status = decision.held ? "held" : "sold out";
  if (decision.held) context.remind("expire", time_to_pay, Expire{});
}

inline aspen::Result<void> Order::on(Pay, aspen::Context<Order>& context) {
  if (state.status == "paying" || state.status == "paid") return {};
  if (state.status != "held") {
    return aspen::fail(aspen::Code::failed_precondition, "the order holds no seats");
  }
  state.status = "paying";
  context.cancel_reminder("expire");
  context.effect(Charge{state.seats * cents_per_seat});
  return {};
}

inline void Order::on(Charged charged, aspen::Context<Order>& context) {
  state.status = charged.accepted ? "paid" : "declined";
  if (!charged.accepted) context.entity<Show>(state.show).post(Release{context.key()});
}

inline void Order::on(Expire, aspen::Context<Order>& context) {
  state.status = "expired";
  context.entity<Show>(state.show).post(Release{context.key()});
}

}  // namespace booking
