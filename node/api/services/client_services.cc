#include "node/api/services/client_services.h"

#include <google/protobuf/descriptor.h>

#include <chrono>
#include <iterator>
#include <set>
#include <utility>

#include "node/api/services/background.h"
#include "node/api/services/open_streams.h"
#include "node/api/services/tables.h"
#include "node/base/assert.h"

namespace aspen::services {
namespace {

constexpr Duration look_interval = std::chrono::milliseconds(250);

const std::vector<std::string>& service_names() {
  static const std::vector<std::string> names{
      "etcdserverpb.KV",   "etcdserverpb.Cluster",  "etcdserverpb.Maintenance",
      "etcdserverpb.Auth", "etcdserverpb.Watch",    "etcdserverpb.Lease",
      "v3lockpb.Lock",     "v3electionpb.Election", "aspen.v1.Cluster",
      "aspen.v1.Actors"};
  return names;
}

pipeline::Shape shape_of(const google::protobuf::MethodDescriptor& method) {
  if (method.client_streaming()) return pipeline::Shape::bidi;
  return method.server_streaming() ? pipeline::Shape::server_stream : pipeline::Shape::unary;
}

// What the services declare and no row serves.
pipeline::MethodTable unserved_methods(const pipeline::MethodTable& served) {
  std::set<std::string> paths;
  for (const pipeline::Method& method : served) paths.insert(path_of(method.name));
  pipeline::MethodTable unserved;
  for (const std::string& name : service_names()) {
    const auto* service =
        google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(name);
    ASPEN_ASSERT(service != nullptr);
    for (int i = 0; i < service->method_count(); ++i) {
      pipeline::Method method{{name, service->method(i)->name()}, shape_of(*service->method(i))};
      if (!paths.contains(path_of(method.name))) unserved.push_back(std::move(method));
    }
  }
  return unserved;
}

std::vector<std::string> services_of(const pipeline::MethodTable& table) {
  std::set<std::string> names;
  for (const pipeline::Method& method : table) names.insert(method.name.service);
  return {names.begin(), names.end()};
}

void append(pipeline::MethodTable& table, pipeline::MethodTable&& more) {
  std::move(more.begin(), more.end(), std::back_inserter(table));
}

}  // namespace

struct ClientServices::State {
  State(const Options& options, const Ports& ports)
      : streams(ports.service),
        shared{ports.service, ports.clock, AnswerBudget(options.answers_bytes_max), streams},
        background(look_interval) {
    for (pipeline::Method& method : table(options, ports)) {
      MethodMetrics metrics(ports.telemetry, method);
      methods.push_back(std::make_unique<ServedMethod>(
          ServedMethod{std::move(method), std::move(metrics), shared}));
    }
  }

  pipeline::MethodTable table(const Options& options, const Ports& ports) {
    pipeline::Service& service = ports.service;
    const wire::Schemes schemes{ports.certificates != nullptr ? "https://" : "http://",
                                ports.peer_certificates != nullptr ? "https://" : "http://"};
    pipeline::MethodTable all = etcd_kv_methods(service);
    append(all, etcd_cluster_methods(service, schemes));
    append(all, etcd_maintenance_methods(service, background));
    append(all, etcd_watch_methods(service));
    append(all, etcd_lease_methods(service));
    append(all, etcd_lock_methods(service));
    append(all, etcd_election_methods(service));
    append(all, etcd_auth_methods(service));
    append(all, aspen_cluster_methods({service, ports.clock, background, options.version,
                                       ports.certificates, ports.peer_certificates,
                                       ports.on_drained, ports.disk}));
    append(all, aspen_actors_methods({service, ports.clock, ports.actors}));
    append(all, health_methods({service, background, stopping, service_names()}));
    append(all, unserved_methods(all));
    if (options.reflection == Reflection::on) append(all, reflection_methods(services_of(all)));
    return all;
  }

  std::atomic<bool> stopping{false};
  OpenStreams streams;
  Shared shared;
  std::vector<std::unique_ptr<ServedMethod>> methods;
  Background background;  // last: its thread ends before what it works for
};

ClientServices::ClientServices(const Options& options, Ports ports)
    : state_(std::make_unique<State>(options, ports)) {}

ClientServices::~ClientServices() = default;

const std::vector<std::unique_ptr<ServedMethod>>& ClientServices::methods() const noexcept {
  return state_->methods;
}

void ClientServices::stop() {
  state_->stopping = true;
  state_->streams.end_all();
}

}  // namespace aspen::services
