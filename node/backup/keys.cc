#include "node/backup/keys.h"

#include <cstdlib>
#include <string_view>
#include <utility>

#include "node/backup/failure.h"
#include "node/backup/folder_store.h"
#include "node/base/assert.h"
#include "node/platform/posix/entropy.h"
#include "node/platform/posix/written_file.h"

namespace aspen::backup {
namespace {

constexpr std::size_t key_file_bytes_max = 65'536;

Failure failure_of(const std::string& path, const Error& error) {
  Failure failure = file_failure(std::string(backup_key_variable) + ": " + path, error);
  const bool in_a_line = error.code == Code::invalid_argument && error.detail > 0;
  if (in_a_line) failure.message += " (line " + std::to_string(error.detail) + ")";
  return failure;
}

}  // namespace

Outcome<std::optional<age::Keys>> load_keys() {
  const char* const path = std::getenv(backup_key_variable);
  if (path == nullptr || *path == '\0') return std::optional<age::Keys>();
  const auto text = platform::posix::read_written_text(path, key_file_bytes_max);
  if (!text) {
    const std::string about = std::string(backup_key_variable) + ": " + path;
    return tl::unexpected(refusal(about + ": " + text.error().what, text.error().code));
  }
  auto keys = age::parse_keys(*text);
  if (!keys) return tl::unexpected(failure_of(path, keys.error()));
  return std::optional(*std::move(keys));
}

Outcome<std::string> generate_key(const std::string& path) {
  platform::posix::PosixEntropy entropy;
  const std::string text = age::make_key_file(entropy);
  const auto written = write_new_file(path, text);
  if (!written) {
    Failure failure = file_failure(path, written.error());
    if (written.error().code == Code::already_exists) {
      failure.message =
          path + ": the file already exists, and backups may depend on it: choose another name";
    }
    return tl::unexpected(std::move(failure));
  }
  constexpr std::string_view before = "# public key: ";
  ASPEN_ASSERT(text.starts_with(before));
  return text.substr(before.size(), text.find('\n') - before.size());
}

}  // namespace aspen::backup
