#include "node/net/tls/hmac_authenticator.h"

#include <openssl/crypto.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <filesystem>
#include <ranges>
#include <utility>

#include "node/base/assert.h"
#include "node/base/written_text.h"
#include "node/crypto/sha256.h"
#include "node/platform/posix/written_file.h"

namespace aspen::net::tls {

namespace {

// UTF-16 or UTF-32: it has a byte order mark, begins with ASCII, or has the letters of an alphabet.
bool is_wide_text(std::string_view bytes) {
  const auto small_at = [bytes](std::ptrdiff_t first) {
    return std::ranges::all_of(bytes | std::views::drop(first) | std::views::stride(2),
                               [](unsigned char byte) { return byte < 0x20; });
  };
  std::string zeros;  // of the first four bytes
  for (const char byte : bytes.substr(0, 4)) zeros += byte == '\0' ? '0' : '-';
  const std::string_view marked = bytes.substr(zeros == "00--" ? 2 : 0);
  return marked.starts_with("\xff\xfe") || marked.starts_with("\xfe\xff") || zeros == "0-0-" ||
         zeros == "-0-0" || zeros == "000-" || zeros == "-000" || small_at(0) || small_at(1);
}

// Whether an editor would show it as text. Random bytes of a secret's length nearly never are.
bool looks_like_text(std::string bytes) {
  if (is_wide_text(bytes)) return true;
  std::erase_if(bytes, [](char c) { return c == '\0' || c == '\r' || c == '\x1a'; });
  return is_readable(bytes);
}

// Text counts without trailing blanks, and random bytes without line ends behind them.
// Safety: text is never taken as random bytes. It would silently be another secret than the same
// text in a clean file.
Result<std::string> secret_of(const std::string& bytes) {
  const Result<std::string> text = decode_written_text(bytes);
  if (text && is_readable(*text)) return std::string(without_trailing_blanks(*text));
  if (is_blank_secret(bytes) || !looks_like_text(bytes))
    return bytes.substr(0, bytes.find_last_not_of("\r\n") + 1);
  return fail(Code::invalid_argument,
              std::string(text ? "the file is UTF-16, or has control characters: save it as UTF-8"
                               : text.error().what) +
                  ". If the peer secrets then differ, restart all members together with that file");
}

// Editors save letters beyond ASCII in several ways. Random bytes nearly always hold controls, too.
bool looks_ambiguous(std::string_view secret) {
  const auto beyond = [](char c) { return static_cast<unsigned char>(c) >= 0x80; };
  const auto control = [](char c) { return static_cast<unsigned char>(c) < 0x20; };
  return std::ranges::any_of(secret, beyond) && std::ranges::none_of(secret, control);
}

// Whether any user of the machine can open the file. Containers get their secrets on read-only
// mounts, with a mode that says nothing about the host and often cannot be chosen.
bool is_exposed_secret(const std::string& path, const struct stat& status) {
  if (!S_ISREG(status.st_mode) || (status.st_mode & (S_IROTH | S_IWOTH)) == 0) return false;
  struct statvfs mount = {};
  if (::statvfs(path.c_str(), &mount) != 0 || (mount.f_flag & ST_RDONLY) != 0) return false;
  std::error_code error;
  for (auto at = std::filesystem::canonical(path, error); at.has_relative_path();) {
    at = at.parent_path();
    struct stat folder = {};
    if (::stat(at.c_str(), &folder) != 0 || (folder.st_mode & S_IXOTH) == 0) return false;
  }
  return !error;
}

}  // namespace

HmacAuthenticator::HmacAuthenticator(std::string secret) : secret_(std::move(secret)) {}

HmacAuthenticator::~HmacAuthenticator() {
  OPENSSL_cleanse(secret_.data(), secret_.size());
}

Result<HmacAuthenticator::Loaded> HmacAuthenticator::load(const std::string& path) {
  Result<std::string> bytes = platform::posix::read_written_bytes(path, 2 * secret_bytes_max + 16);
  if (!bytes) return tl::unexpected(bytes.error());
  Result<std::string> read = secret_of(*bytes);
  OPENSSL_cleanse(bytes->data(), bytes->size());
  if (!read) return tl::unexpected(read.error());
  std::string& secret = *read;
  if (secret.size() < secret_bytes_min) {
    return fail(Code::invalid_argument, "the secret must be at least 16 bytes long", secret.size());
  }
  if (is_blank_secret(secret)) {
    return fail(Code::invalid_argument, "the secret has only white space or zero bytes");
  }
  if (secret.size() > secret_bytes_max) {
    return fail(Code::invalid_argument, "the secret is longer than 4096 bytes", secret.size());
  }
  Loaded loaded;
  if (looks_ambiguous(secret)) {
    loaded.warnings.push_back(
        "the peer secret " + path +
        " contains non-ASCII characters, which editors encode in different ways: if peer "
        "authentication fails, use only ASCII letters and digits");
  }
  loaded.authenticator = std::make_unique<HmacAuthenticator>(std::move(secret));
  struct stat status = {};
  const int stated = ::stat(path.c_str(), &status);
  if (stated == 0 && is_exposed_secret(path, status)) {
    return fail(Code::permission_denied,
                "every user of this machine has access to the secret: chmod it to 0600 or 0640");
  }
  if (stated == 0 && (status.st_mode & (S_IRWXG | S_IRWXO) & ~mode_t{S_IRGRP}) != 0) {
    loaded.warnings.push_back("the peer secret " + path +
                              " is accessible to other users: chmod it to 0600 or 0640");
  }
  return loaded;
}

Digest HmacAuthenticator::mac(std::string_view message) const {
  return crypto::hmac_sha256(secret_, message);
}

bool HmacAuthenticator::equal(const Digest& a, const Digest& b) const {
  return ::CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace aspen::net::tls
