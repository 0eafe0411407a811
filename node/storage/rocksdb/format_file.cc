#include "node/storage/rocksdb/format_file.h"

#include <cerrno>
#include <memory>
#include <string_view>
#include <system_error>

#include <rocksdb/env.h>
#include <rocksdb/status.h>

#include "node/base/assert.h"
#include "node/base/text.h"

namespace aspen::storage::rocksdb {
namespace {

constexpr std::string_view prefix = "aspen-state ";

Result<std::uint64_t> parse(std::string_view text) {
  const bool framed = text.starts_with(prefix) && text.ends_with('\n');
  const std::string_view digits =
      framed ? text.substr(prefix.size(), text.size() - prefix.size() - 1) : "";
  const std::uint64_t number = parse_number<std::uint64_t>(digits).value_or(0);
  if (number == 0) return fail(Code::corrupt, "state directory: malformed FORMAT file");
  return number;
}

// A write that is held back until tables are merged ends when they cannot be; it gets the reason as
// a text only.
bool waits_for_space(const ::rocksdb::Status& status) noexcept {
  if (!status.IsIncomplete() || status.getState() == nullptr) return false;
  return std::string_view(status.getState()).contains("No space left on device");
}

}  // namespace

::rocksdb::Status sync_directory(::rocksdb::Env& env, const std::string& directory) {
  std::unique_ptr<::rocksdb::Directory> opened;
  auto status = env.NewDirectory(directory, &opened);
  if (status.ok()) status = opened->Fsync();
  return status;
}

Result<void> replace_file(::rocksdb::Env& env, const std::string& directory, const char* name,
                          const std::string& text) {
  const std::string path = directory + "/" + name;
  constexpr bool synced = true;
  auto status = ::rocksdb::WriteStringToFile(&env, text, path + ".new", synced);
  if (status.ok()) status = env.RenameFile(path + ".new", path);
  if (status.ok()) status = sync_directory(env, directory);
  if (!status.ok()) return tl::unexpected(error_of(status));
  return {};
}

Result<void> write_format(::rocksdb::Env& env, const std::string& directory) {
  return replace_file(env, directory, "FORMAT",
                      std::string(prefix) + std::to_string(state_format) + "\n");
}

bool is_damage(const ::rocksdb::Status& status) {
  // The footer of a table has no checksum: a flipped bit there names an unknown version or type.
  if (status.IsCorruption() || status.IsNotSupported() || status.IsNotFound()) return true;
  // The library keeps the system's words and drops the number.
  const auto says = [&status](int number) {
    return status.ToString().contains(std::generic_category().message(number));
  };
  return status.IsPathNotFound() || (status.IsIOError() && (says(EIO) || says(EBADMSG)));
}

Error error_of(const ::rocksdb::Status& status) noexcept {
  ASPEN_ASSERT(!status.ok());
  if (status.IsNoSpace() || waits_for_space(status))
    return {Code::no_space, "state store: the disk is full"};
  if (status.IsCorruption()) return error_damaged;
  return {Code::io_error, "state store: I/O error"};
}

Result<void> prepare_directory(::rocksdb::Env& env, const std::string& directory) {
  if (const auto made = env.CreateDirIfMissing(directory); !made.ok()) {
    return tl::unexpected(error_of(made));
  }
  std::string text;
  const auto read = ::rocksdb::ReadFileToString(&env, directory + "/FORMAT", &text);
  if (read.IsNotFound() || read.IsPathNotFound()) {
    if (env.FileExists(directory + "/db").ok() || env.FileExists(directory + "/LIVE").ok()) {
      return fail(Code::corrupt, "state directory: the FORMAT file is missing");
    }
    return write_format(env, directory);
  }
  if (!read.ok()) return tl::unexpected(error_of(read));
  const auto format = parse(text);
  if (!format) return tl::unexpected(format.error());
  if (*format > state_format) {
    return fail(Code::unsupported, "state directory: written in a newer format; upgrade this node",
                *format);
  }
  ASPEN_ASSERT(*format == state_format);
  return {};
}

}  // namespace aspen::storage::rocksdb
