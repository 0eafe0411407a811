// One member of a cluster: the process of the node simulator, with the real client services.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/api/services/client_services.h"
#include "tests/sim/node/host_process.h"

namespace aspen::sim::sites {

class Exchange;
struct World;

class Machine final : public net::http::Executor, private Fatal, private LogSink {
 public:
  Machine(World& world, std::size_t of_site, std::string called);

  void start();
  // Only a thread may call it.
  void lose_power();
  // Null while it is down.
  [[nodiscard]] rpc::Router* router() { return up_ ? &services_->router() : nullptr; }
  [[nodiscard]] pipeline::Pipeline& pipeline() { return *process_->entry; }
  void post(std::function<void()> task) override;

  const std::size_t site;
  const std::string name;
  std::vector<std::shared_ptr<Exchange>> exchanges;  // that it serves

 private:
  // Shows each batch to the model.
  class ObservedState final : public contract::MemoryStateStore {
   public:
    explicit ObservedState(Machine& machine)
        : MemoryStateStore(machine.files_), machine_(machine) {}
    Result<void> write(const StateBatch& batch) override;

   private:
    Machine& machine_;
  };

  void fail(std::string_view component, const Error& error) noexcept override;
  void write(LogLevel, std::string_view, std::string_view,
             std::initializer_list<LogField>) override {}
  void run_tasks();

  World& world_;
  contract::SimFileSystem files_;
  ObservedState state_{*this};
  ClusterId cluster_;
  std::unique_ptr<node::Process> process_;
  std::optional<services::ClientServices> services_;
  std::deque<std::function<void()>> tasks_;
  bool up_ = false;
};

}  // namespace aspen::sim::sites
