// NodeControl::report() for a test that waits for it.
#pragma once

#include <future>
#include <memory>
#include <utility>
#include <vector>

#include "operator/port/node_control.h"

namespace aspen {

inline std::vector<api::NodeReport> await_reports(NodeControl& control, const NodeTargets& targets,
                                                  Duration deadline) {
  const auto promise = std::make_shared<std::promise<std::vector<api::NodeReport>>>();
  auto future = promise->get_future();
  control.report(targets, deadline, ReportLane::healthy,
                 [promise](auto reports) { promise->set_value(std::move(reports)); });
  return future.get();
}

}  // namespace aspen
