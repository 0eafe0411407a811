// What `kubectl describe` tells of a cluster: events about its resource.
//
// Owner: the pass; the recorder outlives it.
#pragma once

#include <string>

#include "operator/control/kube.h"

namespace aspen::control {

class ClusterEvents {
 public:
  // `resource`: the AspenCluster as the server gave it.
  ClusterEvents(EventRecorder& recorder, const Json& resource)
      : recorder_(recorder), about_(ObjectReference::of(resource)) {}

  // Precondition: reason and action are not empty.
  void tell(const std::string& reason, const std::string& action, const std::string& note) {
    recorder_.record({EventType::normal, reason, action, note, about_});
  }
  void warn(const std::string& reason, const std::string& action, const std::string& note) {
    recorder_.record({EventType::warning, reason, action, note, about_});
  }

 private:
  EventRecorder& recorder_;
  ObjectReference about_;
};

}  // namespace aspen::control
