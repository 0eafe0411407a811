#include "node/storage/etcd_files/stopped_member.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include "node/base/protobuf.h"
#include "node/kv/types.h"
#include "node/storage/etcd_files/errors.h"
#include "node/storage/etcd_files/member_list.h"

namespace aspen::etcd_files {
namespace {

Result<Backend> open_backend(FileSystem& files, const std::string& path) {
  auto content = EtcdBackup::open(files, path);
  if (!content) return tl::unexpected(backend_error(content.error()));
  const std::string& written = content->storage_version();
  const bool known = written.empty() || written.starts_with("3.5.") ||
                     written.starts_with("3.6.") || written.starts_with("3.7.");
  if (!known) return tl::unexpected(errors::newer_etcd);
  return Backend{path, std::move(*content)};
}

// A follower logs a snapshot from its leader first, and then renames INDEX.snap.db to db.
Result<Backend> newest_backend(FileSystem& files, const std::string& folder, const WalReader& wal) {
  Result<Backend> backend = open_backend(files, folder + "/db");
  if (!backend || wal.snapshots().empty()) return backend;
  const Index snapshot = wal.snapshots().back().index;
  if (snapshot <= backend->content.applied().index) return backend;
  Result<Backend> received =
      open_backend(files, folder + "/" + to_hex(snapshot.value) + ".snap.db");
  if (!received && received.error().code == Code::not_found) return backend;
  return received;
}

bool has_file_ending(FileSystem& files, const std::string& folder, std::string_view ending) {
  const auto names = files.list(folder);
  if (!names) return names.error().code != Code::not_found;
  return std::ranges::any_of(*names, [ending](const std::string& name) {
    return name.ends_with(ending) && name != wal_fence_file;
  });
}

}  // namespace

Error backend_error(const Error& error) noexcept {
  return error.code == Code::corrupt ? errors::damaged_backend : error;
}

bool continues(const WalReader& wal, const EtcdBackup& database) {
  const auto [term, index] = database.applied();
  // Before 3.6 the stored term may be stale.
  const bool knows_term = !database.storage_version().empty() && term;
  return wal.continues(index) && (!knows_term || wal.term_at(index).value_or(term) == term);
}

// bbolt holds an flock on the backend for as long as etcd runs.
Result<std::unique_ptr<FileLock>> lock_backend(FileSystem& files, const EtcdPaths& paths) {
  auto lock = files.lock(paths.backend());
  if (!lock && lock.error().code == Code::unavailable) return tl::unexpected(errors::running);
  return lock;
}

Result<StoppedMember> open_member(FileSystem& files, const EtcdPaths& paths) {
  const std::string folder = paths.snap();
  if (const auto file = files.open(paths.backend(), OpenMode::existing); !file) {
    return tl::unexpected(file.error().code == Code::not_found ? errors::no_backend : file.error());
  }
  auto wal = WalReader::open(files, paths.wal());
  if (!wal) return tl::unexpected(wal.error());
  auto backend = newest_backend(files, folder, *wal);
  if (!backend) return tl::unexpected(backend.error());
  const bool overtaken = paths.running && backend->content.applied().index > wal->last().index;
  if (!overtaken && !continues(*wal, backend->content)) return tl::unexpected(errors::mismatch);
  // A new cluster that has had no leader is in term 1 too, but it has no snapshot.
  const bool restored = wal->last().term == Term(1) && !wal->snapshots().empty() &&
                        wal->snapshots().back() == wal->last();
  StoppedMember member{folder, std::move(*wal), std::move(*backend)};
  auto members = read_members(files, member);
  if (!members) return tl::unexpected(members.error());
  if (std::ranges::count(*members, member.wal.member_id(), &EtcdMember::id) == 0) {
    return tl::unexpected(errors::not_a_member);
  }
  member.summary = {member.wal.cluster_id(), member.wal.member_id(), member.wal.last(),
                    std::move(*members), restored};
  return member;
}

bool has_etcd_data(FileSystem& files, const EtcdPaths& paths) {
  return has_file_ending(files, paths.wal(), ".wal") || has_file_ending(files, paths.snap(), "db");
}

Result<EtcdDirectory> inspect(FileSystem& files, const EtcdPaths& paths) {
  auto member = open_member(files, paths);
  if (!member) return tl::unexpected(member.error());
  return std::move(member->summary);
}

Result<void> verify_backend(FileSystem& files, const EtcdPaths& paths) {
  const Result<Backend> backend = open_backend(files, paths.backend());
  if (!backend) return tl::unexpected(backend.error());
  const EtcdBackup& content = backend->content;
  Result<void> read = content.database().walk("alarm", [](std::string_view key, std::string_view) {
    const auto alarm = ProtoFields::parse(key);  // {1: member, 2: kind}
    const bool corrupt = alarm && alarm->number(2) == static_cast<unsigned>(kv::AlarmKind::corrupt);
    return corrupt ? tl::unexpected(errors::corrupt_alarm) : Result<void>();
  });
  if (read) read = content.policy().map([](const auto&) {});
  if (read) read = content.walk([](const snapshot::Change&) { return Result<void>(); });
  return read ? read : tl::unexpected(backend_error(read.error()));
}

}  // namespace aspen::etcd_files
