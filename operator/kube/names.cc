#include "operator/kube/names.h"

#include "node/base/assert.h"

namespace aspen::kube {

std::string to_string(const NamespacedName& name) {
  return name.space.empty() ? name.name : name.space + "/" + name.name;
}

std::string api_version(const ApiResource& resource) {
  std::string text(resource.group);
  if (!text.empty()) text += '/';
  return text.append(resource.version);
}

std::string path_of(const ApiResource& resource, const NamespacedName& name) {
  ASPEN_ASSERT(!resource.plural.empty());
  ASPEN_ASSERT(resource.scope == ResourceScope::namespaced || name.space.empty());
  std::string path = resource.group.empty() ? "/api/" : "/apis/";
  path += api_version(resource);
  if (!name.space.empty()) path += "/namespaces/" + name.space;
  path.append("/").append(resource.plural);
  if (!name.name.empty()) path += "/" + name.name;
  return path;
}

}  // namespace aspen::kube
