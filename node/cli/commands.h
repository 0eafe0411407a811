// The verbs of aspenctl: each asks a cluster and answers with a Report. They know neither flags nor
// terminals.
//
// Thread: one; calls block until answered or until the client's deadline.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/base/membership.h"
#include "node/cli/report.h"
#include "node/client/client.h"

namespace aspen::cli {

// "name=n1,peer=HOST:PORT,client=HOST:PORT[,client=HOST:PORT...]", in any order; addresses may
// stand behind http:// or https://, which is left out. It has no id yet. Fails with a text for
// people.
[[nodiscard]] tl::expected<Member, std::string> parse_member(const std::string& text);

struct InitArguments {
  std::vector<Member> members;
  std::uint64_t cluster_id = 0;  // 0: a random one
};
// Sent to the first endpoint.
[[nodiscard]] client::Outcome<Report> cluster_init(client::Client& client,
                                                   const InitArguments& arguments);

// Every member of every cluster that the endpoints belong to: cluster_view.h. Fails only if no
// endpoint answers.
[[nodiscard]] client::Outcome<Report> cluster_status(const client::Options& options);

[[nodiscard]] client::Outcome<Report> member_list(client::Client& client);

enum class Extent { one_key, prefix };
// `lines` prints only the values, each with a newline. `raw` prints one value, which must exist.
enum class Values { with, keys_only, lines, raw };
enum class Reading { linearizable, serializable };

struct GetArguments {
  std::string key;
  Extent extent = Extent::one_key;
  Values values = Values::with;
  Reading reading = Reading::linearizable;
  std::int64_t limit = 0;     // 0: none
  std::int64_t revision = 0;  // 0: the newest
};
[[nodiscard]] client::Outcome<Report> get(client::Client& client, const GetArguments& arguments);

// Lease 0 is no lease.
[[nodiscard]] client::Outcome<Report> put(client::Client& client, const std::string& key,
                                          const std::string& value, std::int64_t lease);

[[nodiscard]] client::Outcome<Report> del(client::Client& client, const std::string& key,
                                          Extent extent);

// A failed comparison is a result, not a failure.
[[nodiscard]] client::Outcome<Report> txn(client::Client& client,
                                          const etcdserverpb::TxnRequest& request);

[[nodiscard]] client::Outcome<Report> compact(client::Client& client,
                                              const etcdserverpb::CompactionRequest& request);

}  // namespace aspen::cli
