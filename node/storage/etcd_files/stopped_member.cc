#include "node/storage/etcd_files/stopped_member.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "node/storage/etcd_files/errors.h"
#include "node/storage/etcd_files/member_list.h"

namespace aspen::etcd_files {
namespace {

std::string snap_directory_of(const EtcdPaths& paths) {
  return paths.data_directory + "/member/snap";
}

std::string wal_directory_of(const EtcdPaths& paths) {
  return paths.wal_directory.empty() ? paths.data_directory + "/member/wal" : paths.wal_directory;
}

std::uint64_t from_big_endian(std::string_view text) {
  std::uint64_t value = 0;
  for (const char c : text) value = value << 8U | static_cast<std::uint8_t>(c);
  return value;
}

Result<Backend> open_backend(FileSystem& files, const std::string& path) {
  auto content = snapshot::EtcdBackup::open(files, path);
  if (!content) return tl::unexpected(backend_error(content.error()));
  Backend backend{path, std::move(*content)};
  const auto read = backend.content.database().walk(
      "meta", [&backend](std::string_view name, std::string_view value) {
        if (name == "consistent_index") backend.applied = Index(from_big_endian(value));
        if (name == "term") backend.term = Term(from_big_endian(value));
        if (name == "storageVersion") backend.storage_version = value;
        return Result<void>();
      });
  if (!read) return tl::unexpected(backend_error(read.error()));
  const std::string& version = backend.storage_version;
  const bool known = version.empty() || version.starts_with("3.5.") ||
                     version.starts_with("3.6.") || version.starts_with("3.7.");
  if (!known) return tl::unexpected(errors::newer_etcd);
  return backend;
}

// A follower logs a snapshot from its leader first, and then renames INDEX.snap.db to db.
Result<Backend> newest_backend(FileSystem& files, const std::string& folder, const WalReader& wal) {
  Result<Backend> backend = open_backend(files, folder + "/db");
  if (!backend || wal.snapshots().empty()) return backend;
  const Index snapshot = wal.snapshots().back().index;
  if (snapshot <= backend->applied) return backend;
  Result<Backend> received =
      open_backend(files, folder + "/" + to_hex(snapshot.value) + ".snap.db");
  if (!received && received.error().code == Code::not_found) return backend;
  return received;
}

// bbolt holds an flock on the backend for as long as etcd runs.
Result<std::unique_ptr<FileLock>> lock_backend(FileSystem& files, const std::string& path) {
  // lock() would create a missing file.
  if (const auto file = files.open(path, OpenMode::existing); !file) {
    return tl::unexpected(file.error().code == Code::not_found ? errors::no_backend : file.error());
  }
  auto lock = files.lock(path);
  if (!lock && lock.error().code == Code::unavailable) return tl::unexpected(errors::running);
  return lock;
}

bool has_file_ending(FileSystem& files, const std::string& folder, std::string_view ending) {
  const auto names = files.list(folder);
  if (!names) return names.error().code != Code::not_found;
  return std::ranges::any_of(*names,
                             [ending](const std::string& name) { return name.ends_with(ending); });
}

}  // namespace

Error backend_error(const Error& error) noexcept {
  return error.code == Code::corrupt ? errors::damaged_backend : error;
}

Result<StoppedMember> open_member(FileSystem& files, const EtcdPaths& paths) {
  const std::string folder = snap_directory_of(paths);
  auto lock = lock_backend(files, folder + "/db");
  if (!lock) return tl::unexpected(lock.error());
  auto wal = WalReader::open(files, wal_directory_of(paths));
  if (!wal) return tl::unexpected(wal.error());
  auto backend = newest_backend(files, folder, *wal);
  if (!backend) return tl::unexpected(backend.error());
  // Before 3.6 the stored term may be stale.
  const bool other_term = !backend->storage_version.empty() && backend->term &&
                          wal->term_at(backend->applied).value_or(backend->term) != backend->term;
  if (!wal->continues(backend->applied) || other_term) return tl::unexpected(errors::mismatch);
  StoppedMember member{std::move(*lock), folder, std::move(*wal), std::move(*backend)};
  auto members = read_members(files, member);
  if (!members) return tl::unexpected(members.error());
  if (std::ranges::count(*members, member.wal.member_id(), &EtcdMember::id) == 0) {
    return tl::unexpected(errors::not_a_member);
  }
  member.summary = {member.wal.cluster_id(), member.wal.member_id(), member.wal.last(),
                    std::move(*members)};
  return member;
}

bool has_etcd_data(FileSystem& files, const EtcdPaths& paths) {
  return has_file_ending(files, wal_directory_of(paths), ".wal") ||
         has_file_ending(files, snap_directory_of(paths), "db");
}

Result<EtcdDirectory> inspect(FileSystem& files, const EtcdPaths& paths) {
  auto member = open_member(files, paths);
  if (!member) return tl::unexpected(member.error());
  return std::move(member->summary);
}

}  // namespace aspen::etcd_files
