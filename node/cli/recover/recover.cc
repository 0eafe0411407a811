#include "node/cli/recover/recover.h"

#include "node/backup/failure.h"
#include "node/base/ids.h"
#include "node/platform/posix/clock.h"
#include "node/platform/posix/entropy.h"
#include "node/platform/posix/file_system.h"
#include "node/storage/data_directory/etcd_layout.h"
#include "node/storage/data_directory/log_location.h"
#include "node/storage/data_directory/recover.h"

namespace aspen::cli {

namespace {

Report report_of(const data_directory::Remains& remains) {
  Report report;
  const std::string id = to_hex(remains.cluster.value);
  report.note =
      "Nothing was changed. Run this command on every surviving member and choose the one with the "
      "highest term, then the highest index. Writes that reached only the lost members cannot be "
      "recovered. On the chosen member, run the command again with --give-up " +
      id;
  report.facts = {{"cluster_id", id},
                  {"name", remains.name},
                  {"term", remains.last.term.value},
                  {"index", remains.last.index.value}};
  if (remains.without_log) {
    report.facts.emplace_back("warning", data_directory::recovery_without_log_warning);
  }
  report.list = "members";
  report.columns = {"name", "peer_address", "votes"};
  for (const Member& member : remains.members.members) {
    report.rows.push_back({member.name, member.peer_address, member.role == Role::voter});
  }
  return report;
}

Report report_of(const data_directory::Recovered& recovered) {
  Report report;
  report.facts = {{"cluster_id", to_hex(recovered.cluster.value)},
                  {"node_id", to_hex(recovered.self.id.value)},
                  {"name", recovered.name},
                  {"term", recovered.last.term.value},
                  {"index", recovered.last.index.value},
                  {"revision", recovered.revision}};
  if (recovered.old_revision > 0) report.facts.emplace_back("old_revision", recovered.old_revision);
  if (recovered.without_log) {
    report.facts.emplace_back("warning", data_directory::recovery_without_log_warning);
  }
  return report;
}

}  // namespace

client::Outcome<Report> recover(const RecoverArguments& arguments) {
  platform::posix::PosixFileSystem files;
  const std::string directory = data_directory::node_directory(files, arguments.data_directory);
  const auto failed = [&files, &directory](const Error& error) {
    client::Failure failure = backup::file_failure("--data-dir " + directory, error);
    if (error.code == Code::unavailable) failure.message += ": stop the node that uses it";
    if (error.code == Code::corrupt) {
      failure.message += data_directory::explain_damage(files, directory);
    }
    return tl::unexpected(std::move(failure));
  };
  if (const auto foreign = data_directory::explain_foreign_log(files, directory)) {
    return client::refused("--data-dir " + arguments.data_directory + ": " + *foreign);
  }
  if (arguments.given_up == 0) {
    const auto remains = data_directory::look_at_remains(files, directory);
    if (!remains) return failed(remains.error());
    return report_of(*remains);
  }
  if (arguments.cluster_id == arguments.given_up) {
    return client::refused(
        "--cluster-id must differ from --give-up: the new cluster needs a new id");
  }
  platform::posix::PosixEntropy entropy;
  const auto recovered = data_directory::recover(
      files, entropy,
      {directory, ClusterId(arguments.given_up), ClusterId(arguments.cluster_id),
       arguments.drop_damaged_tail, false, platform::posix::PosixClock().wall()});
  if (!recovered) return failed(recovered.error());
  return report_of(*recovered);
}

}  // namespace aspen::cli
