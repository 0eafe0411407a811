#include "node/storage/data_directory/log_location.h"

#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "node/port/files.h"
#include "node/storage/data_directory/aside.h"
#include "node/storage/data_directory/data_directory.h"
#include "node/storage/data_directory/etcd_layout.h"
#include "node/storage/data_directory/file_identity_store.h"
#include "node/storage/data_directory/log_move.h"
#include "node/storage/data_directory/small_file.h"
#include "node/storage/wal/segment_pool.h"

namespace aspen::data_directory {

namespace {

constexpr std::string_view separate_log_prefix = "aspen-log-";
constexpr std::uint64_t state_open_bytes = 8 * 1024 * 1024;

std::string log_folder_name(const Incarnation& of) {
  return std::string(separate_log_prefix) + to_hex(of);
}

// With links resolved, as far as the path exists.
std::string resolved_path(const std::string& path) {
  std::error_code error;
  std::string resolved =
      std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
  if (resolved.size() > 1 && resolved.back() == '/') resolved.pop_back();
  return error ? path : resolved;
}

bool is_same_folder(const std::string& one, const std::string& other) {
  std::error_code ignored;
  return std::filesystem::equivalent(one, other, ignored);
}

bool is_own_link(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::read_symlink(path, ignored)
      .filename()
      .string()
      .starts_with(separate_log_prefix);
}

std::string owner_of_log(FileSystem& files, const std::string& folder) {
  return read_small_file(files, folder + "/" + log_owner_file).value_or("");
}

Result<void> write_if_changed(FileSystem& files, const std::string& path, const std::string& text) {
  if (read_small_file(files, path) == text) return {};
  return write_small_file(files, path, text);
}

// What the disk holds, compared with the flag.
class LogSurvey {
 public:
  LogSurvey(FileSystem& files, const LogRequest& request)
      : files_(files),
        request_(request),
        home_(data_dir_flag_of(request.directory)),
        local_(request.directory + "/" + log_folder),
        wal_dir_(request.wal_dir.empty() ? "" : resolved_path(request.wal_dir)),
        wanted_(wal_dir_ + "/" + log_folder_name(request.identity.self.incarnation)),
        recorded_(separate_log(files, request.directory, request.identity.self.incarnation)),
        moving_(read_small_file(files, request.directory + "/" + log_moving_file).has_value()),
        has_local_(moving_ || (!is_own_link(local_) && has_segments(files, local_))) {
    // Until a member has begun its log, it has none to lose.
    if (recorded_ && !request.identity.started && !has_segments(files, *recorded_)) {
      recorded_.reset();
    }
  }

  [[nodiscard]] std::unique_ptr<StartFailure> check() const {
    if (recorded_ && has_local_) return refuse_two_logs(*recorded_);
    if (wal_dir_.empty()) {
      if (!recorded_) return nullptr;
      return refuse(exit_identity, "the log of this member is in " + *recorded_ +
                                       ": start it with --wal-dir " + directory_of(*recorded_));
    }
    if (auto failed = recorded_ ? check_recorded() : check_unrecorded()) return failed;
    return check_access();
  }

  [[nodiscard]] Result<void> apply(LogSink& log) const {
    const std::string& directory = request_.directory;
    if (wal_dir_.empty()) {
      const Result<void> unlinked = unlink_log(files_, directory);
      if (!unlinked || !read_small_file(files_, record())) return unlinked;
      return files_.remove(record()).and_then([&] { return files_.sync_directory(directory); });
    }
    Result<void> done = files_.create_directory(wanted_);
    for (std::string at = wal_dir_; done && at != "/"; at = directory_of(at)) {
      // Parents that this user cannot read were not made here.
      if (::access(at.c_str(), R_OK | W_OK) == 0) done = files_.sync_directory(at);
    }
    if (done) done = write_if_changed(files_, wanted_ + "/" + log_owner_file, home_);
    if (done) done = unlink_log(files_, directory);
    if (done && has_local_) {
      log.info("node", "moving the log to --wal-dir", {{"from", local_}, {"to", wanted_}});
      done = move_log(files_, directory, wanted_);
    }
    if (done) done = write_if_changed(files_, record(), wanted_);
    if (done) done = remove_log(files_, local_);  // it has no segments
    if (done && !request_.of_etcd) done = link_log(files_, directory);
    if (done) report_former_logs(log);
    return done;
  }

 private:
  [[nodiscard]] std::unique_ptr<StartFailure> refuse(int status, const std::string& why) const {
    const std::string flag =
        wal_dir_.empty() ? "--wal-dir is not set" : "--wal-dir " + request_.wal_dir;
    return std::make_unique<StartFailure>(StartFailure{status, flag + ": " + why});
  }

  // Whether another data directory owns the log in `folder`, and still names it.
  [[nodiscard]] bool is_log_of_original(const std::string& folder) const {
    const std::string owner = owner_of_log(files_, folder);
    return !owner.empty() && !is_same_folder(owner, home_) &&
           is_same_folder(log_directory_of(files_, node_directory(files_, owner)), folder);
  }

  [[nodiscard]] std::string record() const { return request_.directory + "/" + log_location_file; }

  [[nodiscard]] std::unique_ptr<StartFailure> refuse_two_logs(const std::string& other) const {
    if (is_log_of_original(other)) {
      return refuse(
          exit_identity,
          "the data directory is a copy of " + owner_of_log(files_, other) +
              ", and has a log of its own: " + (recorded_ ? "delete " + record() + ", and " : "") +
              "start it without --wal-dir");
    }
    return refuse(exit_identity, "this member has two logs, " + local_ + " and " + other +
                                     ". Move the one that it did not use last away; if that is "
                                     "the second, also delete any file " +
                                     log_location_file + " beside the first");
  }

  [[nodiscard]] std::unique_ptr<StartFailure> check_recorded() const {
    std::error_code ignored;
    // Once the original is gone, this directory counts as moved, and takes the log over.
    if (const auto foreign = explain_foreign_log(files_, request_.directory);
        foreign && is_log_of_original(*recorded_)) {
      return refuse(exit_identity, *foreign + ". If it replaces the original instead, move " +
                                       "everything in " + owner_of_log(files_, *recorded_) +
                                       " away");
    }
    if (is_same_folder(*recorded_, wanted_)) return nullptr;
    if (std::filesystem::exists(*recorded_, ignored)) {
      return refuse(exit_identity, "the log of this member is in " + *recorded_ +
                                       ": start it with --wal-dir " + directory_of(*recorded_) +
                                       ". To move the log, copy that folder into " + wal_dir_ +
                                       ", run `sync`, and delete " + record());
    }
    if (has_segments(files_, wanted_)) return nullptr;  // the user has moved it
    return refuse(exit_durability,
                  "the log of this member is missing: it was in " + *recorded_ +
                      ". Mount its volume, or correct --wal-dir. If the log is lost, move "
                      "everything in " +
                      home_ +
                      " away, then replace this member, or restore a backup if it is the only one");
  }

  [[nodiscard]] std::unique_ptr<StartFailure> check_unrecorded() const {
    const std::string own = resolved_path(request_.directory) + "/";
    const std::string given = wal_dir_ + "/";
    for (const std::string& folder :
         {own + log_folder, own + state_folder, own + snapshots_folder, home_ + etcd_root}) {
      if (!given.starts_with(folder + "/")) continue;
      return refuse(exit_usage, "choose a directory outside " + folder);
    }
    if (std::error_code ignored;
        is_volume(local_) && !std::filesystem::is_symlink(local_, ignored)) {
      return refuse(exit_usage, local_ + " is a volume of its own: remove --wal-dir");
    }
    if (has_segments(files_, wanted_)) {
      return has_local_ && !moving_ ? refuse_two_logs(wanted_) : nullptr;
    }
    if (has_segments(files_, wal_dir_) && !is_same_folder(wal_dir_, local_)) {
      return refuse(exit_identity, "it is the log folder of a member: choose an empty directory");
    }
    return check_other_logs();
  }

  [[nodiscard]] std::unique_ptr<StartFailure> check_other_logs() const {
    std::string former;
    for (const std::string& folder : other_logs()) {
      if (!has_segments(files_, folder)) continue;
      if (const std::string owner = owner_of_log(files_, folder); owner != home_) {
        return refuse(exit_identity,
                      std::string("it holds the log of the member with --data-dir ")
                          .append(owner)
                          .append(": give each member a directory of its own. If that member is "
                                  "gone, delete ")
                          .append(folder));
      }
      former.append(former.empty() ? "" : " and ").append(folder);
    }
    if (former.empty() || request_.identity.initialised() || request_.awaits_data ||
        was_removed(files_, request_.directory)) {
      return nullptr;
    }
    return refuse(exit_identity,
                  "it holds a log, but the data directory has no member: mount the volume of "
                  "--data-dir, or put its data back. To start as a new node, delete " +
                      former);
  }

  [[nodiscard]] std::unique_ptr<StartFailure> check_access() const {
    std::string path = wanted_;
    while (::access(path.c_str(), F_OK) != 0 && errno == ENOENT) path = directory_of(path);
    if (::access(path.c_str(), R_OK | W_OK | X_OK) == 0) return nullptr;
    const std::string why = std::generic_category().message(errno);
    return refuse(exit_usage, "expected a directory that this user can write: " + why);
  }

  [[nodiscard]] std::vector<std::string> other_logs() const {
    std::vector<std::string> folders;
    for (const std::string& name :
         files_.list_directories(wal_dir_).value_or(std::vector<std::string>())) {
      std::string folder = std::string(wal_dir_).append("/").append(name);
      if (name.starts_with(separate_log_prefix) && folder != wanted_) {
        folders.push_back(std::move(folder));
      }
    }
    return folders;
  }

  // They stay: their data directory may only be unmounted or moved aside.
  void report_former_logs(LogSink& log) const {
    for (const std::string& folder : other_logs()) {
      if (owner_of_log(files_, folder) != home_) continue;
      if (!has_segments(files_, folder) && remove_log(files_, folder)) continue;
      log.warn("node",
               "ignoring the log of a former member of this data directory; delete it unless you "
               "will put that member's data back",
               {{"directory", folder}});
    }
  }

  FileSystem& files_;
  const LogRequest& request_;
  const std::string home_;
  const std::string local_;
  const std::string wal_dir_;
  const std::string wanted_;  // meaningless without wal_dir_
  std::optional<std::string> recorded_;
  const bool moving_;     // a move was cut short
  const bool has_local_;  // the log is in the data directory
};

}  // namespace

std::optional<std::string> separate_log(FileSystem& files, const std::string& directory,
                                        const Incarnation& of) {
  Result<std::string> folder = read_small_file(files, directory + "/" + log_location_file);
  // A recovery or a removal leaves that of a former incarnation.
  if (!folder || !folder->ends_with("/" + log_folder_name(of))) return std::nullopt;
  return std::move(*folder);
}

std::string log_directory_of(FileSystem& files, const std::string& directory) {
  const Identity identity = FileIdentityStore(files, directory).load().value_or(Identity());
  return separate_log(files, directory, identity.self.incarnation)
      .value_or(directory + "/" + log_folder);
}

std::optional<std::string> explain_foreign_log(FileSystem& files, const std::string& directory) {
  const std::string local = directory + "/" + log_folder;
  const std::string folder = log_directory_of(files, directory);
  if (folder == local) return std::nullopt;
  const std::string owner = owner_of_log(files, folder);
  if (owner.empty() || is_same_folder(owner, data_dir_flag_of(directory))) return std::nullopt;
  return "the data directory is a copy of " + owner + " or was moved from there, and names that " +
         "member's log, which may have newer writes. To give it a log of its own, delete " +
         directory + "/" + log_location_file + " and any link " + local + ", and copy " + folder +
         " to " + local + "; copy the data and the log during the same stop of the member";
}

std::unique_ptr<StartFailure> check_log_location(FileSystem& files, const LogRequest& request) {
  const std::string record = request.directory + "/" + log_location_file;
  if (const auto read = read_small_file(files, record);
      !read && read.error().code != Code::not_found) {
    return failure(record, read.error());
  }
  return LogSurvey(files, request).check();
}

std::unique_ptr<StartFailure> place_log(FileSystem& files, LogSink& log,
                                        const LogRequest& request) {
  if (auto failed = check_log_location(files, request)) return failed;
  Result<void> done = settle_log_move(files, request.directory);
  if (done) done = LogSurvey(files, request).apply(log);
  if (done) done = sync_segments(files, log_directory_of(files, request.directory));
  if (done) return nullptr;
  const std::string flag =
      request.wal_dir.empty() ? "--data-dir " + request.directory : "--wal-dir " + request.wal_dir;
  auto failed = failure(flag + ": cannot put the log there", done.error());
  if (done.error().code == Code::no_space) failed->text += ": the disk is full; free some space";
  return failed;
}

std::unique_ptr<StartFailure> make_room_to_start(FileSystem& files, LogSink& log,
                                                 const std::string& directory) {
  const auto short_of_room = [&] {
    return files.free_bytes(directory).value_or(UINT64_MAX) < state_open_bytes;
  };
  if (!short_of_room()) return nullptr;
  log.warn("node",
           "the disk is full: deleting a spare log segment to free space for the state store");
  const std::string folder = log_directory_of(files, directory) + "/";
  for (const std::string& name :
       files.list(log_directory_of(files, directory)).value_or(std::vector<std::string>())) {
    if (!short_of_room()) break;
    if (!storage::wal::SegmentPool::owns(name)) continue;
    if (const auto removed = files.remove(folder + name); !removed) {
      return failure("log", removed.error());
    }
  }
  if (!short_of_room()) return nullptr;
  return std::make_unique<StartFailure>(StartFailure{
      exit_durability, "--data-dir " + directory +
                           ": the disk is full: free at least 8 MiB, then start this node again"});
}

Result<void> link_log(FileSystem& files, const std::string& directory) {
  const std::string link = directory + "/" + log_folder;
  const std::string folder = log_directory_of(files, directory);
  if (folder == link) return {};
  if (::symlink(folder.c_str(), link.c_str()) == 0) return files.sync_directory(directory);
  // Release 0.5.0 then refuses the directory, and nothing else needs the link.
  if (errno == EEXIST || errno == EPERM || errno == ENOSPC || errno == EDQUOT) return {};
  return fail(Code::io_error, "cannot create a link", static_cast<std::uint64_t>(errno));
}

Result<void> unlink_log(FileSystem& files, const std::string& directory) {
  const std::string link = directory + "/" + log_folder;
  if (!is_own_link(link)) return {};
  return files.remove(link).and_then([&] { return files.sync_directory(directory); });
}

void drop_separate_log(FileSystem& files, const std::string& directory, const std::string& folder) {
  if (owner_of_log(files, folder) == data_dir_flag_of(directory)) {
    static_cast<void>(remove_log(files, folder));
  }
  static_cast<void>(files.remove(directory + "/" + log_location_file));
}

std::string data_dir_flag_of(const std::string& directory) {
  const std::filesystem::path path = std::filesystem::path(directory).lexically_normal();
  const std::string parent = "/" + path.parent_path().string();
  if (generation_of(path.filename().string()) == 0 || !parent.ends_with(etcd_root)) {
    return resolved_path(directory);
  }
  return resolved_path(path.parent_path().parent_path().parent_path() / ".");
}

}  // namespace aspen::data_directory
