// What endpoints say about themselves, put together: which clusters there are, and what became of
// each member. Pure.
//
// The members of a cluster are those of the newest configuration that a member of it knows. A
// removed member speaks for itself alone: what it knows of the others is old.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "aspen/v1/cluster.pb.h"
#include "etcd/rpc.pb.h"
#include "node/cli/core/report.h"
#include "node/client/client.h"

namespace aspen::cli {

// Why an endpoint was asked: its user named it, or a member said that another one is there.
enum class Named { by_user, by_member };

// What one endpoint says, or why it says nothing.
struct Answer {
  std::string endpoint;  // without its scheme
  Named named = Named::by_user;
  client::Outcome<aspen::v1::StateResponse> state = tl::unexpected(client::Failure{});
  client::Outcome<aspen::v1::MetricsResponse> metrics = tl::unexpected(client::Failure{});
  client::Outcome<etcdserverpb::StatusResponse> status = tl::unexpected(client::Failure{});
  // For further calls to the endpoint, if it has given its state.
  std::shared_ptr<client::Client> connection{};
  std::size_t index = 0;
};

// The client addresses of each member that somebody knows and no answer is about.
[[nodiscard]] std::vector<std::vector<std::string>> not_asked(const std::vector<Answer>& answers);

// "leader", "follower", "candidate", "learner" or "-". Precondition: the answer has a state.
[[nodiscard]] std::string role_of(const Answer& answer);
// Whether the member has this client address, which is without a scheme.
[[nodiscard]] bool has_address(const aspen::v1::Member& member, const std::string& address);

// One table for each cluster, that of the first answer first.
[[nodiscard]] Report describe_clusters(const std::vector<Answer>& answers);

}  // namespace aspen::cli
