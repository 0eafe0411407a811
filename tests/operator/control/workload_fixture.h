// A cluster of three members with volumes of 10Gi, for tests of its StatefulSet and its claims.
#pragma once

#include <gtest/gtest.h>

#include <cstddef>
#include <optional>
#include <string>

#include "node/base/timestamp.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {

class WorkloadTest : public testing::Test {
 protected:
  WorkloadTest() {
    world_.form(3);
    for (int ordinal = 0; ordinal < 3; ++ordinal) enlarge(ordinal, "10Gi");
    // What a StatefulSet is made with, before anything is applied over it.
    world_.kube.fault = [this](const KubeRequest& request) -> std::optional<Result<KubeReply>> {
      if (request.method == KubeMethod::post && has(request.path, "/statefulsets")) {
        made_with_ = parse_json(request.body)->at("spec").at("replicas");
      }
      // The operator's cache of them follows those of all namespaces.
      const bool follows = request.path == "/api/v1/pods";
      if (follows && pods_are_behind_) return status_of(503, "ServiceUnavailable");
      return std::nullopt;
    };
  }

  static NamespacedName name_of(const std::string& name) { return {"blue", name}; }
  static std::string claim_name(int ordinal) { return "data-c-" + std::to_string(ordinal); }

  void enlarge(int ordinal, const std::string& size) {
    Json claim = world_.kube.get(resources::claims, name_of(claim_name(ordinal)));
    claim["spec"]["resources"]["requests"]["storage"] = size;
    world_.kube.put(resources::claims, claim);
  }
  [[nodiscard]] std::string size_of(int ordinal) const {
    return text_field(world_.kube.get(resources::claims, name_of(claim_name(ordinal))),
                      {"spec", "resources", "requests", "storage"});
  }
  void ask_for_size(const std::string& size) { world_.ask_for(3, {{"storage", {{"size", size}}}}); }
  [[nodiscard]] Json workload() const {
    return world_.kube.get(resources::stateful_sets, world_.key);
  }
  [[nodiscard]] std::string size_of_new() const {
    return text_field(workload()["spec"]["volumeClaimTemplates"][0],
                      {"spec", "resources", "requests", "storage"});
  }
  // As the garbage collector leaves pods, and the next StatefulSet's controller takes them over.
  void set_owner(const Json& owners) {
    for (int ordinal = 0; ordinal < 3; ++ordinal) set_owner_of(ordinal, owners);
  }
  void set_owner_of(int ordinal, const Json& owners) {
    Json pod = world_.kube.get(resources::pods, name_of("c-" + std::to_string(ordinal)));
    pod["metadata"]["ownerReferences"] = owners;
    world_.kube.put(resources::pods, pod);
  }
  void exchange_workload() {
    static_cast<void>(world_.pass());
    ASSERT_TRUE(workload().is_null());
    set_owner(Json::array());
    static_cast<void>(world_.pass());
    ASSERT_FALSE(workload().is_null());
    set_owner(Json::array({{{"kind", "StatefulSet"},
                            {"name", "c"},
                            {"uid", workload()["metadata"]["uid"]},
                            {"controller", true}}}));
    world_.control();
    for (int i = 0; i < 2; ++i) static_cast<void>(world_.pass());
  }
  void passes(int number = 2) {
    for (int i = 0; i < number; ++i) static_cast<void>(world_.pass());
  }
  [[nodiscard]] Json claim(int ordinal) const {
    return world_.kube.get(resources::claims, name_of(claim_name(ordinal)));
  }
  void edit_claim(int ordinal, const char* patch) {
    Json object = claim(ordinal);
    object.merge_patch(Json::parse(patch));
    world_.kube.put(resources::claims, object);
  }
  // Volumes of 10Gi that the storage has not expanded yet.
  void begin_expansion(const std::string& size) {
    for (int ordinal = 0; ordinal < 3; ++ordinal) {
      edit_claim(ordinal, R"({"status": {"capacity": {"storage": "10Gi"}}})");
    }
    passes();
    ask_for_size(size);
    exchange_workload();
  }
  void use_class(bool expands) {
    world_.kube.put(resources::storage_classes, {{"metadata", {{"name", "plain"}}},
                                                 {"provisioner", "example.com/disks"},
                                                 {"allowVolumeExpansion", expands}});
    for (int ordinal = 0; ordinal < 3; ++ordinal) {
      edit_claim(ordinal, R"({"spec": {"storageClassName": "plain"}})");
    }
  }
  void warn_about(const Json& object, const std::string& note) {
    world_.kube.put(resources::events, {{"metadata", {{"namespace", "blue"}, {"name", "warning"}}},
                                        {"regarding", {{"uid", object["metadata"]["uid"]}}},
                                        {"type", "Warning"},
                                        {"eventTime", timestamp()},
                                        {"note", note}});
  }
  [[nodiscard]] std::string timestamp() const {
    return time_text(world_.clock.wall().ns / 1'000'000'000);
  }
  [[nodiscard]] Json probe() const {
    return world_.kube.get(resources::claims, name_of("probe-c"));
  }
  void bind_probe() {
    Json object = probe();
    ASSERT_FALSE(object.is_null());
    object["spec"]["volumeName"] = "large";
    world_.kube.put(resources::claims, object);
  }
  [[nodiscard]] std::size_t claims_deleted() const {
    return count(world_.kube.writes(),
                 "DELETE /api/v1/namespaces/blue/persistentvolumeclaims/data");
  }
  [[nodiscard]] std::string degraded() const { return world_.condition("Degraded").message; }
  void exchange_operator() {
    world_.defaults = {"other/node", "9.9.9", 86'400, {"secret"}, "", std::nullopt};
    world_.begin_anew();
  }
  [[nodiscard]] std::size_t pods_ended() const {
    return count(world_.kube.writes(), "DELETE /api/v1/namespaces/blue/pods") +
           count(world_.kube.writes(), "/eviction");
  }

  PassWorld world_;
  Json made_with_;
  bool pods_are_behind_ = false;  // their cache stays as it is
};

}  // namespace aspen::control
