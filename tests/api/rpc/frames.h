// Frames of HTTP/2 byte by byte, as no library would send them.
#pragma once

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace aspen::net::http {

inline constexpr std::string_view client_preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

struct FrameHead {
  std::uint8_t type = NGHTTP2_DATA;
  std::uint8_t flags = NGHTTP2_FLAG_NONE;
  std::uint32_t stream = 0;
};

inline std::string big_endian(std::uint32_t number, std::size_t size_bytes) {
  std::string text(size_bytes, '\0');
  for (std::size_t i = size_bytes; i > 0; number >>= 8U) {
    text[--i] = static_cast<char>(number & 0xffU);
  }
  return text;
}

inline std::string frame(const FrameHead& head, std::string_view payload = {}) {
  std::string text = big_endian(static_cast<std::uint32_t>(payload.size()), 3);
  text.push_back(static_cast<char>(head.type));
  text.push_back(static_cast<char>(head.flags));
  return text.append(big_endian(head.stream, 4)).append(payload);
}

// In a head; both are shorter than 127 bytes.
inline std::string field(std::string_view name, std::string_view value) {
  std::string text(1, '\0');  // spelled out, and not kept for later heads
  for (const std::string_view part : {name, value}) {
    text.push_back(static_cast<char>(part.size()));
    text.append(part);
  }
  return text;
}

// Of a call of gRPC.
inline std::string request_fields(std::string_view path) {
  return field(":method", "POST") + field(":scheme", "http") + field(":authority", "a") +
         field(":path", path) + field("content-type", "application/grpc");
}

}  // namespace aspen::net::http
