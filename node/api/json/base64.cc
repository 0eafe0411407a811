#include "node/api/json/base64.h"

#include <openssl/evp.h>

#include <algorithm>

#include "node/base/assert.h"

namespace aspen::api::json {
namespace {

constexpr std::size_t group_bytes = 3;
constexpr std::size_t group_digits = 4;

unsigned char* raw(char* text) {
  return reinterpret_cast<unsigned char*>(text);
}

const unsigned char* raw(const char* text) {
  return reinterpret_cast<const unsigned char*>(text);
}

}  // namespace

void append_base64(std::string_view bytes, std::string& output) {
  const std::size_t before = output.size();
  const std::size_t digits = (bytes.size() + group_bytes - 1) / group_bytes * group_digits;
  output.resize(before + digits + 1);  // OpenSSL writes a zero behind them
  const int written = ::EVP_EncodeBlock(raw(output.data() + before), raw(bytes.data()),
                                        static_cast<int>(bytes.size()));
  ASPEN_ASSERT(static_cast<std::size_t>(written) == digits);
  output.pop_back();
}

std::optional<std::string> decode_base64(std::string text) {
  std::erase_if(text, [](char c) { return c == '\r' || c == '\n'; });
  for (int i = 0; i < 2 && text.ends_with('='); ++i) text.pop_back();
  if (text.find_first_of("= \t") != std::string::npos) return std::nullopt;
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  const std::size_t padding = (group_digits - text.size() % group_digits) % group_digits;
  if (padding == group_digits - 1) return std::nullopt;
  text.append(padding, '=');
  std::string bytes(text.size() / group_digits * group_bytes, '\0');
  const int decoded =
      ::EVP_DecodeBlock(raw(bytes.data()), raw(text.data()), static_cast<int>(text.size()));
  if (decoded != static_cast<int>(bytes.size())) return std::nullopt;
  bytes.resize(bytes.size() - padding);
  return bytes;
}

}  // namespace aspen::api::json
