// `aspenctl usage`: keys and bytes by prefix, of a cluster or of a snapshot.
//
// Thread: one; calls block.
#pragma once

#include <stop_token>
#include <string>

#include "aspen/v1/diagnostics.pb.h"
#include "node/backup/meter.h"
#include "node/cli/cluster/cluster_status.h"
#include "node/cli/core/report.h"

namespace aspen::cli {

// By the first endpoint that can count, or else by another member of its cluster.
[[nodiscard]] client::Outcome<v1::KeyUsageResponse> count_cluster(
    const ClusterAccess& access, const v1::KeyUsageRequest& request, const backup::Meter& meter);
// A snapshot or backup in any store. It is unpacked in a temporary folder.
[[nodiscard]] client::Outcome<v1::KeyUsageResponse> count_file(const std::string& file,
                                                               const v1::KeyUsageRequest& request,
                                                               const backup::Meter& meter,
                                                               const std::stop_token& stop);

[[nodiscard]] Report usage_report(const v1::KeyUsageResponse& usage);

}  // namespace aspen::cli
