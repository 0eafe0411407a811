#include "node/cli/backup_key.h"

#include <cstdlib>
#include <span>
#include <string_view>
#include <utility>

#include "node/base/assert.h"
#include "node/cli/file_words.h"
#include "node/platform/posix/entropy.h"
#include "node/platform/posix/file_system.h"
#include "node/platform/posix/written_file.h"

namespace aspen::cli {
namespace {

constexpr std::size_t key_file_bytes_max = 65'536;

client::Failure failure_of(const std::string& path, const Error& error) {
  client::Failure failure = file_failure(std::string(backup_key_variable) + ": " + path, error);
  const bool in_a_line = error.code == Code::invalid_argument && error.detail > 0;
  if (in_a_line) failure.message += " (line " + std::to_string(error.detail) + ")";
  return failure;
}

Result<void> write_new(const std::string& path, std::string_view text) {
  platform::posix::PosixFileSystem files;
  const auto file = files.open(path, OpenMode::create_new);
  if (!file) return tl::unexpected<Error>(file.error());
  if (Result<void> written = (*file)->write(0, std::span(&text, 1)); !written) return written;
  return (*file)->sync();
}

}  // namespace

client::Outcome<std::optional<backup::age::Keys>> backup_keys() {
  const char* const path = std::getenv(backup_key_variable);
  if (path == nullptr || *path == '\0') return std::optional<backup::age::Keys>();
  const auto text = platform::posix::read_written_text(path, key_file_bytes_max);
  if (!text) {
    const std::string about = std::string(backup_key_variable) + ": " + path;
    return tl::unexpected(client::Failure{client::Conclusion::refused,
                                          about + ": " + text.error().what, "", text.error().code});
  }
  auto keys = backup::age::parse_keys(*text);
  if (!keys) return tl::unexpected(failure_of(path, keys.error()));
  return std::optional(*std::move(keys));
}

client::Outcome<Report> make_backup_key(const std::string& path) {
  platform::posix::PosixEntropy entropy;
  const std::string text = backup::age::make_key_file(entropy);
  const auto written = write_new(path, text);
  if (!written) {
    client::Failure failure = file_failure(path, written.error());
    if (written.error().code == Code::already_exists) {
      failure.message =
          path + ": the file already exists, and backups may depend on it: choose another name";
    }
    return tl::unexpected(std::move(failure));
  }
  constexpr std::string_view before = "# public key: ";
  ASPEN_ASSERT(text.starts_with(before));
  Report report;
  report.facts = {{"file", path},
                  {"public_key", text.substr(before.size(), text.find('\n') - before.size())}};
  return report;
}

}  // namespace aspen::cli
