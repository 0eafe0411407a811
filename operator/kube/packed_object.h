// An object as a cache keeps it: without the fields that no reconciler reads, and as compressed
// MessagePack, which takes a small fraction of the memory of parsed JSON. A value; copies share the
// bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operator/kube/names.h"

namespace aspen::kube {

using Json = nlohmann::json;
using Object = std::shared_ptr<const Json>;

// The label that says which cluster an object is part of.
inline constexpr const char* cluster_label = "aspen.io/cluster";

// Resource versions compare as integers. Null if it is none.
[[nodiscard]] std::optional<std::uint64_t> parse_resource_version(std::string_view text);

class PackedObject {
 public:
  PackedObject(const ApiResource& resource, Json object);

  [[nodiscard]] Object unpack() const;
  // The name is empty if the JSON was no object of Kubernetes.
  [[nodiscard]] const NamespacedName& name() const noexcept { return data_->name; }
  // The AspenCluster that it is part of or refers to; the name is empty if there is none.
  [[nodiscard]] const NamespacedName& cluster() const noexcept { return data_->cluster; }
  [[nodiscard]] std::optional<std::uint64_t> version() const noexcept { return data_->version; }

 private:
  struct Data {
    NamespacedName name;
    NamespacedName cluster;
    std::optional<std::uint64_t> version;
    std::size_t plain_size = 0;
    std::vector<std::uint8_t> bytes{};
  };
  std::shared_ptr<const Data> data_;
};

}  // namespace aspen::kube
