#include "node/cli/cluster/cluster_view.h"

#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>

namespace aspen::cli {
namespace {

using Json = nlohmann::json;

// A member n<id> with the client address n<id>:1.
aspen::v1::Member member(std::uint64_t id) {
  aspen::v1::Member member;
  member.set_node_id(id);
  member.set_name("n" + std::to_string(id));
  member.add_client_addresses(member.name() + ":1");
  member.set_role(aspen::v1::MEMBER_ROLE_VOTER);
  return member;
}

// What member `id` of a cluster says, which knows a configuration of that age and those members.
Answer answer(std::uint64_t cluster, std::uint64_t id, std::uint64_t config,
              const std::vector<std::uint64_t>& members) {
  aspen::v1::StateResponse state;
  state.set_state(aspen::v1::NODE_STATE_RUNNING);
  state.set_cluster_id(cluster);
  state.set_node_id(id);
  state.set_name("n" + std::to_string(id));
  state.mutable_config_id()->set_index(config);
  for (const std::uint64_t one : members) *state.add_members() = member(one);
  Answer answer;
  answer.endpoint = state.name() + ":1";
  answer.state = state;
  return answer;
}

Answer silent(const std::string& endpoint, Named named) {
  Answer answer;
  answer.endpoint = endpoint;
  answer.named = named;
  answer.state =
      tl::unexpected(client::Failure{client::Conclusion::unreachable, "gone", endpoint, Code::ok});
  return answer;
}

Json shown(const std::vector<Answer>& answers) {
  return Json::parse(render(describe_clusters(answers), Format::json));
}

std::map<std::string, std::string> conditions(const Json& cluster) {
  std::map<std::string, std::string> conditions;
  for (const Json& row : cluster["members"]) conditions[row["name"]] = row["condition"];
  return conditions;
}

using Conditions = std::map<std::string, std::string>;

TEST(ClusterView, EachClusterHasItsTable) {
  const std::vector<Answer> answers{answer(7, 1, 1, {1}), answer(8, 2, 1, {2})};
  const Json status = shown(answers);
  EXPECT_EQ(status["cluster_id"], "0000000000000007");
  EXPECT_EQ(conditions(status), (Conditions{{"n1", "ready"}}));
  ASSERT_EQ(status["other_clusters"].size(), 1);
  EXPECT_EQ(status["other_clusters"][0]["cluster_id"], "0000000000000008");
  EXPECT_EQ(conditions(status["other_clusters"][0]), (Conditions{{"n2", "ready"}}));
  const std::string table = render(describe_clusters(answers), Format::table);
  EXPECT_NE(table.find("2 different clusters"), std::string::npos) << table;
}

TEST(ClusterView, ShowsTheTransportAndEncryptionOfEachLink) {
  std::vector<Answer> answers;
  for (const std::uint64_t id : {1U, 2U, 3U}) answers.push_back(answer(7, id, 1, {1, 2, 3}));
  const auto link = [&answers](std::size_t from, std::uint64_t to, const std::string& transport) {
    aspen::v1::PeerLink& up = *answers[from].state->mutable_links()->add_up();
    up.set_node_id(to);
    up.set_transport(transport);
    up.set_encrypted(transport != "tcp");
  };
  link(0, 2, "quic");
  link(0, 3, "tcp");
  link(1, 1, "quic");
  const Json members = shown(answers)["members"];
  EXPECT_EQ(members[0]["links"], Json::parse(R"([
      {"peer": "n2", "transport": "quic", "encrypted": true},
      {"peer": "n3", "transport": "tcp", "encrypted": false}])"));
  EXPECT_EQ(members[1]["links"][1], Json::parse(R"({"peer": "n3", "transport": "down"})"));
  EXPECT_EQ(members[2]["links"][0], Json::parse(R"({"peer": "n1", "transport": "unknown"})"));
  const std::string table = render(describe_clusters(answers), Format::table);
  for (const char* cell : {"  n2: quic (encrypted), n3: tcp (plaintext)  ", "  unknown  "}) {
    EXPECT_NE(table.find(cell), std::string::npos) << table;
  }
}

TEST(ClusterView, AMemberWaitsForItsSnapshotUntilItReportsProgress) {
  std::vector<Answer> answers{answer(7, 1, 1, {1, 2}), answer(7, 2, 1, {1, 2})};
  aspen::v1::MetricsResponse metrics;
  metrics.add_peers()->set_node_id(2);
  metrics.mutable_peers(0)->set_needs_snapshot(true);
  answers[0].metrics = metrics;
  answers[1].state->set_reason("behind");
  EXPECT_EQ(conditions(shown(answers))["n2"],
            "not ready: behind; waiting for a snapshot from the leader");
  answers[1].state->mutable_snapshot()->set_size_bytes(1);
  EXPECT_EQ(conditions(shown(answers)), (Conditions{{"n1", "ready"}, {"n2", "not ready: behind"}}));
}

TEST(ClusterView, ALearnerWithoutTheConfigurationIsNoFollower) {
  std::vector<Answer> answers{answer(7, 1, 5, {1, 2}), answer(7, 2, 0, {})};
  answers[1].state->set_raft_state(aspen::v1::RAFT_STATE_FOLLOWER);
  EXPECT_EQ(shown(answers)["members"][1]["role"], "follower");
  answers[0].state->mutable_members(1)->set_role(aspen::v1::MEMBER_ROLE_LEARNER);
  EXPECT_EQ(shown(answers)["members"][1]["role"], "learner");
}

TEST(ClusterView, EveryMemberIsThere) {
  Answer first = answer(7, 1, 1, {1, 2});
  aspen::v1::Member never;
  never.set_node_id(3);
  never.set_role(aspen::v1::MEMBER_ROLE_VOTER);
  *first.state->add_members() = never;
  const Json status = shown({first, silent("n2:1", Named::by_member)});
  EXPECT_EQ(conditions(status),
            (Conditions{{"n1", "ready"},
                        {"n2", "unreachable: gone"},
                        {"-", "has never started, but counts toward the quorum"}}));
}

// It knows members that left after it did, and none that came.
TEST(ClusterView, ARemovedMemberSpeaksForItselfAlone) {
  Answer removed = answer(7, 1, 1, {1, 2, 3});
  removed.state->set_state(aspen::v1::NODE_STATE_REMOVED);
  removed.state->set_reason("this member was removed");
  EXPECT_EQ(not_asked({removed}).size(), 2);
  const std::vector<Answer> former{silent("n2:1", Named::by_member),
                                   silent("n3:1", Named::by_member)};
  EXPECT_EQ(conditions(shown({removed, former[0], former[1]})),
            (Conditions{{"n1", "not ready: this member was removed"}}));
  EXPECT_EQ(conditions(shown(
                {removed, former[0], answer(7, 3, 9, {3, 4}), silent("n4:1", Named::by_member)})),
            (Conditions{{"n1", "not ready: this member was removed"},
                        {"n3", "ready"},
                        {"n4", "unreachable: gone"}}));
}

// It was down when it was removed, so that nobody told it.
TEST(ClusterView, AFormerMemberIsShownAsOne) {
  const Json status = shown({answer(7, 1, 1, {1, 2}), answer(7, 2, 5, {2})});
  EXPECT_EQ(
      conditions(status),
      (Conditions{{"n1", "not ready: this member was removed from the cluster"}, {"n2", "ready"}}));
}

TEST(ClusterView, AnotherNodeAtAMembersAddressIsNotTheMember) {
  Answer other = answer(8, 9, 1, {9});
  other.endpoint = "n2:1";
  other.named = Named::by_member;
  const Json status = shown({answer(7, 1, 1, {1, 2}), other});
  EXPECT_EQ(
      conditions(status),
      (Conditions{{"n1", "ready"},
                  {"n2", "the address is in use by a node of another cluster, 0000000000000008"}}));
  EXPECT_TRUE(status["other_clusters"].empty());
}

TEST(ClusterView, WhatIsNoMemberStandsWithTheFirstCluster) {
  Answer fresh = answer(0, 0, 0, {});
  fresh.endpoint = "n5:1";
  fresh.state->set_name("n5");
  fresh.state->set_state(aspen::v1::NODE_STATE_UNINITIALISED);
  const std::string waits =
      "not initialised: if it had data, check --data-dir and its volume; if it is new, run "
      "`aspenctl cluster init`";
  EXPECT_EQ(conditions(shown({fresh})), (Conditions{{"n5", waits}}));
  EXPECT_EQ(conditions(shown({fresh, silent("typo:1", Named::by_user), answer(7, 1, 1, {1})})),
            (Conditions{{"n5", waits}, {"-", "unreachable: gone"}, {"n1", "ready"}}));
}

}  // namespace
}  // namespace aspen::cli
