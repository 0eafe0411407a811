#include "node/server/etcd/live_copy.h"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>
#include <vector>

#include "node/platform/posix/clock.h"
#include "node/storage/data_directory/file_identity_store.h"
#include "node/storage/data_directory/founding.h"
#include "node/storage/data_directory/layout.h"
#include "node/storage/data_directory/log_location.h"
#include "node/storage/wal/inspection.h"

namespace aspen::etcd {

namespace {

namespace fs = std::filesystem;

// A flush or a compaction adds one or two.
constexpr std::size_t dropped_records_max = 64;

// A record of RocksDB's MANIFEST has a checksum of 4 bytes, a length of 2 and a type of 1. No
// header crosses the end of a block.
void drop_last_records(const fs::path& manifest, std::size_t count, std::error_code& error) {
  constexpr std::streamoff header_bytes = 7;
  constexpr std::streamoff block_bytes = 32768;
  std::ifstream file(manifest, std::ios::binary);
  std::vector<std::streamoff> starts;
  for (std::streamoff at = 0;;) {
    if (const auto left = block_bytes - at % block_bytes; left < header_bytes) at += left;
    const std::streamoff low = file.seekg(at + 4).get();
    const std::streamoff high = file.get();
    if (!file) break;
    starts.push_back(at);
    at += header_bytes + low + 256 * high;
  }
  if (count == 0 || count >= starts.size()) return;
  fs::resize_file(manifest, static_cast<std::uintmax_t>(starts[starts.size() - count]), error);
}

// Hard links stand for the large files, whose content a recovery does not change.
void clone_file(const fs::path& from, const fs::path& to, std::size_t dropped_records,
                std::error_code& error) {
  const fs::path kind = from.extension();
  if (kind == ".sst" || kind == ".blob" || kind == ".log") {
    fs::create_hard_link(from, to, error);
    if (!error) return;
  }
  if (fs::copy_file(from, to, error) && from.filename().string().starts_with("MANIFEST-")) {
    drop_last_records(to, dropped_records, error);
  }
}

// Durable: kubeadm does not sync what it copies.
Result<void> clone_copy(FileSystem& files, const CopyRecovery& request,
                        std::size_t dropped_records) {
  data_directory::clear_folder(files, request.target);
  Result<void> done = files.create_directory(request.target);
  std::vector<std::string> folders{request.target};
  std::error_code error;
  for (fs::recursive_directory_iterator at(request.copy,
                                           fs::directory_options::follow_directory_symlink, error);
       done && !error && at != end(at);) {
    const std::string name = at->path().filename();
    const std::string to = request.target / at->path().lexically_relative(request.copy);
    if (at->is_directory(error)) {
      done = files.create_directory(folders.emplace_back(to));
      if (name == data_directory::snapshots_folder) at.disable_recursion_pending();
    } else if (at->is_regular_file(error) && name != "SYNCED" && !name.starts_with("spare-")) {
      clone_file(at->path(), to, dropped_records, error);
      done = files.open(to, OpenMode::existing).and_then([](const auto& file) {
        return file->sync();
      });
    }
    if (!error) at.increment(error);
  }
  if (error) {
    return fail(error == std::errc::no_space_on_device ? Code::no_space : Code::io_error,
                "cannot clone its files", static_cast<std::uint64_t>(error.value()));
  }
  for (const std::string& folder : folders) {
    if (done) done = files.sync_directory(folder);
  }
  return done;
}

}  // namespace

bool has_other_voters(FileSystem& files, const std::string& directory) {
  const auto log = storage::wal::inspect(files, data_directory::log_directory_of(files, directory));
  if (!log) return false;
  const std::vector<Entry>& configs = log->index.configs();
  const std::optional<Entry> newest =
      configs.empty() ? log->index.config_at_purge() : configs.back();
  if (!newest) return false;
  const Result<Config> config = decode_config(newest->payload.view());
  return config && !data_directory::is_sole_voter(log->self.id, *config);
}

// Safety: an earlier state loses nothing, because recover() refuses a gap before the log.
Result<data_directory::Recovered> recover_copy(FileSystem& files, Entropy& entropy,
                                               const CopyRecovery& request) {
  const Result<Identity> identity = data_directory::FileIdentityStore(files, request.copy).load();
  if (!identity) return tl::unexpected(identity.error());
  for (std::size_t dropped = 0; dropped <= dropped_records_max; ++dropped) {
    if (auto cloned = clone_copy(files, request, dropped); !cloned)
      return tl::unexpected(cloned.error());
    if (!data_directory::state_damage(request.target)) break;
  }
  return data_directory::recover(files, entropy,
                                 {request.target,
                                  identity->cluster,
                                  {},
                                  true,
                                  request.only_sole_voter,
                                  platform::posix::PosixClock().wall()});
}

}  // namespace aspen::etcd
