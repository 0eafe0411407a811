#include "node/cli/diagnosis/key_usage.h"

#include <algorithm>
#include <vector>

#include "node/backup/unpacked_snapshot.h"
#include "node/observability/key_usage.h"

namespace aspen::cli {
namespace {

void measure_count(const backup::Meter& meter, const v1::SpaceUsage& so_far) {
  if (meter) meter({"counting", so_far.keys(), 0, backup::Measure::Unit::keys});
}

bool mostly_without_levels(const v1::KeyUsageResponse& usage) {
  std::uint64_t grouped = 0;
  for (const v1::SpaceUsage& each : usage.prefixes())
    grouped += each.depth() == 1 ? each.keys() : 0;
  return usage.omitted_prefixes() == 0 && grouped < usage.total().keys() / 2 &&
         !usage.largest_keys().empty() &&
         usage.largest_keys(0).name().find('/', usage.total().name().size()) == std::string::npos;
}

}  // namespace

client::Outcome<v1::KeyUsageResponse> count_cluster(const ClusterAccess& access,
                                                    const v1::KeyUsageRequest& request,
                                                    const backup::Meter& meter) {
  const auto given = client::Client::create(access.options);
  if (!given) return tl::unexpected(given.error());
  std::vector<client::Failure> failures;
  const auto count_on = [&](client::Client& client, std::size_t index) {
    auto usage = client.key_usage(
        index, request, [&meter](const v1::SpaceUsage& so_far) { measure_count(meter, so_far); });
    if (!usage && usage.error().reason == Reason::quorum_loss) {
      usage.error().message =
          "a count needs a member that has a quorum; `usage --file` counts a backup";
    }
    if (!usage) failures.push_back(usage.error());
    return usage;
  };
  for (std::size_t i = 0; i < (*given)->endpoints().size(); ++i) {
    if (auto usage = count_on(**given, i)) return usage;
  }
  std::uint64_t cluster_id = 0;
  for (const Answer& answer : ask_cluster(access).value_or(std::vector<Answer>())) {
    if (!answer.state) continue;
    if (answer.named == Named::by_user)
      cluster_id = std::max(cluster_id, answer.state->cluster_id());
    if (answer.named == Named::by_user || answer.state->cluster_id() != cluster_id) continue;
    if (auto usage = count_on(*answer.connection, answer.index)) return usage;
  }
  return tl::unexpected(client::joined(failures));
}

client::Outcome<v1::KeyUsageResponse> count_file(const std::string& file,
                                                 const v1::KeyUsageRequest& request,
                                                 const backup::Meter& meter,
                                                 const std::stop_token& stop) {
  const auto store = backup::open_store(file);
  if (!store) return tl::unexpected(store.error());
  backup::UnpackedSnapshot snapshot(**store, file, stop);
  if (const auto read = snapshot.read(**store, file, meter); !read)
    return tl::unexpected(read.error());
  observability::KeyUsageCount count({snapshot.state().view()}, request);
  while (!count.result().done()) {
    if (const Result<void> stepped = count.step(); !stepped)
      return tl::unexpected(backup::file_failure(file, stepped.error()));
    measure_count(meter, count.result().total());
  }
  return count.result();
}

Report usage_report(const v1::KeyUsageResponse& usage) {
  const v1::SpaceUsage& total = usage.total();
  Report report;
  report.facts = {{"revision", usage.revision()},
                  {"compact_revision", usage.compact_revision()},
                  {"keys", total.keys()},
                  {"live_bytes", Size{total.live_bytes()}},
                  {"history_versions", total.history_versions()},
                  {"history_bytes", Size{total.history_bytes()}},
                  {"compaction_frees_bytes", Size{total.history_bytes()}},
                  {"omitted_prefixes", usage.omitted_prefixes()}};
  report.list = "prefixes";
  report.columns = {"prefix", "keys", "live_bytes", "history_versions", "history_bytes"};
  for (const v1::SpaceUsage& each : usage.prefixes()) {
    report.rows.push_back({Bytes{each.name()}, each.keys(), Size{each.live_bytes()},
                           each.history_versions(), Size{each.history_bytes()}});
  }
  if (mostly_without_levels(usage))
    report.note =
        "Most keys have no further \"/\". To group them by another character, give --separator.";
  Report& keys = report.sections.emplace_back();
  keys.list = "largest_keys";
  keys.columns = {"key", "live_bytes", "history_versions", "history_bytes"};
  for (const v1::SpaceUsage& each : usage.largest_keys()) {
    keys.rows.push_back({Bytes{each.name()}, Size{each.live_bytes()}, each.history_versions(),
                         Size{each.history_bytes()}});
  }
  return report;
}

}  // namespace aspen::cli
