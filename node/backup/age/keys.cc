#include "node/backup/age/keys.h"

#include <algorithm>

#include "node/backup/age/bech32.h"
#include "node/base/assert.h"
#include "node/base/text.h"

namespace aspen::backup::age {
namespace {

constexpr std::string_view secret_word = "age-secret-key-";
constexpr std::string_view public_word = "age";
constexpr std::size_t readers_max = 256;  // each has a part of every file's header

// Whether somebody can have the secret one to it.
bool is_public_key(const Key& key) {
  constexpr Key any{1};
  return agree(any, key).has_value();
}

// False: the line is no key.
bool read_line(std::string_view line, Keys& keys) {
  const auto secret = decode_bech32(secret_word, line);
  const auto reader = secret ? std::nullopt : decode_bech32(public_word, line);
  const auto& found = secret ? secret : reader;
  if (!found || found->size() != key_bytes) return false;
  const Key key = key_of(*found);
  if (!secret && !is_public_key(key)) return false;
  if (secret) keys.secret.push_back(key);
  const Key readable_by = secret ? public_key_of(key) : key;
  if (std::ranges::find(keys.readers, readable_by) == keys.readers.end()) {
    keys.readers.push_back(readable_by);
  }
  return true;
}

}  // namespace

Result<Keys> parse_keys(std::string_view text) {
  Keys keys;
  for (std::uint64_t number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = trimmed(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.empty() || line.starts_with('#')) continue;
    if (!read_line(line, keys)) {
      return fail(Code::invalid_argument,
                  "invalid key: expected AGE-SECRET-KEY-1... or age1..., as written by `aspenctl "
                  "backup key`",
                  number);
    }
  }
  if (keys.readers.empty()) {
    return fail(Code::invalid_argument,
                "the file contains no key: generate one with `aspenctl backup key`");
  }
  if (keys.readers.size() > readers_max) {
    return fail(Code::invalid_argument, "the file has more than 256 keys");
  }
  return keys;
}

std::string make_key_file(Entropy& entropy) {
  Key secret;
  entropy.fill(std::as_writable_bytes(std::span(secret)));
  std::string spelt = encode_bech32(secret_word, view(secret));
  std::ranges::transform(spelt, spelt.begin(), [](char c) {
    return c >= 'a' && c <= 'z' ? static_cast<char>(c - ('a' - 'A')) : c;
  });
  ASPEN_ASSERT(spelt.starts_with("AGE-SECRET-KEY-1"));
  return "# public key: " + encode_bech32(public_word, view(public_key_of(secret))) + "\n" + spelt +
         "\n";
}

}  // namespace aspen::backup::age
