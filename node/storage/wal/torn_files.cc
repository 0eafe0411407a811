#include "node/storage/wal/torn_files.h"

#include <algorithm>
#include <span>
#include <vector>

#include "node/base/checksum.h"
#include "node/base/ids.h"
#include "node/base/limits.h"
#include "node/base/text.h"
#include "node/storage/wal/recovery.h"

namespace aspen::storage::wal {
namespace {

constexpr std::size_t torn_number_digits = 16;

// Gives the checksum of the bytes.
Result<std::uint64_t> copy_range(FileSystem& files, const FileRange& range, const std::string& to) {
  const auto file = files.open(to, OpenMode::create_new);
  if (!file) return tl::unexpected(file.error());
  Checksum64 sum;
  for (std::uint64_t at = 0; at < range.size_bytes; at += limits::log_read_bytes) {
    const auto bytes =
        read_bytes(range.file, range.offset + at,
                   std::min<std::uint64_t>(limits::log_read_bytes, range.size_bytes - at));
    if (!bytes) return tl::unexpected(bytes.error());
    const std::string_view part = bytes->view();
    sum.update(part);
    if (auto written = (*file)->write(at, std::span(&part, 1)); !written) {
      return tl::unexpected(written.error());
    }
  }
  return (*file)->sync().map([&sum] { return sum.value(); });
}

}  // namespace

Result<std::string> keep_torn_bytes(FileSystem& files, const std::string& directory,
                                    const FileRange& range) {
  const std::string folder = directory + "/";
  const std::string unfinished = folder + unfinished_torn_file;
  auto names = files.list(directory);
  if (!names) return tl::unexpected(names.error());
  const std::string_view stem = range.doubtful ? doubtful_prefix : torn_prefix;
  std::erase_if(*names, [&range](const std::string& name) {
    return !name.starts_with(torn_prefix) || name.starts_with(doubtful_prefix) != range.doubtful;
  });
  static_cast<void>(files.remove(unfinished));  // a crash may have left it
  const Result<std::uint64_t> sum = copy_range(files, range, unfinished);
  if (!sum) {
    static_cast<void>(files.remove(unfinished));
    return tl::unexpected(sum.error());
  }
  const std::string suffix = "-" + to_hex(*sum);
  if (names->empty() || !names->back().ends_with(suffix)) {
    const std::string newest =
        names->empty() ? "" : names->back().substr(stem.size(), torn_number_digits);
    const std::uint64_t number = parse_number<std::uint64_t>(newest, 16).value_or(0) + 1;
    names->push_back(std::string(stem) + to_hex(number) + suffix);
  }
  Result<void> done = files.rename(unfinished, folder + names->back());
  for (std::size_t i = 0; done && i + torn_files_max < names->size(); ++i) {
    done = files.remove(folder + (*names)[i]);
  }
  if (done) done = files.sync_directory(directory);
  return done.map([&] { return folder + names->back(); });
}

}  // namespace aspen::storage::wal
