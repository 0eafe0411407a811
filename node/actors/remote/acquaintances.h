// The nodes that this one knows, and with which of them it is to be linked. Pure. A node's id is
// made of the address at which others reach it, so that it stays through restarts; one without an
// address, which is linked by streams that it dials or that programs bring, has another id each
// time.
//
// All nodes know all others: what one says of itself is passed on. Up to mesh_max are linked with
// each other. Of more, each is linked with its near ones, so that what it costs does not grow with
// their number, and for a while with those that its actors speak with. Near are those at certain
// distances on the circle of all ids, in both directions, so that two nodes that know the same
// agree on it, and news reaches everybody in a few steps:
//
//   distances 1, 6, 36, 216, ...      1000 nodes: 8 links each, at most 12 steps
//
// A node that a near one misses for long is doubted. It says that it lives, through others if need
// be, or all give it up. A node that lives but cannot be linked with for as long is unreachable,
// for this node alone, and is dialled until there is a link.
//
// Contacts are the addresses that a program was started with: the node there is asked who it is
// until it is known, and again when it was given up. That node is dialled there and nowhere else,
// whatever it advertises, because the address may be a tunnel or have a pinned key. Such an alias
// can also lead to another node next time, so it is asked again whenever the link is missing or the
// node has restarted.
//
// A node is confined if it is in direct mode, or known only through a stream that the program
// brought. It is dialled only if it is a contact, nothing about it is passed on, and what it says
// of others is ignored.
//
// In automatic mode, dial_rule.h decides whether any other node is dialled.
//
// Bound: nodes_max.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/actors/links/link.h"
#include "node/actors/remote/dial_rule.h"
#include "node/actors/remote/notices.h"
#include "node/base/ids.h"
#include "node/base/membership.h"
#include "node/base/time.h"

namespace aspen::remote {

inline constexpr std::size_t nodes_max = cluster::links_max;
// A node that stops is gone for good, unless only its NodeServer was started again.
inline constexpr Duration farewell_max = std::chrono::seconds(1);
inline constexpr Duration forgotten_after = std::chrono::minutes(10);
// How long a link is kept that nobody uses, unless the node is near.
inline constexpr Duration idle_link_max = std::chrono::seconds(10);

enum class DiscoveryMode : std::uint8_t {
  transitive,  // nodes tell each other of those that they know: all find each other
  direct,      // this node is linked with its peers, and with those whose peer it is
  automatic,   // transitive, but a gossiped address is not dialled beside a tunnel or a pin
};

struct DialOptions {
  DiscoveryMode discovery = DiscoveryMode::automatic;
  bool encrypts = false;                 // the transport, on every connection
  std::vector<std::string> pinned = {};  // contacts whose key the transport checks
};

struct NodeInfo {
  enum class State : std::uint8_t {
    connected,    // there is a link; also this node itself
    connecting,   // there is none: messages wait for one
    idle,         // in a cluster beyond mesh_max: it is alive, and no link is needed
    unreachable,  // others reach it, but this node has not for failure_timeout
    down,         // it has stopped, or no node has reached it for failure_timeout
  };
  std::string name;
  std::string address;  // empty if it has none
  State state = State::connecting;
  bool self = false;
};

[[nodiscard]] NodeId node_id_of(const std::string& address) noexcept;

// A node's incarnation names its mode, so the mode arrives with every handshake and every account,
// also through nodes of 0.5.0. Their incarnations all mean transitive, as an automatic node's
// does.
[[nodiscard]] Incarnation with_discovery(Incarnation random, DiscoveryMode discovery) noexcept;
[[nodiscard]] DiscoveryMode discovery_of(const Incarnation& incarnation) noexcept;

class Acquaintances {
 public:
  struct Contact {
    std::string address;
    NodeId id = {};                // once it has said so
    Incarnation incarnation = {};  // that said so
    Instant next = {};
    std::uint32_t failures = 0;
    bool asked = false;
    bool self = false;
    bool pinned = false;
    bool advertised = false;   // by a node that is known, or was
    std::string refusal = {};  // what was said about it last
    Error error = {};          // of the last attempt to reach it
  };

  // Up to mesh_max nodes, this one included, are linked with each other.
  Acquaintances(Acquaintance self, const std::vector<std::string>& contacts,
                const DialOptions& dial, std::size_t mesh_max);

  [[nodiscard]] const Acquaintance& self() const noexcept { return self_; }
  [[nodiscard]] DiscoveryMode discovery() const noexcept { return discovery_; }

  // ---- what is heard of others
  // News is to be passed on; what is outdated, to be answered with account_of().
  enum class Heard : std::uint8_t { news, known, outdated };
  [[nodiscard]] Heard hear(const Acquaintance& node, Instant now);
  [[nodiscard]] const Acquaintance& account_of(NodeId id) const;
  // The cluster knows this node too, so it is not known through a brought stream alone.
  void vouch_for(NodeId id);
  // True if this node was doubted since the last call: its account is another one, for everybody.
  [[nodiscard]] bool take_doubted() noexcept { return std::exchange(doubted_, false); }

  // ---- what this node learns itself
  // It has proved itself, and calls itself that.
  void welcome(const PeerId& peer, const std::string& name, Instant now);
  // The same, with what it has proved itself on: a stream that was `brought`, or the transport.
  void admit(const PeerId& peer, const std::string& name, bool brought, Instant now);
  // As welcome(), and it can be dialled there.
  void find_at(const PeerId& peer, const Acquaintance& node, Instant now);
  void set_linked(NodeId id, bool linked, Instant now) noexcept;
  // It has said that it stops.
  void on_farewell(NodeId id) noexcept;
  // Something waits for it, or was sent: there is to be a link for a while.
  void need(NodeId id, Instant now) noexcept;

  // ---- as time passes
  struct Gone {
    PeerId peer;
    enum class Why : std::uint8_t { silent, stopped, started_anew, unreachable } why = Why::silent;
    bool told = false;  // it had been given up before
  };
  [[nodiscard]] std::vector<Gone> take_gone() { return std::exchange(gone_, {}); }
  // To be called every review_interval(). Gives accounts of those that are doubted from now on.
  [[nodiscard]] std::vector<Acquaintance> review(Instant now, Duration failure_timeout);
  [[nodiscard]] Duration review_interval() const noexcept;

  // ---- links
  // What a NodeServer is to dial and to admit. It is another one when take_moved() says so.
  [[nodiscard]] Config config(Instant now) const;
  [[nodiscard]] bool take_moved() noexcept { return std::exchange(moved_, false); }
  // `address` is the one that would be dialled, which may be from an earlier config().
  [[nodiscard]] bool may_dial(NodeId id, const std::string& address) const;
  struct Undialled {
    std::string name;
    std::string address;
    std::string why;
  };
  // The nodes that review() has found to be missing because of dial_rule.h; each is given once.
  [[nodiscard]] std::vector<Undialled> take_undialled() { return std::exchange(undialled_, {}); }
  // Why one of them is still not dialled; empty if there is none.
  [[nodiscard]] std::string why_undialled() const;
  // Whether the two speak only of themselves: it is confined, or this node is in direct mode.
  [[nodiscard]] bool confined(NodeId id) const noexcept;
  // Whether the two tell each other the news.
  [[nodiscard]] bool near(NodeId id) const noexcept;
  // Whether this node passes on to it what others have said.
  [[nodiscard]] bool on_circle(NodeId id) const noexcept;
  [[nodiscard]] bool mesh() const noexcept {
    return discovery_ == DiscoveryMode::direct || known_.size() < mesh_max_ + confined_count_;
  }
  [[nodiscard]] std::string name_of(NodeId id) const;
  // That incarnation is there, as far as anybody knows.
  [[nodiscard]] bool present(const PeerId& peer) const noexcept;
  // This node first.
  [[nodiscard]] std::vector<NodeInfo> list(Instant now) const;
  // Why this node is linked with no other, by what its contacts last answered; nothing if it is
  // linked, or if a contact has not failed. unauthenticated only if every contact refused it.
  [[nodiscard]] std::optional<Error> isolation() const;
  [[nodiscard]] std::size_t size() const noexcept { return known_.size() + 1; }

  // ---- lists of actors
  // The number of the last list heard; null if it is not that incarnation that is known.
  [[nodiscard]] std::uint64_t* list_of(const PeerId& peer) noexcept;
  [[nodiscard]] std::uint64_t own_list() const noexcept { return own_list_; }
  [[nodiscard]] std::uint64_t next_own_list() noexcept { return ++own_list_; }

  // ---- whether two nodes know the same
  [[nodiscard]] std::uint64_t sum() const noexcept;
  [[nodiscard]] std::vector<Mark> marks() const;
  struct Newer {
    std::vector<Acquaintance> accounts;
    std::vector<PeerId> lists;
  };
  // What the sender of the marks does not know yet.
  [[nodiscard]] Newer newer_than(std::vector<Mark> marks) const;

  // Answers that were awaited will not come.
  void ask_again() noexcept {
    for (Contact& each : contacts_) each.asked = false;
  }
  // Those to be asked now.
  [[nodiscard]] std::vector<Contact*> due(Instant now);

 private:
  struct Known {
    Acquaintance node = {};
    bool linked = false;
    bool parting = false;
    bool near = false;
    bool given_up = false;
    bool unreachable = false;
    bool stream_only = false;
    std::optional<Instant> missed_since = {};  // wanted and not linked
    Instant seen = {};                         // linked, or heard of anew
    Instant doubted_since = {};
    Instant needed_until = {};
    std::uint64_t list = 0;
    std::string refusal = {};  // why it is not dialled, once that is reported

    [[nodiscard]] PeerId peer() const noexcept { return {NodeId(node.id), node.incarnation}; }
    [[nodiscard]] bool confined() const noexcept {
      return stream_only || discovery_of(node.incarnation) == DiscoveryMode::direct;
    }
    // Other nodes know it, and can dial it.
    [[nodiscard]] bool shared() const noexcept { return !node.address.empty() && !confined(); }
  };

  [[nodiscard]] Heard hear_of_self(const Acquaintance& node) noexcept;
  [[nodiscard]] bool contact(NodeId id) const noexcept;
  [[nodiscard]] bool outdated(const Contact& contact) const noexcept;
  [[nodiscard]] const std::string& dial_address(const Known& known) const;
  [[nodiscard]] std::optional<DialRefusal> refusal_of(const std::string& learned) const;
  void check_refusal(Known& known);
  [[nodiscard]] bool make_room();
  void add_known(Known known);
  void start_anew(Known& known, const Incarnation& incarnation);
  void give_up(Known& known);
  void check_reach(Known& known, Instant now, Duration failure_timeout);
  [[nodiscard]] bool missed(const Known& known, Instant now,
                            Duration failure_timeout) const noexcept;
  [[nodiscard]] bool wanted(const Known& known, Instant now) const noexcept;
  void change() noexcept;
  void count_confined() noexcept;
  void draw_circle(Instant now);
  void try_one_again(Instant now);
  [[nodiscard]] std::uint64_t wanted_sum(Instant now) const noexcept;

  Acquaintance self_;
  const DiscoveryMode discovery_;
  const std::size_t mesh_max_;
  const bool encrypts_;
  std::map<NodeId, Known> known_;
  std::vector<Contact> contacts_;  // never reallocated
  std::vector<Gone> gone_;
  std::vector<Undialled> undialled_;
  std::size_t confined_count_ = 0;  // others do not count them for mesh_max, so nor does this node
  std::uint64_t own_list_ = 0;
  bool doubted_ = false;
  bool changed_ = false;  // who is on the circle
  bool moved_ = false;
  bool meshed_ = true;          // until there are too many for that
  std::uint64_t told_sum_ = 0;  // of those that were wanted at the last review
  Instant next_try_;
  NodeId tried_;
};

}  // namespace aspen::remote
