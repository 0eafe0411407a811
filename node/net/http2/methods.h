// What a server carries: methods by their path, as gRPC and etcd's gateway have it, and pages.
//
// Owner: the server. Thread: any; it never changes.
#pragma once

#include <google/protobuf/descriptor.h>

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "node/api/services/served_method.h"
#include "node/net/http/pages.h"

namespace aspen::net::http2 {

// A method that can be called in JSON.
struct JsonMethod {
  services::ServedMethod* served = nullptr;
  const google::protobuf::Descriptor* request = nullptr;
  const google::protobuf::Descriptor* answer = nullptr;
};

class Methods {
 public:
  // They outlive this. `pages`: null if there are none.
  explicit Methods(const std::vector<std::unique_ptr<services::ServedMethod>>& methods,
                   const PageSources* pages = nullptr);

  // Null if there is none.
  [[nodiscard]] services::ServedMethod* find(std::string_view path) const {
    const auto found = by_path_.find(path);
    return found == by_path_.end() ? nullptr : found->second;
  }
  [[nodiscard]] const JsonMethod* find_json(std::string_view path) const {
    const auto found = by_json_path_.find(path);
    return found == by_json_path_.end() ? nullptr : &found->second;
  }
  [[nodiscard]] const PageSources* pages() const noexcept { return pages_; }

 private:
  struct Hash : std::hash<std::string_view> {
    using is_transparent = void;
  };
  template <class Value>
  using ByPath = std::unordered_map<std::string, Value, Hash, std::equal_to<>>;

  ByPath<services::ServedMethod*> by_path_;
  ByPath<JsonMethod> by_json_path_;
  const PageSources* pages_;
};

}  // namespace aspen::net::http2
