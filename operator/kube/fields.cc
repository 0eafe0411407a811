#include "operator/kube/fields.h"

namespace aspen::kube {

NamespacedName namespaced_name(const Json& object) {
  return {text_field(object, {"metadata", "namespace"}), text_field(object, {"metadata", "name"})};
}

std::string version_of(const Json& object) {
  return text_field(object, {"metadata", "resourceVersion"});
}

std::string uid_of(const Json& object) {
  return text_field(object, {"metadata", "uid"});
}

std::string annotation_of(const Json& object, std::string_view name) {
  return text_field(object, {"metadata", "annotations", name});
}

bool is_deleting(const Json& object) {
  return field(object, {"metadata", "deletionTimestamp"}) != nullptr;
}

std::optional<std::int64_t> number_field(const Json& object, Path path) {
  const Json* found = field(object, path);
  if (found == nullptr || !found->is_number_integer()) return std::nullopt;
  return found->get<std::int64_t>();
}

bool is_true(const Json& object, Path path) {
  const Json* found = field(object, path);
  return found != nullptr && found->is_boolean() && found->get<bool>();
}

std::string to_text(const Json& value) {
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace aspen::kube
