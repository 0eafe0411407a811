#include "node/net/http2/methods.h"

#include "node/api/json/json_routes.h"
#include "node/base/assert.h"

namespace aspen::net::http2 {

Methods::Methods(const std::vector<std::unique_ptr<services::ServedMethod>>& methods,
                 const PageSources* pages)
    : pages_(pages) {
  for (const auto& method : methods) by_path_.emplace(path_of(method->method.name), method.get());
  const auto* schemas = google::protobuf::DescriptorPool::generated_pool();
  for (const api::json::JsonRoute& route : api::json::json_routes()) {
    const pipeline::MethodName name{std::string(route.service), std::string(route.method)};
    services::ServedMethod* served = find(path_of(name));
    if (served == nullptr) continue;
    const auto* method = schemas->FindMethodByName(name.service + "." + name.method);
    ASPEN_ASSERT(method != nullptr);
    by_json_path_.emplace(route.path,
                          JsonMethod{served, method->input_type(), method->output_type()});
  }
}

}  // namespace aspen::net::http2
