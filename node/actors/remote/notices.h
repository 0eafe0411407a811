// What two sessions tell each other beside messages.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "node/actors/remote/codec.h"
#include "node/base/ids.h"

namespace aspen::remote {

// An actor that others may look for, by its name or as the member of a group.
struct Card {
  std::string name;
  std::uint64_t actor = 0;
  std::vector<std::uint64_t> keys;  // of the messages that it knows
};
struct Listed {
  std::vector<Card> named;
  std::vector<std::string> unnamed;
  std::vector<Card> joined;
  std::vector<Card> left;  // without keys
};
// The sender wants to know when the actor has ended for good.
struct Watched {
  std::uint64_t actor = 0;
};
struct Ended {
  std::uint64_t actor = 0;
};
// Its mailbox has turned a message away, which waits for room at the sender of this.
struct Full {
  std::uint64_t actor = 0;
};
struct Roomy {
  std::uint64_t actor = 0;
};
// A message that was told was not delivered.
struct Refused {
  std::uint64_t actor = 0;
  std::uint64_t key = 0;
  Code code = Code::ok;
  std::string why;
};
// What a node says of itself, and others pass on. Of two accounts of a node the later one counts:
// the one with the higher pulse, which the node alone raises.
struct Acquaintance {
  std::uint64_t id = 0;
  std::string name = {};
  std::string address = {};
  Incarnation incarnation = {};
  std::uint64_t pulse = 0;
  bool doubted = false;  // it was missed for long, and is given up unless it raises its pulse
};
struct Met {
  std::vector<Acquaintance> nodes;
};
// The actors of a node that others may look for: all of them, or what has changed since the list
// with the number before. It is passed on, too.
struct News {
  std::uint64_t node = 0;
  Incarnation incarnation = {};
  std::uint64_t list = 0;
  bool whole = false;
  Listed listed = {};
};
// Two nodes that know the same have the same sum. Who has another one tells what it knows, in few
// words, and is sent what it lacks.
struct Tally {
  std::uint64_t sum = 0;
};
struct Mark {
  std::uint64_t id = 0;
  Incarnation incarnation = {};
  std::uint64_t pulse = 0;
  bool doubted = false;
  std::uint64_t list = 0;
};
struct Marks {
  std::vector<Mark> nodes;
  bool answer = false;  // with the receiver's
};
using Notice = std::variant<News, Watched, Ended, Full, Roomy, Refused, Met, Tally, Marks>;

// First on every link, in both directions. `known` is the other side's life, 0 if it was not heard
// of; `received` the last parcel of that life.
inline constexpr std::uint8_t session_version = 1;
struct Greeting {
  std::uint8_t version = session_version;
  std::uint32_t life = 0;
  std::uint32_t known = 0;
  std::uint64_t received = 0;
};
// So much of that life has arrived; `parked_bytes` of it wait for full mailboxes.
struct Receipt {
  std::uint32_t life = 0;
  std::uint64_t received = 0;
  std::uint64_t parked_bytes = 0;
};

}  // namespace aspen::remote
