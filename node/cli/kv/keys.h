// The verbs of aspenctl for keys: each asks a cluster and answers with a Report.
//
// Thread: one; calls block until answered or until the client's deadline.
#pragma once

#include <cstdint>
#include <string>

#include "node/cli/core/report.h"
#include "node/client/client.h"

namespace aspen::cli {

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
