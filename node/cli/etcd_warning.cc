#include "node/cli/etcd_warning.h"

#include "node/backup/s3/place.h"
#include "node/storage/snapshot/etcd_backup.h"

namespace aspen::cli {

void add_etcd_warning(FileSystem& files, const std::string& file, Report& report) {
  using Completeness = snapshot::EtcdBackup::Completeness;
  if (!snapshot::EtcdBackup::is_one(files, file).value_or(false)) return;
  // etcd keeps member/wal beside member/snap/db.
  const std::string folder = file.substr(0, file.rfind('/') + 1);
  const std::string wal = backup::s3::is_place(file) ? "" : folder + "../wal";
  const Completeness found =
      snapshot::EtcdBackup::completeness(files, file, wal).value_or(Completeness::unknown);
  if (found == Completeness::complete) return;
  const std::string problem =
      found == Completeness::behind_wal
          ? "this database lacks the last entries of etcd's WAL in " + wal +
                ", so acknowledged writes may be missing: etcd was killed or is still running"
          : "this file is a member's database, and its WAL could not be read: if etcd was killed "
            "or still running, acknowledged writes may be missing";
  report.facts.emplace_back(
      "warning", problem + ". Start etcd on its data directory and use `etcdctl snapshot save`");
}

}  // namespace aspen::cli
