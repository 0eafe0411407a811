// The processes of the booking service.
//
//   booking serve ADDRESS          hosts orders and shows until SIGTERM or SIGINT
//   booking add SHOW SEATS | free SHOW | book ORDER SHOW SEATS | pay ORDER | status ORDER
//   booking list orders | list dead-letters | list metrics | retry DEAD_LETTER
//
// Environment: BOOKING_SECRET; BOOKING_PEERS and BOOKING_STORE (addresses, separated by commas);
// optionally BOOKING_TLS (a folder with ca.crt, tls.crt and tls.key for the store) and
// BOOKING_PREFIX.
#include "booking.h"

#include <aspen/remote.h>
#include <aspen/store_client.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <iostream>
#include <sstream>
#include <vector>

#include "payments.h"

using namespace booking;
using Words = std::vector<std::string>;

std::string setting(const char* name, const char* otherwise = "") {
  const char* const value = std::getenv(name);
  return value != nullptr ? value : otherwise;
}

Words list_setting(const char* name) {
  Words words;
  std::istringstream text(setting(name));
  for (std::string word; std::getline(text, word, ',');) words.push_back(word);
  return words;
}

template <class T>
T checked(aspen::Result<T> result) {
  if (!result) {
    std::cerr << "booking: " << result.error().what << "\n";
    std::_Exit(1);
  }
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

void connect(aspen::TcpNode& node) {
  aspen::StoreClientOptions options{.endpoints = list_setting("BOOKING_STORE")};
  if (const std::string folder = setting("BOOKING_TLS"); !folder.empty()) {
    options.ca = folder + "/ca.crt";
    options.cert = folder + "/tls.crt";
    options.key = folder + "/tls.key";
  }
  const aspen::StoreRef store = checked(aspen::connect_store(node.system(), options));
  const std::string prefix = setting("BOOKING_PREFIX", "/booking/");
  checked(aspen::use_store(node, store, {.prefix = prefix, .application = "booking"}));
}

bool list(aspen::TcpNode& node, const std::string& what) {
  using namespace aspen::durable;
  const auto orders = aspen::admin<Order>(node);
  if (what == "orders") {
    for (std::optional<std::string> from = ""; from;) {
      const auto page = checked(node.system().ask(orders, ListKeys{*from}));
      for (const std::string& key : page.items) std::cout << key << "\n";
      from = page.next;
    }
  } else if (what == "dead-letters") {
    for (const DeadLetter& each : checked(node.system().ask(orders, ListDeadLetters{})).items) {
      std::cout << each.id << " " << each.entity << " " << each.text << ": " << each.reason << "\n";
    }
  } else if (what == "metrics") {
    std::cout << prometheus_text({checked(node.system().ask(orders, GetMetrics{}))});
  } else {
    return false;
  }
  return true;
}

bool run_command(aspen::TcpNode& node, const Words& words) {
  const auto is = [&](const char* name, std::size_t size) {
    return words[0] == name && words.size() == size;
  };
  // Longer than the lease, so that a request outlasts the crash of a host.
  const auto ask = [&](const auto& entity, const auto& message) {
    return checked(node.system().ask(entity, message, std::chrono::seconds(20)));
  };
  const auto show = node.entity<Show>(words[1]);
  const auto order = node.entity<Order>(words[1]);
  const int seats = std::atoi(words.back().c_str());
  if (is("add", 3)) {
    std::cout << ask(show, AddSeats{seats}) << "\n";
  } else if (is("free", 2)) {
    std::cout << ask(show, FreeSeats{}) << "\n";
  } else if (is("book", 4)) {
    ask(order, Book{words[2], seats});
  } else if (is("pay", 2)) {
    ask(order, Pay{});
  } else if (is("status", 2)) {
    std::cout << ask(order, Status{}) << "\n";
  } else if (is("retry", 2)) {
    ask(aspen::admin<Order>(node), aspen::durable::RetryDeadLetter{words[1]});
  } else {
    return is("list", 2) && list(node, words[1]);
  }
  return true;
}

int usage() {
  std::cerr << "usage: booking serve ADDRESS | add SHOW SEATS | free SHOW | book ORDER SHOW SEATS"
               " | pay ORDER | status ORDER | list orders|dead-letters|metrics"
               " | retry DEAD_LETTER\n";
  return 2;
}

int main(int argc, char** argv) {
  const Words words(argv + 1, argv + argc);
  if (words.size() < 2) return usage();
  const bool serves = words[0] == "serve";
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  if (serves) pthread_sigmask(SIG_BLOCK, &signals, nullptr);  // before any thread starts

  PaymentService payments;  // outlives the node
  const std::string name = serves ? words[1] : "client-" + std::to_string(getpid());
  const auto node =
      checked(aspen::TcpNode::start({.name = name,
                                     .address = serves ? words[1] : "",
                                     .secret = setting("BOOKING_SECRET"),
                                     .peers = list_setting("BOOKING_PEERS"),
                                     .system = {.on_give_up = [](const aspen::Error& error) {
                                       std::cerr << "booking: " << error.what << "\n";
                                       std::_Exit(1);
                                     }}}));
  connect(*node);
  if (!serves) {
    checked(node->proxy<Order>("orders"));
    checked(node->proxy<Show>("shows"));
    return run_command(*node, words) ? 0 : usage();
  }
  const auto cashier =
      checked(node->system().spawn<Cashier>({.worker = aspen::own_thread}, &payments));
  checked(aspen::run_effects<Charge>(*node, cashier));
  checked(node->host<Order>("orders"));
  checked(node->host<Show>("shows"));
  int received = 0;
  sigwait(&signals, &received);
}  // the node hands its entities to the others
