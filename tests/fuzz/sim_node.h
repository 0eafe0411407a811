// A whole node with its client services, wired as node/server/assembly.cc wires it, on a simulated
// disk and network. Nothing goes wrong around it, so it aborts the program when the node ends by
// itself or one of its actors fails.
//
// Owner: a target. Thread: one. The site outlives it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "node/actors/runtime/sim_system.h"
#include "node/actors/sim/sim_transport.h"
#include "node/api/pipeline/pipeline.h"
#include "node/api/services/client_services.h"
#include "node/port/entropy.h"
#include "node/port/fatal.h"
#include "tests/contract/memory_state_store.h"
#include "tests/contract/sim_file_system.h"

namespace aspen::fuzz {

// Its numbers take one byte, so that a mutation hits the id of a member now and then.
class SmallEntropy final : public Entropy {
 public:
  void fill(std::span<std::byte> space) noexcept override;

 private:
  std::uint8_t last_ = 0;
};

// What nodes have in common.
struct Site {
  Site();
  actor::SimWorld world{1};
  sim::SimNetwork network;
  SmallEntropy entropy;
};

class SimNode final : private Fatal {
 public:
  static constexpr Duration election_timeout = std::chrono::milliseconds(100);

  // Starts it. Other nodes reach it at NAME:2380.
  SimNode(Site& site, std::string name);
  ~SimNode() override;
  SimNode(const SimNode&) = delete;
  SimNode& operator=(const SimNode&) = delete;

  // In order, while the world's time goes on; whatever clients have asked is answered by then.
  void stop();
  // Another process, on what the last one has left. Precondition: it was stopped.
  void start_again();

  [[nodiscard]] pipeline::Pipeline& pipeline();
  [[nodiscard]] rpc::Router& router();

 private:
  struct Process;

  void fail(std::string_view component, const Error& error) noexcept override;
  void start();
  void spawn_actors();

  Site& site_;
  const std::string name_;
  contract::SimFileSystem files_;
  contract::MemoryStateStore state_{files_};
  std::unique_ptr<Process> process_;
};

}  // namespace aspen::fuzz
