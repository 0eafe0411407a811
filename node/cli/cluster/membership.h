// The verbs of aspenctl that show and change who belongs to a cluster and who leads it. A change
// may take many calls; `Progress` hears in between what is waited for.
//
// Thread: one; calls block until the verb is done or has failed.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "node/base/membership.h"
#include "node/base/time.h"
#include "node/cli/core/report.h"
#include "node/client/client.h"

namespace aspen::cli {

// "name=n1,peer=HOST:PORT,client=HOST:PORT[,client=HOST:PORT...]", in any order; addresses may
// stand behind http:// or https://, which is left out. It has no id yet. Fails with a text for
// people.
[[nodiscard]] tl::expected<Member, std::string> parse_member(const std::string& text);

struct InitArguments {
  std::vector<Member> members;
  std::uint64_t cluster_id = 0;  // 0: a random one
  bool standby = false;
};
// Sent to the first endpoint.
[[nodiscard]] client::Outcome<Report> cluster_init(client::Client& client,
                                                   const InitArguments& arguments);

[[nodiscard]] client::Outcome<Report> member_list(client::Client& client);

// How a new member ends: it votes once it has caught up, or it goes on as a learner.
enum class Joining { voter, learner };

// Called about twice a second while a learner lags.
using LearnerObserver = std::function<void(client::Client& cluster, const aspen::v1::Member&)>;

struct CatchUp {
  Duration wait{};  // how long catching up may take
  LearnerObserver observe;
};

struct AddArguments {
  Member member;
  Joining joining = Joining::voter;
  CatchUp catch_up;
  std::string replaces;  // name or id of the member at this address whose disk is lost
};
// With `replaces` the new member takes the other's place: it votes from the same moment on at which
// the other is no member any more. The same command again goes on where it was left.
[[nodiscard]] client::Outcome<Report> member_add(client::Client& client,
                                                 const AddArguments& arguments,
                                                 const Progress& progress);

// `who` of the following is a member's name or its id in 16 hex digits.
[[nodiscard]] client::Outcome<Report> member_promote(client::Client& client, const std::string& who,
                                                     const CatchUp& catch_up,
                                                     const Progress& progress);
[[nodiscard]] client::Outcome<Report> member_remove(client::Client& client, const std::string& who,
                                                    const Progress& progress);

// Empty: to the voter whose log is the longest.
[[nodiscard]] client::Outcome<Report> transfer_leader(client::Client& client,
                                                      const std::string& who);

// Of the node that serves the client's first endpoint.
[[nodiscard]] client::Outcome<Report> node_drain(client::Client& client);

}  // namespace aspen::cli
