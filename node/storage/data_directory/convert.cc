#include "node/storage/data_directory/convert.h"

#include "node/storage/data_directory/restore.h"
#include "node/storage/etcd_files/errors.h"
#include "node/storage/etcd_files/replay.h"
#include "node/storage/etcd_files/stopped_member.h"

namespace aspen::data_directory {

Result<void> convert(FileSystem& files, Entropy& entropy, const ConvertRequest& request) {
  const Result<etcd_files::StoppedMember> member = etcd_files::open_member(files, request.from);
  if (!member) return tl::unexpected(member.error());
  const etcd_files::EtcdDirectory& etcd = member->summary;
  if (!etcd.last.index) return tl::unexpected(etcd_files::errors::mismatch);
  bool replaying = false;
  RestoreRequest restore{member->backend.path, request.data_directory, request.member, 0};
  restore.in_place = {ClusterId(etcd.cluster_id), NodeId(etcd.member_id), etcd.last,
                      request.others};
  restore.catch_up = [&](const etcd_files::EtcdBackup& database, StateStore& state) {
    replaying = true;
    return etcd_files::replay(database, member->wal, state, entropy);
  };
  const auto restored = data_directory::restore(files, entropy, restore);
  if (restored) return {};
  const Error& error = restored.error().error;
  return tl::unexpected(replaying ? error : etcd_files::backend_error(error));
}

}  // namespace aspen::data_directory
