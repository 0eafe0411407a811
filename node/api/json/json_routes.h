// Where etcd's gateway has its methods: POST with the request as the body.
//
// Thread: any.
#pragma once

#include <span>
#include <string_view>

namespace aspen::api::json {

struct JsonRoute {
  std::string_view path;
  std::string_view service;  // with its package
  std::string_view method;
};

// A method may have more than one.
[[nodiscard]] std::span<const JsonRoute> json_routes() noexcept;

}  // namespace aspen::api::json
