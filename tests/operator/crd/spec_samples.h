// Values for every field of an AspenCluster's spec, made from the CRD. The file is read as text:
// one field a line, deeper fields further in.
#pragma once

#include <string>
#include <vector>

#include "operator/api/aspen_cluster.h"

namespace aspen::api {

struct Line {
  std::size_t depth;
  std::string key;
  std::string value;
};
[[nodiscard]] std::vector<Line> lines_of_crd();

// Two valid specs that differ in the field at `path`, and set only its top-level field. They are
// null if there are no such values for the field.
struct FieldSample {
  std::string path;  // a JSON pointer
  Json before{};
  Json after{};
};
[[nodiscard]] const std::vector<FieldSample>& field_samples();

}  // namespace aspen::api
