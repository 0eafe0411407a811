// Whatever a peer learned first, it ends up with the address that a node advertises. It dials that
// address only if the node is not one of its contacts.
#include "node/actors/remote/acquaintances.h"

#include <gtest/gtest.h>

namespace aspen::remote {
namespace {

Acquaintance announcement(const std::string& name) {
  const std::string address = name + ":7000";
  return {node_id_of(address).value, name, address, {1, 1}, 1};
}

class AdvertisedAddress : public testing::TestWithParam<int> {
 protected:
  [[nodiscard]] std::string recorded_address() const {
    return known_.account_of(peer().id).address;
  }
  [[nodiscard]] PeerId peer() const { return {NodeId(node_.id), node_.incarnation}; }

  void restart_during_handshakes() {
    known_.welcome(peer(), node_.name, {});
    for (int i = 0; i < GetParam(); ++i) {
      ++node_.incarnation.low;
      known_.welcome(peer(), node_.name, {});
    }
  }
  void contact_under_alias() {
    known_.find_at(peer(), {node_.id, node_.name, "alias:7000", node_.incarnation}, {});
  }
  void miss_for_long() {
    EXPECT_TRUE(
        known_.review(Instant() + std::chrono::minutes(1), std::chrono::seconds(3)).empty());
    EXPECT_TRUE(known_.account_of(peer().id).doubted);
  }
  void expect_announcement_accepted_once() {
    EXPECT_EQ(known_.hear(node_, {}), Acquaintances::Heard::news);
    EXPECT_EQ(known_.account_of(peer().id).address, node_.address);
    EXPECT_EQ(known_.hear(node_, {}), Acquaintances::Heard::known);
  }

 private:
  Acquaintance node_ = announcement("b");
  Acquaintances known_{announcement("a"), {}, {}, 3};
};

INSTANTIATE_TEST_SUITE_P(Restarts, AdvertisedAddress, testing::Range(0, 4));

TEST_P(AdvertisedAddress, IsLearned) {
  restart_during_handshakes();
  expect_announcement_accepted_once();
}

TEST_P(AdvertisedAddress, IsLearnedFromASuspectedNode) {
  restart_during_handshakes();
  miss_for_long();
  expect_announcement_accepted_once();
}

TEST_P(AdvertisedAddress, ReplacesAnEarlierAliasAndOutlastsALaterOne) {
  contact_under_alias();
  restart_during_handshakes();
  expect_announcement_accepted_once();
  contact_under_alias();
  EXPECT_EQ(recorded_address(), "b:7000");
}

TEST(GossipedAddress, StaysPermittedWhenAListedNodeIsForgotten) {
  Acquaintances known({1, "client", "", {1, 1}}, {"a:7000"}, {}, 8);
  const Acquaintance b = announcement("b");
  EXPECT_EQ(known.hear(b, {}), Acquaintances::Heard::news);
  EXPECT_FALSE(known.may_dial(NodeId(b.id), b.address));
  EXPECT_EQ(known.hear(announcement("a"), {}), Acquaintances::Heard::news);
  EXPECT_TRUE(known.may_dial(NodeId(b.id), b.address));
  known.set_linked(NodeId(b.id), true, {});
  EXPECT_EQ(known.review(Instant() + forgotten_after, std::chrono::seconds(3)).size(), 1U);
  EXPECT_TRUE(known.review(Instant() + 2 * forgotten_after, std::chrono::seconds(3)).empty());
  ASSERT_EQ(known.size(), 2U);
  EXPECT_TRUE(known.may_dial(NodeId(b.id), b.address));
}

TEST(Incarnations, OfAnAutomaticNodeAreThoseOfATransitiveOne) {
  for (const Incarnation random : {Incarnation{1, 2}, Incarnation{3, 0xd1ec}}) {
    EXPECT_EQ(with_discovery(random, DiscoveryMode::automatic),
              with_discovery(random, DiscoveryMode::transitive));
  }
}

class ContactAlias : public testing::TestWithParam<DiscoveryMode> {
 protected:
  // As the hub does when a contact answers, and when the node there then announces itself.
  void answer(Acquaintances::Contact& contact, const Acquaintance& node) {
    contact.id = NodeId(node.id);
    contact.incarnation = node.incarnation;
    known_.find_at({contact.id, node.incarnation}, {node.id, node.name, contact.address}, {});
    known_.set_linked(contact.id, true, {});
    EXPECT_EQ(known_.hear(node, {}), Acquaintances::Heard::news);
  }
  // Empty: it is not dialled.
  [[nodiscard]] std::string dialled(const Acquaintance& node) const {
    const NodeId id(node.id);
    const std::string address = known_.config({}).find(id)->peer_address;
    return known_.may_dial(id, address) ? address : std::string();
  }

  const Acquaintance b_ = announcement("b");
  Acquaintances known_{announcement("a"), {"tunnel:1", "tunnel:2"}, {GetParam()}, 8};
  const std::vector<Acquaintances::Contact*> contacts_ = known_.due({});
};

INSTANTIATE_TEST_SUITE_P(Modes, ContactAlias,
                         testing::Values(DiscoveryMode::automatic, DiscoveryMode::transitive,
                                         DiscoveryMode::direct));

TEST_P(ContactAlias, IsAskedAgainWhenItsNodeHasRestarted) {
  answer(*contacts_[0], b_);
  contacts_[1]->asked = true;
  EXPECT_TRUE(known_.due({}).empty());
  // Another node has taken over the advertised address, and with it the id.
  known_.welcome({NodeId(b_.id), {7, 7}}, "c", {});
  known_.set_linked(NodeId(b_.id), true, {});
  EXPECT_EQ(known_.due({}), std::vector{contacts_[0]});
}

TEST_P(ContactAlias, IsTheOnlyAddressThatIsDialled) {
  answer(*contacts_[0], b_);
  contacts_[1]->id = NodeId(b_.id);
  contacts_[1]->incarnation = b_.incarnation;
  EXPECT_TRUE(known_.due({}).empty());
  known_.set_linked(NodeId(b_.id), false, {});
  EXPECT_EQ(dialled(b_), "tunnel:1");
  EXPECT_FALSE(known_.may_dial(NodeId(b_.id), b_.address)) << "as a stale config has it";
  contacts_[0]->error = {Code::unavailable, "refused"};
  EXPECT_EQ(dialled(b_), "tunnel:2");
  contacts_[1]->error = contacts_[0]->error;
  EXPECT_EQ(dialled(b_), "tunnel:1");
}

TEST_P(ContactAlias, IsAskedAgainAndMayLeadToAnotherNode) {
  answer(*contacts_[0], b_);
  known_.set_linked(NodeId(b_.id), false, {});
  ASSERT_EQ(known_.due({}), contacts_);
  answer(*contacts_[0], announcement("c"));
  EXPECT_EQ(dialled(announcement("c")), "tunnel:1");
  EXPECT_EQ(dialled(b_), GetParam() == DiscoveryMode::direct ? "" : "b:7000");
}

}  // namespace
}  // namespace aspen::remote
