#include "node/cli/cluster/join_meter.h"

#include <chrono>
#include <memory>

namespace aspen::cli {
namespace {

class JoinMeter {
 public:
  JoinMeter(client::Options cluster, backup::Meter meter)
      : options_(std::move(cluster)), meter_(std::move(meter)) {
    options_.timeout = std::chrono::milliseconds(500);
  }

  void operator()(client::Client& cluster, const aspen::v1::Member& member) {
    if (!learner_ && !connect(member)) return;
    const auto state = learner_->state(0);
    if (!state || state->node_id() != member.node_id()) return;
    if (state->has_snapshot()) {
      const auto& snapshot = state->snapshot();
      meter_({"receiving snapshot", snapshot.received_bytes(), snapshot.size_bytes()});
      return;
    }
    const auto own = learner_->metrics(0);
    const auto goal = cluster.metrics(0, options_.timeout);
    if (!own || !goal) return;
    meter_({"catching up", own->applied().index(), goal->commit().index(),
            backup::Measure::Unit::entries});
  }

 private:
  bool connect(const aspen::v1::Member& member) {
    if (member.client_addresses().empty()) return false;
    const bool https = options_.endpoints.front().starts_with("https://");
    client::Options options = options_;
    options.endpoints = {(https ? "https://" : "") + member.client_addresses(0)};
    auto created = client::Client::create(options);
    if (created) learner_ = std::move(*created);
    return created.has_value();
  }

  client::Options options_;
  backup::Meter meter_;
  std::shared_ptr<client::Client> learner_;
};

}  // namespace

LearnerObserver join_meter(const client::Options& cluster, const backup::Meter& meter) {
  if (!meter) return [](client::Client&, const aspen::v1::Member&) {};
  return JoinMeter(cluster, meter);
}

}  // namespace aspen::cli
