#include "operator/kube/packed_object.h"

#include <zlib.h>
#include <iterator>
#include <utility>

#include "node/base/assert.h"
#include "node/base/text.h"
#include "operator/kube/fields.h"

namespace aspen::kube {
namespace {

NamespacedName cluster_of(const ApiResource& resource, const Json& object) {
  const std::string space = text_field(object, {"metadata", "namespace"});
  if (resource == resources::aspen_backups || resource == resources::aspen_clients) {
    const std::string other = text_field(object, {"spec", "clusterNamespace"});
    return {other.empty() ? space : other, text_field(object, {"spec", "cluster"})};
  }
  const bool runs_aspenctl = resource == resources::jobs || resource == resources::job_pods ||
                             resource == resources::deployments;
  return {space,
          text_field(object, {"metadata", "labels",
                              runs_aspenctl ? "app.kubernetes.io/instance" : cluster_label})};
}

// Managed fields are half of many objects, and pod specs are most of the rest.
void strip(const ApiResource& resource, Json& object) {
  if (const auto metadata = object.find("metadata");
      metadata != object.end() && metadata->is_object()) {
    metadata->erase("managedFields");
  }
  const auto spec = object.find("spec");
  const bool has_pod_spec = resource.plural == resources::pods.plural ||
                            resource == resources::jobs || resource == resources::deployments;
  if (!has_pod_spec || spec == object.end() || !spec->is_object()) return;
  const std::size_t containers = spec->value("containers", Json::array()).size();
  Json volume_names;
  for (const Json& volume : spec->value("volumes", Json::array()))
    volume_names.push_back({{"name", text_field(volume, {"name"})}});
  for (auto each = spec->begin(); each != spec->end();) {
    each = each->is_structured() ? spec->erase(each) : std::next(each);
  }
  if (resource == resources::pods && !volume_names.is_null())
    (*spec)["volumes"] = std::move(volume_names);
  // Their number shows a sidecar.
  if (resource == resources::job_pods) (*spec)["containers"] = Json::array_t(containers);
}

}  // namespace

std::optional<std::uint64_t> parse_resource_version(std::string_view text) {
  return parse_number<std::uint64_t>(text);
}

PackedObject::PackedObject(const ApiResource& resource, Json object) {
  strip(resource, object);
  const std::vector<std::uint8_t> plain = Json::to_msgpack(object);
  Data data{namespaced_name(object), cluster_of(resource, object),
            parse_resource_version(version_of(object)), plain.size()};
  uLongf size = ::compressBound(plain.size());
  std::vector<std::uint8_t> packed(size);
  const int result = ::compress2(packed.data(), &size, plain.data(), plain.size(), Z_BEST_SPEED);
  ASPEN_ASSERT(result == Z_OK);
  data.bytes.assign(packed.data(), packed.data() + size);
  data_ = std::make_shared<const Data>(std::move(data));
}

Object PackedObject::unpack() const {
  uLongf size = data_->plain_size;
  std::vector<std::uint8_t> plain(size);
  const int result = ::uncompress(plain.data(), &size, data_->bytes.data(), data_->bytes.size());
  ASPEN_ASSERT(result == Z_OK);
  Json object = Json::from_msgpack(plain, /*strict=*/true, /*allow_exceptions=*/false);
  ASPEN_ASSERT(!object.is_discarded());
  return std::make_shared<const Json>(std::move(object));
}

}  // namespace aspen::kube
