// A status as gRPC writes it into the trailers of an answer.
//
// Thread: any.
#pragma once

#include <nghttp2/nghttp2.h>

#include <list>
#include <string>
#include <string_view>
#include <vector>

#include "node/api/pipeline/status.h"

namespace aspen::net::http2 {

// Fields in the form that nghttp2 takes; it copies them when they are submitted.
class Fields {
 public:
  // Both outlive the fields.
  void add(std::string_view name, std::string_view value);
  // Keeps `value`.
  void add_text(std::string_view name, std::string value);
  // grpc-status, grpc-message and the metadata, which outlives the fields.
  void add(const pipeline::Status& status);

  [[nodiscard]] const nghttp2_nv* data() const noexcept { return fields_.data(); }
  [[nodiscard]] std::size_t size() const noexcept { return fields_.size(); }

 private:
  std::vector<nghttp2_nv> fields_;
  std::list<std::string> texts_;
};

// grpc-message: everything but readable ASCII, and the percent sign, becomes %XX.
[[nodiscard]] std::string percent_encoded(std::string_view text);

}  // namespace aspen::net::http2
