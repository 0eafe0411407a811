// A cluster of one member with a ClientReconciler, on an API server in memory.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "node/auth/rights.h"
#include "operator/control/client_reconciler.h"
#include "tests/operator/control/pass_world.h"

namespace aspen::control {

class ClientReconcilerTest : public testing::Test {
 protected:
  ClientReconcilerTest() { world_.form(1); }

  void ask(const std::string& space, const std::string& name, Json spec) {
    spec["cluster"] = "c";
    world_.kube.put(resources::aspen_clients,
                    {{"metadata", {{"namespace", space}, {"name", name}}}, {"spec", spec}});
  }
  void ask_full(const std::string& space, const std::string& name, Json spec = Json::object()) {
    spec["fullAccess"] = true;
    spec["clusterNamespace"] = "blue";
    ask(space, name, spec);
  }
  void edit_client(const std::string& space, const std::string& name, const char* patch) {
    Json client = world_.kube.get(resources::aspen_clients, {space, name});
    client.merge_patch(Json::parse(patch));
    world_.kube.put(resources::aspen_clients, client);
  }
  // A client with its Secret and status, as release 0.5.0 left them.
  void inherit(const std::string& name) {
    ask_full("blue", name);
    ASSERT_TRUE(look_at("blue", name).ready);
    edit_client("blue", name, R"({"spec": {"fullAccess": null}, "status": {"access": null}})");
  }
  void reconcile() {
    world_.look();
    result_ = reconciler_.reconcile(world_.key, world_.source.get_token());
  }
  // The status of the client after a reconcile.
  api::Client::Status look_at(const std::string& space, const std::string& name) {
    reconcile();
    return api::decode_client(world_.kube.get(resources::aspen_clients, {space, name}))->status;
  }
  [[nodiscard]] Json secret(const std::string& space, const std::string& name) const {
    return world_.kube.get(resources::secrets, {space, name});
  }

  // Of the user, in the cluster.
  [[nodiscard]] bool may(const std::string& user, auth::Mode mode, const std::string& key) const {
    const auth::Caller caller{false, user};
    const auto rights = auth::Rights::of(world_.nodes.policy, &caller);
    return rights && rights->covers(mode, {key, {}});
  }
  // The number of keys that the user's roles limit it to; 0: none.
  [[nodiscard]] std::uint64_t max_keys(const std::string& user) const {
    std::uint64_t keys = 0;
    for (const std::string& role : world_.nodes.policy.user(user)->roles)
      keys += world_.nodes.policy.role(role)->limits.keys;
    return keys;
  }
  void allow_rules(const char* rules) {
    world_.ask_for(1, {{"clientNamespaces", {"*"}}, {"auth", {{"allow", Json::parse(rules)}}}});
  }
  void allow(Json auth = Json::object()) {
    auth["allow"] = Json::parse(R"([
        {"namespaces": ["*"], "prefix": "/{namespace}/", "access": "ReadWrite"},
        {"namespaces": ["green"], "prefix": "/common/", "access": "Read"}])");
    world_.ask_for(1, {{"clientNamespaces", {"green", "red"}}, {"auth", auth}});
  }
  void ask_access(const std::string& space, const std::string& name,
                  const std::map<std::string, std::string>& access) {
    Json spec = {{"clusterNamespace", "blue"}, {"serviceAccountName", "app"}};
    for (const auto& [prefix, mode] : access) {
      spec["access"].push_back({{"prefix", prefix}, {"access", mode}});
    }
    ask(space, name, spec);
  }

  PassWorld world_;
  ClientReconciler reconciler_{world_.ports()};
  ReconcileResult result_;
};

}  // namespace aspen::control
