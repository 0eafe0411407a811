// Whole files and folders on any FileSystem. Thread: any; calls block. Possible errors: those of
// the file system.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "node/port/file_system.h"

namespace aspen {

[[nodiscard]] inline std::string directory_of(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? "." : path.substr(0, std::max<std::size_t>(slash, 1));
}

// The first `bytes_max` bytes.
[[nodiscard]] inline Result<std::string> read_content(const File& file,
                                                      std::uint64_t bytes_max = UINT64_MAX) {
  return file.size_bytes().and_then([&](std::uint64_t size_bytes) {
    std::string content(std::min(size_bytes, bytes_max), '\0');
    return file.read(0, content).map([&content](std::size_t got) {
      content.resize(got);
      return std::move(content);
    });
  });
}
[[nodiscard]] inline Result<std::string> read_content(FileSystem& files, const std::string& path,
                                                      std::uint64_t bytes_max = UINT64_MAX) {
  const auto file = files.open(path, OpenMode::existing);
  return file ? read_content(**file, bytes_max) : tl::unexpected(file.error());
}

// Syncs the content, not the directory. Possible errors: also already_exists.
[[nodiscard]] inline Result<void> create_file(FileSystem& files, const std::string& path,
                                              std::string_view content) {
  const auto file = files.open(path, OpenMode::create_new);
  if (!file) return tl::unexpected(file.error());
  return (*file)->write(0, std::span(&content, 1)).and_then([&file] { return (*file)->sync(); });
}

// A directory that holds only files. It is no error if there is none.
[[nodiscard]] inline Result<void> remove_with_files(FileSystem& files,
                                                    const std::string& directory) {
  const auto names = files.list(directory);
  if (!names && names.error().code == Code::not_found) return {};
  if (!names) return tl::unexpected(names.error());
  const std::string prefix = directory + "/";
  for (const std::string& name : *names) {
    if (auto removed = files.remove(prefix + name); !removed) return removed;
  }
  const Result<void> removed = files.remove_directory(directory);
  return !removed && removed.error().code == Code::not_found ? Result<void>() : removed;
}

// For a view of other storage. It refuses writes with `refusal`.
class ReadOnlyFile : public File {
 public:
  ReadOnlyFile(std::uint64_t size_bytes, Error refusal)
      : size_bytes_(size_bytes), refusal_(refusal) {}

  Result<void> write(std::uint64_t, std::span<const std::string_view>) final {
    return tl::unexpected(refusal_);
  }
  Result<void> allocate_zeroed(std::uint64_t) final { return tl::unexpected(refusal_); }
  Result<void> sync() final { return {}; }
  Result<std::uint64_t> size_bytes() const final { return size_bytes_; }

 protected:
  const std::uint64_t size_bytes_;

 private:
  const Error refusal_;
};

}  // namespace aspen
