#include "node/net/http2/status_fields.h"

#include <utility>

namespace aspen::net::http2 {

void Fields::add(std::string_view name, std::string_view value) {
  // nghttp2 takes the memory as writable, and does not write.
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  fields_.push_back({bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
}

void Fields::add_text(std::string_view name, std::string value) {
  texts_.push_back(std::move(value));
  add(name, texts_.back());
}

void Fields::add(const pipeline::Status& status) {
  if (status.code == pipeline::StatusCode::ok) {
    add("grpc-status", "0");
  } else {
    add_text("grpc-status", std::to_string(static_cast<unsigned>(status.code)));
  }
  if (!status.text.empty()) add_text("grpc-message", percent_encoded(status.text));
  for (const auto& [name, value] : status.metadata) add(name, value);
}

std::string percent_encoded(std::string_view text) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string encoded;
  encoded.reserve(text.size());
  for (const char c : text) {
    if (c >= ' ' && c <= '~' && c != '%') {
      encoded.push_back(c);
      continue;
    }
    const auto byte = static_cast<unsigned char>(c);
    encoded.append({'%', digits[byte >> 4U], digits[byte & 15U]});
  }
  return encoded;
}

}  // namespace aspen::net::http2
