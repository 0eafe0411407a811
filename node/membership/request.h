// Changes of the membership and transfers of the leadership, as they are asked for and answered.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "node/base/ids.h"
#include "node/base/membership.h"
#include "node/raft/status.h"

namespace aspen::membership {

// Whom a new cluster begins with. Addresses are host:port.
struct Founder {
  std::string name;
  std::string peer_address;
  std::vector<std::string> client_addresses;
};

enum class Binding : std::uint8_t {
  at_once,  // to the data directory that answers at the address now; it must be empty
  later,    // to the first empty one that answers there after the change
};
// What becomes of voters that are not in the target set.
enum class Leaving : std::uint8_t { removed, learner };

struct AddMember {
  std::string name;  // empty: what the node calls itself, or nothing before it is bound
  std::string peer_address;
  std::vector<std::string> client_addresses;
  Role role = Role::learner;  // a voter is not bound yet, or has to catch up first
  Binding binding = Binding::at_once;
  Incarnation incarnation;  // filled in by the node asked, which probes the address
  // The member at the same address whose data directory is lost; 0: nobody has the address yet.
  NodeId replaces{};
  friend bool operator==(const AddMember&, const AddMember&) = default;
};
struct ChangeVoters {
  std::vector<NodeId> voters;  // each a member already
  Leaving leaving = Leaving::removed;
  friend bool operator==(const ChangeVoters&, const ChangeVoters&) = default;
};
struct RemoveMember {
  NodeId id;
  friend bool operator==(const RemoveMember&, const RemoveMember&) = default;
};
// What is empty stays as it is.
struct UpdateMember {
  NodeId id;
  std::string peer_address;
  std::vector<std::string> client_addresses;
  friend bool operator==(const UpdateMember&, const UpdateMember&) = default;
};
struct PromoteMember {
  NodeId id;
  friend bool operator==(const PromoteMember&, const PromoteMember&) = default;
};
// The leader's own: a member that is not bound yet answered from this data directory.
struct BindMember {
  NodeId id;
  Incarnation incarnation;
  std::string name;            // its own, for a member without one
  std::string client_address;  // likewise
  friend bool operator==(const BindMember&, const BindMember&) = default;
};

struct Change {
  std::variant<AddMember, ChangeVoters, RemoveMember, UpdateMember, PromoteMember, BindMember> what;
  // The configuration that the change follows; absent: whichever is in force.
  std::optional<LogId> expect;
  friend bool operator==(const Change&, const Change&) = default;
};
struct Changed {
  raft::LoggedConfig config;  // the final one
  NodeId subject;             // the member added, changed or removed; 0 for ChangeVoters
  friend bool operator==(const Changed&, const Changed&) = default;
};

struct TransferRequest {
  NodeId to;  // 0: the voter whose log is the longest
  friend bool operator==(const TransferRequest&, const TransferRequest&) = default;
};
struct TransferResult {
  NodeId leader;
  Term term;
  friend bool operator==(const TransferResult&, const TransferResult&) = default;
};

}  // namespace aspen::membership
