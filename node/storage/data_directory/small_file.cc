#include "node/storage/data_directory/small_file.h"

#include "node/base/limits.h"
#include "node/port/files.h"

namespace aspen::data_directory {

Result<void> write_small_file(FileSystem& files, const std::string& path,
                              std::string_view content) {
  if (content.size() > limits::small_file_bytes_max) {
    return fail(Code::invalid_argument, "a metadata file must be at most 64 KiB", content.size());
  }
  const std::string fresh = path + ".new";
  // A crash may have left one behind.
  if (auto removed = files.remove(fresh); !removed && removed.error().code != Code::not_found) {
    return removed;
  }
  if (auto written = create_file(files, fresh, content); !written) {
    static_cast<void>(files.remove(fresh));
    return written;
  }
  if (auto renamed = files.rename(fresh, path); !renamed) return renamed;
  return files.sync_directory(directory_of(path));
}

Result<std::string> read_small_file(FileSystem& files, const std::string& path) {
  auto content = read_content(files, path, limits::small_file_bytes_max + 1);
  if (!content || content->size() <= limits::small_file_bytes_max) return content;
  return fail(Code::corrupt, "a metadata file is larger than 64 KiB");
}

}  // namespace aspen::data_directory
