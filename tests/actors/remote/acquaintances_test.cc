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
  Acquaintances known_{announcement("a"), {}, Meeting::transitive, 3};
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

TEST(GossipedAddress, IsNotDialledFromBehindATunnel) {
  const auto dials = [](const Acquaintance& self, const char* contact, const char* host) {
    Acquaintances known(self, {contact}, Meeting::transitive, 8);
    const Acquaintance other = announcement(host);
    EXPECT_EQ(known.hear(other, {}), Acquaintances::Heard::news);
    return known.may_dial(NodeId(other.id));
  };
  const Acquaintance client{1, "client", "", {1, 1}};
  EXPECT_FALSE(dials(client, "localhost:7001", "b"));
  EXPECT_FALSE(dials(announcement("localhost"), "127.0.0.1:7001", "b"));
  EXPECT_TRUE(dials(client, "127.0.0.1:7001", "localhost"));
  EXPECT_TRUE(dials(client, "seed:7000", "b"));
  EXPECT_TRUE(dials(announcement("a"), "127.0.0.1:7001", "b"));
}

class ContactAlias : public testing::TestWithParam<Meeting> {
 protected:
  // As the hub does when a contact answers, and when the node there then announces itself.
  void answer(Acquaintances::Contact& contact, const Acquaintance& node) {
    contact.id = NodeId(node.id);
    known_.find_at({contact.id, node.incarnation}, {node.id, node.name, contact.address}, {});
    known_.set_linked(contact.id, true, {});
    EXPECT_EQ(known_.hear(node, {}), Acquaintances::Heard::news);
  }
  // Empty: it is not dialled.
  [[nodiscard]] std::string dialled(const Acquaintance& node) const {
    const NodeId id(node.id);
    return known_.may_dial(id) ? known_.config({}).find(id)->peer_address : std::string();
  }

  const Acquaintance b_ = announcement("b");
  Acquaintances known_{announcement("a"), {"tunnel:1", "tunnel:2"}, GetParam(), 8};
  const std::vector<Acquaintances::Contact*> contacts_ = known_.due({});
};

INSTANTIATE_TEST_SUITE_P(Modes, ContactAlias,
                         testing::Values(Meeting::transitive, Meeting::direct));

TEST_P(ContactAlias, IsTheOnlyAddressThatIsDialled) {
  answer(*contacts_[0], b_);
  contacts_[1]->id = NodeId(b_.id);
  EXPECT_TRUE(known_.due({}).empty());
  known_.set_linked(NodeId(b_.id), false, {});
  EXPECT_EQ(dialled(b_), "tunnel:1");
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
  EXPECT_EQ(dialled(b_), GetParam() == Meeting::direct ? "" : "b:7000");
}

}  // namespace
}  // namespace aspen::remote
