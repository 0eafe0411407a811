#include "node/cli/snapshot.h"

#include <algorithm>

#include "node/base/ids.h"
#include "node/cli/etcd_warning.h"
#include "node/cli/file_words.h"
#include "node/cli/scratch.h"
#include "node/cli/snapshot_files.h"
#include "node/platform/posix/entropy.h"
#include "node/storage/snapshot/container.h"
#include "node/storage/snapshot/etcd_backup.h"

namespace aspen::cli {
namespace {

// Of the directory that a snapshot is restored to.
client::Failure directory_failure(const std::string& directory, const Error& error) {
  client::Failure failure = file_failure("--data-dir " + directory, error);
  if (error.code == Code::already_exists) {
    failure.message += ": use a new or empty directory";
  }
  return failure;
}

// Of a file of changes behind the snapshot, which is sound: no other one would do better.
client::Failure changes_failure(const SnapshotFiles& files,
                                const data_directory::RestoreFailure& failure) {
  client::Failure out = files.failure(failure.path, failure.error);
  out.message += ". Without this change log, a restore is possible up to --revision " +
                 std::to_string(failure.reached);
  out.code = Code::failed_precondition;
  return out;
}

// The state is checked once it is in the directory, but its damage is the file's.
bool is_of_content(const Error& error) {
  return error.code == Code::corrupt || error.code == Code::unsupported;
}

// A trial restore, which reads every row: what passes here can be restored.
client::Outcome<void> try_restore(SnapshotFiles& files, const std::string& file,
                                  const std::stop_token& stop) {
  const auto size_bytes =
      files.files()
          .open(file, OpenMode::existing)
          .and_then([](const std::unique_ptr<File>& opened) { return opened->size_bytes(); });
  if (!size_bytes) return tl::unexpected(files.failure(file, size_bytes.error()));
  const auto scratch = Scratch::make(file, *size_bytes, stop);
  if (!scratch) return tl::unexpected(scratch.error());
  data_directory::RestoreRequest request{file, (*scratch)->path() + "/data", {}};
  request.member.name = "verify";
  request.member.peer_address = "localhost:2380";
  request.member.client_addresses = {"localhost:2379"};
  platform::posix::PosixEntropy entropy;
  const auto restored = data_directory::restore(files.files(), entropy, request);
  if (restored) return {};
  const data_directory::RestoreFailure& failure = restored.error();
  return tl::unexpected(failure.path == file || is_of_content(failure.error)
                            ? files.failure(file, failure.error)
                            : (*scratch)->failure(failure.error));
}

// Every entry is read.
client::Outcome<Report> verify_etcd(SnapshotFiles& files, const std::string& file) {
  const auto backup = snapshot::EtcdBackup::open(files.files(), file);
  if (!backup) return tl::unexpected(files.failure(file, backup.error()));
  std::int64_t revision = backup->compacted();
  std::uint64_t changes = 0;
  const auto walked = backup->walk([&](const snapshot::EtcdBackup::Change& change) {
    revision = std::max(revision, change.revision);
    ++changes;
    return Result<void>();
  });
  if (!walked) return tl::unexpected(files.failure(file, walked.error()));
  Report report;
  report.facts = {{"file", file},         {"from", std::string("etcd")},
                  {"revision", revision}, {"compacted_revision", backup->compacted()},
                  {"changes", changes},   {"leases", std::uint64_t{backup->leases().size()}}};
  add_etcd_warning(files.files(), file, report);
  return report;
}

}  // namespace

void add_manifest(const snapshot::Manifest& manifest, Report& report) {
  report.facts.emplace_back("cluster_id", to_hex(manifest.cluster.value));
  report.facts.emplace_back("revision", manifest.revision);
  report.facts.emplace_back("term", manifest.id.term.value);
  report.facts.emplace_back("index", manifest.id.index.value);
  report.facts.emplace_back("state_bytes", manifest.size_bytes());
}

client::Outcome<Report> snapshot_verify(const std::string& file, const std::stop_token& stop) {
  const auto opened = SnapshotFiles::at(file);
  if (!opened) return tl::unexpected(opened.error());
  SnapshotFiles& files = **opened;
  if (const auto sound = try_restore(files, file, stop); !sound)
    return tl::unexpected(sound.error());
  const bool of_etcd = snapshot::EtcdBackup::is_one(files.files(), file).value_or(false);
  if (of_etcd) return verify_etcd(files, file);
  const Result<snapshot::Manifest> manifest =
      snapshot::read_container_manifest(files.files(), file);
  if (!manifest) return tl::unexpected(files.failure(file, manifest.error()));
  Report report;
  report.facts.emplace_back("file", file);
  add_manifest(*manifest, report);
  return report;
}

client::Outcome<Report> snapshot_restore(const data_directory::RestoreRequest& request) {
  const auto opened = SnapshotFiles::at(request.file);
  if (!opened) return tl::unexpected(opened.error());
  SnapshotFiles& files = **opened;
  platform::posix::PosixEntropy entropy;
  const auto restored = data_directory::restore(files.files(), entropy, request);
  if (!restored) {
    const auto& [path, error, reached] = restored.error();
    if (reached > 0) return tl::unexpected(changes_failure(files, restored.error()));
    if (is_of_content(error)) return tl::unexpected(files.failure(request.file, error));
    return tl::unexpected(path == request.data_directory ? directory_failure(path, error)
                                                         : files.failure(path, error));
  }
  Report report;
  report.facts.emplace_back("cluster_id", to_hex(restored->cluster.value));
  report.facts.emplace_back("node_id", to_hex(restored->self.id.value));
  report.facts.emplace_back("name", request.member.name);
  report.facts.emplace_back("revision", restored->revision);
  report.facts.emplace_back("old_revision", restored->source_revision);
  add_etcd_warning(files.files(), request.file, report);
  return report;
}

}  // namespace aspen::cli
