#include "node/backup/age/header.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "node/base/assert.h"
#include "node/base/base64.h"
#include "node/crypto/sha256.h"

namespace aspen::backup::age {
namespace {

constexpr std::string_view stanza_mark = "-> ";
constexpr std::string_view end_mark = "---";
constexpr std::string_view own_kind = "X25519 ";
constexpr std::string_view purpose = "age-encryption.org/v1/X25519";
constexpr std::size_t line_digits = 64;  // a shorter line ends a stanza's body

constexpr Error malformed{Code::corrupt, "the encryption header is damaged or truncated"};

constexpr std::size_t code_at = end_mark.size() + 1;  // in the last line

std::string base64(std::string_view bytes) {
  std::string text = encode_base64(bytes);
  while (text.ends_with('=')) text.pop_back();
  return text;
}

Key wrapping_key(const Key& shared, const Key& passing, const Key& reader) {
  return derive(view(shared), std::string(view(passing)) + std::string(view(reader)), purpose);
}

Key code_of(const FileKey& key, std::string_view text) {
  return crypto::hmac_sha256(view(derive(view(key), {}, "header")), text);
}

// What a reader finds: who it is for, and what was sealed for him.
struct Stanza {
  std::string_view words;  // behind the mark
  std::string body;
};

struct Parsed {
  std::vector<Stanza> stanzas;
  std::string_view coded;  // what the code is of
  std::string code;
  std::size_t size_bytes = 0;
};

class Lines {
 public:
  explicit Lines(std::string_view text) : text_(text) {}

  [[nodiscard]] std::optional<std::string_view> next() {
    const std::size_t end = text_.find('\n', at_);
    if (end == std::string_view::npos) return std::nullopt;
    const std::string_view line = text_.substr(at_, end - at_);
    at_ = end + 1;
    return line;
  }
  [[nodiscard]] std::size_t at() const noexcept { return at_; }

 private:
  const std::string_view text_;
  std::size_t at_ = 0;
};

std::optional<Stanza> read_stanza(std::string_view words, Lines& lines) {
  Stanza stanza{words, {}};
  std::string coded;
  while (true) {
    const auto line = lines.next();
    if (!line || line->size() > line_digits) return std::nullopt;
    coded += *line;
    if (line->size() < line_digits) break;
  }
  auto body = decode_base64(coded, Base64Syntax::lenient);
  if (!body) return std::nullopt;
  stanza.body = *std::move(body);
  return stanza;
}

std::optional<Parsed> parse(std::string_view text) {
  text = text.substr(0, header_bytes_max);
  if (!text.starts_with(first_line)) return std::nullopt;
  Lines lines(text);
  ASPEN_MAYBE(lines.next().has_value());
  Parsed parsed;
  while (true) {
    const std::size_t begin = lines.at();
    const auto line = lines.next();
    if (!line) return std::nullopt;
    if (line->starts_with(stanza_mark)) {
      auto stanza = read_stanza(line->substr(stanza_mark.size()), lines);
      if (!stanza) return std::nullopt;
      parsed.stanzas.push_back(*std::move(stanza));
      continue;
    }
    if (!line->starts_with(end_mark)) return std::nullopt;
    auto code = decode_base64(line->substr(std::min(line->size(), code_at)), Base64Syntax::lenient);
    const bool sound =
        code && code->size() == key_bytes && *line == std::string(end_mark) + " " + base64(*code);
    if (!sound) return std::nullopt;
    parsed.coded = text.substr(0, begin + end_mark.size());
    parsed.code = *std::move(code);
    parsed.size_bytes = lines.at();
    return parsed;
  }
}

std::optional<FileKey> open_stanza(const Stanza& stanza, const Key& secret) {
  if (!stanza.words.starts_with(own_kind)) return std::nullopt;
  const auto passing = decode_base64(stanza.words.substr(own_kind.size()), Base64Syntax::lenient);
  if (!passing || passing->size() != key_bytes) return std::nullopt;
  const Key other = key_of(*passing);
  const auto shared = agree(secret, other);
  if (!shared) return std::nullopt;
  const auto found = unseal(wrapping_key(*shared, other, public_key_of(secret)), {}, stanza.body);
  FileKey key;
  if (!found || found->size() != key.size()) return std::nullopt;
  std::ranges::copy(*found, key.begin());
  return key;
}

Result<Header> checked(const Parsed& parsed, const FileKey& key) {
  if (view(code_of(key, parsed.coded)) != parsed.code) return tl::unexpected<Error>(malformed);
  return Header{key, parsed.size_bytes};
}

}  // namespace

std::string_view view(const FileKey& key) noexcept {
  return {reinterpret_cast<const char*>(key.data()), key.size()};
}

std::string write_header(const FileKey& key, const std::vector<Key>& readers, Entropy& entropy) {
  ASPEN_ASSERT(!readers.empty());
  std::string text(first_line);
  for (const Key& reader : readers) {
    Key secret;
    entropy.fill(std::as_writable_bytes(std::span(secret)));
    const auto shared = agree(secret, reader);
    ASPEN_ASSERT(shared.has_value());  // parse_keys() lets no other reader through
    const Key passing = public_key_of(secret);
    std::string body;
    seal(wrapping_key(*shared, passing, reader), {}, view(key), body);
    text.append(stanza_mark).append(own_kind).append(base64(view(passing))).append("\n");
    text.append(base64(body)).append("\n");
  }
  text += end_mark;
  const Key code = code_of(key, text);
  text.append(" ").append(base64(view(code))).append("\n");
  ASPEN_ASSERT(text.size() <= header_bytes_max);
  return text;
}

Result<Header> read_header(std::string_view text, const std::vector<Key>& secret) {
  const auto parsed = parse(text);
  if (!parsed) return tl::unexpected<Error>(malformed);
  for (const Stanza& stanza : parsed->stanzas) {
    for (const Key& each : secret) {
      if (const auto key = open_stanza(stanza, each)) return checked(*parsed, *key);
    }
  }
  return fail(Code::unauthenticated, secret.empty()
                                         ? "the file is encrypted, but no secret key is configured"
                                         : "the file is encrypted for another key");
}

Result<Header> read_header(std::string_view text, const FileKey& key) {
  const auto parsed = parse(text);
  return parsed ? checked(*parsed, key) : tl::unexpected<Error>(malformed);
}

}  // namespace aspen::backup::age
