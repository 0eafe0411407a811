// Fields of JSON that others wrote: absent and of another type is the same, and nothing throws.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "operator/api/json_text.h"
#include "operator/kube/names.h"

namespace aspen::kube {

using api::field;
using api::list_field;
using api::parse_json;
using api::Path;
using api::text_field;
using Json = nlohmann::json;

// That of an object of Kubernetes; empty if it has none.
[[nodiscard]] std::string version_of(const Json& object);
[[nodiscard]] std::string uid_of(const Json& object);
[[nodiscard]] std::string annotation_of(const Json& object, std::string_view name);
// Whether it has a deletionTimestamp.
[[nodiscard]] bool is_deleting(const Json& object);
[[nodiscard]] NamespacedName namespaced_name(const Json& object);
[[nodiscard]] std::optional<std::int64_t> number_field(const Json& object, Path path);
[[nodiscard]] bool is_true(const Json& object, Path path);
// Never fails: what is no UTF-8 is replaced.
[[nodiscard]] std::string to_text(const Json& value);

}  // namespace aspen::kube
