#include "node/server/etcd/check.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "node/base/limits.h"
#include "node/net/tcp/file.h"
#include "node/platform/posix/file_system.h"
#include "node/server/etcd/fence.h"
#include "node/server/etcd/legacy_layout.h"
#include "node/server/etcd/survey.h"
#include "node/server/lifecycle.h"
#include "node/storage/etcd_files/etcd_backup.h"

namespace aspen::etcd {

namespace {

// A running etcd may change its files in the middle of a read.
constexpr int live_read_attempts = 5;

bool is_locked(const std::string& path) {
  const net::tcp::File file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  return ::flock(file.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

std::string parent_of(const std::string& path) {
  const std::string parent = std::filesystem::path(path).parent_path();
  return parent.empty() ? "." : parent;
}

std::unique_ptr<StartFailure> check_writable(const char* flag, const std::string& path) {
  if (::access(path.c_str(), W_OK) == 0) return nullptr;
  const std::string why = std::generic_category().message(errno);
  return std::make_unique<StartFailure>(
      StartFailure{exit_usage, std::string(flag) + ": cannot write " + path + ": " + why});
}

std::unique_ptr<StartFailure> check_permissions(const EtcdSettings& settings,
                                                const etcd_files::EtcdPaths& paths,
                                                const Survey& found) {
  for (std::string path :
       {found.root, paths.snap(), paths.backend(), paths.data_directory + "/member/wal"}) {
    while (!path_exists(path) && parent_of(path) != path) path = parent_of(path);
    if (auto failed = check_writable("--data-dir", path)) return failed;
  }
  for (const auto& [flag, file] : {std::pair("--log-outputs", settings.log_output),
                                   {"--audit-log", settings.node.auth.audit_log}}) {
    if (file.empty() || file == "stdout" || file == "-") continue;
    if (auto failed = check_writable(flag, path_exists(file) ? file : parent_of(file))) {
      return failed;
    }
  }
  return nullptr;
}

std::unique_ptr<StartFailure> check_config(const EtcdSettings& settings, const Survey& found,
                                           LogSink& log) {
  config::NodeConfig node = settings.node;
  node.initial_cluster = found.used ? config::InitialCluster() : found.initial;
  for (const SelfSigned& pair : settings.self_signed) {  // a start creates these
    (pair.cert_file == node.client_tls.cert ? node.client_tls : node.peer_tls) = {};
  }
  if (found.etcd && found.etcd->members.size() > 1) {
    node.peer_tls.tolerant = false;
    node.peer_client_tls.tolerant = false;
  }
  return check_node(node, log);
}

std::unique_ptr<StartFailure> check_schemes(const etcd_files::EtcdDirectory& etcd) {
  const auto uses_tls = [](const etcd_files::EtcdMember& member) {
    return std::ranges::any_of(member.peer_urls,
                               [](const std::string& url) { return url.starts_with("https://"); });
  };
  const auto plain = std::ranges::find_if_not(etcd.members, uses_tls);
  if (plain == etcd.members.end() || std::ranges::none_of(etcd.members, uses_tls)) return nullptr;
  return std::make_unique<StartFailure>(
      StartFailure{exit_usage, "the etcd member at " + peer_address_of(*plain) +
                                   " has an http peer URL, and others have https: give all members "
                                   "the same scheme first (member update)"});
}

void warn_of_users(FileSystem& files, const etcd_files::EtcdPaths& paths, LogSink& log) {
  std::vector<std::string> reduced_roles;
  const auth::Update policy =
      etcd_files::EtcdBackup::open(files, paths.backend())
          .and_then([&](const auto& backup) { return backup.policy(&reduced_roles); })
          .value_or(auth::Update());
  for (const std::string& role : reduced_roles) {
    log.warn("auth",
             "a permission with an empty key or an unknown type grants nothing in etcd, and is not "
             "converted",
             {{"role", role}});
  }
  for (const auth::User& user : policy.users) {
    if (user.name.size() <= limits::token_bytes_max / 2) continue;
    log.warn("auth", "a user with a name over 6 KiB cannot log in with a password: replace it",
             {{"name", user.name}});
  }
}

std::unique_ptr<StartFailure> check_database(FileSystem& files, const etcd_files::EtcdPaths& paths,
                                             const EtcdSettings& settings, LogSink& log) {
  std::error_code ignored;
  const auto written = [&] { return std::filesystem::last_write_time(paths.backend(), ignored); };
  const std::uint64_t needed =
      std::filesystem::file_size(paths.backend(), ignored) + 3 * settings.node.segment_bytes;
  if (const std::uint64_t free = files.free_bytes(paths.snap()).value_or(needed); free < needed) {
    log.warn("node", "the disk may be too full for the conversion",
             {{"free_bytes", free}, {"advised_bytes", needed}});
  }
  for (int attempt = 0; attempt < live_read_attempts; ++attempt) {
    const auto before = written();
    const Result<void> sound = etcd_files::verify_backend(files, paths);
    if (sound) return nullptr;
    if (sound.error().code != Code::corrupt || written() == before) {
      return failure("--data-dir " + paths.data_directory, sound.error());
    }
  }
  log.warn("node",
           "etcd's database changes too fast to be read to its end: check a snapshot of it with "
           "`aspenctl snapshot verify`");
  return nullptr;
}

std::string describe_switch(const etcd_files::EtcdDirectory& etcd, bool running) {
  std::string text = "The data directory has etcd's data: " + note_of(etcd);
  if (running) text += "etcd is running on it. Stop etcd on all members before the switch.\n";
  if (etcd.members.size() == 1) {
    text += "A switch would convert this data.\n";
  } else {
    text += "A switch would wait for aspen-etcd on these members, and convert the newest log:\n";
    for (const etcd_files::EtcdMember& member : etcd.members) {
      text.append("  ").append(to_hex(member.id)).append(" ").append(peer_address_of(member));
      text.append(" ").append(member.name).append("\n");
    }
  }
  return text + "It would then move etcd's files aside, and etcd could not start here again.\n";
}

std::string describe_start(const Survey& found, const etcd_files::EtcdPaths& paths) {
  if (found.etcd) return describe_switch(*found.etcd, paths.running);
  if (!found.used) {
    return std::string("The data directory has no data. A start would ") +
           (found.initial.existing ? "wait to be added to a cluster.\n"
                                   : "form a new, empty cluster.\n");
  }
  if (found.live_copy) {
    return "The data directory has a copy of a running member. A start would verify it, and make "
           "it a new cluster of one with a revision bump.\n";
  }
  return "The data directory has Aspen's data in " + found.root + ". A start would " +
         (found.removed ? "wait for this removed member to be added.\n" : "use it.\n");
}

}  // namespace

tl::expected<std::string, StartFailure> check_start(const EtcdSettings& settings, LogSink& log) {
  platform::posix::PosixFileSystem files(platform::posix::Access::read_only);
  etcd_files::EtcdPaths paths{settings.node.data_dir, settings.node.wal_dir};
  paths.running = is_locked(paths.backend());
  const auto layout = plan_layout(files, paths);
  if (!layout) return tl::unexpected(layout.error());
  auto found = survey(files, paths, settings, layout->root);
  for (int attempt = 1; !found && paths.running && attempt < live_read_attempts; ++attempt) {
    found = survey(files, paths, settings, layout->root);
  }
  if (!found) return tl::unexpected(found.error());
  std::unique_ptr<StartFailure> failed = check_config(settings, *found, log);
  if (!failed && found->etcd) failed = check_schemes(*found->etcd);
  if (!failed) failed = check_permissions(settings, paths, *found);
  if (!failed && found->etcd) failed = check_database(files, paths, settings, log);
  if (failed) return tl::unexpected(*failed);
  if (found->etcd) warn_of_users(files, paths, log);
  std::string text = "The flags, certificates and keys are accepted.\n";
  text += describe_start(*found, paths);
  if (layout->moves) text += "It would move that folder into member/.\n";
  if (!paths.wal_directory.empty()) {
    text += "The log would be in " + paths.wal_directory + ".\n";
  }
  if (!layout->superseded.empty()) {
    text += "It would move the superseded data in " + layout->superseded + " aside.\n";
  }
  if (settings.force_new_cluster && (found->used || found->etcd)) {
    text += "--force-new-cluster would make this member a cluster of one.\n";
  }
  return text + "Nothing was changed.\n";
}

}  // namespace aspen::etcd
