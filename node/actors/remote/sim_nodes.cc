#include "node/actors/remote/sim_nodes.h"

#include <chrono>
#include <cstdio>
#include <utility>

#include "node/actors/runtime/failure_log.h"
#include "node/base/assert.h"

namespace aspen::remote {

SimNode::SimNode(actor::SimWorld& world, sim::SimNetwork& network, SimNodeOptions its_options)
    : setup(std::move(its_options)), world_(world), network_(network) {}

Result<void> SimNode::start() {
  crash();
  const std::string start = setup.node.name + std::to_string(++starts_);
  authenticator_ = std::make_unique<sim::ToyAuthenticator>(setup.secret);
  entropy_ = std::make_unique<sim::SimEntropy>(world_.split_prng(start));
  node_ = std::make_unique<Node>(
      NodeDeps{network_.host(setup.node.name), *authenticator_, *entropy_, *this, telemetry_},
      setup.node);
  actor::SystemOptions options = actor::with_failure_log(
      setup.system, [this](const std::string& line) { warn("actors", line, {}); });
  options.seed = world_.split_prng(start + "actors").next();
  system_ = std::make_unique<actor::SimSystem>(std::move(options), world_);
  Result<void> started = node_->start(*system_);
  if (started && setup.program) setup.program(*this);
  return started;
}

void SimNode::crash() {
  if (system_ != nullptr) system_->crash();
  system_.reset();
  node_.reset();
}

void SimNode::stop() {
  node().stop_hosting();
  system().stop();
  while (!system_->stopped()) world_.run_for(std::chrono::milliseconds(1));
  crash();
}

Node& SimNode::node() {
  ASPEN_ASSERT(running());
  return *node_;
}

actor::SimSystem& SimNode::system() {
  ASPEN_ASSERT(running());
  return *system_;
}

void SimNode::write(LogLevel level, std::string_view component, std::string_view message,
                    std::initializer_list<LogField> fields) {
  if (level >= LogLevel::warn && setup.on_log) setup.on_log(log_line(component, message, fields));
}

SimNodes::SimNodes(const SimNodesOptions& options)
    : print_log_(options.print_log),
      world_(options.seed),
      network_(
          [this](Duration delay, std::function<void()> run) {
            world_.schedule(world_.now() + delay, std::move(run));
          },
          world_.split_prng("network"), options.network) {}

SimNodes::~SimNodes() {
  for (auto& [name, node] : nodes_) node->crash();
}

SimNode& SimNodes::add(const std::string& name, SimNodeOptions options) {
  constexpr std::size_t contacts_max = 3;
  constexpr std::size_t log_lines_max = 10'000;
  options.on_log = [this, name, own = std::move(options.on_log)](const std::string& line) {
    if (log_.size() == log_lines_max) log_.pop_front();
    log_.push_back(name + ": " + line);
    if (print_log_) std::fprintf(stderr, "%s\n", log_.back().c_str());
    if (own) own(line);
  };
  options.node.name = name;
  options.node.address = name + ":7000";
  if (options.node.peers.empty()) options.node.peers = contacts_;
  if (contacts_.size() < contacts_max) contacts_.push_back(options.node.address);
  const auto [place, added] =
      nodes_.emplace(name, std::make_unique<SimNode>(world_, network_, std::move(options)));
  ASPEN_ASSERT(added);
  restart(name);
  return *place->second;
}

SimNode& SimNodes::operator[](const std::string& name) {
  const auto found = nodes_.find(name);
  ASPEN_ASSERT(found != nodes_.end());
  return *found->second;
}

void SimNodes::restart(const std::string& name) {
  const Result<void> started = (*this)[name].start();
  ASPEN_ASSERT(started.has_value());
}

void SimNodes::cut(const std::string& a, const std::string& b) {
  ASPEN_ASSERT(nodes_.contains(a) && nodes_.contains(b));
  network_.cut(a, b);
  network_.block(a, b);
  network_.block(b, a);
}

Duration SimNodes::run_until(const std::function<bool()>& done, SaturatedDuration limit) {
  const Instant begin = world_.now();
  while (!done() && world_.now() < begin + limit) world_.run_for(std::chrono::milliseconds(1));
  return world_.now() - begin;
}

}  // namespace aspen::remote
